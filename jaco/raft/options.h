// The settings of the Raft core, and the persistent state that it starts with.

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
  // A follower that hears nothing for a random time in [election_timeout, 2 *
  // election_timeout) starts a pre-vote. A leader that does not hear from a
  // quorum for election_timeout steps down (CheckQuorum, §6.2). A follower that
  // has heard from a leader within election_timeout rejects votes and pre-votes
  // (§4.2.3).
  Duration election_timeout = Milliseconds(1000);
  Duration heartbeat_interval = Milliseconds(100);
  // Limits on one AppendEntries request, and on the data in flight to one
  // follower.
  size_t append_entries_max = 1024;
  size_t append_bytes_max = size_t{1} << 20;
  size_t inflight_messages_max = 64;
  size_t inflight_bytes_max = size_t{8} << 20;
  // Limits on the leader's entries that cannot be applied yet, because they are
  // uncommitted or not durable locally. Above either limit, `Propose` returns
  // kRateLimited.
  size_t uncommitted_entries_max = 16384;
  size_t uncommitted_bytes_max = size_t{64} << 20;
  // The maximum size of a command. Above it, `Propose` returns kTooLarge.
  size_t command_bytes_max = size_t{4} << 20;
  // The maximum number of reads waiting for a read index, including those from
  // followers. Further reads fail with kRateLimited.
  size_t reads_max = 16384;
  // The maximum number of concurrent leadership confirmations for reads (§6.4).
  // Further reads wait until one finishes and then share the next.
  size_t read_rounds_max = 4;
  // Limits on the committed entries in one `Ready`. The byte limit may be
  // exceeded by one entry.
  size_t committed_entries_max = 4096;
  size_t committed_bytes_max = size_t{4} << 20;
  // Returns how many times each byte of an entry counts towards
  // committed_bytes_max. If null, each byte counts once.
  size_t (*committed_weight)(absl::string_view data) = nullptr;
  // Enables leader leases (§6.4.1). A follower promises not to vote for another
  // server for election_timeout after each message from its leader. A leader
  // serves reads immediately while a quorum's promises hold. A cluster may mix
  // servers with and without this option. Without it, a broken connection to
  // the leader starts an election immediately. election_timeout must not be
  // lowered while any server has this option.
  bool lease_reads = false;
  // The maximum rate error of any server's clock, in parts per million. Must be
  // below one million. If clocks drift more, reads may be stale. Time
  // synchronization daemons slew clocks by up to 10%.
  int64_t clock_drift_ppm_max = 100'000;
  // The election priority, up to kPriorityMax. A server with a lower priority
  // waits up to election_timeout longer before it campaigns. As leader, it
  // transfers leadership to a server with a higher priority once that server
  // has been fit to lead for kFitTimeouts election timeouts.
  uint8_t priority = kPriorityMax;
  // This server's current address, which overrides the one in the
  // configuration. Other servers need not know it yet. If empty, the
  // configuration's is used.
  std::string address;
  // The longest time that a busy leader delays non-urgent messages to batch
  // them (raft_linger.cc). 0 sends all messages immediately.
  Duration linger;
  // If true, a starting server requests pre-votes within one heartbeat
  // interval. This does not disrupt a leader, and a restarted cluster elects
  // one much sooner.
  bool asks_at_start = false;
  // If there are more learners than this, each server relays entries to this
  // many of them (raft_relay.cc). Must be at least 1. See Raft::AllowRelays.
  size_t relay_fanout = 4;
  // If true, a write also needs a majority of the members, including those that
  // do not vote. The driver names them with Raft::SetMemberQuorum.
  bool member_quorum = false;
};

// The state recovered from stable storage and the state machine at a restart.
struct RestoredState {
  HardState hard_state;
  // The log consists of `entries`, which follow `log_start`. `log_start` is the
  // last compacted entry, or {0, 0}.
  EntryId log_start;
  Configuration configuration;  // As of log_start. Empty for a new log.
  std::vector<EntryPtr> entries;
  // The last index that is known to be committed and applied to the state
  // machine.
  LogIndex applied;
  // If nonzero, the log was corrupt and lost entries, possibly acknowledged, of
  // terms up to this one. `hard_state` then has a later term. The server
  // neither votes nor campaigns until its log durably holds an entry of a later
  // term. The leader of that term has all committed entries, and so does any
  // log that matches it. See docs/internals/decisions/0008-repair.md.
  Term repair_above;
  // True if an earlier run had Options::lease_reads, so a leader may still rely
  // on a promise from that run. true is always safe.
  bool leases_promised = true;
};

}  // namespace jaco::raft

#endif  // JACO_RAFT_OPTIONS_H_
