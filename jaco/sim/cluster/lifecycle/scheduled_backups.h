// Runs the production backup schedule on one server of a World, and checks its
// files.

#ifndef JACO_JACO_SIM_CLUSTER_LIFECYCLE_SCHEDULED_BACKUPS_H_
#define JACO_JACO_SIM_CLUSTER_LIFECYCLE_SCHEDULED_BACKUPS_H_

#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "jaco/base/prng.h"
#include "jaco/ops/schedule/backup_scheduler.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

// The backups have a disk of their own, which loses power whenever the server
// stops. Violations are reported as backup_is_whole and backup_kept.
class SimBackupSchedule {
 public:
  // `world` must outlive this object.
  SimBackupSchedule(World& world, NodeNumber server, Prng prng);
  ~SimBackupSchedule() { Stop(); }
  SimBackupSchedule(const SimBackupSchedule&) = delete;
  SimBackupSchedule& operator=(const SimBackupSchedule&) = delete;

  // Starts the schedule again after each start of the server.
  void AfterEvent();
  // Makes one of the next operations on the backup disk fail.
  void FailDisk(Prng prng);
  // Ends the disk's faults.
  void Heal();
  // Returns an empty string once a backup has succeeded since `Heal`, and the
  // directory has nothing but the retained backups.
  std::string WhyNotCurrent();
  // Stops the schedule permanently.
  void Stop();

  // Returns the last archive that was reported as written, if any.
  const std::string& archive() const { return archive_; }
  SimFileSystem& files() { return files_; }

 private:
  struct Process;

  void Start();
  void Request(net::HttpReply reply);
  void OnStatus(const server::BackupStatus& status);
  void OnRemove(const std::string& path);
  void CheckKeptFiles();
  std::string ReadArchive(const std::string& path);
  bool IsMember() const;

  World& world_;
  SimNode& node_;
  Prng prng_;
  const server::BackupScheduleOptions options_;
  SimFileSystem files_;
  // The server destroys the process when it stops.
  std::weak_ptr<std::unique_ptr<Process>> process_;
  bool is_stopped_ = false;
  // What was committed when the server got the latest request.
  raft::LogIndex committed_;
  std::set<std::string> kept_;  // Reported as written, and not pruned since.
  std::string archive_;
  bool is_current_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_LIFECYCLE_SCHEDULED_BACKUPS_H_
