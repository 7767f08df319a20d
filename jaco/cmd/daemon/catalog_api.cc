#include "jaco/cmd/daemon/catalog_api.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::cmd {
namespace {

constexpr absl::string_view kConsulAddress = "127.0.0.1:8500";
constexpr Duration kCatalogInterval = Milliseconds(500);
constexpr Duration kCatalogLookupTimeout = Seconds(5);

// All clients are anonymous and have one address, and Prometheus keeps one
// connection per service.
net::HttpServerOptions CatalogLimits() {
  constexpr size_t kConnections = jobs::http::NodeCatalog::kWaitersMax;
  return {.connections_max = kConnections,
          .strangers_max = kConnections,
          .strangers_of_one_max = kConnections,
          .reply_timeout = jobs::http::NodeCatalog::kWaitMax + Seconds(30)};
}

}  // namespace

CatalogApi::CatalogApi(const Config& config, agent::Agent* agent,
                       env::PosixEventLoop* loop, Logger* logger)
    : namespaces_(config.agent.consul_catalog),
      agent_(agent),
      loop_(loop),
      logger_(logger),
      catalog_(config.node_name, config.agent.datacenter),
      server_(
          loop->io_context(), logger,
          [this](const net::HttpRequest& request, const server::Caller&,
                 net::HttpReply reply) {
            catalog_.Serve(request, clock_.Now(), std::move(reply));
          },
          CatalogLimits()) {
  server_.OpenTo([](absl::string_view, absl::string_view) { return true; });
  Tick();
  Refresh();
}

void CatalogApi::Tick() {
  loop_->After(kCatalogInterval, [this] { Tick(); });
  if (!listening_.ok()) Listen();
  catalog_.Expire(clock_.Now());
}

// A task can take the port while the agent restarts, so an error is not fatal.
void CatalogApi::Listen() {
  const auto anonymous = [](absl::string_view, bool,
                            server::Reply<server::Caller> reply) {
    reply(server::Caller());
  };
  const absl::Status status =
      server_.ListenLoopback(kConsulAddress, anonymous).status();
  if (!status.ok() && status != listening_) {
    logger_->Write(LogLevel::kError, "agent",
                   absl::StrCat("agent_consul_catalog: ", status.message(),
                                "; the agent keeps trying"));
  }
  listening_ = status;
}

void CatalogApi::Refresh() {
  jobs::Lookup lookup;
  lookup.mutable_catalog_namespaces()->Add(namespaces_.begin(),
                                           namespaces_.end());
  lookup.set_catalog_mark(catalog_.mark());
  agent_->LookUp(std::move(lookup), kCatalogLookupTimeout,
                 [this](absl::StatusOr<jobs::Work> work) {
                   loop_->After(kCatalogInterval, [this] { Refresh(); });
                   if (!work.ok() || work->inputs().empty()) return;
                   catalog_.Update(std::move(*work->mutable_inputs(0)),
                                   clock_.WallNow());
                 });
}

}  // namespace jaco::cmd
