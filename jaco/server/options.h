// Options of a server, and of the cluster that it founds.

#ifndef JACO_SERVER_OPTIONS_H_
#define JACO_SERVER_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/base/version.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/disk_rows.h"
#include "jaco/raft/raft.h"
#include "jaco/server/formation/bootstrap_peer.h"
#include "jaco/server/membership/join_peer.h"
#include "jaco/server/replica/replica_limits.h"
#include "jaco/server/replica/snapshots.h"
#include "jaco/server/replica/state_mirror.h"
#include "jaco/server/security/keyring.h"
#include "jaco/server/security/password.h"
#include "jaco/server/security/secrets.h"
#include "jaco/storage/raft_log.h"

namespace jaco::server {

struct AutopilotOptions {
  bool enabled = true;
  // How often the leader looks at the other members.
  Duration tick = Milliseconds(250);
  // A new member is not promoted sooner, whatever ServerStabilizationTime says.
  Duration settle_min = Seconds(3);
  // With CleanupDeadServers: a server is removed that is silent for so long.
  Duration remove_dead_after = Seconds(3600);
  // A node that is to leave and cannot be spared for so long stays.
  Duration leave_patience = Seconds(5);
  // Holds until there is one in the replicated state.
  fsm::AutopilotConfig config = fsm::DefaultAutopilotConfig();
};

// How a server without a cluster comes to one by itself.
struct BootstrapOptions {
  // The number of servers that found a cluster together; 0: this one only
  // joins.
  uint32_t expect = 0;
  std::vector<std::string> retry_join;  // where there may be servers
  // The API of this server, as others dial it. A host of 0.0.0.0 or :: is that
  // of the peer_address.
  std::string api_address;
  // Between two looks at those that answer, and at those that do not.
  Duration retry = Seconds(1);
  Duration retry_max = Seconds(30);
  // Outlives the server; nullptr: there is no bootstrap key.
  BootstrapPeer* peer = nullptr;
  // Whether others than those on the host may begin an action of BootstrapApi.
  bool remote = false;
};

// The URLs that clients of etcd are told for a server, as http://host:port.
struct EtcdUrls {
  std::vector<std::string> clients;  // for themselves
  std::vector<std::string> peers;    // for servers that want to join
};

// The leader's times for hosts and jobs.
struct JobOptions {
  // Agents call at least twice in `heartbeat_ttl`. A host is down when its
  // agent was silent for both together.
  Duration heartbeat_ttl = Seconds(10);
  Duration heartbeat_grace = Seconds(10);
  // All jobs are looked at so often, with or without a reason; 0: never.
  Duration sweep_every = Seconds(60);
  // Garbage is looked for so often, and forgotten when it has these ages.
  Duration collect_every = Seconds(300);
  Duration keep_allocations = Seconds(3600);  // and evaluations
  Duration keep_jobs = Seconds(4 * 3600);
  Duration keep_hosts = Seconds(24 * 3600);
  // The changes in one command of the scheduler; 0: as many as may be.
  int plan_changes = 0;
};

struct ServerOptions {
  std::string node_name;
  std::string data_dir;  // exists, is locked by the caller
  // As others dial it. A host of 0.0.0.0 or :: is the one that this host has.
  std::string peer_address;
  // The version and the abilities of this build; tests play older ones.
  std::string version = std::string(kVersion);
  uint32_t feature_level = kFeatureLevel;
  // Names and addresses for which our certificate is to be valid; 0.0.0.0 and
  // :: stand for those that this host has.
  std::vector<std::string> certificate_hosts;
  // Seals the keyring on disk; may be null.
  std::shared_ptr<const Keyring> seal_key;
  bool use_rocksdb = true;  // else applied state is kept in memory only
  uint64_t log_segment_bytes = storage::RaftLogOptions().segment_bytes;
  raft::Options raft;  // `id` is ignored
  SnapshotOptions snapshots;
  ReplicaLimits limits;
  StoreOptions store;
  kv::DiskRowsOptions keys;  // with use_rocksdb
  AutopilotOptions autopilot;
  JobOptions jobs;
  fsm::ClusterState::Limits state;
  // A snapshot that is restored goes through the log in pieces of this size.
  size_t restore_piece_bytes = size_t{1} << 20;
  // Outlives the server; nullptr: it cannot join by itself.
  JoinPeer* join_peer = nullptr;
  BootstrapOptions bootstrap;
  PasswordCost password_cost;
};

// A member of the cluster that BootstrapMember founds.
struct FoundingMember {
  raft::NodeId id;
  std::string name;
  std::string address;
  // The version that it would announce, if that is known here.
  std::string version = {};
  uint32_t feature_level = 0;
  std::string authority_fingerprint = {};
};
// The same on every founding member.
struct Founding {
  std::string cluster_id;
  std::string cluster_name;
  std::string token_hash;  // of the operator `bootstrap`, lower-case hex
  int64_t time_unix_ms = 0;
  std::vector<FoundingMember> members;
  std::vector<fsm::Authority> authorities;
  std::optional<fsm::User> user;
  // Not the same everywhere: what is written before the cluster is founded.
  SecretFiles secrets;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_OPTIONS_H_
