// One server or client of a system, from a start of its node until it stops.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_NODE_H_
#define JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_NODE_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/cmd/sim/system/call_log.h"
#include "jaco/cmd/sim/system/history/client_history.h"
#include "jaco/cmd/sim/system/system_file.h"
#include "jaco/cmd/sim/system/tracer/guest.h"
#include "jaco/sim/process/process.h"
#include "jaco/sim/process/process_world.h"
#include "jaco/sim/process/raft_checker.h"

namespace jaco::sim {

struct ServerExit {
  bool has_succeeded = false;
  std::string description;
};

// What the nodes of a run share. All of it outlives them.
struct SystemState {
  const SystemDescription& system;
  ProcessWorld& world;
  CallLog* calls;              // May be null.
  std::string core_directory;  // Empty if no core files are wanted.
  ClientHistory history;
  RaftChecker raft;
  std::set<NodeNumber> ready_clients = {};
  std::set<NodeNumber> finished_clients = {};
  // The latest exit of each server that has a restart policy.
  std::map<NodeNumber, ServerExit> exits = {};
  std::string last_lines = {};          // Of the node that has failed.
  std::vector<std::string> notes = {};  // For the user, about core files.
};

class SystemNode final : public Process, private GuestObserver {
 public:
  SystemNode(NodeNumber number, SystemState& state);

  Standing standing() const override { return standing_; }
  Duration uptime() const { return state_.world.now() - started_at_; }

  // Makes all files durable, as the kernel would have done before long.
  void SyncDisk();
  // Creates the file by which a client learns that the faults are over.
  void AnnounceHealing();
  void WriteCoreFiles();
  // Returns the line of output that most likely explains a failure.
  std::string LastWords() const;
  // Sets SystemState::last_lines.
  void ShowLastLines();

 private:
  void OnCall(const CallRecord& call) override;
  void OnOutput(int stream, absl::string_view bytes) override;
  void OnExiting(const GuestThread& thread, bool is_first, int status) override;
  void OnExit(const GuestProcess& process, bool is_first, int status) override;
  void OnFailure(absl::string_view invariant, std::string detail) override;

  void OnLine(int stream, absl::string_view line);
  absl::Status OnReport(absl::string_view line);
  void MatchRoles(absl::string_view line);
  void RestartLater();
  void ReportExit(absl::string_view invariant, absl::string_view program,
                  int status);
  void WriteCoreFile(const GuestThread& first, int signal);

  const NodeNumber number_;
  SystemState& state_;
  const SystemService& service_;
  const Instant started_at_ = state_.world.now();
  Standing standing_{.role = "running", .has_log = false};
  std::array<std::string, 2> partial_lines_;  // Of stdout and stderr.
  std::string recent_output_;
  std::set<int64_t> invoked_in_this_write_;  // By ClientLine::process.
  std::unique_ptr<Guest> guest_;  // Null if the node could not start.
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_SYSTEM_NODE_H_
