// Clients that watch keys from the current or an old revision. They move
// between servers and resume their watches, and some of them read slowly.

#ifndef JACO_SIM_CLUSTER_KV_KEY_WATCHERS_H_
#define JACO_SIM_CLUSTER_KV_KEY_WATCHERS_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "google/protobuf/message.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/kv/history/key_history.h"
#include "jaco/sim/cluster/kv/history/watch_history.h"
#include "jaco/sim/cluster/kv/key_clients.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class KeyWatchers {
 public:
  // `world`, `history` and `clients` must outlive the watchers.
  KeyWatchers(World& world, const KeyHistory& history,
              const KeyClients& clients, uint64_t seed,
              const std::vector<Operation>& operations);
  ~KeyWatchers() { world_.queue().CancelAll(owner_); }
  KeyWatchers(const KeyWatchers&) = delete;
  KeyWatchers& operator=(const KeyWatchers&) = delete;

  // Makes all watchers read at full speed and move to the leader, because other
  // servers may have been removed from the cluster.
  void Finish();
  // Returns true if every watcher has seen all of its changes in the
  // KeyHistory.
  bool HaveAll();

 private:
  struct Watcher {
    uint32_t number;
    Prng prng;
    std::string key;
    std::string range_end;
    bool prev_kv;
    bool slow;
    WatchHistory seen;
    bool begun = false;
    EventId next = 0;
    std::unique_ptr<EtcdCall> call = nullptr;
  };

  void Add(Prng prng, uint32_t number);
  void Rest(Watcher& watcher);
  void MoveOn(Watcher& watcher, Duration pause);
  void Connect(Watcher& watcher, NodeNumber server);
  void OnAnswer(Watcher& watcher, const google::protobuf::Message& message);
  void Read(Watcher& watcher, bool reads);

  World& world_;
  const KeyHistory& history_;
  const KeyClients& clients_;
  const EventOwner owner_;
  OperationQueue agenda_;
  std::deque<Watcher> watchers_;
  bool finishing_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_KEY_WATCHERS_H_
