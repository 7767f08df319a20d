#include "jaco/raft/checking/learner_cluster.h"

#include <algorithm>
#include <string>

#include "jaco/base/check.h"
#include "jaco/base/prng.h"

namespace jaco::raft {

LearnerCluster::LearnerCluster(size_t learners, bool may_relay) {
  RestoredState restored;
  Configuration& members = restored.configuration;
  for (uint64_t id = 1; id < kFirstLearner + learners; ++id) {
    (id < kFirstLearner ? members.voters : members.learners).emplace_back(id);
  }
  for (const NodeId id : members.Members()) {
    const Options options{.id = id,
                          .linger = Milliseconds(5),
                          .asks_at_start = id == NodeId(1),
                          .member_quorum = true};
    servers_.push_back(
        {.raft = Raft(options, restored, Prng(id.value()), now_)});
    if (may_relay) servers_.back().raft.AllowRelays();
  }
  Run(Milliseconds(750));
  JACO_CHECK(At(1).role() == Role::kLeader);
}

void LearnerCluster::TickLeader(int writes) {
  now_ = now_ + kTick;
  for (int i = 0; i < writes; ++i) {
    JACO_CHECK(At(1).Propose(now_, std::string(256, 'x')).ok());
  }
  Tick(servers_.front());
}

void LearnerCluster::TickOthers() {
  for (size_t i = 1; i < servers_.size(); ++i) Tick(servers_[i]);
}

void LearnerCluster::Run(Duration time, int writes_per_tick) {
  for (const Instant end = now_ + time; now_ < end;) {
    TickLeader(writes_per_tick);
    TickOthers();
  }
}

size_t LearnerCluster::CountBehind(uint64_t entries) const {
  const LogIndex commit = servers_.front().raft.commit();
  return static_cast<size_t>(std::count_if(
      servers_.begin(), servers_.end(), [&](const Server& server) {
        return server.raft.applied() + entries < commit;
      }));
}

void LearnerCluster::Tick(Server& server) {
  Raft& raft = server.raft;
  if (server.writing.has_value()) raft.OnPersisted(now_, *server.writing);
  server.writing.reset();
  while (!server.inbox.empty() && server.inbox.front().sent < now_) {
    Letter& letter = server.inbox.front();
    raft.Step(now_, letter.from, letter.message);
    server.inbox.pop_front();
  }
  if (now_ >= server.deadline) raft.OnDeadline(now_);
  while (raft.HasReady()) {
    Ready ready = raft.TakeReady();
    server.deadline = ready.deadline;
    if (ready.persist.has_value()) server.writing = ready.persist->id;
    if (!ready.committed.empty()) {
      raft.OnApplied(now_, ready.committed.back()->id.index);
    }
    for (OutgoingMessage& sent : ready.messages) {
      if (filter_ != nullptr && !filter_(raft.id(), sent)) continue;
      servers_[sent.to.value() - 1].inbox.push_back(
          {now_, raft.id(), std::move(sent.message)});
    }
  }
}

}  // namespace jaco::raft
