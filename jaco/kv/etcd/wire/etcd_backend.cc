#include "jaco/kv/etcd/wire/etcd_backend.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd/grpc_calls.h"
#include "jaco/kv/etcd/wire/gateway_handler.h"

namespace jaco::net {
namespace {

// Requests for metrics and health checks need no body.
constexpr size_t kProbeBodyBytesMax = 4 << 10;

}  // namespace

GrpcSessionOptions SessionOptionsOf(const EtcdWireSettings& settings) {
  // As in etcd, a slightly oversized request gets the service's clearer error.
  constexpr size_t kOverheadBytes = 512 << 10;
  GrpcSessionOptions options = server::EtcdSessionOptions();
  options.message_bytes_max =
      static_cast<size_t>(settings.request_bytes_max) + kOverheadBytes;
  options.streams_max = settings.streams_max;
  return options;
}

GatewayOptions GatewayOptionsOf(const EtcdWireSettings& settings,
                                env::EventLoop* loop) {
  GatewayOptions options = {.serves_calls = settings.gateway,
                            .origins = settings.cors_origins,
                            .hosts = settings.allowed_hosts};
  if (settings.limits_gateway) {
    options.slots = std::make_shared<CallSlots>(loop, settings.streams_max);
  }
  // Base64 and JSON make a request larger.
  options.body_bytes_max =
      std::max(options.body_bytes_max,
               2 * static_cast<size_t>(settings.request_bytes_max));
  return options;
}

EtcdBackend BackendFor(const EtcdEndpoint& endpoint, EtcdBackend backend) {
  const bool is_metrics = endpoint.serves == EtcdEndpoint::Serves::kMetrics;
  if (is_metrics) {
    backend.gateway.serves_calls = false;
    backend.gateway.body_bytes_max = kProbeBodyBytesMax;
  }
  // The whitelist prevents DNS rebinding, which TLS already rules out. As in
  // etcd, it does not apply to the probes of a metrics endpoint either.
  if (is_metrics || endpoint.tls) backend.gateway.hosts.clear();
  if (endpoint.serves != EtcdEndpoint::Serves::kAll) {
    backend.grpc.find_method =
        [](absl::string_view) -> absl::StatusOr<GrpcMethod> {
      return absl::UnimplementedError(
          "this address does not serve gRPC; use a client URL");
    };
  }
  backend.grpc.http_body_bytes_max = backend.gateway.body_bytes_max;
  for (std::string& name : GatewayFieldNames()) {
    backend.grpc.metadata_names.push_back(std::move(name));
  }
  return backend;
}

}  // namespace jaco::net
