#include "jaco/server/leader_task.h"

#include <algorithm>
#include <string>
#include <utility>

#include "jaco/base/error.h"
#include "jaco/raft/raft.h"

namespace jaco::server {

bool LeaderTask::IsLeader() const {
  const raft::Raft* raft = node_->raft();
  return node_->lifecycle() == Lifecycle::kMember && raft != nullptr &&
         raft->role() == raft::Role::kLeader;
}

void LeaderTask::Arm(Duration delay) {
  env::EventLoop& loop = *node_->env().loop;
  loop.Cancel(timer_);
  timer_ = loop.After(delay, [this] {
    timer_ = 0;
    Look();
  });
}

void LeaderTask::Look() {
  if (IsLeader() && look_()) Arm(tick_);
}

bool LeaderTask::TakeNewLeadership() {
  const raft::Raft& raft = *node_->raft();
  // Compare the id too: after joining another cluster, this server may be the
  // leader in a term with the same number.
  if (raft.term() == term_ && raft.id() == self_) return false;
  term_ = raft.term();
  self_ = raft.id();
  led_since_ = raft.last().index;
  undecided_ = {};
  return true;
}

bool LeaderTask::IsSettled() const {
  return proposals_ == 0 &&
         node_->state().applied() >= std::max(led_since_, undecided_);
}

void LeaderTask::Propose(fsm::Command command) {
  ++proposals_;
  node_->Propose({.identity = "system"}, std::move(command),
                 [this](const auto& result, raft::LogIndex) {
                   --proposals_;
                   // After a failure the entry may still be in the log, waiting
                   // for disk space.
                   if (result.ok() || !IsLeader()) return;
                   // Log this error, because the task would otherwise silently
                   // propose the same command forever.
                   if (CodeOf(result.status()) == ErrorCode::kTooLarge) {
                     node_->env().logger->Write(LogLevel::kError, "leader",
                                                result.status().message());
                   }
                   undecided_ = node_->raft()->last().index;
                 });
}

}  // namespace jaco::server
