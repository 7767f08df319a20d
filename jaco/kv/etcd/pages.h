// etcd's version and health endpoints, independent of any HTTP library.

#ifndef JACO_KV_ETCD_PAGES_H_
#define JACO_KV_ETCD_PAGES_H_

#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/method_table.h"

namespace jaco::server {

struct EtcdPage {
  int http_status = 200;
  std::string content_type = "application/json";
  std::string body;
};

// Returns the response to GET /version.
EtcdPage VersionPage(const EtcdCluster& cluster);

struct HealthRequest {
  std::vector<std::string> exclude;  // alarms or checks to ignore
  bool serializable = false;         // /health only: do not require a quorum
  bool verbose = false;              // other endpoints: print a line per check
};

// A health check fails if its read takes longer than this.
inline constexpr Duration kHealthTimeout = Seconds(1);

using PageDone = absl::AnyInvocable<void(EtcdPage)>;
// Serves GET /health.
void HealthPage(const EtcdContext& context, const HealthRequest& query,
                PageDone done);
// Serves GET /livez, which reports whether the server responds at all.
void LivePage(const EtcdContext& context, const HealthRequest& query,
              PageDone done);
// Serves GET /readyz, which reports whether the server can serve clients.
void ReadyPage(const EtcdContext& context, const HealthRequest& query,
               PageDone done);

// Serves /health, /livez, /readyz, or a single check such as
// /readyz/non_learner. Responds with 404 to any other path.
void AskHealth(const EtcdContext& context, absl::string_view path,
               const HealthRequest& query, PageDone done);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_PAGES_H_
