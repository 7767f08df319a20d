#ifndef JACO_CMD_DAEMON_METRICS_H_
#define JACO_CMD_DAEMON_METRICS_H_

#include <string>
#include <utility>

#include "absl/time/time.h"
#include "jaco/base/metrics.h"
#include "jaco/cmd/measured_disk.h"
#include "jaco/net/http_server.h"
#include "jaco/net/peer_transport.h"

namespace jaco::cmd {

// The world around a server in numbers: disks, connections, the process.
class DaemonMetrics {
 public:
  struct Parts {
    absl::Time started;
    std::string data_dir;
    const MeasuredDisk* disk;
    const net::PeerTransport* peers;
    const net::HttpServer* local;   // on the unix socket
    const net::HttpServer* remote;  // on the network
  };

  // All outlive this.
  explicit DaemonMetrics(Parts parts) : parts_(std::move(parts)) {}

  // A request that is no blocking query was answered after so long.
  void OnAnswer(Duration time) { answers_.Add(time); }

  void Collect(Metrics* metrics) const;

 private:
  const Parts parts_;
  DurationHistogram answers_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_METRICS_H_
