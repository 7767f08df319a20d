// The client's side of one call that travels as bytes. It chooses an encoding
// at random, and checks what arrives against what the service sent.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_CALL_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_CALL_H_

#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/sim/cluster/world/etcd/call_tap.h"
#include "jaco/sim/cluster/world/etcd/channel.h"
#include "jaco/sim/cluster/world/etcd/wire_client.h"

namespace jaco::sim::etcd_wire {

// Destroying the object cancels the call, and is allowed in the receiver's
// methods.
class WireCall {
 public:
  // Returns true if header fields can carry `metadata`.
  static bool CanCarry(const server::CallMetadata& metadata);

  // `receiver` gets the responses and the status, never within a method of this
  // class. It and `channel` must outlive the call.
  WireCall(Channel& channel, const etcd::Method& method,
           server::CallMetadata metadata, server::Responder* receiver);
  ~WireCall();
  WireCall(const WireCall&) = delete;
  WireCall& operator=(const WireCall&) = delete;

  // Does nothing after HalfClose. A method with one request half-closes itself.
  void Send(const google::protobuf::Message& request);
  // A stream of requests can use the gateway only if it is half-closed in the
  // event that created the call.
  void HalfClose();
  void SetReading(bool reads);

  bool uses_gateway() const { return record_->uses_gateway; }
  // Reports a violation if the server has owed this call something for too
  // long.
  void Review();

 private:
  void Start();
  bool FitsGateway() const;
  Exchange GatewayExchange(std::string path);
  Exchange GrpcExchange();
  std::string Encode(const std::string& request);

  void OnChange();
  // These return the next response if it has arrived and is intact, or else
  // null.
  std::unique_ptr<google::protobuf::Message> TakeGrpcResponse();
  std::unique_ptr<google::protobuf::Message> TakeGatewayResponse();
  std::unique_ptr<google::protobuf::Message> TakeSentResponse();
  // Checks how the exchange has ended, and returns the call's status.
  absl::Status FinalStatus() const;
  bool HasEndedWith(const absl::Status& status) const;
  // Describes what the server still has to do, or returns an empty string.
  absl::string_view Owed() const;
  void ReportDamage(absl::string_view received, absl::string_view sent) const;

  Channel& channel_;
  const std::list<WireCall*>::iterator place_;
  const google::protobuf::MethodDescriptor& method_;
  server::Responder* const receiver_;
  const std::shared_ptr<CallRecord> record_ = std::make_shared<CallRecord>();
  EventId start_ = 0;
  std::shared_ptr<Channel::Connection> connection_;
  std::shared_ptr<Exchange> exchange_;  // Null until the call has started.
  bool reads_ = true;
  bool uses_gzip_ = false;
  bool is_oversized_ = false;
  bool has_response_ = false;
  uint64_t reviewed_progress_ = 0;
  int overdue_reviews_ = 0;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_CALL_H_
