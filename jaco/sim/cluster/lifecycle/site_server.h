// One server of a DrillSite.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_SITE_SERVER_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_SITE_SERVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/app/app.h"
#include "jaco/app/server.h"
#include "jaco/app/server_app.h"
#include "jaco/base/version.h"
#include "jaco/server/region_peer.h"
#include "jaco/sim/cluster/lifecycle/site_peer.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/http/direct_api.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"

namespace jaco::sim {

class DrillSite;

// The limits of the etcd API, which differ from the defaults.
inline constexpr int kSiteTxnOperations = 140;
inline constexpr int kSiteRequestBytes = 200'000;

// How the servers of a cluster find and admit each other.
enum class Formation : uint8_t {
  kJoinTokens,    // `jaco cluster init` and `jaco node join`.
  kBootstrapApi,  // Redis Enterprise's API.
  kBootstrapKey,  // bootstrap_expect and retry_join.
  kEtcd,          // jaco-etcd's initial cluster and `member add`.
};

// The connections of one incarnation of a server, beyond those with its peers.
class SitePort {
 public:
  virtual ~SitePort() = default;

  virtual server::RegionPeer* region_peer() = 0;
  // Called before `app` starts. It lives until Close.
  virtual void Open(app::App& app) = 0;
  virtual void Close() = 0;
};

// What an operator has configured. A change takes effect at the next start.
struct ServerSetup {
  // The servers of a group are meant to be one cluster, and share a bootstrap
  // key.
  int group = 0;
  Formation formation = Formation::kJoinTokens;
  bool rocksdb = false;
  bool detects_address = false;
  bool has_seal_key = false;
  uint32_t feature_level = kFeatureLevel;
  uint32_t expect = 0;
  std::string cluster_token = "etcd-cluster";  // Only for Formation::kEtcd.
  std::vector<std::string> retry_join = {};
  server::EtcdRestoreOptions etcd_restore = {};
  server::RetentionOptions retention = {};
  std::string region = {};
  std::string authority = {};  // The setting `authoritative_region`.
  std::function<std::unique_ptr<SitePort>(NodeNumber)> make_port = nullptr;
};

class SiteServer {
 public:
  static constexpr char kDataDirectory[] = "/jaco";
  // Resolves to all servers of the caller's group.
  static constexpr char kGroupAddress[] = "servers.sim:7000";

  // `site` must outlive the server, which is down and belongs to no group.
  SiteServer(DrillSite& site, NodeNumber number);
  ~SiteServer();

  void Start();
  // Does nothing if the server is down. Must not run within its own events.
  void Stop(StopKind kind);
  // Stops the server and gives it an empty disk.
  void Wipe();
  // Gives the machine another IP address.
  void ChangeAddress();
  // Returns the address that ChangeAddress will assign.
  std::string NextHost() const;

  bool up() const { return process_ != nullptr; }
  // Returns true if the server is up and has opened its ports.
  bool listening() const { return up() && started_; }
  bool IsMember() const;
  // Returns the error with which the server has asked to exit, or OK.
  const absl::Status& failure() const { return failure_; }
  // Returns the node ID with which it runs or last ran, or 0.
  uint64_t id();

  // These require up().
  app::App& app() const;
  server::Server& server() const;
  DirectApi& api() const;
  EtcdPort& etcd() const;
  SitePort& port() const;  // Also requires ServerSetup::make_port.
  // Call this before changing the files of a running server. Such a change is
  // not recorded, so a replay would differ.
  void DiscardRecording();

  ServerSetup& setup() { return setup_; }
  SimComputer& computer() { return computer_; }
  std::string name() const;
  const std::string& host() const { return host_; }
  std::string api_address() const { return host_ + ":7000"; }
  std::string peer_address() const { return host_ + ":7001"; }
  std::string peer_url() const { return "http://" + api_address(); }
  std::string client_url() const { return "http://" + host_ + ":2379"; }

 private:
  struct Process;

  app::Settings MakeSettings(SitePeer& peer) const;

  DrillSite& site_;
  const NodeNumber number_;
  SimComputer computer_;
  ServerSetup setup_;
  int addresses_ = 0;
  std::string host_;
  uint64_t id_ = 0;
  uint64_t start_number_ = 0;  // As in jacod, it follows the clock.
  bool started_ = false;
  absl::Status failure_;
  std::unique_ptr<Process> process_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_SITE_SERVER_H_
