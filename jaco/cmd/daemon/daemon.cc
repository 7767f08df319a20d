#include "jaco/cmd/daemon/daemon.h"

#include <google/protobuf/stubs/logging.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/app/config/memory_budget.h"
#include "jaco/app/config/raft_settings.h"
#include "jaco/app/config/server_options.h"
#include "jaco/app/port_memory.h"
#include "jaco/app/region_host.h"
#include "jaco/app/server.h"
#include "jaco/app/server_routes.h"
#include "jaco/app/shutdown.h"
#include "jaco/base/error.h"
#include "jaco/base/hash.h"
#include "jaco/base/host_port.h"
#include "jaco/base/prng.h"
#include "jaco/base/version.h"
#include "jaco/cluster/membership/own_zone.h"
#include "jaco/cluster/transport/https_bootstrap_peer.h"
#include "jaco/cluster/transport/https_join_peer.h"
#include "jaco/cmd/config/local_host.h"
#include "jaco/cmd/daemon/agent_launcher.h"
#include "jaco/cmd/daemon/connection_limit.h"
#include "jaco/cmd/daemon/daemon_app.h"
#include "jaco/cmd/daemon/daemon_metrics.h"
#include "jaco/cmd/daemon/data_dir.h"
#include "jaco/cmd/daemon/dns_api.h"
#include "jaco/cmd/daemon/etcd_api.h"
#include "jaco/cmd/daemon/log_ring.h"
#include "jaco/cmd/daemon/measured_disk.h"
#include "jaco/cmd/daemon/ops/alert_webhook.h"
#include "jaco/cmd/daemon/ops/browser_tls.h"
#include "jaco/cmd/daemon/ops/scheduled_backups.h"
#include "jaco/cmd/daemon/peer_authenticator.h"
#include "jaco/cmd/daemon/peer_tls.h"
#include "jaco/cmd/daemon/running_settings.h"
#include "jaco/cmd/daemon/sd_notify.h"
#include "jaco/cmd/etcd_restore/restore_record.h"
#include "jaco/env/draw_seed.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_entropy.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/env/posix/posix_host.h"
#include "jaco/env/posix/ring_disk.h"
#include "jaco/env/posix/spdlog_logger.h"
#include "jaco/net/api/host_names.h"
#include "jaco/net/asio_reactor.h"
#include "jaco/net/http/http_server.h"
#include "jaco/net/peer/peer_transport.h"
#include "jaco/net/peer/shared_port.h"
#include "jaco/net/pki/openssl_pki.h"
#include "jaco/net/tls/tls_identity.h"
#include "jaco/ops/redis/bootstrap_api.h"
#include "jaco/regions/link/region_links.h"
#include "jaco/regions/transport/tls_dialer.h"
#include "jaco/server/crypto/secrets.h"
#include "jaco/server/node/advertise_address.h"
#include "jaco/server/replica/log_writer.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

constexpr int kExitAtOnce = 130;
// From a failure to the end: for answers that say why.
constexpr Duration kLastWords = Milliseconds(100);
// How long requests may take that are being answered when it stops.
constexpr Duration kLastAnswers = Seconds(3);
constexpr Duration kRemovalPoll = Milliseconds(250);
constexpr Duration kRemovalExitDelay = Seconds(1);

void ExitAtOnce(int) { _exit(kExitAtOnce); }

// What is taken by somebody else deserves a code of its own.
absl::Status AsConflict(const absl::Status& status) {
  return status.code() == absl::StatusCode::kFailedPrecondition
             ? MakeError(ErrorCode::kConflict, status.message())
             : status;
}

// Higher than that of an earlier start, as far as the clock is right, and never
// the same.
uint64_t NewStart(const env::Clock& clock, env::Entropy& entropy) {
  constexpr int kRandomBits = 20;
  const auto now = static_cast<uint64_t>(absl::ToUnixMillis(clock.WallNow()));
  return now << kRandomBits | env::DrawSeed(entropy) >> (64 - kRandomBits);
}

