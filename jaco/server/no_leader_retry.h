// Retries calls that fail during an election, because Nomad's clients do not
// retry on their own.

#ifndef JACO_SERVER_NO_LEADER_RETRY_H_
#define JACO_SERVER_NO_LEADER_RETRY_H_

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

// Holds and retries calls that fail with no_leader. No other error is retried,
// because only no_leader guarantees that the call had no effect. Must be used
// on the event loop thread.
class NoLeaderRetry {
 public:
  // Maximum number of held calls. Further calls fail immediately.
  static constexpr size_t kHeldMax = 1'024;

  template <typename Answer>
  using Attempt = absl::AnyInvocable<void(Reply<Answer>) const>;

  // `node` must outlive this object.
  explicit NoLeaderRetry(NodeHandle* node) : node_(node) {}
  ~NoLeaderRetry() { node_->env().loop->Cancel(timer_); }
  NoLeaderRetry(const NoLeaderRetry&) = delete;
  NoLeaderRetry& operator=(const NoLeaderRetry&) = delete;

  // Runs `attempt` and retries it on no_leader for up to five seconds. Calls
  // `reply` with the result of the last attempt.
  template <typename Answer>
  void Run(Attempt<Answer> attempt, Reply<Answer> reply) {
    Try<Answer>(std::make_shared<const Attempt<Answer>>(std::move(attempt)),
                std::move(reply), Deadline());
  }

  // Calls NodeHandle::Read with the same retries as `Run`.
  void Read(absl::AnyInvocable<void(absl::Status)> done);
  // Prepares a stale read without contacting other servers. Fails with
  // no_leader until the state has caught up with what this server knew before
  // it restarted, because an earlier read would report existing objects as
  // missing.
  void ReadStale(absl::AnyInvocable<void(absl::Status)> done);

  // Makes a last attempt for every held call and stops holding new calls.
  void End();

 private:
  template <typename Answer>
  void Try(std::shared_ptr<const Attempt<Answer>> attempt, Reply<Answer> reply,
           Instant deadline) {
    (*attempt)([this, attempt, reply = std::move(reply),
                deadline](absl::StatusOr<Answer> answer) mutable {
      if (!Holds(answer.status(), deadline)) return reply(std::move(answer));
      Hold([this, attempt, reply = std::move(reply), deadline]() mutable {
        Try<Answer>(std::move(attempt), std::move(reply), deadline);
      });
    });
  }

  Instant Deadline() const;
  bool Holds(const absl::Status& status, Instant deadline) const;
  void Hold(absl::AnyInvocable<void()> again);
  void TryAll();

  NodeHandle* const node_;
  std::vector<absl::AnyInvocable<void()>> held_;
  env::TimerId timer_ = 0;
  bool ended_ = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_NO_LEADER_RETRY_H_
