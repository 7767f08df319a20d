#include "jaco/sim/keys/etcd_port.h"

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/server/crypto/password.h"

namespace jaco::sim {
namespace {

// Simulated clients have no passwords, so use the cheapest hashing cost.
constexpr server::PasswordCost kCheap = {.passes = 1, .memory_kib = 8};

}  // namespace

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
  call_ = port->service_.Begin(**found, std::move(metadata), this);
}

EtcdCall::~EtcdCall() {
  if (port_ == nullptr) return;
  port_->calls_.erase(place_);
  call_->Cancel();
}

void EtcdCall::Send(google::protobuf::Message&& request) {
  if (port_ == nullptr) return;
  // The response callback may destroy this object.
  const std::shared_ptr<server::Call> call = call_;
  call->Receive(std::move(request));
}

void EtcdCall::SetWritable(bool has_room) {
  has_room_ = has_room;
  if (has_room && port_ != nullptr) call_->Resume();
}

void EtcdCall::Send(const google::protobuf::Message& message) {
  on_message_(message);
}

void EtcdCall::End(const absl::Status& status) {
  std::exchange(port_, nullptr)->calls_.erase(place_);
  OnEnd on_end = std::move(on_end_);
  on_end(status);
}

void EtcdCall::Break() {
  call_->Cancel();
  End(absl::UnavailableError("the connection broke"));
}

// ---- EtcdPort.

EtcdPort::EtcdPort(const env::Environment& environment, server::Server* server,
                   Duration election_timeout)
    : cluster_(server, environment.entropy,
               {.election_timeout = election_timeout}),
      passwords_(environment.disk, environment.loop, kCheap),
      access_(&server->Get<server::RoleService>(), &server->keys(),
              environment.clock),
      service_({.loop = environment.loop,
                .clock = environment.clock,
                .entropy = environment.entropy,
                .keys = &server->keys(),
                .cluster = &cluster_,
                .storage = &storage_,
                .access = &access_,
                .accounts = &server->Get<server::RoleService>(),
                .passwords = &passwords_}) {}

EtcdPort::~EtcdPort() {
  while (!calls_.empty()) calls_.front()->Break();
}

void EtcdPort::Storage::Export(
    server::Reply<std::unique_ptr<server::KeyExport>> reply) {
  reply(absl::UnimplementedError("a simulated server exports nothing"));
}

}  // namespace jaco::sim
