// Clients that write, list and watch enough keys to fill many table files. At
// the end, they check that a request reads no more than its result justifies.

#ifndef JACO_SIM_CLUSTER_KV_STORE_BULK_WORKLOAD_H_
#define JACO_SIM_CLUSTER_KV_STORE_BULK_WORKLOAD_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/integrity_workload.h"
#include "jaco/sim/cluster/kv/key_caller.h"
#include "jaco/sim/cluster/kv/store/bulk_model.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class BulkWorkload final : public ClusterWorkload {
 public:
  // No other client may write keys in `world`. `integrity` may be null.
  BulkWorkload(World& world, const std::vector<Operation>& operations,
               IntegrityWorkload* integrity);

  void Finish() override { finishing_ = true; }
  bool Recover(Runner& runner) override;

 private:
  void AwaitWrite();
  void AwaitRead();
  void WatchCorruptFiles();
  void Write();
  void Compact();
  void Defragment();
  void List(const etcdserverpb::RangeRequest& request);
  etcdserverpb::RangeRequest DrawPage();
  int64_t DrawRevision(Prng& prng) const;
  // Replaces the watch stream with one that has `count` watches, which divide
  // the keys among them.
  void Watch(NodeNumber server, int count, int64_t from);
  void OnWatchResponse(const etcdserverpb::WatchResponse& response);

  // The steps of Recover. Each returns false if the run must end.

  // Runs `call` on the leader until it succeeds.
  bool Repeat(Runner& runner, absl::FunctionRef<void()> call);
  bool ResumeWatches(Runner& runner, int count);
  // Checks that `request` makes RocksDB return at most `bytes_max` bytes.
  bool CheckWork(Runner& runner, absl::string_view what, uint64_t bytes_max,
                 absl::FunctionRef<bool()> request);
  bool Pause(Runner& runner, Duration time);

  World& world_;
  IntegrityWorkload* const integrity_;
  BulkModel model_;
  OperationQueue writes_;
  OperationQueue reads_;
  KeyCaller writer_;
  KeyCaller reader_;
  // The transaction whose outcome is not known yet.
  std::optional<etcdserverpb::TxnRequest> unconfirmed_;
  int64_t acknowledged_ = 1;
  int64_t compacted_ = 1;   // The highest compaction that was requested.
  bool succeeded_ = false;  // The outcome of the last call.
  bool finishing_ = false;
  // By watch ID. Each start revision is the next one that the watch expects.
  std::vector<etcdserverpb::WatchCreateRequest> watches_;
  int64_t events_due_ = 0;
  std::unique_ptr<EtcdCall> stream_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_STORE_BULK_WORKLOAD_H_
