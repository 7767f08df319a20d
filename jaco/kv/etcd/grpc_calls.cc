#include "jaco/kv/etcd/grpc_calls.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/rare.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/net/grpc/grpc_session.h"

namespace jaco::server {

using net::GrpcEvent;

net::GrpcSessionOptions EtcdSessionOptions() {
  net::GrpcSessionOptions options;
  options.find_method =
      [](absl::string_view path) -> absl::StatusOr<net::GrpcMethod> {
    const auto method = etcd::FindGrpcMethod(path);
    if (!method.ok()) return method.status();
    return net::GrpcMethod{
        .number = (*method)->number,
        .client_streams = (*method)->descriptor->client_streaming()};
  };
  options.metadata_names = CallMetadataNames();
  return options;
}

class GrpcCalls::Stream final : public Responder {
 public:
  Stream(GrpcCalls* calls, int32_t id, const etcd::Method& method,
         CallMetadata metadata)
      : calls_(calls),
        id_(id),
        method_(method),
        call_(calls->service_->Begin(method, std::move(metadata), this)) {}

  const etcd::Method& method() const { return method_; }
  // Callers must copy the returned pointer before using the call, because
  // finishing the call destroys this stream.
  const std::shared_ptr<Call>& call() const { return call_; }
  // Returns true if a paused stream may continue.
  bool TakeWritable() {
    is_full_ = false;
    return HasRoom();
  }

  bool HasRoom() const override {
    const bool has_room = calls_->session_->UnreadBytes(id_) <
                          calls_->session_->options().unread_bytes_max;
    if (!has_room && !std::exchange(is_full_, true))
      calls_->full_.push_back(id_);
    return has_room;
  }
  void Send(const google::protobuf::Message& message) override {
    SendSerialized(message.SerializeAsString());
  }
  bool AcceptsSerialized() const override { return true; }
  void SendSerialized(std::string&& message) override {
    calls_->session_->Send(id_, std::move(message));
    if (calls_->on_answer_ != nullptr) calls_->on_answer_();
  }
  void End(const absl::Status& status) override {
    calls_->session_->End(id_, status);
    if (calls_->on_answer_ != nullptr) calls_->on_answer_();
    calls_->streams_.erase(id_);
  }

 private:
  GrpcCalls* const calls_;
  const int32_t id_;
  const etcd::Method& method_;
  mutable bool is_full_ = false;
  const std::shared_ptr<Call> call_;
};

GrpcCalls::GrpcCalls(net::GrpcSession* session, CallSource* service,
                     std::string certificate_name,
                     std::function<void()> on_answer)
    : session_(session),
      service_(service),
      certificate_name_(std::move(certificate_name)),
      on_answer_(std::move(on_answer)) {}

GrpcCalls::~GrpcCalls() {
  for (const auto& [id, stream] : streams_) stream->call()->Cancel();
}

void GrpcCalls::Serve(const GrpcEvent& event) {
  if (event.kind == GrpcEvent::Kind::kCall) return Begin(event);
  const auto stream = streams_.find(event.stream);
  if (stream == streams_.end()) return;
  const std::shared_ptr<Call> call = stream->second->call();
  switch (event.kind) {
    case GrpcEvent::Kind::kMessage:
      return Receive(event.stream, event.message);
    case GrpcEvent::Kind::kHalfClosed:
      return call->HalfClose();
    case GrpcEvent::Kind::kCancelled:
      call->Cancel();
      streams_.erase(stream);
      return;
    case GrpcEvent::Kind::kCall:
    case GrpcEvent::Kind::kHttpRequest:
      break;
  }
}

void GrpcCalls::Begin(const GrpcEvent& event) {
  const etcd::Method& method = etcd::Methods()[event.method];
  CallMetadata metadata = MetadataFromHeaders(event.metadata);
  metadata.certificate_name = certificate_name_;
  metadata.timeout = event.timeout;
  streams_[event.stream] =
      std::make_unique<Stream>(this, event.stream, method, std::move(metadata));
  if (!method.descriptor->client_streaming()) {
    Receive(event.stream, event.message);
  }
}

void GrpcCalls::Receive(int32_t id, const std::string& message) {
  const Stream& stream = *streams_.at(id);
  const std::shared_ptr<Call> call = stream.call();
  const std::unique_ptr<google::protobuf::Message> request =
      etcd::NewMessage(stream.method().descriptor->input_type());
  const absl::Status parsed = etcd::ParseRequest(message, request.get());
  parsed.ok() ? call->Receive(std::move(*request)) : call->End(parsed);
}

void GrpcCalls::OnDrained() {
  std::vector<std::shared_ptr<Call>> ready;
  for (const int32_t id : std::exchange(full_, {})) {
    const auto stream = streams_.find(id);
    if (stream == streams_.end() || !stream->second->TakeWritable()) continue;
    JACO_RARE("grpc: a stream resumes after backpressure");
    ready.push_back(stream->second->call());
  }
  for (const std::shared_ptr<Call>& call : ready) call->Resume();
}

}  // namespace jaco::server