// As systemd wants it with RELOADING=1: CLOCK_MONOTONIC.
int64_t MonotonicMicros() {
  timespec now = {};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1000;
}

std::string NotifySocket() {
  const char* socket = std::getenv("NOTIFY_SOCKET");
  return socket == nullptr ? "" : socket;
}

// The real world around one server. Members are destroyed from the last to the
// first: who asks, the server, its outside.
class Daemon {
 public:
  Daemon(Config config, DaemonMode mode, ReadConfig read_config)
      : config_(std::move(config)),
        mode_(mode),
        read_config_(std::move(read_config)),
        logger_(config_.log_level),
        signals_(loop_.io_context()),
        hangup_(loop_.io_context()) {}

  ~Daemon() { links_.Close(); }
  Daemon(const Daemon&) = delete;
  Daemon& operator=(const Daemon&) = delete;

  absl::Status Run(absl::string_view settings_record) {
    for (const std::string& warning : config_.warnings) {
      log_.Write(LogLevel::kWarning, "jacod", warning);
    }
    absl::Status status = Open();
    if (!status.ok()) return status;
    const SettingsRecordFile record(ServerRecordPath(config_.unix_socket),
                                    settings_record);
    AwaitSignals();
    AwaitHangup();
    app_->Start(
        {.started = [this](const absl::Status& result) { OnStarted(result); },
         .failed = [this](const absl::Status& result) { Fail(result); },
         .credentials =
             [this](const server::Credentials& credentials) {
               OnCredentials(credentials);
             }});
    loop_.Run();
    SdNotify(NotifySocket(), "STOPPING=1");
    return result_;
  }

 private:
  // Everything that can fail before the server starts, cheapest first. The API
  // answers as soon as the loop runs, while the server is still starting; over
  // TLS only once it is known whose certificate to show.
  absl::Status Open() {
    absl::Status status = OpenDataDir();
    if (status.ok()) status = OpenBootstrapPeer();
    if (status.ok()) status = ShowUnlessMember();
    if (status.ok()) status = OpenPeerTransport();
    if (status.ok()) status = OpenServer();
    if (status.ok()) status = OpenApi();
    return status.ok() ? OpenDns() : status;
  }

  absl::Status OpenDns() {
    if (config_.dns.listeners.empty()) return absl::OkStatus();
    dns_.emplace(config_.dns, server_, &clock_, Prng(env::DrawSeed(entropy_)));
    return AsConflict(dns_->Listen(loop_.io_context(), &log_));
  }

  absl::Status OpenDataDir() {
    auto lock = AcquireDataDir(config_.data_dir, files_);
    if (!lock.ok()) return lock.status();
    lock_ = *std::move(lock);
    if (const std::string foreign = ForeignOwner(config_.data_dir);
        !foreign.empty()) {
      log_.Write(LogLevel::kWarning, "jacod", foreign);
    }
    disk_.emplace(&loop_, &files_);
    measured_disk_.emplace(&*disk_, &clock_);
    files_.ObserveSyncs(measured_disk_->KeyStoreObserver(config_.data_dir));
    return absl::OkStatus();
  }

  // To those who know its certificate a member that starts must not look like
  // somebody else. Until it has read its disk it shows none.
  absl::Status ShowUnlessMember() {
    const auto secrets = server::HasSecrets(files_, config_.data_dir);
    if (!secrets.ok()) return secrets.status();
    if (*secrets) return absl::OkStatus();
    const absl::Status shown = ShowMeanwhile();
    if (shown.ok()) AllowBootstrap();
    return shown;
  }

  // A server without a cluster tells everybody how it is, over TLS, with a
  // certificate that nobody can know.
  absl::Status ShowMeanwhile() {
    auto provisional = ProvisionalCredentials(config_, pki_, clock_.WallNow());
    if (!provisional.ok()) return provisional.status();
    const absl::Status shown = tls_.ShowMeanwhile(*provisional);
    if (!shown.ok() || !config_.remote_bootstrap) return shown;
    // For those who have a way to this host, to know it from elsewhere.
    return storage::ReplaceFile(files_, config_.data_dir, "provisional.crt",
                                provisional->bundle);
  }

