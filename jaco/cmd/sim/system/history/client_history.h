// Collects the operations and assertions that the programs of a run print.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_HISTORY_CLIENT_HISTORY_H_
#define JACO_JACO_CMD_SIM_SYSTEM_HISTORY_CLIENT_HISTORY_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/cmd/sim/system/history/history_checker.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

class ClientHistory {
 public:
  // `trace` and `findings` must outlive the history.
  ClientHistory(absl::string_view checker, std::vector<std::string> node_names,
                Trace& trace, Findings& findings);

  // Takes a line that a program of `node` has printed. Returns kInvalidArgument
  // if it does not fit the history or the checker.
  absl::Status Add(NodeNumber node, ClientLine line, Instant now);
  // Marks the end of the faults.
  void OnHealed() { healed_at_ = lines_.size(); }
  void CheckFinal();
  // Reports "nothing_checked" unless a read or an acquire of a written key has
  // succeeded after the faults, and adds the goal that a write succeeds. A
  // history without a checker needs an assertion instead.
  void RequireEvidence();

  uint64_t invoked() const { return operations_.size(); }
  uint64_t succeeded() const { return succeeded_; }
  const std::map<std::string, bool>& goals() const { return goals_; }

  // Returns the history as Jepsen stores it and Elle reads it: one EDN map for
  // each line.
  std::string ToEdn() const;

 private:
  absl::Status Invoke(std::string track, ClientLine line, Instant now);
  absl::Status Complete(const std::string& track, ClientLine line, Instant now);
  void Assert(NodeNumber node, const ClientLine& line);
  // Returns the node that the operation names, or kWorld.
  NodeNumber ServerOf(const ClientOperation& operation) const;

  const std::vector<std::string> node_names_;
  Trace& trace_;
  Findings& findings_;
  std::deque<ClientOperation> operations_;
  const std::unique_ptr<HistoryChecker> checker_;
  std::map<std::string, ClientOperation*> pending_;  // By track.
  // The operation of each invocation and completion, in order.
  std::vector<const ClientOperation*> lines_;
  std::map<std::string, bool> goals_;
  uint64_t succeeded_ = 0;
  uint64_t healed_at_ = 0;  // A position in `lines_`.
  bool has_asserted_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_HISTORY_CLIENT_HISTORY_H_
