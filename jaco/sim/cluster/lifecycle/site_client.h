// The operator's client for the HTTP and etcd APIs of a DrillSite. Its calls
// block: they run the site until the response arrives.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_SITE_CLIENT_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_SITE_CLIENT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/prng.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_faults.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

// Returns the error that the body of an HTTP response describes.
absl::Status ErrorOfResponse(absl::string_view body);
// Parses a response of the routes below /v1/etcd. Returns true if it is valid.
bool ParseResponseJson(absl::string_view body,
                       google::protobuf::Message* message);

// One call of the etcd API as the user root. It collects the responses.
class SiteStream {
 public:
  // `method` is a name such as "KV/Range".
  SiteStream(DrillSite& site, NodeNumber server, absl::string_view method,
             const google::protobuf::Message& request,
             bool requires_leader = false);
  ~SiteStream();
  SiteStream(const SiteStream&) = delete;
  SiteStream& operator=(const SiteStream&) = delete;

  // Returns true if `Read` would not block.
  bool ready() const { return read_ < responses_.size() || end_.has_value(); }
  // Waits for the next response. Returns kAborted after the last one, and
  // kUnavailable after a timeout.
  absl::Status Read(google::protobuf::Message* response);

 private:
  DrillSite& site_;
  EventId start_ = 0;
  std::vector<std::string> responses_;
  size_t read_ = 0;
  std::optional<absl::Status> end_;
  std::optional<EtcdCall> call_;
};

class SiteClient {
 public:
  // The arguments must outlive the client.
  SiteClient(DrillSite& site, SiteFaults& faults, Prng& prng)
      : site_(site), faults_(faults), prng_(prng) {}

  NodeNumber Pick(const ServerList& servers) {
    return servers[prng_.Below(servers.size())];
  }

  // Makes one request. The status is 0 if no response arrived.
  ApiResponse Http(NodeNumber server, ApiRequest request);
  // Repeats `request` on random servers until the status is 200 or `also`.
  ApiResponse HttpUntilDone(const ServerList& servers,
                            const ApiRequest& request, int also = 200);

  // Makes one unary call of the etcd API.
  absl::Status Etcd(NodeNumber server, absl::string_view method,
                    const google::protobuf::Message& request,
                    google::protobuf::Message* response = nullptr);
  // Repeats the call on random servers until it succeeds or fails with `also`.
  // Returns true if it succeeded.
  bool EtcdUntilDone(const ServerList& servers, absl::string_view method,
                     const google::protobuf::Message& request,
                     google::protobuf::Message* response = nullptr,
                     std::optional<etcd::Error> also = std::nullopt);

 private:
  DrillSite& site_;
  SiteFaults& faults_;
  Prng& prng_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_SITE_CLIENT_H_
