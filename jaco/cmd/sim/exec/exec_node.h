// A simulated server whose code runs in another process. Each event of the
// server is a turn: one line of input, then output up to a "done" line.

#ifndef JACO_CMD_SIM_EXEC_EXEC_NODE_H_
#define JACO_CMD_SIM_EXEC_EXEC_NODE_H_

#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cmd/sim/exec/exec_clients.h"
#include "jaco/cmd/sim/exec/node_disk.h"
#include "jaco/cmd/sim/exec/node_line.h"
#include "jaco/cmd/sim/exec/node_pool.h"
#include "jaco/cmd/sim/exec/node_program.h"
#include "jaco/cmd/sim/exec/reported_raft.h"
#include "jaco/cmd/sim/exec/transcript.h"
#include "jaco/env/event_loop.h"
#include "jaco/env/network.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/process/process.h"
#include "jaco/sim/process/process_world.h"
#include "jaco/sim/process/raft_checker.h"

namespace jaco::sim {

// What the nodes of a run share. All of it outlives them.
struct ExecRun {
  ProcessWorld& world;
  NodePool& pool;
  Transcript& transcript;
  ExecClients clients;
  RaftChecker raft;
};

class ExecNode final : public Process, private env::FrameReceiver {
 public:
  ExecNode(const ProcessContext& context, ExecRun& run);
  ~ExecNode() override;

  NodeNumber number() const { return static_cast<NodeNumber>(context_.self); }
  Standing standing() const override { return raft_.standing(); }

  // Runs the turn for a message from `src`.
  void Deliver(absl::string_view src, const boost::json::object& body);

 private:
  void OnFrame(env::PeerId from, absl::string_view frame) override;
  void OnPeerDown(env::PeerId peer) override;

  // Sends `init` unless that has been done.
  void EnsureStarted();
  boost::json::object InitBody() const;
  std::string Envelope(absl::string_view src,
                       const boost::json::object& body) const;
  // Writes a message to the program, adding the time.
  void Write(absl::string_view message);
  void RunTurn(absl::string_view message);
  absl::StatusOr<DoneLine> HandleOutput();
  absl::Status CheckVolume(size_t bytes);
  absl::Status Handle(const NodeLine& line, absl::string_view text);
  absl::Status SendToPeer(uint64_t peer, std::string frame);
  void SetTimer(const TimerLine& timer);
  void AccessDisk(const DiskLine& request);
  // Returns the body of the response, and shows a disk fault in the trace.
  boost::json::object ExecuteOnDisk(const DiskLine& request);
  void ShowStderr();
  // Stops the node. This is a violation unless a fault explains `status`.
  void Fail(const absl::Status& status, absl::string_view input);
  // Returns true if the simulated computer has crashed during this turn.
  bool IsCutOff() const;

  const ProcessContext& context_;
  ExecRun& run_;
  const std::string id_;
  NodeDisk disk_;
  ReportedRaft raft_;
  std::map<std::string, env::TimerId> timers_;
  std::unique_ptr<NodeProgram> program_;
  bool started_ = false;
  bool failed_ = false;
  // The output in the simulated second that starts at `window_`.
  Instant window_;
  size_t lines_ = 0;
  size_t bytes_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_EXEC_NODE_H_
