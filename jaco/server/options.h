// Options of a server.

#ifndef JACO_SERVER_OPTIONS_H_
#define JACO_SERVER_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/base/version.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/options.h"
#include "jaco/server/crypto/password.h"
#include "jaco/server/replica/replica_limits.h"
#include "jaco/server/replica/storage_options.h"
#include "jaco/storage/raft_log.h"

namespace jaco::server {

class BootstrapPeer;
class JoinPeer;
class Keyring;
class RegionPeer;

struct AutopilotOptions {
  bool enabled = true;
  // How often the leader checks the health of the other members.
  Duration tick = Milliseconds(250);
  // Minimum time before a new member is promoted, even if
  // ServerStabilizationTime is shorter.
  Duration settle_min = Seconds(3);
  // With CleanupDeadServers, a server is removed after this long without
  // contact.
  Duration remove_dead_after = Seconds(3600);
  // A removal is abandoned if the node cannot be removed safely within this
  // time.
  Duration leave_timeout = Seconds(5);
  // Used until the replicated state contains an autopilot configuration.
  fsm::AutopilotConfig config = fsm::DefaultAutopilotConfig();
};

// Options for how a server without a cluster bootstraps or joins one
// automatically.
struct BootstrapOptions {
  // The number of servers that bootstrap a cluster together. If 0, this server
  // only joins an existing cluster.
  uint32_t expect = 0;
  std::vector<std::string> retry_join;  // addresses to look for servers at
  // The API address that other servers dial. If the host is 0.0.0.0 or ::, the
  // host of peer_address is used.
  std::string api_address;
  // The interval between attempts to contact a server that responds, and the
  // longest interval for a server that does not.
  Duration retry = Seconds(1);
  Duration retry_max = Seconds(30);
  // Must outlive the server. Null if there is no bootstrap key.
  BootstrapPeer* peer = nullptr;
  // Whether clients on other hosts may start an action of BootstrapApi.
  bool remote = false;
  // The rack ID that BootstrapApi has stored. It is this server's zone unless
  // NodeOptions::zone is set.
  std::string rack_id;
  // Set if there is no secret bootstrap key. Other servers then take part only
  // if they are in `retry_join` or were added through etcd's API.
  bool listed_only = false;
  // More peer URLs under which the other servers may list this one.
  std::vector<std::string> listed_as;
  // Servers with different tokens do not form a cluster. An empty token matches
  // every other.
  std::string initial_cluster_token;
};

// The URLs that a server advertises to etcd clients, as http://host:port.
struct EtcdUrls {
  std::vector<std::string> clients;
  std::vector<std::string> peers;  // peer URLs, for servers that want to join
};

// Timeouts and intervals that the leader uses for nodes and jobs.
struct JobOptions {
  // Agents send at least two heartbeats per `heartbeat_ttl`. A node is marked
  // down after `heartbeat_ttl` plus `heartbeat_grace` without a heartbeat.
  Duration heartbeat_ttl = Seconds(10);
  Duration heartbeat_grace = Seconds(10);
  // How often all jobs are re-evaluated even if nothing changed; 0 means never.
  Duration sweep_every = Seconds(60);
  // How often garbage collection runs, and the ages at which it removes
  // objects.
  Duration collect_every = Seconds(300);
  Duration keep_allocations = Seconds(3600);  // also evaluations
  Duration keep_jobs = Seconds(4 * 3600);
  Duration keep_hosts = Seconds(24 * 3600);
  // Maximum number of changes in one scheduler command; 0 means the largest
  // number allowed.
  int plan_changes = 0;
};

struct RegionOptions {
  // If empty, the cluster is not a region and serves every `?region=` itself.
  std::string name;
  // The region from which policies and the like are copied. If this is empty or
  // equal to `name`, the region is its own authority.
  std::string authority;
  // Must outlive the server. If null, no other region can be reached.
  RegionPeer* peer = nullptr;
};

struct NodeOptions {
  std::string node_name;
  RegionOptions region;
  std::string zone;        // The failure domain of this server, or empty.
  bool non_voter = false;  // This server replicates the log but does not vote.
  std::string data_dir;    // must exist and be locked by the caller
  // The address that other servers dial. If the host is 0.0.0.0 or ::, this
  // host's own address is used.
  std::string peer_address;
  // The version and feature level of this build. Tests set them to simulate
  // older builds.
  std::string version = std::string(kVersion);
  uint32_t feature_level = kFeatureLevel;
  // Names and addresses for which this server's certificate must be valid.
  // 0.0.0.0 and :: stand for all addresses of this host.
  std::vector<std::string> certificate_hosts;
  // Encrypts the keyring on disk. May be null.
  std::shared_ptr<const Keyring> seal_key;
  bool use_rocksdb = true;  // if false, applied state is only in memory
  uint64_t log_segment_bytes = storage::RaftLogOptions().segment_bytes;
  raft::Options raft;  // `id` is ignored
  SnapshotOptions snapshots;
  ReplicaLimits limits;
  StoreOptions store;
  AutopilotOptions autopilot;
  // Follows etcd's rules: a member may vote as soon as it has caught up, and
  // no removal may leave a majority of the full members unreachable.
  bool etcd_membership = false;
  JobOptions jobs;
  fsm::ClusterState::Limits state;
  // A snapshot restore is replicated through the log in chunks of this size.
  size_t restore_piece_bytes = size_t{1} << 20;
  // Must outlive the server. If null, the server cannot join a cluster.
  JoinPeer* join_peer = nullptr;
  BootstrapOptions bootstrap;
  PasswordCost password_cost;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_OPTIONS_H_
