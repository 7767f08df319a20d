#include "jaco/regions/link/outgoing_link.h"

#include <utility>

#include "jaco/base/error.h"

namespace jaco::regions {

OutgoingLink::OutgoingLink(LinkHost* host, std::string key, Dialed dialed)
    : Link(host), key_(std::move(key)), dialed_(std::move(dialed)) {}

void OutgoingLink::Dial(LinkDialer& dialer, const std::string& address) {
  dialer.Dial(
      address, [weak = weak_from_this()](
                   absl::StatusOr<std::shared_ptr<env::ClientStream>> stream) {
        const auto self = std::static_pointer_cast<OutgoingLink>(weak.lock());
        if (self == nullptr || self->closed()) return;
        if (!stream.ok()) return self->Close(stream.status());
        self->Open(*std::move(stream), net::kRegionLinkRequest,
                   net::kRegionLinkResponse);
      });
}

void OutgoingLink::OnPreface() {
  const auto hello = HelloFor(key_, /*dials=*/true);
  hello.ok() ? Send(*hello) : Close(hello.status());
}

void OutgoingLink::OnHello(const LinkFrame& frame) {
  if (frame.has_error()) return Close(StatusOf(frame.error()));
  if (frame.hello().key() != key_) {
    return Close(MakeError(ErrorCode::kPeerUntrusted,
                           "the server belongs to another cluster"));
  }
  const absl::Status status = CheckHello(frame.hello(), /*dials=*/false);
  status.ok() ? std::exchange(dialed_, nullptr)(status) : Close(status);
}

void OutgoingLink::Start(const std::shared_ptr<RemoteCall>& call) {
  idle_ticks_ = 0;
  calls_[++last_id_] = call;
  call->Start(std::static_pointer_cast<OutgoingLink>(shared_from_this()),
              last_id_);
}

void OutgoingLink::Cancel(uint64_t id) {
  if (calls_.erase(id) == 0) return;
  LinkFrame frame;
  frame.set_id(id);
  frame.set_cancel(true);
  Send(frame);
}

void OutgoingLink::OnFrame(LinkFrame& frame) {
  if (!established()) return OnHello(frame);
  if (frame.has_heartbeat()) {
    leaderless_heartbeats_ =
        frame.heartbeat().leaderless() ? leaderless_heartbeats_ + 1 : 0;
    if (frame.heartbeat().stopping()) Retire();
    return;
  }
  const auto found = calls_.find(frame.id());
  if (found == calls_.end()) return;
  const std::shared_ptr<RemoteCall> call = found->second.lock();
  if (frame.has_error() || frame.has_end() ||
      (frame.has_response() && !frame.response().streams())) {
    calls_.erase(found);
  }
  if (call != nullptr) call->OnFrame(frame);
}

void OutgoingLink::OnTick() {
  constexpr int kIdleTicksMax = 60;
  idle_ticks_ = calls_.empty() ? idle_ticks_ + 1 : 0;
  if (idle_ticks_ > (retired_ ? 0 : kIdleTicksMax)) Abandon();
}

void OutgoingLink::OnClosed(const absl::Status& why) {
  const auto calls = std::exchange(calls_, {});
  Dialed dialed = std::exchange(dialed_, nullptr);
  if (why.ok()) return;
  if (dialed != nullptr) dialed(why);
  for (const auto& [id, weak] : calls) {
    if (const auto call = weak.lock()) call->OnLinkLost(why);
  }
}

}  // namespace jaco::regions
