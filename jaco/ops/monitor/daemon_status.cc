#include "jaco/ops/monitor/daemon_status.h"

#include <algorithm>

namespace jaco::server {

void DaemonStatus::Collect(Metrics* metrics) {
  if (browser_.expiry != absl::InfiniteFuture()) {
    AddGauge("jaco_ui_certificate_expiry_timestamp_seconds",
             "Unix time at which ui_cert_file expires.",
             absl::ToUnixSeconds(browser_.expiry), metrics);
  }
  if (backup_.interval == Duration()) return;
  AddGauge("jaco_backup_interval_seconds", "Time between scheduled backups.",
           backup_.interval.milliseconds() / 1000, metrics);
  AddGauge("jaco_backup_last_success_timestamp_seconds",
           "Unix time of the newest verified backup, or 0 if there is none.",
           std::max<int64_t>(0, absl::ToUnixSeconds(backup_.last_success)),
           metrics);
  AddGauge("jaco_backup_size_bytes", "Size of the newest verified backup.",
           backup_.last_bytes, metrics);
  AddGauge("jaco_backup_failing", "1 if the latest scheduled backup failed.",
           !backup_.error.empty(), metrics);
  AddCounter("jaco_backup_failures_total", "Scheduled backups that failed.",
             backup_.failures, metrics);
}

}  // namespace jaco::server
