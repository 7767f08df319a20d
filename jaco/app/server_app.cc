#include "jaco/app/server_app.h"

#include <utility>

#include "jaco/app/server_routes.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/service/uploads/chunk_store.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/overview/access_notes.h"

namespace jaco::app {

ServerApp::ServerApp(const Settings& settings,
                     const env::Environment& environment,
                     ProgramContext surroundings)
    : surroundings_(std::move(surroundings)),
      server_(settings.server, environment),
      cluster_(&server_, environment.entropy,
               {.election_timeout = settings.server.raft.election_timeout}),
      storage_(&server_),
      passwords_(environment.disk, environment.loop,
                 surroundings_.password_cost),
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
             .passwords = &passwords_,
             .options = settings.etcd},
      etcd_(parts_),
      operator_calls_(parts_),
      router_(&net::ServerRoutes(), &server_, surroundings_.log, this,
              &operator_calls_) {
  const auto protects_uploads = [service = &server_.Get<jobs::Jobs>()] {
    const jobs::JobTables& tables = service->tables();
    return tables.config().strict_access() == jobs::kSwitchOn &&
           !tables.blobs().rows().empty();
  };
  for (server::EtcdAccess* one : {&access_, &operator_calls_.role_access()}) {
    one->Reserve(std::string(jobs::kChunkKeyPrefix), protects_uploads);
    one->ExemptRenewals(
        [this] { return server::AreRenewalsExempt(server_.state()); });
  }
  access_.ExtendTokens(settings.etcd.auth_token_ttl);
  if (settings.keys_quota_bytes)
    server_.keys().SetQuota(*settings.keys_quota_bytes);
  server_.keys().SetRetention(settings.keys_history);
  server_.keys().SetProgressInterval(settings.etcd.watch_progress_interval);
}

void ServerApp::Start(Hooks hooks) {
  server_.Get<server::Certificates>().Watch(std::move(hooks.credentials));
  server_.Start(std::move(hooks.started), std::move(hooks.failed));
}

void ServerApp::Handle(const net::HttpRequest& request,
                       const server::Caller& caller, net::HttpReply reply) {
  router_.Handle(request, caller, std::move(reply));
}

void ServerApp::Authenticate(absl::string_view token, bool stale,
                             server::Reply<server::Caller> reply) {
  server_.Authenticate(token, stale, std::move(reply));
}

std::shared_ptr<server::Call> ServerApp::Begin(const etcd::Method& method,
                                               server::CallMetadata metadata,
                                               server::Responder* responder) {
  return etcd_.Begin(method, std::move(metadata), responder);
}

void ServerApp::AskHealth(absl::string_view path,
                          const server::HealthRequest& query,
                          server::PageDone done) {
  server::AskHealth(parts_, path, query, std::move(done));
}

void ServerApp::SetEtcdUrls(server::EtcdUrls urls) {
  server_.SetEtcdUrls(std::move(urls));
}

void ServerApp::ReloadCredentials(Done done) {
  server_.Get<server::Certificates>().Load(std::move(done));
}

void ServerApp::Leave(Done done) {
  server_.Get<server::LeaveService>().Leave(
      [done = std::move(done)](const auto& left) mutable {
        done(left.status());
      });
}

void ServerApp::AddUnsentBytes(int64_t bytes) {
  unsent_bytes_ += bytes;
  server_.keys().SetUnsentBytes(unsent_bytes_);
}

void ServerApp::Report(const server::BackupStatus& status) {
  server_.Get<server::DaemonStatus>().Set(status);
}

void ServerApp::Report(const server::BrowserTlsStatus& status) {
  server_.Get<server::DaemonStatus>().Set(status);
}

void ServerApp::Collect(Metrics* metrics) {
  server_.Collect(metrics);
  etcd_.Collect(metrics);
  if (surroundings_.collect != nullptr) surroundings_.collect(metrics);
}

}  // namespace jaco::app
