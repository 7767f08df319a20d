#ifndef JACO_CMD_DAEMON_DAEMON_METRICS_H_
#define JACO_CMD_DAEMON_DAEMON_METRICS_H_

#include <string>
#include <utility>

#include "absl/time/time.h"
#include "jaco/base/metrics.h"
#include "jaco/cmd/daemon/measured_disk.h"
#include "jaco/net/http/http_server.h"
#include "jaco/net/peer/peer_transport.h"

namespace jaco::cmd {

// Collects the metrics of the server's environment: disk, connections and
// process.
class DaemonMetrics {
 public:
  struct Parts {
    absl::Time started;
    std::string data_dir;
    const MeasuredDisk* disk;
    const net::PeerTransport* peers;
    const net::HttpServer* local;   // Serves the Unix socket.
    const net::HttpServer* remote;  // Serves the network.
  };

  // Everything that `parts` points to must outlive this object.
  explicit DaemonMetrics(Parts parts) : parts_(std::move(parts)) {}

  // Records the latency of a request other than a blocking query.
  void OnAnswer(Duration time) { answers_.Add(time); }

  void Collect(Metrics* metrics) const;

 private:
  const Parts parts_;
  DurationHistogram answers_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_DAEMON_METRICS_H_
