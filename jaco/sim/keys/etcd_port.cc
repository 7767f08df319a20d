#include "jaco/sim/keys/etcd_port.h"

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/methods.h"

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

EtcdPort::~EtcdPort() {
  while (!calls_.empty()) calls_.front()->Break();
}

}  // namespace jaco::sim
