// Clients that read and write keys, one call at a time, and report the results
// to the KeyHistory. A failed call is not retried; the next write uses a new
// value.

#ifndef JACO_SIM_CLUSTER_KV_KEY_CLIENTS_H_
#define JACO_SIM_CLUSTER_KV_KEY_CLIENTS_H_

#include <cstdint>
#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/message.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/history/key_history.h"
#include "jaco/sim/cluster/kv/key_caller.h"
#include "jaco/sim/cluster/kv/key_requests.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// Converts the response of any KV method except Compact to a TxnResponse.
etcdserverpb::TxnResponse AsTxn(const google::protobuf::Message& message);
// Returns true if `status` guarantees that the call had no effect and never
// will.
bool IsRefusal(const absl::Status& status);

class KeyClients {
 public:
  // `world` and `history` must outlive the clients.
  KeyClients(World& world, KeyHistory& history,
             const std::vector<Operation>& operations);

  // Stops starting new operations.
  void Finish() { finishing_ = true; }
  // Returns true if no client is waiting for a response.
  bool Idle() const;
  // Makes one client read all keys, retrying until it gets a response.
  void ReadAll();

  // Returns the highest revision that any client has asked to compact.
  int64_t compacted() const { return compacted_; }
  // Returns the number of calls that got a response.
  uint64_t answered() const { return answered_; }

 private:
  struct Client {
    Client(World& world, uint32_t client)
        : number(client),
          caller(world, client),
          requests(absl::StrCat("c", client)) {}
    const uint32_t number;
    KeyCaller caller;
    KeyRequests requests;
  };

  void Rest(Client& client);
  void Begin(Client& client, const Operation& operation);
  void Read(Client& client);
  void Send(Client& client, etcdserverpb::TxnRequest request);
  void Compact(Client& client);
  void OnAnswer(Client& client, KeyHistory::CallNumber call,
                const google::protobuf::Message* message,
                const absl::Status& status);
  KeyHistory::Moment Now() const { return world_.trace().events(); }

  World& world_;
  KeyHistory& history_;
  OperationQueue agenda_;
  std::deque<Client> clients_;
  int64_t compacted_ = 1;
  int reads_of_all_ = 0;
  bool reads_all_ = false;
  bool finishing_ = false;
  uint64_t answered_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_KEY_CLIENTS_H_
