// The Raft state of one node, assembled from its `raft_state` lines.

#ifndef JACO_CMD_SIM_EXEC_REPORTED_RAFT_H_
#define JACO_CMD_SIM_EXEC_REPORTED_RAFT_H_

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "jaco/cmd/sim/exec/node_line.h"
#include "jaco/sim/observer.h"
#include "jaco/sim/process/raft_checker.h"

namespace jaco::sim {

class ReportedRaft {
 public:
  // Applies a report and passes the new state to `checker`. Returns
  // kInvalidArgument if the report would leave a gap in the log.
  absl::Status Update(uint64_t node, const RaftStateLine& line,
                      RaftChecker& checker);

  const Standing& standing() const { return standing_; }

 private:
  uint64_t snapshot_index_ = 0;
  std::map<uint64_t, RaftLogEntry> log_;
  Standing standing_{.role = "running", .has_log = false};
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_REPORTED_RAFT_H_
