// Checks that members that have applied the same commands have the same keys
// and leases, regardless of what each has compacted, received in a snapshot or
// read from disk.

#ifndef JACO_SIM_CLUSTER_KV_HISTORY_KEY_DIGESTS_H_
#define JACO_SIM_CLUSTER_KV_HISTORY_KEY_DIGESTS_H_

#include <cstdint>
#include <map>

#include "absl/strings/str_cat.h"
#include "jaco/base/hash.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

class KeyDigests {
 public:
  // Records that the committed log has a key-value command at `index`. Must be
  // called in log order.
  void OnCommand(raft::LogIndex index) {
    seen_.emplace_hint(seen_.end(), index, Seen());
  }

  // Checks the digest of a member that has applied all entries up to `applied`.
  // OnCommand must already have been called for those entries.
  void Check(NodeNumber node, raft::LogIndex applied, const Hash128& digest,
             Findings& findings) {
    auto last = seen_.upper_bound(applied);
    if (last == seen_.begin()) return;
    Seen& seen = std::prev(last)->second;
    if (seen.node == kWorld) seen = {node, digest};
    if (seen.digest.high == digest.high && seen.digest.low == digest.low) {
      return;
    }
    findings.Report("key_digest",
                    absl::StrCat("nodes ", seen.node, " and ", node,
                                 " have different keys "
                                 "after the command at index ",
                                 std::prev(last)->first.value()));
  }

 private:
  // The first digest reported for a command, and the node that reported it.
  struct Seen {
    NodeNumber node = kWorld;
    Hash128 digest = {};
  };

  // Keyed by the log index of the command.
  std::map<raft::LogIndex, Seen> seen_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_HISTORY_KEY_DIGESTS_H_
