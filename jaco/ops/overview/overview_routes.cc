#include "jaco/ops/overview/overview_routes.h"

#include <utility>

#include "jaco/ops/overview/overview_json.h"

namespace jaco::net {
namespace {

void Look(RouteCall call) {
  auto* const overview = call.services().Find<server::Overview>();
  if (overview == nullptr) return call.answer.Fail(NoService());
  overview->Look(std::move(call.answer).Json(EncodeOverview));
}

constexpr Route kOverviewRoutes[] = {{"GET",
                                      "/v1/cluster/overview",
                                      Access::kReadCluster,
                                      ReadFrom::kThisServer,
                                      Look,
                                      {.before_cluster = true}}};

}  // namespace

RouteList OverviewRoutes() { return {&kJacoPaths, kOverviewRoutes}; }

}  // namespace jaco::net
