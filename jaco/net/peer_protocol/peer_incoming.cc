#include "jaco/net/peer_protocol/peer_incoming.h"

#include <utility>

#include "jaco/base/host_port.h"

namespace jaco::net {

PeerIncoming::PeerIncoming(std::unique_ptr<PeerLink> stream,
                           env::Reactor& reactor, Owner* owner)
    : stream_(std::move(stream)),
      owner_(owner),
      remote_(stream_->remote()),
      handshake_timer_(reactor.NewTimer()) {}

void PeerIncoming::Start(Duration handshake_timeout) {
  handshake_timer_->Set(handshake_timeout, [self = shared_from_this()] {
    self->End("the handshake timed out", false);
  });
  stream_->Handshake(PeerLink::Side::kAccepted,
                     [self = shared_from_this()](const absl::Status& status) {
                       if (self->owner_ == nullptr) return;
                       if (status.ok()) return self->Read();
                       self->End(std::string(status.message()), false);
                     });
}

void PeerIncoming::Read() {
  stream_->Read(reader_.Space(), [self = shared_from_this()](
                                     const absl::StatusOr<size_t>& size) {
    if (self->owner_ == nullptr) return;
    if (!size.ok()) {
      return self->End(size.status().message(), IsPeerGone(size.status()));
    }
    self->reader_.Commit(*size);
    self->OnBytes();
  });
}

void PeerIncoming::OnBytes() {
  while (owner_ != nullptr) {
    const auto frame = reader_.Next();
    if (!frame.ok()) return End(std::string(frame.status().message()), false);
    if (!greeted_ && reader_.hello().has_value()) {
      const absl::Status status = OnHello();
      if (!status.ok()) return End(std::string(status.message()), false);
    }
    if (!frame->has_value()) return Read();
    const absl::Status taken = owner_->OnFrame(this, **frame);
    if (!taken.ok()) return End(std::string(taken.message()), false);
  }
}

absl::Status PeerIncoming::OnHello() {
  greeted_ = true;
  handshake_timer_->Cancel();
  PeerHello hello = *reader_.hello();
  DecodeStart(stream_->asked_for(), &hello);
  const auto from = ParseHostPort(remote_);
  start_ = {hello.sender, hello.start,
            from.ok() ? JoinHostPort(from->host, hello.port) : remote_};
  return owner_->OnHello(this, hello);
}

void PeerIncoming::Recheck() {
  if (!greeted_) return;
  const absl::Status status = CheckPeer();
  if (!status.ok()) End(std::string(status.message()), false);
}

void PeerIncoming::Drain() {
  draining_ = true;
  handshake_timer_->Set(kDrainTime, [self = shared_from_this()] {
    self->End("a newer connection has replaced it", false);
  });
}

void PeerIncoming::End(absl::string_view reason, bool evidence) {
  Owner* const owner = owner_;
  if (owner == nullptr) return;
  last_word_.empty() ? Close() : SayLastWord();
  owner->OnClosed(this, reason, evidence);
}

// A connection that is closed with something unread takes back what it said.
void PeerIncoming::SayLastWord() {
  owner_ = nullptr;
  WriteLastWord(0);
  handshake_timer_->Set(
      kFarewell, [self = shared_from_this()] { self->stream_->Close(); });
}

void PeerIncoming::WriteLastWord(size_t offset) {
  if (offset == last_word_.size()) return;
  stream_->Write(
      {absl::string_view(last_word_).substr(offset)},
      [self = shared_from_this(), offset](const absl::StatusOr<size_t>& size) {
        if (size.ok()) self->WriteLastWord(offset + *size);
      });
}

void PeerIncoming::Close() {
  owner_ = nullptr;
  handshake_timer_->Cancel();
  stream_->Close();
}

}  // namespace jaco::net
