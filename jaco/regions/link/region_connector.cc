#include "jaco/regions/link/region_connector.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/net/api/region_routing.h"

namespace jaco::regions {

RegionConnector::RegionConnector(Context context)
    : context_(std::move(context)),
      next_timer_(context_.reactor->NewTimer()),
      deadline_(context_.reactor->NewTimer()) {}

RegionConnector::~RegionConnector() { StopDialing(); }

bool RegionConnector::is_idle() const {
  return !is_dialing_ && (link_ == nullptr || link_->closed());
}

void RegionConnector::Send(const server::RegionAddress& to,
                           const std::shared_ptr<RemoteCall>& call) {
  if (link_ != nullptr && (link_own_key_ != context_.host->own_key() ||
                           (link_->is_leaderless() && to.servers.size() > 1))) {
    link_->Retire();
  }
  if (link_ != nullptr && link_->is_usable()) {
    if (!link_->IsBacklogged()) return link_->Start(call);
    const absl::Status status = net::NoPathToRegion(to.name, kLinkIsBacklogged);
    return context_.reactor->Post([weak = std::weak_ptr(call), status] {
      if (const auto refused = weak.lock()) refused->Fail(status);
    });
  }
  to_ = to;
  waiting_.push_back(call);
  if (!is_dialing_) StartDialing();
}

// The server of the last link comes last. The first link's server depends on
// the time, which spreads the servers of this region over those of the other.
void RegionConnector::StartDialing() {
  is_dialing_ = true;
  failures_ = 0;
  error_ = "it does not respond";
  order_ = to_.servers;
  if (!order_.empty()) {
    const auto last = std::ranges::find(order_, link_address_);
    const auto any = static_cast<uint64_t>(
        (context_.reactor->Now() - Instant()).milliseconds());
    std::rotate(
        order_.begin(),
        last != order_.end()
            ? last + 1
            : order_.begin() + static_cast<ptrdiff_t>(any % order_.size()),
        order_.end());
  }
  deadline_->Set(order_.empty() ? Duration() : kDialTimeout,
                 [this] { GiveUp(); });
  DialNext();
}

void RegionConnector::DialNext() {
  const size_t attempt = attempts_.size();
  if (attempt == order_.size()) return;
  const auto link = std::make_shared<OutgoingLink>(
      context_.host, to_.key, [this, attempt](const absl::Status& status) {
        OnDialed(attempt, status);
      });
  attempts_.push_back(link);
  context_.add(link);
  link->Dial(*context_.dialer, order_[attempt]);
  // All servers get their turn within two seconds.
  next_timer_->Set(std::min(Milliseconds(300),
                            Seconds(2) / static_cast<int64_t>(order_.size())),
                   [this] { DialNext(); });
}

void RegionConnector::OnDialed(size_t attempt, const absl::Status& status) {
  if (!status.ok()) {
    error_ = absl::StrCat(order_[attempt], ": ", status.message());
    return ++failures_ == order_.size() ? GiveUp() : DialNext();
  }
  link_ = std::exchange(attempts_[attempt], nullptr);
  link_address_ = order_[attempt];
  link_own_key_ = context_.host->own_key();
  StopDialing();
  const absl::Status removed =
      net::NoPathToRegion(to_.name, "the region was removed");
  const std::shared_ptr<OutgoingLink> link = link_;
  for (const auto& weak : std::exchange(waiting_, {})) {
    const auto call = weak.lock();
    if (call == nullptr) continue;
    const bool may_send = !call->needs_member() || link->IsToMember();
    may_send ? link->Start(call) : call->Fail(removed);
  }
}

void RegionConnector::StopDialing() {
  is_dialing_ = false;
  next_timer_->Cancel();
  deadline_->Cancel();
  for (const auto& link : std::exchange(attempts_, {})) {
    if (link != nullptr) link->Abandon();
  }
}

void RegionConnector::GiveUp() {
  const absl::Status status = net::NoPathToRegion(to_.name, error_);
  StopDialing();
  for (const auto& weak : std::exchange(waiting_, {})) {
    if (const auto call = weak.lock()) call->Fail(status);
  }
}

}  // namespace jaco::regions
