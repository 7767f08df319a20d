// The gRPC health check that load balancers and probes use.

#ifndef JACO_KV_PROTO_HEALTH_H_
#define JACO_KV_PROTO_HEALTH_H_

#include "absl/status/statusor.h"
#include "jaco/kv/proto/health.pb.h"

namespace jaco::etcd {

// Returns SERVING for the empty service name, which means the whole server.
// Returns kNotFound for any other name, as etcd does.
inline absl::StatusOr<grpc::health::v1::HealthCheckResponse> CheckHealth(
    const grpc::health::v1::HealthCheckRequest& request) {
  if (!request.service().empty()) return absl::NotFoundError("unknown service");
  grpc::health::v1::HealthCheckResponse response;
  response.set_status(grpc::health::v1::HealthCheckResponse::SERVING);
  return response;
}

}  // namespace jaco::etcd

#endif  // JACO_KV_PROTO_HEALTH_H_
