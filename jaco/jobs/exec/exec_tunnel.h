// The server's end of an exec session: a reliable stream of frames, made of
// ExecSteps.

#ifndef JACO_JOBS_EXEC_EXEC_TUNNEL_H_
#define JACO_JOBS_EXEC_EXEC_TUNNEL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/jobs/exec/exec_frames.h"
#include "jaco/jobs/exec/exec_relay.h"

namespace jaco::jobs {

// Repeats failed steps, so a session survives a change of leader. Must be owned
// by a shared_ptr and used on the event loop thread.
class ExecTunnel : public std::enable_shared_from_this<ExecTunnel> {
 public:
  struct Options {
    env::EventLoop* loop = nullptr;
    const env::Clock* clock = nullptr;
    Duration wait;  // See ExecStep.
    // Takes a step to the ExecRelay, and runs the callback later.
    absl::AnyInvocable<void(ExecStep, ExecRelay::Done)> send;
    // Runs after each step. It may use or release the tunnel.
    env::Task changed;
  };

  explicit ExecTunnel(Options options) : options_(std::move(options)) {}

  void Open();
  // Queues a frame, even before Open. The caller must pause without HasSpace.
  void Write(const ExecFrame& frame);
  bool HasSpace() const {
    return !status_.ok() || input_.size() < kExecStepBytesMax;
  }
  // Returns the next frame, or nullopt if none has arrived.
  std::optional<ExecFrame> Read();
  // Tells the relay to close the session. If that fails, the session times out.
  void Close();

  // Returns OK while more frames can arrive, kOutOfRange after the helper has
  // closed its stream, and otherwise the error.
  const absl::Status& status() const { return status_; }

 private:
  using Result = absl::StatusOr<AgentRequestResult>;

  void Advance();
  void KeepAlive();
  void Send(ExecStep::Kind kind);
  void OnResult(ExecStep::Kind kind, const Result& result);
  void OnError(ExecStep::Kind kind, const absl::Status& error);

  Options options_;
  std::optional<uint64_t> session_;
  absl::Status status_;
  std::string input_;   // Begins at the offset `written_`.
  std::string output_;  // Ends at the offset `received_`.
  uint64_t written_ = 0;
  uint64_t received_ = 0;
  Instant last_result_;
  bool writing_ = false;
  bool reading_ = false;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_EXEC_EXEC_TUNNEL_H_