  absl::Status OpenBootstrapPeer() {
    if (mode_ == DaemonMode::kDev) return absl::OkStatus();
    const auto key = ReadBootstrapKey(config_, files_);
    if (!key.ok()) return key.status();
    peer_auth_.emplace(config_.etcd.peers, *key, &clock_, &log_);
    if (peer_auth_->psk() || peer_auth_->uses_certificates()) {
      bootstrap_peer_.emplace(peer_auth_->psk(), PostToLoop(),
                              peer_auth_->ForOutgoing());
    }
    return CheckPeerFiles(config_.etcd.peers);
  }

  void AllowBootstrap() {
    if (peer_auth_ && peer_auth_->psk())
      tls_.AllowBootstrap(*peer_auth_->psk());
  }

  // From other threads.
  std::function<void(absl::AnyInvocable<void()>)> PostToLoop() {
    return [this](absl::AnyInvocable<void()> task) {
      boost::asio::post(loop_.io_context(), std::move(task));
    };
  }

  server::BootstrapOptions Bootstrap() {
    if (mode_ == DaemonMode::kDev) return {};
    server::BootstrapOptions options = BootstrapOptionsOf(config_);
    if (bootstrap_peer_) options.peer = &*bootstrap_peer_;
    if (options.expect > 0 && options.expect % 2 == 0) {
      log_.Write(LogLevel::kWarning, "jacod",
                 absl::StrCat("bootstrap_expect ", options.expect,
                              " is even: a cluster with one server fewer "
                              "tolerates as many failures"));
    }
    return options;
  }

  absl::Status OpenPeerTransport() {
    network_.emplace(
        loop_.io_context(), &log_, Prng(env::DrawSeed(entropy_)),
        [this] { return Hello(); }, net::PeerTransportOptions{.tls = &tls_});
    if ((config_.etcd.peers.membership || config_.shares_peer_port()) &&
        mode_ != DaemonMode::kDev) {
      shared_port_.emplace(loop_.io_context(), &log_,
                           std::bind_front(&Daemon::OnSharedPort, this));
      const auto port = shared_port_->Listen(config_.listen_addr);
      if (!port.ok()) return AsConflict(port.status());
      raft_port_ = *port;
      if (config_.shares_peer_port()) return absl::OkStatus();
    }
    const absl::Status status = network_->Listen(config_.cluster_addr);
    raft_port_ = network_->port();
    return AsConflict(status);
  }

  void OnSharedPort(net::PortProtocol protocol, net::TcpSocket socket) {
    if (protocol == net::PortProtocol::kRaft)
      return network_->Adopt(std::move(socket));
    if (finishing_) return;
    if (protocol == net::PortProtocol::kApi) {
      remote_http_->Adopt(std::move(socket), {tls_.api(), Authenticator()});
    } else if (auto security = peer_auth_->ForIncoming(socket)) {
      remote_http_->Adopt(std::move(socket), *std::move(security));
    }
  }

  env::Environment Environment() {
    return {.clock = &clock_,
            .loop = &loop_,
            .network = &*network_,
            .disk = &*measured_disk_,
            .entropy = &entropy_,
            .logger = &log_,
            .pki = &pki_,
            .host = &host_};
  }

