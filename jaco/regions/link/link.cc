#include "jaco/regions/link/link.h"

#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/regions/region_key.h"

namespace jaco::regions {
namespace {

constexpr size_t kSizeBytes = 4;

absl::Status LinkFailure(absl::string_view why) {
  return MakeError(ErrorCode::kPeerUnreachable, why);
}

size_t FrameSizeOf(absl::string_view input) {
  size_t size = 0;
  for (const char byte : input.substr(0, kSizeBytes))
    size = size << 8 | static_cast<uint8_t>(byte);
  return size;
}

}  // namespace

absl::Status StatusOf(const LinkError& error) {
  constexpr size_t kMessageBytesMax = 64 << 10;
  const bool is_text =
      error.message().size() <= kMessageBytesMax && IsUtf8(error.message());
  return MakeError(
      ErrorCodeFromName(error.code()).value_or(ErrorCode::kInternal),
      is_text ? error.message() : "the other region has sent an invalid error");
}

LinkError LinkErrorOf(const absl::Status& status) {
  LinkError error;
  error.set_code(std::string(ErrorCodeName(CodeOf(status))));
  error.set_message(std::string(status.message()));
  return error;
}

void Link::Open(std::shared_ptr<env::ClientStream> stream,
                absl::string_view preface, absl::string_view expected) {
  stream_ = std::move(stream);
  expected_ = expected;
  queued_ = std::string(preface);
  Write();
  Read();
}

bool Link::IsToMember() const {
  return established_ && !closed_ && own_key_ == host_->own_key() &&
         !host_->MemberName(peer_key_).empty();
}

bool Link::IsBacklogged() const {
  return backlog_ticks_ > kLinkBacklogTicksMax &&
         unsent_bytes() > kLinkBacklogBytes;
}

void Link::Tick() {
  if (closed_) return;
  ++age_ticks_;
  backlog_ticks_ = unsent_bytes() > kLinkBacklogBytes ? backlog_ticks_ + 1 : 0;
  if (!established_ && age_ticks_ > kSilentTicksMax)
    return Close(LinkFailure("it does not respond"));
  if (!established_) return;
  if (++silent_ticks_ > kSilentTicksMax)
    return Close(LinkFailure("it has stopped responding"));
  if (host_->own_key().empty() && OnServerRemoved()) return;
  const bool is_to_member = IsToMember();
  if ((was_to_member_ && !is_to_member) || own_key_ != host_->own_key())
    return Close(LinkFailure("the two regions are no longer federated"));
  was_to_member_ = is_to_member;
  if (age_ticks_ % 2 == 0 && unsent_bytes() == 0) SendHeartbeat();
  OnTick();
}

void Link::SendHeartbeat() {
  LinkFrame frame;
  frame.mutable_heartbeat()->set_leaderless(!host_->KnowsLeader());
  frame.mutable_heartbeat()->set_stopping(is_stopping());
  Send(frame);
}

void Link::Close(const absl::Status& why) {
  if (std::exchange(closed_, true)) return;
  const auto self = weak_from_this().lock();
  if (stream_ != nullptr) stream_->Close();
  OnClosed(why);
}

void Link::Abandon() { Close(absl::OkStatus()); }

// ---- Identity.

std::string Link::SignedText(const LinkHello& hello, bool dials) const {
  return absl::StrCat("jaco region link ", dials ? "from " : "to ", hello.key(),
                      " ", hello.peer_key(), " ", stream_->channel_binding());
}

absl::StatusOr<LinkFrame> Link::HelloFor(const std::string& peer_key,
                                         bool dials) {
  LinkFrame frame;
  LinkHello& hello = *frame.mutable_hello();
  hello.set_key(host_->own_key());
  hello.set_peer_key(peer_key);
  auto signature = host_->SignWithOwnKey(SignedText(hello, dials));
  if (!signature.ok()) return signature.status();
  hello.set_signature(*std::move(signature));
  return frame;
}

absl::Status Link::CheckHello(const LinkHello& hello, bool dials) {
  own_key_ = host_->own_key();
  if (own_key_.empty() || hello.peer_key() != own_key_) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     "the server belongs to another cluster, or to one that "
                     "was restored or has a new key");
  }
  if ((stream_->secure() && stream_->channel_binding().empty()) ||
      !IsSignedBy(hello.key(), SignedText(hello, dials), hello.signature())) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     "the proof of identity is invalid; a proxy between "
                     "regions must not terminate TLS");
  }
  peer_key_ = hello.key();
  established_ = true;
  was_to_member_ = IsToMember();
  return absl::OkStatus();
}

// ---- Input.

void Link::Read() {
  stream_->Read(
      absl::MakeSpan(space_),
      [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
        if (self->closed_) return;
        if (!size.ok())
          return self->Close(LinkFailure("it has closed the connection"));
        self->silent_ticks_ = 0;
        self->input_.append(self->space_.data(), *size);
        self->OnInput();
        if (!self->closed_) self->Read();
      });
}

void Link::OnInput() {
  absl::string_view input = input_;
  if (!expected_.empty()) {
    if (!absl::StartsWith(expected_, input.substr(0, expected_.size()))) {
      return Close(LinkFailure(
          "it is not the API port of a jaco server that supports regions"));
    }
    if (input.size() < expected_.size()) return;
    input.remove_prefix(std::exchange(expected_, "").size());
    OnPreface();
  }
  while (!closed_ && TakeFrame(&input)) {
  }
  if (input.size() == input_.size()) return;
  // A copy, so that the memory of a large frame is released.
  std::string(input).swap(input_);
}

bool Link::TakeFrame(absl::string_view* input) {
  if (input->size() < kSizeBytes) return false;
  const size_t size = FrameSizeOf(*input);
  if (size > kGuestFrameBytesMax &&
      (size > kMemberFrameBytesMax || !IsToMember())) {
    Close(LinkFailure("it has sent too large a frame"));
    return false;
  }
  if (input->size() - kSizeBytes < size) return false;
  LinkFrame frame;
  if (!frame.ParseFromArray(input->data() + kSizeBytes,
                            static_cast<int>(size))) {
    Close(LinkFailure("it has sent an invalid frame"));
    return false;
  }
  input->remove_prefix(kSizeBytes + size);
  OnFrame(frame);
  return true;
}

// ---- Output.

void Link::Send(const LinkFrame& frame) {
  if (closed_) return;
  const size_t size = frame.ByteSizeLong();
  for (size_t i = kSizeBytes; i-- > 0;)
    queued_.push_back(static_cast<char>(size >> (8 * i)));
  frame.AppendToString(&queued_);
  if (sending_.empty()) Write();
}

void Link::Write() {
  if (sending_.empty()) sending_.swap(queued_);
  stream_->Write(
      {absl::string_view(sending_).substr(sent_)},
      [self = weak_from_this().lock()](const absl::StatusOr<size_t>& size) {
        if (self->closed_) return;
        size.ok() ? self->OnWritten(*size)
                  : self->Close(LinkFailure("it has closed the connection"));
      });
}

void Link::OnWritten(size_t bytes) {
  sent_ += bytes;
  if (sent_ < sending_.size()) return Write();
  sent_ = 0;
  std::string().swap(sending_);
  queued_.empty() ? OnDrained() : Write();
}

}  // namespace jaco::regions
