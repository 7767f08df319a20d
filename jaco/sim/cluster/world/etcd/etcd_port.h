// The etcd API of one simulated server: the same objects that serve the etcd
// port in production, and the calls that clients have open on them.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_ETCD_PORT_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_ETCD_PORT_H_

#include <cstdint>
#include <list>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/prng.h"
#include "jaco/env/environment.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/wire/backend_bridge.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::app {
class App;
}  // namespace jaco::app

namespace jaco::sim {

namespace etcd_wire {
class Channel;
class WireCall;
}  // namespace etcd_wire

class EtcdPort;

// One client call. Destroying the object cancels the call, and is allowed from
// within its own callbacks.
//
// If the port uses byte streams, messages take time. A request may then take
// effect after its call is gone, and a fault may end any call with
// kUnavailable.
class EtcdCall final : private server::Responder {
 public:
  using OnMessage =
      absl::AnyInvocable<void(const google::protobuf::Message& message)>;
  // Runs once when the call ends, unless the object is destroyed first. The
  // status is kUnavailable if the server goes down.
  using OnEnd = absl::AnyInvocable<void(const absl::Status& status)>;

  // `method` is a gRPC path such as "/etcdserverpb.KV/Range".
  EtcdCall(EtcdPort* port, absl::string_view method, OnMessage on_message,
           OnEnd on_end, server::CallMetadata metadata = {});
  ~EtcdCall() override;

  // Sends `request`, which must have the method's request type.
  void Send(google::protobuf::Message&& request);
  // Signals that the client will send no more requests.
  void HalfClose();
  // Sends `request` and half-closes. If this happens in the event that created
  // the call, even a stream of requests may use the JSON gateway.
  void SendLast(google::protobuf::Message&& request);
  // Sets whether the client accepts more messages, to simulate a slow reader.
  // Messages that are in flight still arrive.
  void SetWritable(bool has_room);

 private:
  friend class EtcdPort;

  bool HasRoom() const override { return has_room_; }
  void Send(const google::protobuf::Message& message) override;
  void End(const absl::Status& status) override;
  // Ends the call with kUnavailable because the server is going down.
  void Break();

  EtcdPort* port_;  // nullptr once the call has ended.
  std::list<EtcdCall*>::iterator place_;
  OnMessage on_message_;
  OnEnd on_end_;
  bool has_room_ = true;
  // An open call has exactly one of these.
  std::shared_ptr<server::Call> call_;
  std::unique_ptr<etcd_wire::WireCall> wire_call_;
};

class EtcdPort {
 public:
  // `service` must outlive the port.
  explicit EtcdPort(server::CallSource* service);
  // Ends all calls. The server must already be stopped, as after a crash.
  ~EtcdPort();
  EtcdPort(const EtcdPort&) = delete;
  EtcdPort& operator=(const EtcdPort&) = delete;

  // Makes later calls travel as bytes through the production connection code.
  // `app` is the port's service, and runs in `environment`.
  void UseByteStreams(app::App* app, const env::Environment& environment,
                      EventQueue& queue, NodeNumber node, Findings& findings,
                      Prng prng);
  // Returns null unless the port uses byte streams.
  etcd_wire::Channel* channel() const { return channel_.get(); }

 private:
  friend class EtcdCall;

  server::CallSource& service_;
  std::unique_ptr<net::BackendBridge> bridge_;  // May be null.
  std::unique_ptr<etcd_wire::Channel> channel_;
  std::list<EtcdCall*> calls_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_ETCD_PORT_H_