  absl::Status OpenServer() {
    auto options = ServerOptionsOf(config_, raft_port_, files_, LocalHost());
    if (!options.ok()) return options.status();
    const auto restore = LoadEtcdRestore(files_, config_.data_dir);
    if (!restore.ok()) return restore.status();
    options->etcd_restore = *restore;
    options->use_rocksdb = mode_ != DaemonMode::kDev;
    options->keys.db.threads = storage::RocksDbThreads::kSystem;
    options->join_peer = &join_peer_;
    options->region.peer = &links_;
    options->bootstrap = Bootstrap();
    if (options->zone.empty()) {
      const auto rack_id = server::LoadRackId(files_, config_.data_dir);
      if (!rack_id.ok()) return rack_id.status();
      options->bootstrap.rack_id = *rack_id;
    }
    auto app = OpenApp(
        config_, mode_, AppSettingsOf(config_, *options), Environment(), files_,
        {.log = &log_,
         .collect = [this](Metrics* metrics) { metrics_->Collect(metrics); }});
    if (!app.ok()) return app.status();
    app_ = *std::move(app);
    server_ = &app_->inside().server();
    region_host_.Attach(app_.get(), [this](net::ForwardedCall call) {
      return remote_http_->ServeForwarded(std::move(call));
    });
    browser_tls_.emplace(&config_, Environment(), &*app_);
    Log(absl::StrCat("jacod ", kVersion, ", node ", config_.node_name,
                     ", data in ", config_.data_dir));
    Log(DescribeRaft(options->raft));
    Log(DescribeMemoryBudget(config_.memory_budget_bytes,
                             AvailableMemory(LocalHost())));
    return absl::OkStatus();
  }

  // It listens to all, and has nothing to tell them.
  void WarnOfLoopback(const std::string& peer_address) {
    const auto listening = ParseHostPort(config_.cluster_addr);
    if (IsLoopbackAddress(listening->host) ||
        !server::IsLoopbackHost(server::HostOf(peer_address))) {
      return;
    }
    log_.Write(
        LogLevel::kWarning, "jacod",
        absl::StrCat("this host has no private address yet, so it advertises ",
                     peer_address,
                     " to its peers: a multi-host cluster needs a private "
                     "address or the `advertise` setting"));
  }

  void OnCredentials(const server::Credentials& credentials) {
    const absl::Status status = tls_.Update(
        {credentials.key, credentials.certificates, credentials.bundle});
    if (!status.ok()) {
      log_.Write(LogLevel::kError, "jacod", status.message());
      return;
    }
    network_->OnCredentials();
    browser_tls_->Attach(tls_.api()->native_handle());
    credentials_ = credentials;
    UseForEtcd();
    const auto fingerprint = pki_.Fingerprint(credentials.bundle);
    Log(absl::StrCat("certificate loaded; the CA fingerprint is ",
                     fingerprint.value_or("unknown")));
  }

  void UseForEtcd() {
    if (!etcd_ || !credentials_) return;
    const absl::Status status = etcd_->UseCredentials(*credentials_);
    if (!status.ok()) log_.Write(LogLevel::kError, "etcd", status.message());
  }

  // Two servers: however many there are on the network, the socket is there
  // for those on the host.
  absl::Status OpenApi() {
    net::HttpServerOptions limits = ApiLimits(!config_.etcd.listeners.empty());
    limits.request_memory = app::RequestMemoryOf(app_.get());
    limits.regions = &links_;
    for (auto* http : {&local_http_, &remote_http_}) {
      http->emplace(
          loop_.io_context(), &log_,
          [this](const net::HttpRequest& request, const server::Caller& caller,
                 net::HttpReply reply) {
            app_->Handle(request, caller, Timed(request, std::move(reply)));
          },
          limits);
      (*http)->ReportUnsentTo(app::NewUnsentReporter(app_.get()));
    }
    metrics_.emplace(DaemonMetrics::Parts{.started = clock_.WallNow(),
                                          .data_dir = config_.data_dir,
                                          .disk = &*measured_disk_,
                                          .peers = &*network_,
                                          .local = &*local_http_,
                                          .remote = &*remote_http_});
    remote_http_->ShareArchivePlace(*local_http_);
    remote_http_->OpenTo(
        [this](absl::string_view method, absl::string_view target) {
          return app_->inside().router().IsOpen(method, target);
        });
    remote_http_->HearAnyway(
        [this](absl::string_view token) { return server_->Recognizes(token); });
    absl::Status status = AsConflict(
        local_http_->ListenUnix(config_.unix_socket, config_.socket_group));
    if (!status.ok()) return status;
    if (mode_ == DaemonMode::kDev) {
      status = ListenForDev();
    } else if (!shared_port_) {
      status = ListenOn({.host_port = config_.listen_addr});
    }
    for (const ApiListener& listener : config_.api_listeners) {
      if (status.ok()) status = ListenOn(listener);
    }
    return status.ok() ? OpenEtcdApi() : status;
  }

