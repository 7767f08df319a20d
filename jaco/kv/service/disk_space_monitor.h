// Keeps the NOSPACE alarm raised for exactly as long as no quorum has disk
// space. A server that is low on space tells the leader so every second. The
// reports are not replicated, because a server with a full disk cannot follow
// the log. See docs/internals/decisions/0040-write-quorums.md.

#ifndef JACO_KV_SERVICE_DISK_SPACE_MONITOR_H_
#define JACO_KV_SERVICE_DISK_SPACE_MONITOR_H_

#include <cstdint>
#include <map>
#include <optional>

#include "jaco/base/time.h"
#include "jaco/kv/alarm/alarm_state.pb.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

// Runs on the event loop thread. Has no timer while all servers have space.
class DiskSpaceMonitor {
 public:
  static constexpr Duration kTick = Seconds(1);
  // A server has space again if it has not reported otherwise for this long.
  static constexpr Duration kReportTtl = Seconds(3);
  // The minimum time between attempts to transfer leadership.
  static constexpr Duration kTransferEvery = Seconds(10);

  // `node` must outlive this object.
  explicit DiskSpaceMonitor(Node* node);

  // Sets the number of free bytes below which this server is low on space.
  void SetReserve(uint64_t bytes) { reserve_bytes_ = bytes; }
  // Reports that this server is low on space. The monitor then checks the disk
  // until there is space again.
  void OnLowDisk();

 private:
  bool IsEnabled() const;
  bool IsLeader() const;
  // Returns true if a low-disk alarm is active, for `server` if one is given.
  bool HasAlarm(std::optional<raft::NodeId> server = std::nullopt) const;
  void OnStateChange();
  void ArmTimer();
  void Tick();
  void Probe();
  void Report();

  // The leader's side.
  void OnReport(raft::NodeId server);
  bool HasSpace(raft::NodeId server) const;
  bool QuorumHasSpace() const;
  void UpdateAlarms();
  void SetAlarm(const fsm::KeyAlarm& alarm, bool raised);
  void MaybeTransferLeadership();

  Node* const node_;
  OneShotTimer timer_;
  uint64_t reserve_bytes_ = 0;
  bool is_low_ = false;
  bool probing_ = false;
  bool proposing_ = false;
  raft::Term term_;  // The term of the last state change.
  Instant term_since_;
  Instant next_transfer_;
  std::map<raft::NodeId, Instant> reports_;  // The time of each last report.
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_DISK_SPACE_MONITOR_H_
