// Runs the operations of the clients that use the whole etcd API.

#ifndef JACO_SIM_CLUSTER_KV_CLIENTS_ETCD_WORKLOAD_H_
#define JACO_SIM_CLUSTER_KV_CLIENTS_ETCD_WORKLOAD_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/kv/clients/client_context.h"
#include "jaco/sim/cluster/kv/clients/etcd_client.h"
#include "jaco/sim/cluster/kv/clients/watch_client.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim::key_api {

class EtcdWorkload {
 public:
  // `world` must outlive the workload.
  EtcdWorkload(World& world, const std::vector<Operation>& operations);
  EtcdWorkload(const EtcdWorkload&) = delete;
  EtcdWorkload& operator=(const EtcdWorkload&) = delete;

  void AfterEvent();
  // Starts no further operations. Disables auth and clears alarms.
  void Finish();
  // Reads all keys. The read has succeeded when HasRead() is true.
  void ReadAll();
  bool HasRead() const { return !must_read_; }
  // Makes the final checks, once all servers are back. Afterwards other
  // workloads may use the store in any way. Returns false if the run must end.
  bool Recover(Runner& runner);

  uint64_t responses() const;
  int64_t revision() const { return context_.model().latest().revision; }

 private:
  using Task = ClientContext::Task;
  // Performs an operation, and then runs the task.
  using Performer = std::function<void(const Operation&, Task)>;

  void RunNext(OperationQueue& queue, uint32_t client, Performer perform);
  void Perform(EtcdClient& client, const Operation& operation,
               const Task& done);
  void Administer(EtcdClient& client, absl::string_view what, Prng prng,
                  const Task& done);
  void SetUpAccounts(EtcdClient& client, Prng prng, const Task& done);
  // Calls `change`. Requests that it affects run during it and right after it,
  // often on a member that lags.
  void ChangeAccounts(EtcdClient& client, const MessagePtr& change, Prng prng,
                      const EtcdClient::Done& done);
  void Race(const MessagePtr& request, int times);
  // Sends further writes to `server` at the current instant.
  void WriteTogether(NodeNumber server, Prng& prng);
  // Transfers leadership while calls of every kind are in progress.
  void TransferUnderLoad(Prng& prng);
  // Crashes `node` while it works on a request that was just sent.
  void CrashSoon(NodeNumber node, Prng& prng);
  void ExceedQuota(EtcdClient& client, const Task& done);
  // Returns the request that clears an alarm which clients caused, or nullptr.
  MessagePtr NextDisarm() const;
  MessagePtr NextCleanup() const;
  void CleanUp();

  ClientContext context_;
  std::deque<OperationQueue> queues_;
  std::deque<EtcdClient> clients_;
  std::deque<WatchClient> watchers_;
  std::deque<EtcdClient> burst_;
  EtcdClient cleaner_;
  EtcdClient racer_;
  int running_ = 0;  // Operations in progress.
  bool is_cleaning_ = false;
  bool must_read_ = false;
  bool is_finishing_ = false;
  bool is_over_ = false;
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_CLIENTS_ETCD_WORKLOAD_H_
