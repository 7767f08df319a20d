#ifndef JACO_KV_SERVICE_ALARM_FENCE_H_
#define JACO_KV_SERVICE_ALARM_FENCE_H_

#include "absl/strings/string_view.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// Keeps writes and lease expiry out of the log from the entry that raises the
// CORRUPT alarm on. A migration relies on this: once the alarm is acknowledged,
// the revision no longer changes. Used only on the leader.
class AlarmFence {
 public:
  // Returns true if the command in `payload` may be appended to the log.
  // `has_alarm` describes the applied state.
  bool Passes(const raft::Raft& raft, bool has_alarm,
              absl::string_view payload);

 private:
  raft::Term term_;
  raft::LogIndex seen_;    // The last entry scanned in `term_`.
  raft::LogIndex raised_;  // The last scanned entry that raises the alarm.
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_ALARM_FENCE_H_
