// One jaco server: the object that jacod runs on a real disk and the simulator
// runs by the dozen.

#ifndef JACO_APP_SERVER_H_
#define JACO_APP_SERVER_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/env/environment.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/ops/backup/etcd_restore_options.h"
#include "jaco/ops/integrity/integrity_options.h"
#include "jaco/raft/raft.h"
#include "jaco/server/access_settings.h"
#include "jaco/server/api.h"
#include "jaco/server/node/founding.h"
#include "jaco/server/options.h"
#include "jaco/server/service.h"

namespace jaco::server {

class ReplicatedKv;

// The options that all features share, and those of single features.
struct ServerOptions : NodeOptions {
  kv::RocksDbStoreOptions keys;  // Used if use_rocksdb is set.
  IntegrityOptions integrity;
  EtcdRestoreOptions etcd_restore;
  AccessOptions access;
};

// The methods here manage the server as a whole. Requests go to its services,
// as in `server.Get<Tokens>().List(...)`.
class Server final : public Services {
 public:
  Server(ServerOptions options, env::Environment environment);
  // At any instant; nothing is flushed, no callback runs any more.
  ~Server();

  // Opens what is on disk and resumes. `started` runs once, with data_loss,
  // disk_full, ... when the server cannot run; it then stays kFailed.
  // `failed` runs once, later, when the server has to stop: a write or sync
  // failed, or a command cannot be understood. The caller ends the process.
  void Start(absl::AnyInvocable<void(absl::Status)> started,
             absl::AnyInvocable<void(absl::Status)> failed);

  // Founds a cluster of several servers at once: each member is called with the
  // same founding. cluster_already_initialized when there is Raft state.
  void Found(raft::NodeId self, Founding founding,
             absl::AnyInvocable<void(absl::Status)> done);

  // Makes an uninitialized server wait for a leader that has added `self` to
  // its configuration. cluster_already_initialized when there is Raft state.
  void Join(raft::NodeId self, absl::AnyInvocable<void(absl::Status)> done);

  // See raft::Raft::ProposeConfiguration and TransferLeadership. `done` runs
  // when the first configuration entry of the change is committed.
  void ChangeConfiguration(raft::Configuration target,
                           absl::AnyInvocable<void(absl::Status)> done);
  absl::Status TransferLeadership(raft::NodeId target);
  // Has another voter take over; raft()->leader() tells when it has. False:
  // this server does not lead, or nobody else could.
  bool HandOver();
  // See Replica::SendSnapshot.
  void SendSnapshot(raft::NodeId follower);

  // Who bears `token`, or who has the name and password of "Basic ..." as in
  // HTTP's Authorization header: token_invalid, token_revoked, as of all that
  // was acknowledged anywhere before this call; else the errors of a read. With
  // `stale`, for requests that are answered from what this server knows, a
  // token or user that it knows is judged by that when the read fails, after
  // two election timeouts at most: the caller is then `unconfirmed`. An empty
  // one is answered at once: cluster_uninitialized where there is none.
  void Authenticate(absl::string_view token, bool stale, Reply<Caller> reply);

  // Whether a token or password is good as far as this server knows, at once
  // and cheaply: false for a password that it has not checked before.
  bool Recognizes(absl::string_view token);

  // The key store (kv/service/replicated_kv.h).
  ReplicatedKv& keys();

  // As others dial it now; once it has started.
  std::string peer_address() const;
  // Tells the cluster the URLs of this server. A host of 0.0.0.0 or :: is that
  // of the peer_address.
  void SetEtcdUrls(EtcdUrls urls);
  // With the host that they have now.
  EtcdUrls etcd_urls() const;

  Lifecycle lifecycle() const;
  // Returns why the server has failed, or OK if it has not.
  absl::Status failure() const;
  // nullptr unless the server is a member.
  const raft::Raft* raft() const;
  const fsm::ClusterState& state() const;
  // Whether its state has what its log had at the start, and its own admission.
  bool HasCaughtUp() const;
  // See Replica::open_requests; 0 unless the server is a member.
  size_t open_requests() const;

 private:
  struct Impl;

  std::unique_ptr<Impl> impl_;
};

}  // namespace jaco::server

#endif  // JACO_APP_SERVER_H_
