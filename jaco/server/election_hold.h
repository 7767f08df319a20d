// Calls that wait for the end of an election, since Nomad's clients repeat
// none.

#ifndef JACO_SERVER_ELECTION_HOLD_H_
#define JACO_SERVER_ELECTION_HOLD_H_

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/server/lifecycle/node.h"

namespace jaco::server {

// Only no_leader is a reason to try again: such a call has had no effect. Loop
// thread.
class ElectionHold {
 public:
  // Further calls get their error at once.
  static constexpr size_t kHeldMax = 1'024;

  template <typename Answer>
  using Attempt = absl::AnyInvocable<void(Reply<Answer>) const>;

  // `node` outlives this.
  explicit ElectionHold(Node* node) : node_(node) {}
  ~ElectionHold() { node_->env().loop->Cancel(timer_); }
  ElectionHold(const ElectionHold&) = delete;
  ElectionHold& operator=(const ElectionHold&) = delete;

  // `reply` gets the answer of the last attempt, which begins within five
  // seconds.
  template <typename Answer>
  void Run(Attempt<Answer> attempt, Reply<Answer> reply) {
    Try<Answer>(std::make_shared<const Attempt<Answer>>(std::move(attempt)),
                std::move(reply), Deadline());
  }

  // This is Node::Read, held as Run holds.
  void Read(absl::AnyInvocable<void(absl::Status)> done);
  // This asks nobody. no_leader while the state lacks what this server knew
  // before its start: an answer would say that things are gone.
  void ReadStale(absl::AnyInvocable<void(absl::Status)> done);

  // The calls that are held have their last attempt now, and no more are held.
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

  Node* const node_;
  std::vector<absl::AnyInvocable<void()>> held_;
  env::TimerId timer_ = 0;
  bool ended_ = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ELECTION_HOLD_H_
