#include "jaco/agent/checks/task_probes_grpc.h"

#include <google/protobuf/wrappers.pb.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/host_port.h"

namespace jaco::agent {
namespace {

// The limit is low because compressed headers grow a thousandfold at worst.
constexpr size_t kHealthCallBytesMax = 8 << 10;

// The request and the response each have one field, so they are encoded like
// protobuf's wrapper types.
using HealthCheckRequest = google::protobuf::BytesValue;
using HealthCheckResponse = google::protobuf::Int32Value;
constexpr int kHealthServing = 1;
constexpr int kHealthNotServing = 2;

ProbeResult ResultOfHealthResponse(const std::string& bytes) {
  HealthCheckResponse response;
  if (!response.ParseFromString(bytes)) return {false, "invalid gRPC response"};
  if (response.value() == kHealthServing) return {true, "gRPC status SERVING"};
  return {false, response.value() == kHealthNotServing
                     ? "gRPC status NOT_SERVING"
                     : "gRPC status UNKNOWN"};
}

}  // namespace

GrpcHealthCall::GrpcHealthCall(const Probe& probe) {
  const std::string& name = probe.tls_server_name;
  const int32_t stream = session_.BeginWith({
      {":method", "POST"},
      {":scheme", probe.tls ? "https" : "http"},
      {":path", "/grpc.health.v1.Health/Check"},
      {":authority",
       JoinHostPort(name.empty() ? probe.address : name, probe.port)},
      {"te", "trailers"},
      {"content-type", "application/grpc"},
  });
  HealthCheckRequest request;
  request.set_value(probe.grpc_service);
  session_.Send(stream, request.SerializeAsString());
  session_.HalfClose(stream);
}

std::optional<ProbeResult> GrpcHealthCall::Feed(absl::string_view bytes) {
  received_bytes_ += bytes.size();
  if (received_bytes_ > kHealthCallBytesMax) {
    return ProbeResult{false, "the gRPC response is too large"};
  }
  const bool is_valid = session_.Feed(bytes).ok();
  for (net::GrpcClientEvent& event : session_.TakeEvents()) {
    if (event.kind == net::GrpcClientEvent::Kind::kMessage) {
      response_ = std::move(event.message);
      continue;
    }
    if (event.status.ok()) return ResultOfHealthResponse(response_);
    return ProbeResult{false,
                       absl::StrCat("gRPC error ", event.status.ToString())};
  }
  session_.Drain(kHealthCallBytesMax, &output_);
  if (is_valid && !session_.done()) return std::nullopt;
  return ProbeResult{false, "the response is not gRPC"};
}

std::string GrpcHealthCall::TakeOutput() { return std::exchange(output_, ""); }

}  // namespace jaco::agent
