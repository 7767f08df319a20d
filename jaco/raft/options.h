// The consensus core starts with its settings, and with what its disk has.

#ifndef JACO_RAFT_OPTIONS_H_
#define JACO_RAFT_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/raft/types.h"

namespace jaco::raft {

struct Options {
  NodeId id;
  // A follower that hears nothing for a time drawn from
  // [election_timeout, 2 * election_timeout) starts a pre-vote. A leader that
  // hears from no quorum for election_timeout steps down (CheckQuorum, §6.2),
  // and a follower that heard from a leader within election_timeout refuses
  // (pre-)votes (§4.2.3).
  Duration election_timeout = Milliseconds(1000);
  Duration heartbeat_interval = Milliseconds(100);
  // Limits of one AppendEntries, and of what is in flight to one follower.
  size_t append_entries_max = 1024;
  size_t append_bytes_max = size_t{1} << 20;
  size_t inflight_messages_max = 64;
  size_t inflight_bytes_max = size_t{8} << 20;
  // Entries in a leader's log that are not handed out to be applied: they are
  // not committed, or not durable here. Beyond either limit Propose answers
  // kRateLimited.
  size_t uncommitted_entries_max = 16384;
  size_t uncommitted_bytes_max = size_t{64} << 20;
  // One command; beyond it Propose answers kTooLarge.
  size_t command_bytes_max = size_t{4} << 20;
  // Reads that wait for their index, own and those of followers together;
  // beyond it they are refused with kRateLimited.
  size_t reads_max = 16384;
  // Leadership confirmations under way for reads (§6.4). Further reads wait
  // until one is over and then share the next.
  size_t read_rounds_max = 4;
  // Committed entries in one Ready: these many, and one beyond the bytes.
  size_t committed_entries_max = 4096;
  size_t committed_bytes_max = size_t{4} << 20;
  // This says how often each byte of an entry counts there; null: once.
  size_t (*committed_weight)(absl::string_view data) = nullptr;
  // Promises leaders not to vote for others for election_timeout after each of
  // their messages, and as a leader answers reads at once as long as a quorum
  // has promised so much (§6.4.1). Servers with and without it may be mixed.
  // Without it a broken connection to the leader starts an election at once.
  // election_timeout may not be lowered while any server has this.
  bool lease_reads = false;
  // How far the rate of any server's clock is off from true time at most, in
  // millionths; below a million. If that is wrong, reads may be stale. Programs
  // that set clocks by the network make them run fast or slow by up to a tenth.
  int64_t clock_drift_ppm_max = 100'000;
  // Up to kPriorityMax. A server of a lower priority waits longer before it
  // stands for election, by up to election_timeout, and hands over to one of a
  // higher priority that has been fit to lead for kFitTimeouts election
  // timeouts.
  uint8_t priority = kPriorityMax;
  // Where others reach this server now, whatever the configuration says; empty:
  // there. Nobody need have heard of it.
  std::string address;
  // A busy leader lets messages that nobody waits for gather for so long at
  // most (raft_linger.cc); 0: all leave at once.
  Duration linger;
  // A server that starts asks for pre-votes within a heartbeat interval. That
  // disturbs no leader, and a cluster that was down has one much sooner.
  bool asks_at_start = false;
  // Where there are more learners than these, each server hands entries to so
  // many of them (raft_relay.cc); at least 1. See Raft::AllowRelays.
  size_t relay_fanout = 4;
};

// Stable storage and the state machine say this after a restart.
struct RestoredState {
  HardState hard_state;
  // The log is `log_start` (compacted away, or {0, 0}) followed by `entries`.
  EntryId log_start;
  Configuration configuration;  // as of log_start; empty for a fresh log
  std::vector<EntryPtr> entries;
  // Known committed and contained in the state machine.
  LogIndex applied;
  // Not 0: the log was damaged and lost entries of terms up to this one that
  // may have been acknowledged; `hard_state` has a later term. The server
  // neither votes nor stands for election until its log holds, durably, an
  // entry of a later term: whoever leads then has all that was committed, and
  // so has a log that matches. docs/decisions/0008-repair.md.
  Term repair_above;
  // Some start before this one had Options::lease_reads: a leader may count on
  // what was promised then. true is always safe.
  bool leases_promised = true;
};

}  // namespace jaco::raft

#endif  // JACO_RAFT_OPTIONS_H_
