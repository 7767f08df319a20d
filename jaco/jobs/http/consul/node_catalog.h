#ifndef JACO_JOBS_HTTP_CONSUL_NODE_CATALOG_H_
#define JACO_JOBS_HTTP_CONSUL_NODE_CATALOG_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::http {

// Responds to Consul's catalog and health reads from an agent's copy of the
// service instances. Must be used on one thread.
class NodeCatalog {
 public:
  static constexpr size_t kWaitersMax = 1024;
  static constexpr Duration kWaitMax = Seconds(60);

  NodeCatalog(std::string node_name, std::string datacenter)
      : node_name_(std::move(node_name)), datacenter_(std::move(datacenter)) {}

  // Replaces the instances, and responds to all blocking queries.
  void Update(Input catalog, absl::Time now);
  // Returns the mark of the last update, or 0 before the first.
  uint64_t mark() const { return catalog_.mark(); }

  void Serve(const net::HttpRequest& request, Instant now,
             net::HttpReply reply);
  // Responds to the blocking queries whose wait is over.
  void Expire(Instant now);

 private:
  struct Waiter {
    std::string path;
    net::Query query;
    net::HttpReply reply;
  };

  net::HttpResponse Respond(const std::string& path,
                            const net::Query& query) const;
  void ReleaseFirst();

  const std::string node_name_;
  const std::string datacenter_;
  Input catalog_;
  int64_t index_ = 0;
  std::multimap<Instant, Waiter> waiters_;  // The keys are the deadlines.
};

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CONSUL_NODE_CATALOG_H_
