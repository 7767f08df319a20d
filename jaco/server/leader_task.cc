#include "jaco/server/leader_task.h"

#include <algorithm>
#include <string>
#include <utility>

#include "jaco/base/error.h"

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

bool LeaderTask::BeginsToLead() {
  const raft::Raft& raft = *node_->raft();
  // A server that has joined another cluster since may lead in the same term.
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
                   // Its entry may be there, and wait for room on the disk.
                   if (result.ok() || !IsLeader()) return;
                   // The task would propose the same again, for ever.
                   if (CodeOf(result.status()) == ErrorCode::kTooLarge) {
                     node_->env().logger->Write(LogLevel::kError, "leader",
                                                result.status().message());
                   }
                   undecided_ = node_->raft()->last().index;
                 });
}

}  // namespace jaco::server
