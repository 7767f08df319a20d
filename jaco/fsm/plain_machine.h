// The simplest base class for a custom state machine. It suits states that are
// small enough to be serialized completely after each command. A subclass
// defines how to execute a command and how to save and restore the state.

#ifndef JACO_FSM_PLAIN_MACHINE_H_
#define JACO_FSM_PLAIN_MACHINE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/state_machine.h"

namespace jaco::fsm {

class PlainMachine : public StateMachine {
 public:
  absl::StatusOr<std::string> Prepare(absl::string_view command,
                                      int64_t time_unix_ms) const override;
  absl::StatusOr<ApplyResult> Apply(raft::LogIndex index,
                                    absl::string_view command) final;
  void AdvanceTo(raft::LogIndex index) final { applied_ = index; }
  raft::LogIndex applied() const final { return applied_; }
  Digest digest() const final;
  std::vector<RowEdit> TakeRowEdits() final;
  absl::Status Load(const std::vector<KeyValue>& rows,
                    raft::LogIndex applied) final;
  Snapshot TakeSnapshot() const final;
  absl::Status RestoreSnapshot(absl::string_view snapshot) final;

 protected:
  // Applies `command`, which may be arbitrary bytes. The outcome must depend
  // only on the state and the command. Returns the result for the proposer, or
  // an error if the command is refused, in which case the state must be
  // unchanged.
  virtual absl::StatusOr<std::string> Execute(absl::string_view command) = 0;
  // Returns the serialized state. Equal states must serialize to equal bytes.
  virtual std::string Save() const = 0;
  // Replaces the state; empty `bytes` mean the initial state. Returns false and
  // leaves the state unchanged if `Save` cannot have produced `bytes`.
  virtual bool Restore(absl::string_view bytes) = 0;

 private:
  // Returns the cached result of `Save` for the current state.
  const std::string& bytes() const;

  raft::LogIndex applied_;
  mutable std::string bytes_;
  mutable bool saved_ = false;
  bool edited_ = false;
};

}  // namespace jaco::fsm

#endif  // JACO_FSM_PLAIN_MACHINE_H_
