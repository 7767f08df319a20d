#include "jaco/cmd/daemon/etcd_api.h"

#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/server_app.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/cmd/config/server_options.h"
#include "jaco/cmd/daemon/etcd_files.h"
#include "jaco/env/disk.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd/grpc_calls.h"
#include "jaco/kv/etcd/transport/etcd_tls.h"
#include "jaco/net/api/metrics_text.h"
#include "jaco/ops/monitor/raft_metrics.h"

namespace jaco::cmd {
namespace {

constexpr char kDevAddress[] = "127.0.0.1:2379";

// Returns a string that changes whenever one of the certificate files changes.
std::string StampOf(const EtcdConfig& config) {
  std::string stamp;
  for (const std::string& path :
       {config.cert_file, config.key_file, config.trusted_ca_file}) {
    std::error_code error;
    const auto time = std::filesystem::last_write_time(path, error);
    absl::StrAppend(&stamp, time.time_since_epoch().count(), " ",
                    std::filesystem::file_size(path, error), "\n");
  }
  return stamp;
}

net::EtcdBackend BackendOf(const env::Environment& environment, app::App* app) {
  return {
      .clock = environment.clock,
      .cluster = &app->inside().cluster(),
      .service = app,
      .health =
          [app](absl::string_view path, const server::HealthRequest& request,
                server::PageDone done) {
            app->AskHealth(path, request, std::move(done));
          },
      .collect =
          [&inside = app->inside()](Metrics* metrics) {
            net::AppendRaftMetrics(
                inside.server().Get<server::OperatorApi>().Agent(), metrics);
            inside.Collect(metrics);
            // This port requires no token, so omit the metrics that contain
            // job names.
            std::erase_if(*metrics, [](const Metric& metric) {
              return metric.name.starts_with("nomad_");
            });
          },
      .grpc = server::EtcdSessionOptions(),
      .compute =
          [disk = environment.disk](net::EtcdBackend::Work job,
                                    net::EtcdBackend::Work done) {
            disk->Submit(
                env::Lane::kCompute,
                [job = std::move(job)](env::FileSystem&) mutable {
                  job();
                  return absl::OkStatus();
                },
                [done = std::move(done)](const absl::Status&) mutable {
                  done();
                });
          }};
}

}  // namespace

EtcdApi::EtcdApi(const Config& config, boost::asio::io_context& context,
                 const env::Environment& environment, app::App* app)
    : config_(config.etcd),
      api_url_(
          absl::StrCat("https://", BootstrapOptionsOf(config).api_address)),
      logger_(environment.logger),
      loop_(environment.loop),
      app_(app),
      listener_(context, environment.logger, BackendOf(environment, app)) {}

absl::Status EtcdApi::Listen() {
  absl::Status status = CheckEtcdFiles(config_);
  if (status.ok()) status = ReloadCertificates();
  for (const ApiListener& listener : config_.listeners) {
    if (status.ok()) status = ListenOn(listener);
  }
  if (status.ok()) AdvertiseUrls();
  if (status.ok() && !config_.cert_file.empty()) ReloadChangedFiles();
  return status;
}

absl::Status EtcdApi::ListenForDev() {
  absl::Status status = ListenOn({.tls = false, .host_port = kDevAddress});
  if (!status.ok()) {
    logger_->Write(LogLevel::kWarning, "etcd", status.message());
    status = ListenOn({.tls = false, .host_port = "127.0.0.1:0"});
  }
  if (status.ok()) AdvertiseUrls();
  return status;
}

void EtcdApi::AdvertiseUrls() {
  const std::vector<std::string>& clients = config_.advertise_urls;
  const std::vector<std::string>& peers = config_.advertise_peer_urls;
  app_->SetEtcdUrls(
      {.clients = clients.empty() ? listening_ : clients,
       .peers = peers.empty() ? std::vector<std::string>{api_url_} : peers});
}

absl::Status EtcdApi::ListenOn(const ApiListener& listener) {
  const auto port = listener_.Listen(listener.host_port, listener.tls);
  if (!port.ok()) return port.status();
  listening_.push_back(absl::StrCat(
      listener.tls ? "https://" : "http://",
      JoinHostPort(ParseHostPort(listener.host_port)->host, *port)));
  logger_->Write(LogLevel::kInfo, "etcd",
                 absl::StrCat("serving etcd clients at ", listening_.back()));
  return absl::OkStatus();
}

// Reloads the certificate files if they have changed. The certificate and key
// may be replaced one after the other: the old pair stays in use until the new
// files match, and each change is logged once.
void EtcdApi::ReloadChangedFiles() {
  timer_ = loop_->After(kReloadInterval, [this] { ReloadChangedFiles(); });
  if (StampOf(config_) == files_stamp_) return;
  const absl::Status status = ReloadCertificates();
  logger_->Write(status.ok() ? LogLevel::kInfo : LogLevel::kWarning, "etcd",
                 status.ok() ? "reloaded the certificate"
                             : absl::StrCat("keeping the old certificate: ",
                                            status.message()));
}

absl::Status EtcdApi::ReloadCertificates() {
  files_stamp_ = StampOf(config_);
  auto tls = ReadEtcdTls(config_);
  if (!tls.ok()) return tls.status();
  if (*tls != nullptr) listener_.UseTls(*std::move(tls));
  return absl::OkStatus();
}

absl::Status EtcdApi::UseCredentials(const server::Credentials& credentials) {
  if (!config_.cert_file.empty()) return absl::OkStatus();
  const auto authorities = ReadClientAuthorities(config_);
  if (!authorities.ok()) return authorities.status();
  auto tls = net::MakeEtcdTls(
      {credentials.key, credentials.certificates, *authorities});
  if (!tls.ok()) return tls.status();
  listener_.UseTls(*std::move(tls));
  return absl::OkStatus();
}

}  // namespace jaco::cmd