  absl::Status OpenEtcdApi() {
    const bool given = !config_.etcd.listeners.empty();
    if (!given && mode_ != DaemonMode::kDev) return absl::OkStatus();
    etcd_.emplace(config_, loop_.io_context(), Environment(), &*app_);
    UseForEtcd();
    return AsConflict(given ? etcd_->Listen() : etcd_->ListenForDev());
  }

  net::HttpReply Timed(const net::HttpRequest& request, net::HttpReply reply) {
    if (net::RequestsWait(request.target)) return reply;
    return [this, asked = clock_.Now(),
            reply = std::move(reply)](net::HttpResponse response) mutable {
      metrics_->OnAnswer(clock_.Now() - asked);
      reply(std::move(response));
    };
  }

  // In plain HTTP, at the address that was asked for if that is on loopback.
  absl::Status ListenForDev() {
    const bool given = config_.given.contains("listen_addr");
    const bool local =
        given && IsLoopbackAddress(ParseHostPort(config_.listen_addr)->host);
    const absl::Status status =
        ListenOn({.tls = false,
                  .host_port = local ? config_.listen_addr : "127.0.0.1:0"});
    if (!status.ok()) return status;
    dev_address_ = JoinHostPort(
        local ? ParseHostPort(config_.listen_addr)->host : "127.0.0.1", port_);
    return given && !local ? ListenOn({.host_port = config_.listen_addr})
                           : status;
  }

  net::HttpServer::Authenticate Authenticator() {
    return [this](absl::string_view token, bool stale,
                  server::Reply<server::Caller> reply) {
      app_->Authenticate(token, stale, std::move(reply));
    };
  }

  absl::Status ListenOn(const ApiListener& listener) {
    const auto port =
        listener.tls
            ? remote_http_->ListenTls(listener.host_port, &tls_,
                                      Authenticator())
            : remote_http_->ListenLoopback(listener.host_port, Authenticator());
    if (!port.ok()) return AsConflict(port.status());
    port_ = *port;
    return absl::OkStatus();
  }

  // What this server says of itself to its peers.
  net::PeerHello Hello() const {
    if (!server_ || server_->raft() == nullptr) return {};
    net::PeerHello hello{.sender = server_->raft()->id().value(),
                         .start = start_,
                         .port = raft_port_};
    const auto& cluster = server_->state().cluster();
    if (cluster) hello.cluster = Murmur3(cluster->id()).low;
    return hello;
  }

  void AwaitHangup() {
    boost::system::error_code ignored;
    hangup_.add(SIGHUP, ignored);
    hangup_.async_wait([this](boost::system::error_code error, int) {
      if (error) return;
      Reload();
      AwaitHangup();
    });
  }

  // All of it, or nothing.
  void Reload() {
    SdNotify(NotifySocket(),
             absl::StrCat("RELOADING=1\nMONOTONIC_USEC=", MonotonicMicros()));
    const auto config = read_config_();
    if (!config.ok()) return OnReloaded(config.status(), {});
    if (etcd_) {
      const absl::Status status = etcd_->ReloadCertificates();
      if (!status.ok()) return OnReloaded(status, {});
    }
    app_->ReloadCredentials(
        [this, level = config->log_level](const absl::Status& status) {
          OnReloaded(status, level);
        });
  }

