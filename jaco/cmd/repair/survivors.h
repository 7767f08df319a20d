// Plans the recovery of a cluster that has lost its quorum, by comparing the
// output of `jaco operator raft info -o json` from the surviving servers.

#ifndef JACO_CMD_REPAIR_SURVIVORS_H_
#define JACO_CMD_REPAIR_SURVIVORS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/raft/types.h"

namespace jaco::cmd {

struct Survivor {
  std::string source;  // The file name, used in messages.
  uint64_t id = 0;
  std::string name;
  std::string cluster_id;
  // Entries up to `start` are in the server's snapshot.
  raft::EntryId start;
  raft::EntryId last;
  // Maps the first index of each term after `start` to that term.
  std::map<raft::LogIndex, raft::Term> terms;
  // The last entry that the server knows to be committed.
  raft::EntryId committed;
  raft::LogIndex configuration_index;
  struct Member {
    uint64_t id = 0;
    std::string name;
    std::string address;
    bool voter = false;
  };
  std::vector<Member> members;
  // The first corruption found in the server's files; empty if there is none.
  std::string damage;

  // Returns true if the server's log contains `id` or is compacted past it.
  bool Has(const raft::EntryId& id) const;
};

// Parses `text`, which was read from the file `source`. Returns
// validation_failed with the file name and the missing or invalid field.
absl::StatusOr<Survivor> ParseSurvivor(absl::string_view source,
                                       absl::string_view text);

struct Recovery {
  enum class Part {
    kVotes,  // Has the most up-to-date log, and becomes a voter.
    // Becomes a non-voter, and the leader sends it the missing entries.
    kCatchesUp,
    // Has state that conflicts with the chosen log, and must be wiped.
    kMustBeWiped,
  };
  struct Row {
    const Survivor* survivor;
    Part part;
    std::string why;
  };
  std::vector<Row> rows;  // The most up-to-date server is first.
  // The members of the latest configuration for which no output was given.
  std::vector<Survivor::Member> missing;
  // Whether the surviving voters can elect a leader without a peers.json.
  bool has_quorum = false;
  std::string peers_json;
};

// Chooses the log to continue with, in Raft's order: the higher last term wins,
// then the longer log. Length alone is not enough, because a partitioned leader
// may have the longest log with entries that were never acknowledged. Returns
// validation_failed unless the outputs come from distinct servers of one
// cluster, and data_loss if none of the servers can vote. `survivors` must
// outlive the result.
absl::StatusOr<Recovery> PlanRecovery(const std::vector<Survivor>& survivors);

// Returns the plan as text: a table, warnings, and the contents of peers.json.
std::string FormatRecovery(const Recovery& recovery);

}  // namespace jaco::cmd

#endif  // JACO_CMD_REPAIR_SURVIVORS_H_
