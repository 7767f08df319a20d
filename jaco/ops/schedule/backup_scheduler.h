// Writes a backup whenever the newest one in a directory is too old. See
// docs/internals/decisions/0064-browser-tls-and-scheduled-backups.md.

#ifndef JACO_OPS_SCHEDULE_BACKUP_SCHEDULER_H_
#define JACO_OPS_SCHEDULE_BACKUP_SCHEDULER_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "jaco/env/environment.h"
#include "jaco/net/api/http_types.h"
#include "jaco/ops/backup/schedule_options.h"
#include "jaco/ops/monitor/daemon_status.h"
#include "jaco/ops/schedule/backup_directory.h"
#include "jaco/ops/schedule/backup_file.h"

namespace jaco::server {

// Must be used on the loop thread, and destroyed only after the loop and the
// disk have stopped. File access and encryption run on the disk's snapshot
// lane, which also uses the environment's entropy.
class BackupScheduler {
 public:
  struct Dependencies {
    // Returns BackupDirectory::owner, or an empty string without a cluster.
    std::function<std::string()> owner;
    // Sends GET /v1/cluster/backup to the server.
    std::function<void(net::HttpReply)> request;
    std::function<void(const BackupStatus&)> report;
    BackupFile::CheckSpace check_space;  // Runs on the lane.
    PassphraseCost cost = {};
  };

  // Starts the schedule.
  BackupScheduler(BackupScheduleOptions options,
                  const env::Environment& environment,
                  Dependencies dependencies);

 private:
  using Step = void (BackupScheduler::*)();

  // The steps of one round, in order.
  void Scan();
  void BeginIfDue();
  void Request();
  void OnResponse(net::HttpResponse response);
  void Copy();
  void Verify();
  void Succeed();
  void Fail(const absl::Status& status);

  // These run on the lane.
  absl::Status FindNewest(env::FileSystem& fs);
  absl::Status CreateFile(env::FileSystem& fs);
  absl::Status Publish(env::FileSystem& fs);

  // Runs `job` on the lane, and then `next` or Fail.
  void Submit(env::Disk::Job job, Step next);
  void Append(std::string bytes);
  // Fails the round unless EndWait is called in time with the result.
  env::TimerId BeginWait();
  // Returns false if that wait is already over.
  bool EndWait(env::TimerId wait);
  void ScanAfter(Duration delay);

  const BackupScheduleOptions options_;
  const env::Environment env_;
  const Dependencies dependencies_;
  // Only one step runs at a time, so the loop and the lane can share these.
  BackupDirectory directory_;
  BackupStatus status_;
  absl::Time round_time_;
  std::unique_ptr<BackupFile> file_;

  std::unique_ptr<net::BodyStream> stream_;
  env::TimerId wait_ = 0;
  Duration retry_;
  bool is_writing_ = false;
  std::string write_error_;  // A successful scan does not clear it.
};

}  // namespace jaco::server

#endif  // JACO_OPS_SCHEDULE_BACKUP_SCHEDULER_H_