  void OnReloaded(const absl::Status& status, LogLevel level) {
    const std::string verdict =
        status.ok() ? "reloaded"
                    : absl::StrCat("not reloaded: ", status.message());
    SdNotify(NotifySocket(),
             absl::StrCat("READY=1\nSTATUS=",
                          absl::StrReplaceAll(verdict, {{"\n", " "}})));
    if (!status.ok()) return log_.Write(LogLevel::kError, "jacod", verdict);
    logger_.SetLevel(level);
    Log(verdict);
  }

  void OnStarted(const absl::Status& status) {
    if (!status.ok()) return Fail(status);
    if (tls_.api() == nullptr) {
      // Secrets were left over from a founding that did not happen.
      if (absl::Status shown = ShowMeanwhile(); !shown.ok()) return Fail(shown);
    }
    AllowBootstrap();
    browser_tls_->Start();
    backups_.emplace(config_, Environment(), &*app_);
    if (auto url = ParseWebhookUrl(config_.alert_webhook_url))
      webhook_.emplace(*std::move(url), Environment(), &*app_);
    const std::string address = server_->peer_address();
    Log(absl::StrCat("ready, ", server::LifecycleName(server_->lifecycle())));
    Log(absl::StrCat("peers reach this server at ", address));
    WarnOfLoopback(address);
    SdNotify(NotifySocket(), "READY=1");
    if (mode_ == DaemonMode::kDev) {
      InitialiseDev(&*app_, dev_address_,
                    [this](const absl::Status& why) { Fail(why); });
    }
    LaunchAgent();
    if (config_.etcd.peers.membership) ExitWhenRemoved();
  }

  // The delay lets the response to `member remove` out, and lets a former
  // leader tell the others that its removal is committed.
  void ExitWhenRemoved() {
    if (server_->lifecycle() != server::Lifecycle::kRemoved) {
      loop_.After(kRemovalPoll, [this] { ExitWhenRemoved(); });
      return;
    }
    log_.Write(LogLevel::kWarning, "jacod",
               "the member has been permanently removed from the cluster; "
               "delete its data directory, except for agent/, before you add "
               "it again");
    loop_.After(kRemovalExitDelay, [this] { FinishAnswers(); });
  }

  // Under systemd a unit of its own starts the agent.
  void LaunchAgent() {
    const bool dev = mode_ == DaemonMode::kDev;
    agent_.emplace(
        config_, config_.agent.enabled && (dev || NotifySocket().empty()), dev,
        AgentLauncher::Parts{&clock_, &loop_, &log_, [this] {
                               return server_->lifecycle() ==
                                          server::Lifecycle::kMember &&
                                      server_->state().Has(fsm::Feature::kJobs);
                             }});
  }

  void AwaitSignals() {
    boost::system::error_code ignored;
    signals_.add(SIGINT, ignored);
    signals_.add(SIGTERM, ignored);
    signals_.async_wait([this](boost::system::error_code error, int signal) {
      if (error) return;
      // The loop stops now: only a plain handler can hear the second one.
      signals_.clear(error);
      ::signal(SIGINT, ExitAtOnce);
      ::signal(SIGTERM, ExitAtOnce);
      app::PrepareToStop(&*app_, Environment(),
                         signal == SIGTERM && config_.leave_on_terminate,
                         [this] { FinishAnswers(); });
    });
  }

  // A token is told once, by an answer.
  void FinishAnswers() {
    if (std::exchange(finishing_, true)) return;
    app_->EndWaits();
    loop_.After(kLastAnswers, [this] { loop_.Stop(); });
    const auto finished = [this] {
      if (--answering_ == 0) loop_.Stop();
    };
    // Give the log time to write its last sync mark.
    disk_->StopAppending();
    ++answering_;
    loop_.After(server::LogWriter::kIdleAfter * 2, finished);
    if (etcd_) {
      ++answering_;
      etcd_->Finish(finished);
    }
    ++answering_;
    links_.Finish(finished);
    for (auto* http : {&local_http_, &remote_http_}) (*http)->Finish(finished);
  }

