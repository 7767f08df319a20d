// A server with all that answers its clients.

#ifndef JACO_FRONT_SERVER_FRONT_H_
#define JACO_FRONT_SERVER_FRONT_H_

#include <functional>
#include <memory>

#include "jaco/base/metrics.h"
#include "jaco/env/environment.h"
#include "jaco/front/etcd_storage.h"
#include "jaco/front/front.h"
#include "jaco/net/sansio/api_router.h"
#include "jaco/server/etcd/etcd_access.h"
#include "jaco/server/etcd/etcd_service.h"
#include "jaco/server/etcd/operator_service.h"
#include "jaco/server/etcd/server_cluster.h"
#include "jaco/server/security/password_lane.h"
#include "jaco/server/server.h"

namespace jaco::front {

// Things of the program that the API shows; either may be null.
struct Surroundings {
  net::LogTail* log = nullptr;
  std::function<void(Metrics*)> collect = nullptr;
};

class ServerFront final : public Front, public MetricsSource {
 public:
  ServerFront(const Settings& settings, const env::Environment& environment,
              Surroundings surroundings);

  void Start(Hooks hooks) override;
  void Handle(const net::HttpRequest& request, const server::Caller& caller,
              net::HttpReply reply) override;
  void Authenticate(absl::string_view token, bool stale,
                    server::Reply<server::Caller> reply) override;
  std::shared_ptr<server::Call> Begin(const etcd::Method& method,
                                      server::CallMetadata metadata,
                                      server::Responder* responder) override;
  void AskHealth(absl::string_view path, const server::HealthQuestion& question,
                 server::PageDone done) override;
  void SetEtcdUrls(server::EtcdUrls urls) override;
  void ReloadCredentials(Done done) override;
  bool HandOver() override { return server_.HandOver(); }
  void Leave(Done done) override;
  void EndWaits() override { server_.EndWaits(); }
  ServerFront& inside() override { return *this; }

  // These are all numbers but those that the router adds of Raft.
  void Collect(Metrics* metrics) override;
  absl::Time Now() const override { return parts_.clock->WallNow(); }

  server::Server& server() { return server_; }
  const net::ApiRouter& router() const { return router_; }
  const server::EtcdCluster& cluster() const { return cluster_; }

 private:
  const Surroundings surroundings_;
  server::Server server_;
  server::ServerCluster cluster_;
  EtcdStorage storage_;
  server::PasswordLane passwords_;
  server::EtcdAccess access_;
  const server::EtcdParts parts_;
  server::EtcdService etcd_;
  server::EtcdOperatorCalls operator_calls_;
  net::ApiRouter router_;
};

}  // namespace jaco::front

#endif  // JACO_FRONT_SERVER_FRONT_H_
