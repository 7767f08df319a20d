#include "jaco/cmd/daemon/etcd_api.h"

#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/config/server_options.h"
#include "jaco/app/make_etcd_backend.h"
#include "jaco/base/error.h"
#include "jaco/cmd/daemon/etcd_files.h"
#include "jaco/kv/etcd/wire/etcd_backend.h"

namespace jaco::cmd {
namespace {

constexpr char kDevAddress[] = "127.0.0.1:2379";

// Returns a string that changes whenever one of the certificate files changes.
std::string StampOf(const EtcdConfig& config) {
  std::string stamp;
  for (const std::string& path :
       {config.cert_file, config.key_file, config.trusted_ca_file,
        config.client_crl_file}) {
    std::error_code error;
    const auto time = std::filesystem::last_write_time(path, error);
    absl::StrAppend(&stamp, time.time_since_epoch().count(), " ",
                    std::filesystem::file_size(path, error), "\n");
  }
  return stamp;
}

net::EtcdWireSettings WireSettingsOf(const EtcdConfig& config) {
  return {.request_bytes_max = config.options.request_bytes_max,
          .streams_max = config.streams_max,
          .gateway = config.gateway,
          .limits_gateway = config.limits_gateway,
          .cors_origins = config.cors_origins,
          .allowed_hosts = config.allowed_hosts};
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
      thread_(config_.client_thread.value_or(net::ClientThread::HasSpareCore())
                  ? std::make_unique<net::ClientThread>(loop_)
                  : nullptr),
      listener_(thread_ == nullptr ? context : thread_->loop().io_context(),
                environment.logger, MakeBackend(environment)) {}

EtcdApi::~EtcdApi() {
  loop_->Cancel(timer_);
  if (thread_ != nullptr) thread_->Stop();
}

net::EtcdBackend EtcdApi::MakeBackend(const env::Environment& environment) {
  const net::EtcdWireSettings settings = WireSettingsOf(config_);
  net::EtcdBackend backend = app::MakeEtcdBackend(settings, environment, app_);
  if (thread_ == nullptr) return backend;
  backend.gateway = net::GatewayOptionsOf(settings, &thread_->loop());
  bridge_ = std::make_unique<net::BackendBridge>(
      std::move(backend),
      net::BackendBridge::Loops{loop_, &thread_->loop(),
                                &thread_->paced_server()},
      &thread_->clock());
  return bridge_->ClientBackend();
}

void EtcdApi::Finish(absl::AnyInvocable<void()> done) {
  if (thread_ == nullptr) return listener_.Finish(std::move(done));
  thread_->loop().Post([this, done = std::move(done)]() mutable {
    listener_.Finish([this, done = std::move(done)]() mutable {
      loop_->Post(std::move(done));
    });
  });
}

absl::Status EtcdApi::Listen() {
  absl::Status status = CheckEtcdFiles(config_);
  if (status.ok()) status = ReloadCertificates();
  for (const net::EtcdEndpoint& listener : config_.listeners) {
    if (status.ok()) status = ListenOn(listener);
  }
  if (status.ok()) StartServing();
  const bool has_files = !config_.cert_file.empty() || config_.client_cert_auth;
  if (status.ok() && has_files) ReloadChangedFiles();
  return status;
}

absl::Status EtcdApi::ListenForDev() {
  absl::Status status = ListenOn({.tls = false, .host_port = kDevAddress});
  if (!status.ok()) {
    logger_->Write(LogLevel::kWarning, "etcd", status.message());
    status = ListenOn({.tls = false, .host_port = "127.0.0.1:0"});
  }
  if (status.ok()) StartServing();
  return status;
}

void EtcdApi::StartServing() {
  if (thread_ != nullptr) thread_->Start();
  const std::vector<std::string>& clients = config_.advertise_urls;
  const std::vector<std::string>& peers = config_.advertise_peer_urls;
  app_->SetEtcdUrls(
      {.clients = clients.empty() ? listening_ : clients,
       .peers = peers.empty() ? std::vector<std::string>{api_url_} : peers});
}

absl::Status EtcdApi::ListenOn(const net::EtcdEndpoint& endpoint) {
  using Serves = net::EtcdEndpoint::Serves;
  const auto url = listener_.Listen(endpoint);
  if (!url.ok()) return url.status();
  if (endpoint.serves == Serves::kAll) listening_.push_back(*url);
  logger_->Write(LogLevel::kInfo, "etcd",
                 absl::StrCat("serving ",
                              endpoint.serves == Serves::kMetrics
                                  ? "metrics and health checks"
                                  : "etcd clients",
                              " at ", *url));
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
                 status.ok()
                     ? "reloaded the certificate files"
                     : absl::StrCat("keeping the old certificate files: ",
                                    status.message()));
}

absl::Status EtcdApi::ReloadCertificates() {
  files_stamp_ = StampOf(config_);
  auto tls = ReadEtcdTls(config_, credentials_);
  if (!tls.ok()) return tls.status();
  if (*tls == nullptr) return absl::OkStatus();
  const auto use = [this, tls = *std::move(tls)] { listener_.UseTls(tls); };
  thread_ == nullptr ? use() : thread_->loop().Post(use);
  return absl::OkStatus();
}

absl::Status EtcdApi::UseCredentials(const server::Credentials& credentials) {
  if (!config_.cert_file.empty()) return absl::OkStatus();
  credentials_ = credentials;
  return ReloadCertificates();
}

}  // namespace jaco::cmd
