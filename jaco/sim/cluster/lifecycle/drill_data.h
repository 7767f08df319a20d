// Writes data to the cluster of a drill, and compares it with the model. Every
// write is idempotent, so that it can be repeated until its outcome is known.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_DATA_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_DATA_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

// A cluster has at most one lease that can expire during a drill.
inline constexpr int64_t kDrillShortLease = 7;
inline constexpr int64_t kDrillShortTtl = 86'400;

etcdserverpb::RangeRequest AllKeysRequest(int64_t revision = 0);
etcdserverpb::WatchRequest WatchAllRequest(int64_t from);
// Returns a request that registers a job. `argument` is a JSON string.
std::string DrillJobJson(absl::string_view name, absl::string_view argument);

// Writes a few keys in one revision.
void PutKeys(DrillContext& drill, DrillCluster& cluster, int64_t lease = 0);
// Grants a lease unless it exists, and usually attaches keys to it.
void GrantLease(DrillContext& drill, DrillCluster& cluster, int64_t id);
void AddRecord(DrillContext& drill, DrillCluster& cluster);
// Makes a few random changes to keys, leases and the compacted revision.
void WriteKeys(DrillContext& drill, DrillCluster& cluster);
// Like WriteKeys, but also adds users and records, under faults. Leaves the
// cluster quiet.
void WriteData(DrillContext& drill, DrillCluster& cluster);

// The following functions require a quiet cluster.

// Compares everything that clients can read with `cluster.data`.
void VerifyData(DrillContext& drill, const DrillCluster& cluster);
// Checks that a cluster that may have lost writes continues above all revisions
// that clients have seen, and tells their watchers. Updates the model.
void ExpectJump(DrillContext& drill, DrillCluster& cluster);
// Returns true if the short lease is gone, and updates the model.
bool ObserveExpiry(DrillContext& drill, DrillCluster& cluster);

// While it exists, reads all keys in the background and checks that a restore
// or an import is never partly visible.
class AtomicityProbe {
 public:
  struct Options {
    std::vector<KeyModel::Keys> allowed;
    int64_t revision_min = 0;
    bool serializable = false;
  };

  // `drill` and `servers` must outlive the probe.
  AtomicityProbe(DrillContext& drill, const ServerList& servers,
                 Options options);
  ~AtomicityProbe() { drill_.site.queue().Cancel(timer_); }

 private:
  void Poll();
  void Check(NodeNumber server, SiteStream& read);

  DrillContext& drill_;
  const ServerList& servers_;
  const Options options_;
  std::map<NodeNumber, SiteStream> reads_;
  Duration pause_ = Microseconds(500);
  EventId timer_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_DATA_H_
