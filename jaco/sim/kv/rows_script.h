// Random writes to the rows of a key store, and random questions about them.

#ifndef JACO_SIM_KV_ROWS_SCRIPT_H_
#define JACO_SIM_KV_ROWS_SCRIPT_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/prng.h"
#include "jaco/kv/rows.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

// One entry of the log: a write, or a compaction.
struct Step {
  raft::LogIndex applied;
  std::optional<Batch> write;
  Revision compaction = 0;
};

// A step that may follow the state of `rows`. Few keys, which begin like each
// other; most changes meet one that is there.
Step DrawStep(Rows& rows, Prng& prng);

absl::Status Run(const Step& step, Rows& rows);

// Changes nothing, but DiskRows takes its next flush for a large one.
absl::Status AddBallast(Rows& rows);

// The answers to questions that depend on nothing but `prng` and the counters
// of `rows`, a line each.
absl::StatusOr<std::vector<std::string>> Ask(Rows& rows, Prng prng);
// All that can be asked: two stores that agree are the same.
absl::StatusOr<std::vector<std::string>> AskForAll(Rows& rows);

}  // namespace jaco::kv

#endif  // JACO_SIM_KV_ROWS_SCRIPT_H_
