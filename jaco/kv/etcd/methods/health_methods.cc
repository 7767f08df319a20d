#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/proto/health.h"
#include "jaco/kv/proto/health.pb.h"
#include "jaco/server/api.h"

namespace jaco::server {

using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;

void AddHealthMethods(MethodTable* table) {
  table->Add<HealthCheckRequest, HealthCheckResponse>(
      "/grpc.health.v1.Health/Check",
      {.serve = [](const HealthCheckRequest& request,
                   Reply<HealthCheckResponse> reply) {
        reply(etcd::CheckHealth(request));
      }});
}

}  // namespace jaco::server
