#include "jaco/sim/cluster/lifecycle/site_server.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/app.h"
#include "jaco/app/server.h"
#include "jaco/app/server_app.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/server/crypto/keyring.h"
#include "jaco/sim/cluster/lifecycle/daemon/sim_recording.h"
#include "jaco/sim/cluster/lifecycle/daemon/site_settings.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_peer.h"
#include "jaco/sim/cluster/world/env/addressed_network.h"
#include "jaco/sim/cluster/world/env/sim_pki.h"
#include "jaco/sim/cluster/world/env/sim_tls.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/http/direct_api.h"
#include "jaco/sim/cluster/world/sim_version.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_entropy.h"
#include "jaco/sim/env/sim_host.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

constexpr server::PasswordCost kSitePasswordCost = {.passes = 1,
                                                    .memory_kib = 8};

}  // namespace

// The order of the fields makes the server go before its environment.
struct SiteServer::Process {
  Process(DrillSite& site, SiteServer& owner)
      : hardware(owner.computer_.hardware()),
        network(
            site.fabric(), owner.number_, site.tls(),
            [&site](env::PeerId node) {
              return node == kWorld
                         ? 0
                         : site.at(static_cast<NodeNumber>(node)).id();
            },
            [&site](const std::string& address) {
              return site.NodeAt(address);
            },
            [&site](env::PeerId node) {
              return site.at(static_cast<NodeNumber>(node)).start_number_;
            }),
        pki(&hardware.entropy),
        tls(site.tls(), owner.number_, pki, hardware.clock,
            [this](env::PeerId id) { return network.IsMember(id); }),
        host(owner.host_),
        peer(site, owner.number_),
        port(owner.setup_.make_port ? owner.setup_.make_port(owner.number_)
                                    : nullptr),
        app(NewApp(owner, {.clock = &hardware.clock,
                           .loop = &hardware.loop,
                           .network = &network,
                           .disk = &hardware.disk,
                           .entropy = &hardware.entropy,
                           .logger = &hardware.logger,
                           .pki = &pki,
                           .host = &host})),
        api(site.queue(), hardware.loop, *app),
        etcd(app.get()) {
    if (port != nullptr) port->Open(*app);
  }
  ~Process() {
    if (port != nullptr) port->Close();
  }

  std::unique_ptr<app::App> NewApp(SiteServer& owner,
                                   const env::Environment& environment) {
    app::Settings settings = owner.MakeSettings(peer);
    if (port != nullptr) settings.server.region.peer = port->region_peer();
    const app::ProgramContext context{.password_cost = kSitePasswordCost};
    Prng prng = MakeStream(owner.site_.seed(), Stream::kOptions, owner.number_,
                           owner.computer_.starts());
    if (!prng.Chance(1, 12))
      return std::make_unique<app::ServerApp>(settings, environment, context);
    const uint64_t bytes_max =
        prng.Chance(1, 6) ? prng.Between(4 << 10, 64 << 10) : 16 << 20;
    is_replayable = true;
    return recording.Start(settings, environment, owner.computer_.files(),
                           context, bytes_max);
  }

  SimComputer::Hardware& hardware;
  AddressedNetwork network;
  SimPki pki;
  SimTls::Side tls;
  SimHost host;
  SitePeer peer;
  std::unique_ptr<SitePort> port;
  SimRecording recording;
  bool is_replayable = false;
  std::unique_ptr<app::App> app;
  DirectApi api;
  EtcdPort etcd;
};

SiteServer::SiteServer(DrillSite& site, NodeNumber number)
    : site_(site),
      number_(number),
      computer_({.queue = site.queue(),
                 .trace = site.trace(),
                 .options = site.options(),
                 .seed = site.seed()},
                number) {
  ChangeAddress();
  Wipe();
  computer_.TraceFiles();
}

SiteServer::~SiteServer() = default;

