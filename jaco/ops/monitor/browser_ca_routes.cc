#include "jaco/ops/monitor/browser_ca_routes.h"

#include <boost/json.hpp>

#include "jaco/net/api/json_fields.h"
#include "jaco/ops/monitor/daemon_status.h"

namespace jaco::net {
namespace {

void ReadBrowserCa(RouteCall call) {
  const auto* const status = call.services().Find<server::DaemonStatus>();
  if (status == nullptr) return call.answer.Fail(NoService());
  const server::BrowserTlsStatus& tls = status->browser();
  const boost::json::object body{
      {"certificate", Text(tls.root)},
      {"custom_certificate", tls.expiry != absl::InfiniteFuture()}};
  call.answer.Send({.body = boost::json::serialize(body)});
}

constexpr Route kBrowserCaRoutes[] = {{"GET", "/v1/cluster/browser-ca",
                                       Access::kAnyToken, ReadFrom::kThisServer,
                                       ReadBrowserCa}};

}  // namespace

RouteList BrowserCaRoutes() { return {&kJacoPaths, kBrowserCaRoutes}; }

}  // namespace jaco::net
