// Watches all keys from the first revision, moving from server to server, and
// reports the changes of each revision to the KeyHistory.

#ifndef JACO_SIM_CLUSTER_KV_KEY_AUDITOR_H_
#define JACO_SIM_CLUSTER_KV_KEY_AUDITOR_H_

#include <cstdint>
#include <memory>

#include "google/protobuf/message.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/kv/history/key_history.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

class KeyAuditor {
 public:
  // `world` and `history` must outlive the auditor.
  KeyAuditor(World& world, KeyHistory& history, uint64_t seed);
  ~KeyAuditor();
  KeyAuditor(const KeyAuditor&) = delete;
  KeyAuditor& operator=(const KeyAuditor&) = delete;

  // Makes the auditor use the leader from now on, because other servers may
  // have been removed from the cluster.
  void Finish();

 private:
  void MoveOn(Duration pause);
  void Connect(NodeNumber server);
  void OnAnswer(const google::protobuf::Message& message);

  World& world_;
  KeyHistory& history_;
  const EventOwner owner_;
  Prng prng_;
  EventId next_ = 0;
  bool finishing_ = false;
  std::unique_ptr<EtcdCall> call_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_KEY_AUDITOR_H_
