#include "jaco/cluster/formation/formation_routes.h"

#include <utility>

#include "jaco/cluster/formation/bootstrap.pb.h"
#include "jaco/cluster/formation/formation_api.h"
#include "jaco/net/api/protobuf_answer.h"

namespace jaco::net {
namespace {

void Hello(RouteCall call) {
  server::HelloRequest request;
  const absl::Status parsed = ParseMessage(call.body, &request);
  if (!parsed.ok()) return call.answer.Fail(parsed);
  call.Get<server::FormationApi>().Hello(
      call.caller, std::move(request),
      AsMessage<server::HelloResponse>(std::move(call.answer)));
}

constexpr Route kRoutes[] = {
    {"POST",
     "/v1/server/hello",
     Access::kBootstrapKey,
     ReadFrom::kNothing,
     Hello,
     {.before_cluster = true}},
};

}  // namespace

RouteList FormationRoutes() { return {&kJacoPaths, kRoutes}; }

}  // namespace jaco::net