app::Settings SiteServer::MakeSettings(SitePeer& peer) const {
  const bool is_etcd = setup_.formation == Formation::kEtcd;
  app::Settings settings = LoadSiteSettings(setup_, name(), host_);
  server::ServerOptions& options = settings.server;
  options.feature_level = setup_.feature_level;
  if (setup_.has_seal_key) {
    SimEntropy entropy(1);  // A clone needs the same key.
    options.seal_key =
        std::make_shared<server::Keyring>(server::Keyring::Create(entropy));
  }
  options.use_rocksdb = setup_.rocksdb;
  options.log_segment_bytes = uint64_t{8} << 10;
  options.snapshots.entries = 32;
  options.snapshots.trailing_entries = 2;
  options.autopilot.settle_min = Milliseconds(250);
  options.autopilot.config.set_server_stabilization_time_ns(0);
  options.autopilot.config.set_cleanup_dead_servers(false);
  options.etcd_restore = setup_.etcd_restore;
  options.restore_piece_bytes = 1024;
  options.version = kSimulatedVersion;
  settings.etcd.txn_operations_max = kSiteTxnOperations;
  settings.etcd.request_bytes_max = kSiteRequestBytes;
  options.password_cost = kSitePasswordCost;
  options.join_peer = &peer;
  if (!is_etcd) options.bootstrap.retry_max = Seconds(4);
  if (is_etcd || setup_.formation == Formation::kBootstrapKey) {
    options.bootstrap.peer = &peer;
  }
  return settings;
}

void SiteServer::Start() {
  started_ = false;
  failure_ = absl::OkStatus();
  computer_.Start(site_.skipped());
  start_number_ = std::max(start_number_ + 1,
                           static_cast<uint64_t>(site_.now().nanoseconds()));
  process_ = std::make_unique<Process>(site_, *this);
  if (setup_.formation == Formation::kEtcd) {
    app().SetEtcdUrls({.clients = {client_url()}, .peers = {peer_url()}});
  }
  app().Start(
      {.started =
           [this](const absl::Status& status) {
             started_ = status.ok();
             failure_.Update(status);
           },
       .failed =
           [this](const absl::Status& status) { failure_.Update(status); },
       .credentials =
           [this](const server::Credentials& credentials) {
             process_->tls.Show(credentials);
           }});
}

void SiteServer::Stop(StopKind kind) {
  if (!up()) return;
  if (process_->is_replayable && site_.ok()) {
    const std::string difference = process_->recording.Check(app());
    if (!difference.empty())
      site_.Report("replay",
                   absl::StrCat("the replay of ", name(), ": ", difference));
  }
  computer_.CutOff(kind);
  site_.fabric().Silence(number_);
  process_.reset();
  computer_.Stop(kind);
  site_.fabric().ResetConnections(number_, /*drop_in_flight=*/true);
}

void SiteServer::DiscardRecording() { process_->is_replayable = false; }

void SiteServer::Wipe() {
  Stop(StopKind::kKill);
  id_ = 0;
  computer_.files().Replace();
  computer_.MakeRoom();
  JACO_CHECK(computer_.files().CreateDirectory(kDataDirectory).ok());
  JACO_CHECK(computer_.files().SyncDirectory("/").ok());
}

std::string SiteServer::NextHost() const {
  return absl::StrCat("10.3.", addresses_ % 256, ".", int{number_});
}

void SiteServer::ChangeAddress() {
  host_ = NextHost();
  ++addresses_;
  if (up()) process_->host.SetAddress(host_);
}

bool SiteServer::IsMember() const {
  return listening() && server().lifecycle() == server::Lifecycle::kMember;
}

uint64_t SiteServer::id() {
  if (up() && server().raft() != nullptr) id_ = server().raft()->id().value();
  return id_;
}

app::App& SiteServer::app() const { return *process_->app; }
server::Server& SiteServer::server() const { return app().inside().server(); }
DirectApi& SiteServer::api() const { return process_->api; }
EtcdPort& SiteServer::etcd() const { return process_->etcd; }
SitePort& SiteServer::port() const { return *process_->port; }
std::string SiteServer::name() const { return absl::StrCat("s", int{number_}); }

}  // namespace jaco::sim
