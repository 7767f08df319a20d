#include "jaco/kv/etcd/call.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "google/protobuf/message.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {

std::vector<std::string> CallMetadataNames() {
  return {"authorization", "hasleader", "token"};
}

CallMetadata MetadataFromHeaders(
    absl::Span<const std::pair<std::string, std::string>> headers) {
  CallMetadata metadata;
  for (const auto& [name, value] : headers) {
    if (name == "hasleader") metadata.has_leader = value == "true";
    if (name == "token") metadata.token = value;
    if (name == "authorization" && metadata.token.empty()) {
      metadata.token = value;
    }
  }
  return metadata;
}

Call::~Call() { JACO_CHECK(!IsOpen()); }

void Call::Begin(const etcd::Method& method, CallMetadata metadata,
                 Responder* responder, OpenCalls* open, CallCounts* counts) {
  JACO_CHECK(responder_ == nullptr && responder != nullptr);
  method_ = &method;
  metadata_ = std::move(metadata);
  responder_ = responder;
  open_ = open;
  place_ = open->calls.insert(open->calls.end(), this);
  counts_ = counts;
  ++counts_->started;
  began_ = open_->clock->Now();
  if (metadata_.timeout.has_value()) {
    EndAfter(*metadata_.timeout, etcd::Error::kDeadlineExceeded);
  }
}

void Call::EndAfter(Duration time_limit, etcd::Error error) {
  const Instant now = open_->clock->Now();
  // Some clients send timeouts so large that the deadline would overflow.
  if (time_limit >= Instant::Never() - now) return;
  if (now + time_limit >= deadline_) return;
  deadline_ = now + time_limit;
  deadline_error_ = error;
}

// A held call is known to have had no effect, which a timeout would not tell.
absl::Status Call::DeadlineError() const {
  return is_held() && deadline_error_ == etcd::Error::kTimeout
             ? held_->error
             : etcd::MakeError(deadline_error_);
}

// Each method below holds a shared_ptr to the call while it runs, because the
// transport may drop its own pointer when the call finishes.

void Call::Receive(google::protobuf::Message&& request) {
  const std::shared_ptr<Call> self = shared_from_this();
  if (!IsOpen()) return;
  if (!refusal_.ok()) return Finish(refusal_);
  if (is_held()) return Keep(request);
  counts_->received_bytes += request.ByteSizeLong();
  OnMessage(std::move(request));
}

void Call::Keep(google::protobuf::Message& request) {
  const size_t bytes = request.SpaceUsedLong();
  if (open_->held_bytes + bytes > kHeldBytesMax) {
    return Finish(etcd::MakeError(etcd::Error::kTooManyRequests));
  }
  open_->held_bytes += bytes;
  held_->bytes += bytes;
  const auto& kept = held_->messages.emplace_back(request.New());
  request.GetReflection()->Swap(&request, kept.get());
}

void Call::Hold(Instant until, absl::Status error) {
  JACO_CHECK(IsOpen() && !is_held());
  was_held_ = true;
  held_ = Held{.until = until,
               .error = std::move(error),
               .place = open_->held.insert(open_->held.end(), this)};
  open_->on_hold();
}

bool Call::HoldForRetry(const absl::Status& error, size_t bytes) {
  // Compare the text, because the Lock and Election services change the code.
  const auto is = [&error](etcd::Error other) {
    return error.message() == etcd::ErrorText(other);
  };
  // The backlog of an election may overflow the queues that lead to the log.
  const bool is_transient = is(etcd::Error::kNoLeader) ||
                            is(etcd::Error::kLeaderChanged) ||
                            (was_held_ && is(etcd::Error::kTooManyRequests));
  if (!is_transient || open_->held_bytes + bytes > kHeldBytesMax) return false;
  const Instant now = open_->clock->Now();
  retry_until_ = std::min(retry_until_, now + open_->retry_timeout);
  if (now >= retry_until_) return false;
  Hold(retry_until_, error);
  held_->is_retry = true;
  held_->bytes = bytes;
  open_->held_bytes += bytes;
  return true;
}

Call::Held Call::TakeHeld() {
  JACO_CHECK(is_held());
  Held held = *std::exchange(held_, std::nullopt);
  open_->held.erase(held.place);
  open_->held_bytes -= held.bytes;
  return held;
}

void Call::Release() {
  // A write must not start after its client has given up.
  if (deadline_ <= open_->clock->Now()) return Finish(DeadlineError());
  const Held held = TakeHeld();
  if (held.is_retry) OnRetry();
  for (const auto& message : held.messages) Receive(std::move(*message));
  if (held.is_half_closed) HalfClose();
}

void Call::HalfClose() {
  const std::shared_ptr<Call> self = shared_from_this();
  if (is_held()) {
    held_->is_half_closed = true;
  } else if (IsOpen()) {
    OnHalfClose();
  }
}

void Call::Resume() {
  const std::shared_ptr<Call> self = shared_from_this();
  if (IsOpen()) OnWritable();
}

void Call::Cancel() {
  // Destructors call this, so avoid shared_from_this(), which can throw.
  const std::shared_ptr<Call> self = weak_from_this().lock();
  JACO_CHECK(self != nullptr);
  if (IsOpen()) Close(absl::StatusCode::kCancelled);
}

void Call::Send(const google::protobuf::Message& message) {
  if (!IsOpen()) return;
  has_sent_ = true;
  counts_->sent_bytes += message.ByteSizeLong();
  responder_->Send(message);
}

void Call::SendSerialized(std::string message) {
  has_sent_ = true;
  counts_->sent_bytes += message.size();
  responder_->SendSerialized(std::move(message));
}

void Call::End(const absl::Status& status) {
  const bool may_recover = !status.ok() && IsOpen() && !is_held() && !has_sent_;
  if (!may_recover || !Recover(status)) Finish(status);
}

void Call::Finish(const absl::Status& status) {
  const std::shared_ptr<Call> self = shared_from_this();
  if (!IsOpen()) return;
  Responder* const responder = responder_;
  Close(status.code());
  responder->End(status);
}

void Call::Close(absl::StatusCode code) {
  ++counts_->handled.at(static_cast<size_t>(code));
  counts_->durations.Add(open_->clock->Now() - began_);
  responder_ = nullptr;
  open_->calls.erase(place_);
  if (is_held()) TakeHeld();
  OnClose();
}

}  // namespace jaco::server
