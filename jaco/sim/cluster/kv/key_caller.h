// One client's connection to the cluster. It makes one call at a time, and
// stays with the same server until a call fails.

#ifndef JACO_SIM_CLUSTER_KV_KEY_CALLER_H_
#define JACO_SIM_CLUSTER_KV_KEY_CALLER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "google/protobuf/message.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class KeyCaller {
 public:
  // Receives the first response, or nullptr and an error.
  using Done = absl::AnyInvocable<void(const google::protobuf::Message* message,
                                       const absl::Status& status)>;

  // `world` must outlive the caller. `number` identifies the client in the
  // trace.
  KeyCaller(World& world, uint32_t number);
  ~KeyCaller() { world_.queue().CancelAll(owner_); }
  KeyCaller(const KeyCaller&) = delete;
  KeyCaller& operator=(const KeyCaller&) = delete;

  // Starts a call that times out after `timeout`. Requires !busy().
  void Call(std::string method,
            std::unique_ptr<google::protobuf::Message> request,
            Duration timeout, Done done);
  template <typename Request>
  void Call(std::string method, const Request& request, Duration timeout,
            Done done) {
    std::unique_ptr<google::protobuf::Message> copy(request.New());
    copy->CopyFrom(request);
    Call(std::move(method), std::move(copy), timeout, std::move(done));
  }
  // Runs `task` after a random delay whose mean is `pause`.
  void Rest(Duration pause, env::Task task);
  // Runs `task` after exactly `pause`.
  void Sleep(Duration pause, env::Task task);
  // Calls `begin` when the next operation for `client` in `agenda` is due. Does
  // nothing if no operation remains.
  void Await(OperationQueue& agenda, uint32_t client,
             absl::AnyInvocable<void(const Operation&)> begin);

  // Returns true if a call is in progress.
  bool busy() const { return done_ != nullptr; }
  // Replaces the random number generator. Each operation has its own.
  void SetPrng(Prng prng) { prng_ = prng; }
  Prng& prng() { return prng_; }
  NodeNumber server() const { return server_; }
  // Returns the name of the client in traces and evidence.
  std::string track() const;
  // Directs the next call to `server`.
  void TurnTo(NodeNumber server) { server_ = server; }

 private:
  void Make(uint32_t attempt, const std::string& method,
            google::protobuf::Message&& request);
  void End(const google::protobuf::Message* message,
           const absl::Status& status);

  World& world_;
  const uint32_t number_;
  const EventOwner owner_;
  Prng prng_{0};
  NodeNumber server_ = 1;
  uint32_t attempts_ = 0;
  Done done_;
  EventId timeout_ = 0;
  std::unique_ptr<EtcdCall> call_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_KEY_CALLER_H_
