// The agent's end of exec sessions: serves ExecSteps from byte streams.

#ifndef JACO_JOBS_EXEC_EXEC_RELAY_H_
#define JACO_JOBS_EXEC_EXEC_RELAY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/event_loop.h"
#include "jaco/jobs/model/agent.pb.h"

namespace jaco::jobs {

// Must be used on the event loop thread.
class ExecRelay {
 public:
  static constexpr size_t kSessionsMax = 32;
  // A session closes when no step has arrived for this long.
  static constexpr Duration kIdleTimeout = Seconds(30);

  using Done = absl::AnyInvocable<void(absl::StatusOr<AgentRequestResult>)>;

  // `loop` must outlive this object.
  explicit ExecRelay(env::EventLoop* loop) : loop_(loop) {}
  ~ExecRelay();
  ExecRelay(const ExecRelay&) = delete;
  ExecRelay& operator=(const ExecRelay&) = delete;

  // Creates a session for `stream`, or returns rate_limited. `id` must be
  // random, so that a step for an earlier agent process finds no session.
  absl::Status Open(uint64_t id, std::unique_ptr<env::ByteStream> stream);
  // Handles a write, read or close. `done` may run at once, and must not call
  // this object. Fails with not_found if the session does not exist.
  void Serve(const ExecStep& step, Done done);

  bool empty() const { return sessions_.empty(); }

 private:
  class Session;

  void Renew(uint64_t id);
  void Close(uint64_t id);

  env::EventLoop* const loop_;
  std::map<uint64_t, std::shared_ptr<Session>> sessions_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_EXEC_EXEC_RELAY_H_
