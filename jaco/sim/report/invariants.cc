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
    {"acknowledged_durable", "An acknowledged write is never lost."},
    {"backup_is_whole", "A backup can be read and has every token."},
    {"bulk_page", "A page has exactly the keys of its revision."},
    {"bulk_watch", "A resumed watch gets every change, once and in order."},
    {"work_bound", "A request reads no more than its result justifies."},
    {"commit_quorum",
     "An entry is committed only when a majority has it on disk."},
    {"committed_immutable", "A committed entry never changes."},
    {"configuration_rules",
     "Members change one step at a time, and majorities always overlap."},
    {"core_invariants",
     "The state of a Raft node is always internally consistent."},
    {"crash", "The program never crashes, and none of its own checks fails."},
    {"dns_answer", "DNS returns exactly the healthy instances of a service."},
    {"durability", "Nothing that was on disk is gone after a restart."},
    {"durable_vote",
     "A node never forgets its term, nor votes twice in one term."},
    {"election_safety", "At most one node leads in a term."},
    {"etcd_call_progress",
     "An etcd call makes progress as long as its client reads."},
    {"etcd_call_released", "An etcd call ends when its client leaves."},
    {"etcd_deadline",
     "An etcd call times out at its deadline, and no earlier."},
    {"etcd_request_intact",
     "An etcd request reaches the service as it was sent, at most once."},
    {"etcd_response_intact",
     "Responses reach an etcd client as they were sent, and in order."},
    {"etcd_wire_protocol",
     "The etcd port follows the rules of HTTP, gRPC and its own limits."},
    {"event_history",
     "An event stream has every change, or reports that some are missing."},
    {"false_alarm", "Servers report only corruption that a fault has caused."},
    {"host_down", "A node is marked down only after its heartbeat timeout."},
    {"host_empty",
     "A node that was down stops its old tasks before it gets new ones."},
    {"job_canary",
     "A job version that is held back replaces no allocation and gets no new "
     "slot."},
    {"job_counts",
     "Job summaries and node resource use match the allocations."},
    {"job_deployment",
     "A deployment finishes once, on time, based on the health of its "
     "allocations."},
    {"job_drain", "A drain completes only when the node's tasks have stopped."},
    {"job_evaluations",
     "A job has at most one blocked and one delayed evaluation."},
    {"job_finality",
     "A stopped or finished allocation never becomes active again."},
    {"job_fit", "A node is never over capacity and assigns no port twice."},
    {"job_garbage", "Only finished objects are garbage-collected."},
    {"job_launch",
     "A periodic job launches once per scheduled time, without overlap if "
     "prohibited."},
    {"job_name",
     "Only one allocation with a given name is released to agents at a time."},
    {"job_once", "A task that exited with code 0 does not run again."},
    {"job_pace",
     "An update replaces at most max_parallel healthy allocations at a time."},
    {"job_placement",
     "Only required allocations are placed, and only on eligible nodes."},
    {"job_preemption",
     "Only allocations whose priority is at least 10 lower are preempted."},
    {"job_query",
     "A blocking query returns only on a change or on its timeout."},
    {"job_rebalance",
     "Only groups that allow rebalancing move, max_parallel at a time."},
    {"job_references",
     "An allocation's job version and evaluation exist as long as it does."},
    {"job_refused", "Servers accept every valid job."},
    {"job_reschedule", "Reschedules respect the attempt limit and the delay."},
    {"job_revert",
     "A failed deployment reverts once, and never to the same job."},
    {"join_token", "A join token admits one node, ever."},
    {"key_access",
     "The etcd API allows exactly what a user's password, token and roles "
     "permit."},
    {"key_alarm", "Alarms and the quota reject the writes that they must."},
    {"key_digest", "Members that applied the same commands have equal keys."},
    {"key_history",
     "Every key-value response matches the history of revisions."},
    {"key_lease", "Responses about a lease match its TTL and its keys."},
    {"key_status",
     "Response headers and Status describe the member that sent them."},
    {"key_write",
     "A write takes effect once if it succeeds, and never if its error says "
     "so."},
    {"leader_completeness", "A new leader has every committed entry."},
    {"lease", "No other node is leader while a leader relies on its lease."},
    {"lease_time", "A key lease lasts as long as clients were promised."},
    {"linearizability",
     "No client reads an older state than any client has already seen."},
    {"liveness", "After the faults stop, the cluster recovers in time."},
    {"lock", "A lock has one holder at a time."},
    {"log_matching",
     "Logs that agree on an entry agree on everything before it."},
    {"member_quorum",
     "With member_quorum, a majority of all members has every committed "
     "entry."},
    {"members_in_force",
     "The active configuration is the last one in the log."},
    {"message_promises",
     "A server persists every promise before it sends it in a message."},
    {"monotonicity",
     "Terms, commit indexes and applied indexes never decrease."},
    {"removal", "A node that was removed is no longer a member."},
    {"removal_keeps_keys",
     "A leader that lacks the keys removes no other member."},
    {"repair", "Only a corrupt log is repaired from other servers."},
    {"replied_once", "Every call gets at most one response."},
    {"server_failed", "A server stops only because of a disk fault."},
    {"state_digest", "Nodes that applied the same entries have equal state."},
    {"task_config", "A template restarts a task only when its output changes."},
    {"task_delay",
     "A task leaves the service catalog shutdown_delay before it is stopped."},
    {"task_health",
     "An allocation is healthy only when its checks have passed."},
    {"task_killed", "An agent never stops a task that should be running."},
    {"task_logs", "A task's log contains what the task wrote."},
    {"task_twice",
     "An allocation name runs twice only if a node was marked down."},
    {"task_wanted", "An agent never starts a task that should not be running."},
    {"token_shown", "A token is accepted from its issue to its revocation."},
    {"tokens_bounded", "The list of revoked tokens stays within its limit."},
    {"variable_history",
     "Every response about a variable matches its committed history."},
    {"variable_lock",
     "A variable's lock lasts as long as its holder was promised."},
    {"variable_query",
     "A blocking query returns only on a change or on its timeout."},
    {"variable_sealed",
     "Variables are encrypted in the log, and every server can decrypt them."},
    {"voter_count", "The number of voters is odd and at most seven."},
    {"watch", "A watch reports each change of a key once and in order."},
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
