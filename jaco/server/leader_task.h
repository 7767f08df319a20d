// Background work of the leader: a task periodically checks the state and
// proposes the commands that the state calls for. Each is proposed exactly
// once.

#ifndef JACO_SERVER_LEADER_TASK_H_
#define JACO_SERVER_LEADER_TASK_H_

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/raft/raft.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

// A task tracks one leadership at a time, identified by server, term and
// cluster. Must be used on the event loop thread.
class LeaderTask {
 public:
  // `look` runs only while this server is the leader: soon after `Wake`, and
  // one tick after it returned true. `node` must outlive the task.
  LeaderTask(NodeHandle* node, Duration tick, absl::AnyInvocable<bool()> look)
      : node_(node), tick_(tick), look_(std::move(look)) {}
  ~LeaderTask() { node_->env().loop->Cancel(timer_); }
  LeaderTask(const LeaderTask&) = delete;
  LeaderTask& operator=(const LeaderTask&) = delete;

  // Schedules `look` to run as soon as the caller returns to the event loop.
  void Wake() { Arm(Duration()); }

  bool IsLeader() const;
  // Returns true, and resets the task, on the first call of a new leadership.
  // `look` must call this before any of the methods below.
  bool TakeNewLeadership();

  // Returns true if all of this leader's proposals are decided, and the state
  // includes them and all entries from before this leadership. Only then is it
  // safe to derive new commands from the state.
  bool IsSettled() const;
  bool IsProposing() const { return proposals_ > 0; }
  // Returns the last log index at the time this leadership began.
  raft::LogIndex led_since() const { return led_since_; }

  // Proposes `command` under the system identity. The state reflects the
  // outcome once IsSettled() returns true.
  void Propose(fsm::Command command);

 private:
  void Arm(Duration delay);
  void Look();

  NodeHandle* const node_;
  const Duration tick_;
  absl::AnyInvocable<bool()> look_;
  env::TimerId timer_ = 0;

  raft::Term term_;
  raft::NodeId self_;
  raft::LogIndex led_since_;
  // The highest log index that may hold a proposal of this leadership whose
  // outcome is unknown.
  raft::LogIndex undecided_;
  int proposals_ = 0;  // number of proposals in progress
};

}  // namespace jaco::server

#endif  // JACO_SERVER_LEADER_TASK_H_
