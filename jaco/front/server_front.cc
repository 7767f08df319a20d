#include "jaco/front/server_front.h"

#include <utility>

#include "jaco/resources/role/role_service.h"
#include "jaco/server/keys/raft_keys.h"

namespace jaco::front {

ServerFront::ServerFront(const Settings& settings,
                         const env::Environment& environment,
                         Surroundings surroundings)
    : surroundings_(std::move(surroundings)),
      server_(settings.server, environment),
      cluster_(&server_, environment.entropy,
               {.election_timeout = settings.server.raft.election_timeout}),
      storage_(&server_),
      passwords_(environment.disk, environment.loop, server::PasswordCost()),
      access_(&server_.Get<server::RoleService>(), &server_.keys(),
              environment.clock),
      parts_{.loop = environment.loop,
             .clock = environment.clock,
             .entropy = environment.entropy,
             .keys = &server_.keys(),
             .cluster = &cluster_,
             .storage = &storage_,
             .access = &access_,
             .accounts = &server_.Get<server::RoleService>(),
             .passwords = &passwords_},
      etcd_(parts_),
      operator_calls_(parts_),
      router_(&server_, surroundings_.log, this, &operator_calls_) {
  if (settings.keys_quota_bytes)
    server_.keys().SetQuota(*settings.keys_quota_bytes);
  server_.keys().SetRetention(settings.keys_history);
}

void ServerFront::Start(Hooks hooks) {
  server_.WatchCredentials(std::move(hooks.credentials));
  server_.Start(std::move(hooks.started), std::move(hooks.failed));
}

void ServerFront::Handle(const net::HttpRequest& request,
                         const server::Caller& caller, net::HttpReply reply) {
  router_.Handle(request, caller, std::move(reply));
}

void ServerFront::Authenticate(absl::string_view token, bool stale,
                               server::Reply<server::Caller> reply) {
  server_.Authenticate(token, stale, std::move(reply));
}

std::shared_ptr<server::Call> ServerFront::Begin(const etcd::Method& method,
                                                 server::CallMetadata metadata,
                                                 server::Responder* responder) {
  return etcd_.Begin(method, std::move(metadata), responder);
}

void ServerFront::AskHealth(absl::string_view path,
                            const server::HealthQuestion& question,
                            server::PageDone done) {
  server::AskHealth(parts_, path, question, std::move(done));
}

void ServerFront::SetEtcdUrls(server::EtcdUrls urls) {
  server_.SetEtcdUrls(std::move(urls));
}

void ServerFront::ReloadCredentials(Done done) {
  server_.ReloadCredentials(std::move(done));
}

void ServerFront::Leave(Done done) {
  server_.Leave([done = std::move(done)](const auto& left) mutable {
    done(left.status());
  });
}

void ServerFront::Collect(Metrics* metrics) {
  server_.Collect(metrics);
  etcd_.Collect(metrics);
  if (surroundings_.collect != nullptr) surroundings_.collect(metrics);
}

}  // namespace jaco::front
