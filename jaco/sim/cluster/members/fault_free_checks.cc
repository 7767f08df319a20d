#include "jaco/sim/cluster/members/fault_free_checks.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"

namespace jaco::sim {
namespace {

// The longest time that a request may take, regardless of the timeouts.
constexpr Duration kRequestTimeoutMax = Seconds(10);
// A generous bound on the sequential messages and writes of one request.
constexpr int64_t kStepsMax = 60;
// The number of leaders that are crashed in turn.
constexpr int kFailuresMax = 6;

bool ToleratesOneFailure(const raft::Configuration& members) {
  return members.voters.size() >= 3 &&
         (!members.IsJoint() || members.outgoing.size() >= 3);
}

}  // namespace

// Returns the time allowed for a request: two election timeouts plus network
// and disk latencies.
Duration FaultFreeChecks::RequestTimeout() const {
  const SwarmOptions& options = world_.options();
  const Duration step = options.link.delay_base + options.link.delay_tail +
                        options.disk.job_base + options.disk.job_tail +
                        options.disk.done_tail + options.timer_lateness;
  return std::min(options.election_timeout * 2, kRequestTimeoutMax) +
         step * kStepsMax;
}

bool FaultFreeChecks::RequestsComplete() {
  const auto somebody_leads = [this] { return world_.Leader() != kWorld; };
  if (!run_for_(RequestTimeout(), "a leader is elected", somebody_leads))
    return false;
  if (!CheckLeadershipTransfer()) return false;
  if (world_.options().voter_policy) return true;
  const raft::Configuration members =
      world_.node(world_.Leader()).server()->raft()->configuration();
  return members.voters.size() < 3 || (Leave() && Return(members));
}

void FaultFreeChecks::Ask(absl::AnyInvocable<void(server::Server&)> ask) {
  const NodeNumber leader = world_.Leader();
  world_.queue().Schedule(world_.now(), kWorldOwner, {EventKind::kTask, leader},
                          [this, leader, ask = std::move(ask)]() mutable {
                            ask(*world_.node(leader).server());
                          });
}

bool FaultFreeChecks::LeadersAreReplaced() {
  const Duration timeout = world_.options().election_timeout;
  const auto term = [this] {
    const NodeNumber leader = world_.Leader();
    return leader == kWorld ? raft::Term()
                            : world_.node(leader).last_seen()->hard_state.term;
  };
  for (int i = 0; i < kFailuresMax; ++i) {
    const raft::Term failed = term();
    const NodeNumber leader = world_.Leader();
    // In every other round the crashed leader restarts before the election. In
    // the other rounds it stays down, and the remaining voters must agree.
    // That needs a quorum without it, which autopilot may have given up by
    // removing the leaders that failed earlier.
    const bool is_missed =
        i % 2 == 0 &&
        ToleratesOneFailure(
            world_.node(leader).server()->raft()->configuration());
    world_.Crash(leader, StopKind::kKill,
                 is_missed ? timeout * 4 : timeout / 8);
    if (!run_for_(timeout * 4, "a leader that failed is replaced",
                  [&] { return term() > failed; })) {
      return false;
    }
    if (!run_for_(timeout * 4, "a leader that failed is back",
                  [&] { return world_.node(leader).up(); })) {
      return false;
    }
  }
  return true;
}

// Returns a follower that can become leader, or kWorld if there is none.
NodeNumber FaultFreeChecks::FindFollower() {
  const NodeNumber leader = world_.Leader();
  const raft::Configuration& members =
      world_.node(leader).server()->raft()->configuration();
  for (const raft::NodeId voter : members.voters) {
    if (world_.NumberOf(voter) != leader) return world_.NumberOf(voter);
  }
  return kWorld;
}

bool FaultFreeChecks::CheckLeadershipTransfer() {
  const NodeNumber next = FindFollower();
  if (next == kWorld) return true;
  Ask([this, next](server::Server& leader) {
    leader.TransferLeadership(world_.IdOf(next)).IgnoreError();
  });
  return run_for_(RequestTimeout(), "leadership is handed over on request",
                  [&] { return world_.Leader() == next; });
}

void FaultFreeChecks::AskFor(const raft::Configuration& members) {
  Ask([members](server::Server& leader) {
    leader.ChangeConfiguration(members, [](const absl::Status&) {});
  });
}

bool FaultFreeChecks::IsInForce(const raft::Configuration& members) {
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld) return false;
  const raft::Raft& raft = *world_.node(leader).server()->raft();
  return raft.configuration().voters == members.voters &&
         !raft.configuration().IsJoint() &&
         raft.configuration_index() <= raft.commit();
}

bool FaultFreeChecks::KnowsThatItLeft(NodeNumber number) {
  const server::Server& server = *world_.node(number).server();
  if (server.lifecycle() == server::Lifecycle::kRemoved) return true;
  const raft::Raft* raft = server.raft();
  return raft == nullptr ||
         (!raft->configuration().Contains(world_.IdOf(number)) &&
          raft->configuration_index() <= raft->commit());
}

bool FaultFreeChecks::Leave() {
  // A new leader accepts no membership change until it has committed an entry
  // of its own term.
  const auto leads = [this] {
    if (world_.Leader() == kWorld) return false;
    const raft::Raft& raft = *world_.node(world_.Leader()).server()->raft();
    return raft.log().TermAt(raft.commit()) == raft.term();
  };
  if (!run_for_(RequestTimeout(), "a new leader commits its first entry",
                leads)) {
    return false;
  }
  const NodeNumber who = FindFollower();
  raft::Configuration rest =
      world_.node(world_.Leader()).server()->raft()->configuration();
  std::erase(rest.voters, world_.IdOf(who));
  AskFor(rest);
  return run_for_(RequestTimeout(), "a voter that is removed knows it",
                  [&] { return IsInForce(rest) && KnowsThatItLeft(who); });
}

bool FaultFreeChecks::Return(const raft::Configuration& members) {
  AskFor(members);
  return run_for_(RequestTimeout(), "a voter that was removed is back",
                  [&] { return IsInForce(members); });
}

}  // namespace jaco::sim
