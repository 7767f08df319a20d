// A client that makes one call at a time and has every result checked. It logs
// in when it needs a token.

#ifndef JACO_SIM_CLUSTER_KV_CLIENTS_ETCD_CLIENT_H_
#define JACO_SIM_CLUSTER_KV_CLIENTS_ETCD_CLIENT_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/clients/client_context.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"

namespace jaco::sim::key_api {

class EtcdClient {
 public:
  using Done = std::function<void(const Outcome&)>;

  // These apply to all following calls.
  struct Settings {
    NodeNumber server = 1;
    Duration timeout;
    bool require_leader = false;
    bool half_closes = false;  // After the last request of LeaseKeepAlive.
    std::string user = kRoot;  // Empty to send `token` as it is.
    ClientContext::TokenPtr token;
    Duration read_pause;  // After each chunk of a RangeStream.
  };

  EtcdClient(ClientContext& context, std::string track)
      : context_(context), track_(std::move(track)) {}
  EtcdClient(const EtcdClient&) = delete;
  EtcdClient& operator=(const EtcdClient&) = delete;

  // Generates the settings for the next operation.
  void Vary(Prng& prng);
  // Makes the following calls as root on the leader, if there is one.
  void UseLeader();
  Settings& settings() { return settings_; }

  // Calls the first method that takes this type of request. `done` runs after
  // the current event at the earliest.
  void Call(MessagePtr request, Done done);
  // Calls RangeStream or Observe with one request, or LeaseKeepAlive with any
  // number. Observe lasts until the timeout. `done` gets the last outcome.
  void Stream(std::vector<MessagePtr> requests, Done done);

  // Abandons the call in progress, if there is one.
  void Cancel();

  bool busy() const { return done_ != nullptr; }
  uint64_t responses() const { return responses_; }
  const std::string& track() const { return track_; }
  // Returns the latest response of the latest call, or nullptr.
  const MessagePtr& last_response() const { return last_response_; }

 private:
  void Start(std::vector<MessagePtr> requests, bool streams, Done done);
  void Schedule(std::vector<MessagePtr> requests, bool streams, Done done);
  void Send(const std::vector<MessagePtr>& requests);
  // Returns true if the client half-closes, after which the server must end the
  // stream.
  bool AwaitsEnd() const;
  void OnMessage(const Message& message);
  void End(const absl::Status& status);
  void Complete(const CallPtr& call, const absl::Status& status,
                const Message* response);
  void Learn(const CallRecord& call, NodeNumber server);
  void Show(EventKind kind, absl::FunctionRef<std::string()> text);

  ClientContext& context_;
  const std::string track_;
  Settings settings_;
  const etcd::Method* method_ = nullptr;
  Done done_;
  bool is_open_ = false;
  uint64_t attempt_ = 0;  // Changes when a call ends.
  EventId timeout_ = 0;
  std::deque<CallPtr> waiting_;
  Outcome outcome_;
  MessagePtr last_response_;
  pb::RangeResponse chunks_;
  uint64_t responses_ = 0;
  std::unique_ptr<EtcdCall> call_;
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_CLIENTS_ETCD_CLIENT_H_
