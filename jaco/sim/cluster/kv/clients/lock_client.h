// One turn of a client at a lock or an election: it gets a lease, waits, holds
// for a while, and then releases, revokes or abandons its key.

#ifndef JACO_SIM_CLUSTER_KV_CLIENTS_LOCK_CLIENT_H_
#define JACO_SIM_CLUSTER_KV_CLIENTS_LOCK_CLIENT_H_

#include <string>
#include <utility>

#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/sim/cluster/kv/clients/client_context.h"
#include "jaco/sim/cluster/kv/clients/etcd_client.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

inline constexpr char kLockName[] = "xlock";
// The lock's name is a prefix of this one, which must not confuse the two.
inline constexpr char kElectionName[] = "xlock0";

MessagePtr LeaderRequestOf(const std::string& name);

class LockClient : public std::enable_shared_from_this<LockClient> {
 public:
  // Uses `client` until it calls `done`. `wait` limits each wait for the lock.
  LockClient(ClientContext& context, EtcdClient& client, Prng prng,
             bool campaigns, Duration wait, ClientContext::Task done)
      : context_(context),
        client_(client),
        prng_(prng),
        campaigns_(campaigns),
        wait_(wait),
        done_(std::move(done)) {}

  // The object keeps itself alive from here on.
  void Start();

 private:
  void Acquire();
  void OnAcquired(const Outcome& outcome);
  void Hold();
  void Release();
  MessagePtr DrawProclaim();

  ClientContext& context_;
  EtcdClient& client_;
  Prng prng_;
  const bool campaigns_;
  const Duration wait_;
  const ClientContext::Task done_;
  int steps_left_ = 3;
  v3electionpb::LeaderKey own_;
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_CLIENTS_LOCK_CLIENT_H_
