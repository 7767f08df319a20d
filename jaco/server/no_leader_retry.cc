#include "jaco/server/no_leader_retry.h"

#include <algorithm>
#include <variant>

#include "jaco/base/error.h"

namespace jaco::server {
namespace {

constexpr Duration kHoldMax = Seconds(5);
constexpr int kHoldTimeouts = 5;

}  // namespace

Instant NoLeaderRetry::Deadline() const {
  return node_->env().clock->Now() +
         std::min(kHoldMax,
                  node_->options().raft.election_timeout * kHoldTimeouts);
}

bool NoLeaderRetry::Holds(const absl::Status& status, Instant deadline) const {
  return !status.ok() && CodeOf(status) == ErrorCode::kNoLeader && !ended_ &&
         held_.size() < kHeldMax && node_->env().clock->Now() < deadline;
}

void NoLeaderRetry::Hold(absl::AnyInvocable<void()> again) {
  held_.push_back(std::move(again));
  if (timer_ != 0) return;
  timer_ = node_->env().loop->After(
      node_->options().raft.heartbeat_interval / 2, [this] { TryAll(); });
}

void NoLeaderRetry::TryAll() {
  node_->env().loop->Cancel(std::exchange(timer_, 0));
  for (auto& again : std::exchange(held_, {})) again();
}

void NoLeaderRetry::Read(absl::AnyInvocable<void(absl::Status)> done) {
  Run<std::monostate>(
      [this](Reply<std::monostate> reply) {
        node_->Read([reply = std::move(reply)](absl::Status read) mutable {
          read.ok() ? reply(std::monostate()) : reply(std::move(read));
        });
      },
      [done = std::move(done)](
          const absl::StatusOr<std::monostate>& read) mutable {
        done(read.status());
      });
}

void NoLeaderRetry::ReadStale(absl::AnyInvocable<void(absl::Status)> done) {
  node_->env().loop->Post([node = node_, done = std::move(done)]() mutable {
    absl::Status status = node->CheckServing();
    if (status.ok() && &node->KnownState() != &node->state()) {
      status =
          MakeError(ErrorCode::kNoLeader,
                    "this server has not heard from a leader since it started");
    }
    done(std::move(status));
  });
}

void NoLeaderRetry::End() {
  ended_ = true;
  TryAll();
}

}  // namespace jaco::server
