#include "jaco/sim/report/invariants.h"

#include <algorithm>
#include <iterator>

namespace jaco::sim {
namespace {

struct Sentence {
  absl::string_view invariant;
  absl::string_view text;
};

constexpr Sentence kSentences[] = {
    {"acknowledged_durable", "A write that was confirmed stays."},
    {"backup_is_whole", "A backup can be read and has every token."},
    {"commit_quorum",
     "An entry is committed only when a majority has it on disk."},
    {"committed_immutable", "A committed entry never changes."},
    {"configuration_rules",
     "Members change one step at a time, and majorities always overlap."},
    {"core_invariants", "The state of a Raft node never contradicts itself."},
    {"crash", "The program never crashes, and none of its own checks fails."},
    {"durability", "Nothing that was on disk is gone after a restart."},
    {"durable_vote",
     "A node never forgets its term, nor votes twice in one term."},
    {"election_safety", "At most one node leads in a term."},
    {"event_history",
     "A stream has every change, or says that some are missing."},
    {"host_down", "A host is given up only after its agent was long silent."},
    {"host_empty",
     "A host that was down ends its tasks before it gets new ones."},
    {"job_canary",
     "A version that is held back replaces nothing, and gets no new slot."},
    {"job_counts", "Summaries and the use of hosts are those of the rows."},
    {"job_deployment",
     "A deployment ends once, in time, and by the health of its allocations."},
    {"job_drain", "A drain is complete only when the host's tasks have ended."},
    {"job_evaluations",
     "A job has one blocked and one delayed evaluation at most."},
    {"job_finality", "An allocation that was stopped, or has ended, stays so."},
    {"job_fit", "A host has no more than fits, and gives no port twice."},
    {"job_garbage", "Only rows that have ended are forgotten."},
    {"job_launch",
     "A periodic job is launched once for each time, without overlap if so "
     "wished."},
    {"job_name", "One allocation of a name is given to agents at a time."},
    {"job_once", "Work that has ended with 0 is not done again."},
    {"job_pace",
     "An update replaces max_parallel healthy allocations at a time."},
    {"job_placement",
     "Only wanted allocations are made, on hosts that take work."},
    {"job_preemption",
     "Only allocations of a priority ten lower are preempted."},
    {"job_query", "A blocking query ends with a change, or with its time."},
    {"job_rebalance",
     "Only groups that allow it move, max_parallel at a time."},
    {"job_references", "An allocation keeps its version and its evaluation."},
    {"job_refused", "Servers take every job that keeps the rules."},
    {"job_reschedule", "Reschedules keep to their number and their delay."},
    {"job_revert",
     "A failed deployment reverts once, and never to the same job."},
    {"join_token", "A join token admits one node, ever."},
    {"key_digest", "Members that applied the same commands have equal keys."},
    {"key_history",
     "Every answer about keys is as the history of revisions has it."},
    {"leader_completeness", "A new leader has every committed entry."},
    {"lease", "Nobody else leads while a leader trusts its lease."},
    {"lease_time", "A lease of keys lives as long as clients were told."},
    {"linearizability",
     "Nobody is told an older state than somebody has seen before."},
    {"liveness", "When the faults are over, the cluster gets well in time."},
    {"lock", "A lock has one holder at a time."},
    {"log_matching",
     "Logs that agree on an entry agree on everything before it."},
    {"members_in_force",
     "The members in force are those of the last such entry in the log."},
    {"message_promises",
     "What a server promises in a message is on its disk when that leaves."},
    {"monotonicity", "Terms, commit and applied indices never go back."},
    {"removal", "A node that was removed is no longer a member."},
    {"repair", "Only a damaged log is repaired from other servers."},
    {"replied_once", "Every call is answered at most once."},
    {"server_failed",
     "A server stops only when its disk gives it a reason to."},
    {"state_digest", "Nodes that applied the same entries have equal state."},
    {"task_config", "A template restarts a task only for another text."},
    {"task_delay",
     "A task is out of the catalog for its shutdown_delay before it is "
     "stopped."},
    {"task_health",
     "An allocation is healthy only when its checks have passed."},
    {"task_killed", "An agent stops no task that is wanted."},
    {"task_logs", "A task's log has what it wrote."},
    {"task_twice", "A name runs twice only beside a host that was given up."},
    {"task_wanted", "An agent starts no task that is not wanted."},
    {"token_shown", "A token is accepted from its issue to its revocation."},
    {"tokens_bounded", "The list of revoked tokens keeps to its limit."},
    {"variable_history",
     "Every answer about a variable is as its commits have it."},
    {"variable_lock",
     "A variable's lock lasts as long as its holder was told."},
    {"variable_query",
     "A blocking query ends with a change, or with its time."},
    {"variable_sealed", "The log shows no item, and every server opens all."},
    {"voter_count", "The number of voters is odd and at most seven."},
    {"watch", "A watch tells each change of a key once and in order."},
};

}  // namespace

absl::string_view InvariantSentence(absl::string_view invariant) {
  const auto* const found =
      std::find_if(std::begin(kSentences), std::end(kSentences),
                   [invariant](const Sentence& sentence) {
                     return sentence.invariant == invariant;
                   });
  return found == std::end(kSentences) ? "" : found->text;
}

}  // namespace jaco::sim