  // main prints the result.
  void Fail(const absl::Status& status) {
    if (!result_.ok()) return;
    result_ = status;
    Log("stopping: the server has failed");
    loop_.After(kLastWords, [this] { loop_.Stop(); });
  }

  void Log(absl::string_view message) {
    log_.Write(LogLevel::kInfo, "jacod", message);
  }

  const Config config_;
  const DaemonMode mode_;
  ReadConfig read_config_;
  absl::Status result_;
  uint16_t port_ = 0;        // of the listener that was opened last
  std::string dev_address_;  // of the API in plain HTTP
  uint16_t raft_port_ = 0;
  bool finishing_ = false;

  env::SpdlogLogger logger_;
  env::PosixClock clock_;
  env::PosixEntropy entropy_;
  const uint64_t start_ = NewStart(clock_, entropy_);
  env::PosixFileSystem files_;
  env::PosixHost host_;
  LogRing log_{&logger_, &clock_,
               absl::StrCat(absl::Hex(env::DrawSeed(entropy_))), PostToLoop()};
  std::unique_ptr<env::FileLock> lock_;
  env::PosixEventLoop loop_;
  std::optional<env::RingDisk> disk_;
  std::optional<MeasuredDisk> measured_disk_;
  net::OpenSslPki pki_{&entropy_};
  net::TlsIdentity tls_;
  net::HttpsJoinPeer join_peer_{PostToLoop()};
  std::optional<PeerAuthenticator> peer_auth_;
  std::optional<net::HttpsBootstrapPeer> bootstrap_peer_;
  std::optional<net::PeerTransport> network_;
  net::AsioReactor reactor_{loop_.io_context()};
  regions::TlsDialer dialer_{loop_.io_context()};
  app::RegionHost region_host_;
  regions::RegionLinks links_{&reactor_, &dialer_, &region_host_};
  std::unique_ptr<app::App> app_;
  server::Server* server_ = nullptr;  // of that, for looks
  std::optional<BrowserTls> browser_tls_;
  std::optional<ScheduledBackups> backups_;
  std::optional<AlertWebhook> webhook_;
  std::optional<net::HttpServer> local_http_, remote_http_;
  int answering_ = 2;  // of these, when it stops
  std::optional<net::SharedPort> shared_port_;
  std::optional<DaemonMetrics> metrics_;
  std::optional<server::Credentials> credentials_;  // those in force
  std::optional<EtcdApi> etcd_;
  std::optional<DnsApi> dns_;
  std::optional<AgentLauncher> agent_;
  boost::asio::signal_set signals_, hangup_;
};

}  // namespace

absl::Status RunDaemon(Config config, DaemonMode mode, ReadConfig read_config,
                       const std::string& settings_record) {
  ::signal(SIGPIPE, SIG_IGN);
  // It would write to stderr, in words of its own and without a limit, of what
  // strangers send. Whoever parses says what is wrong with it.
  google::protobuf::SetLogHandler(nullptr);
  std::optional<TemporaryDir> temporary;
  if (mode == DaemonMode::kDev) {
    auto created = TemporaryDir::Create();
    if (!created.ok()) return created.status();
    temporary.emplace(*std::move(created));
    config.data_dir = absl::StrCat(temporary->path(), "/data");
    config.access.allow_jobs_open_etcd = true;
    if (config.unix_socket == kDefaultSocket) {
      config.unix_socket = absl::StrCat(temporary->path(), "/jaco.sock");
    }
    if (!config.given.contains("cluster_addr")) {
      config.cluster_addr = "127.0.0.1:0";
    }
  }
  // On the heap: it goes before the directory it works in.
  return std::make_unique<Daemon>(std::move(config), mode,
                                  std::move(read_config))
      ->Run(settings_record);
}

}  // namespace jaco::cmd
