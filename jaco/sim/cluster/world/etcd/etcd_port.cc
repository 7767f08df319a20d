#include "jaco/sim/cluster/world/etcd/etcd_port.h"

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/app/make_etcd_backend.h"
#include "jaco/base/check.h"
#include "jaco/kv/etcd/wire/etcd_backend.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/sim/cluster/world/etcd/channel.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"
#include "jaco/sim/cluster/world/etcd/wire_call.h"
#include "jaco/sim/cluster/world/etcd/wire_server.h"

namespace jaco::sim {

// ---- EtcdCall.

EtcdCall::EtcdCall(EtcdPort* port, absl::string_view method,
                   OnMessage on_message, OnEnd on_end,
                   server::CallMetadata metadata)
    : port_(port),
      place_(port->calls_.insert(port->calls_.end(), this)),
      on_message_(std::move(on_message)),
      on_end_(std::move(on_end)) {
  const auto found = etcd::FindGrpcMethod(method);
  JACO_CHECK_MSG(found.ok(), method);
  server::Responder* const receiver = this;
  if (port->channel_ != nullptr && etcd_wire::WireCall::CanCarry(metadata)) {
    wire_call_ = std::make_unique<etcd_wire::WireCall>(
        *port->channel_, **found, std::move(metadata), receiver);
  } else {
    call_ = port->service_.Begin(**found, std::move(metadata), receiver);
  }
}

EtcdCall::~EtcdCall() {
  if (port_ == nullptr) return;
  port_->calls_.erase(place_);
  if (call_ != nullptr) call_->Cancel();
}

void EtcdCall::Send(google::protobuf::Message&& request) {
  if (port_ == nullptr) return;
  if (wire_call_ != nullptr) return wire_call_->Send(request);
  // The response callback may destroy this object.
  const std::shared_ptr<server::Call> call = call_;
  call->Receive(std::move(request));
}

void EtcdCall::HalfClose() {
  if (port_ == nullptr) return;
  wire_call_ != nullptr ? wire_call_->HalfClose() : call_->HalfClose();
}

void EtcdCall::SendLast(google::protobuf::Message&& request) {
  if (port_ == nullptr) return;
  // Only a direct call can be destroyed within Send.
  const std::shared_ptr<server::Call> direct = call_;
  Send(std::move(request));
  direct != nullptr ? direct->HalfClose() : HalfClose();
}

void EtcdCall::SetWritable(bool has_room) {
  if (wire_call_ != nullptr) return wire_call_->SetReading(has_room);
  has_room_ = has_room;
  if (has_room && port_ != nullptr) call_->Resume();
}

void EtcdCall::Send(const google::protobuf::Message& message) {
  on_message_(message);
}

void EtcdCall::End(const absl::Status& status) {
  std::exchange(port_, nullptr)->calls_.erase(place_);
  wire_call_ = nullptr;
  OnEnd on_end = std::move(on_end_);
  on_end(status);
}

void EtcdCall::Break() {
  if (call_ != nullptr) call_->Cancel();
  End(absl::UnavailableError("the connection broke"));
}

// ---- EtcdPort.

EtcdPort::EtcdPort(server::CallSource* service) : service_(*service) {}

EtcdPort::~EtcdPort() {
  while (!calls_.empty()) calls_.front()->Break();
}

void EtcdPort::UseByteStreams(app::App* app,
                              const env::Environment& environment,
                              EventQueue& queue, NodeNumber node,
                              Findings& findings, Prng prng) {
  net::EtcdWireSettings settings;
  if (prng.Chance(1, 2)) {
    settings.streams_max = etcd_wire::Pick<uint32_t>(prng, {2, 5});
  }
  settings.limits_gateway = prng.Chance(1, 2);
  // JSON costs several times as much as gRPC.
  const etcd_wire::Channel::Options options = {
      .gateway_percent = etcd_wire::Pick<uint64_t>(prng, {0, 2, 5, 20}),
      .gateway_slots = settings.limits_gateway ? settings.streams_max : 0};
  net::EtcdBackend backend = app::MakeEtcdBackend(settings, environment, app);
  if (prng.Chance(1, 3)) {
    env::EventLoop* const loop = environment.loop;
    bridge_ = std::make_unique<net::BackendBridge>(
        std::move(backend), net::BackendBridge::Loops{loop, loop, loop},
        environment.clock);
    backend = bridge_->ClientBackend();
  }
  channel_ = std::make_unique<etcd_wire::Channel>(
      etcd_wire::Site{queue, node, *environment.loop, *environment.clock,
                      findings},
      std::move(backend), options, prng);
}

}  // namespace jaco::sim
