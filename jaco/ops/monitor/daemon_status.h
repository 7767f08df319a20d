// The status of work that jacod does next to the server, for the health report,
// the metrics and the API.

#ifndef JACO_OPS_MONITOR_DAEMON_STATUS_H_
#define JACO_OPS_MONITOR_DAEMON_STATUS_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/metrics.h"
#include "jaco/base/time.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Describes the scheduled backups of this server.
struct BackupStatus {
  Duration interval;  // Zero if no backups are scheduled.
  absl::Time since;   // When this process began to schedule them.
  // When the newest verified backup was started, even before a restart.
  absl::Time last_success = absl::InfinitePast();
  uint64_t last_bytes = 0;
  uint64_t failures = 0;
  std::string error;  // Empty unless the latest attempt failed.
};

// Describes the certificate that this server presents to browsers.
struct BrowserTlsStatus {
  std::string root;  // The browser CA in PEM format. Empty without a cluster.
  // When ui_cert_file expires, or the infinite future if that is not set.
  absl::Time expiry = absl::InfiniteFuture();
  std::string error;  // Why the certificate could not be renewed or reloaded.

  bool operator==(const BrowserTlsStatus&) const = default;
};

// Holds the latest values of App::Report. Must be used on the loop thread.
class DaemonStatus final : public Service {
 public:
  static constexpr absl::string_view kName = "daemon-status";

  void Set(const BackupStatus& status) { backup_ = status; }
  void Set(const BrowserTlsStatus& status) { browser_ = status; }
  const BackupStatus& backup() const { return backup_; }
  const BrowserTlsStatus& browser() const { return browser_; }

  void Collect(Metrics* metrics) override;

 private:
  BackupStatus backup_;
  BrowserTlsStatus browser_;
};

}  // namespace jaco::server

#endif  // JACO_OPS_MONITOR_DAEMON_STATUS_H_
