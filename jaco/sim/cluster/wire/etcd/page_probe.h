// Requests /version, /metrics or a health check from a server of the world, and
// predicts the response from the server's Raft state and alarms.

#ifndef JACO_SIM_CLUSTER_WIRE_ETCD_PAGE_PROBE_H_
#define JACO_SIM_CLUSTER_WIRE_ETCD_PAGE_PROBE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/wire/etcd/rig.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim::etcd_wire {

// The bytes travel in a Rig, because the size of /metrics depends on the build
// and must not reach the trace.
class PageProbe {
 public:
  static std::string DrawTarget(Prng& prng);

  // Sends the request. Must run in an event of `node`, which must be up.
  PageProbe(World& world, NodeNumber node, std::string target, Prng prng);

  // Checks the response and returns true if it has arrived. The server must
  // still run.
  bool Poll();
  Rig& rig() { return rig_; }
  const Exchange& exchange() const { return *exchange_; }

 private:
  bool Asks(absl::string_view part) const;
  bool LacksQuorum() const;
  void CheckVersion();
  void CheckMetrics();
  void CheckHealth();
  void CheckList(const std::vector<std::string>& checks);

  World& world_;
  Rig rig_;
  // The state of the server and the world when the request arrived.
  std::vector<std::string> alarms_;
  bool has_leader_ = false;
  bool lacks_members_ = false;
  bool is_leader_ = false;
  uint64_t commit_ = 0;
  uint64_t applied_ = 0;
  std::map<NodeNumber, uint64_t> starts_of_down_;
  std::shared_ptr<Exchange> exchange_;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WIRE_ETCD_PAGE_PROBE_H_
