// Turns the routers that people have written for other proxies into routes.

#ifndef JACO_JACO_JOBS_FILE_ROUTERS_ROUTERS_H_
#define JACO_JACO_JOBS_FILE_ROUTERS_ROUTERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

struct LabeledService {
  std::string name;
  google::protobuf::RepeatedPtrField<Pair> labels = {};
  std::vector<uint32_t> ports = {};  // The TCP ports that it declares.
  std::string known_as = {};  // The start of the name that Traefik gives it.
};

struct Router {
  std::string name;     // For messages, such as `router "web"`.
  std::string service;  // The service that has the labels.
  std::string target;   // The service that gets the requests.
  // These have no ACME settings. If `error` is set, only the domains count, and
  // there are none if the rule cannot be read.
  std::vector<IngressRoute> routes = {};
  int64_t priority = 0;  // The highest wins among those that match.
  bool redirects_to_https = false;
  // True if the router may keep out some of the requests that it matches.
  bool may_guard = false;
  std::string error = {};                 // Why it cannot be served.
  std::vector<std::string> ignored = {};  // Middlewares that have no effect.
  bool is_withheld = false;  // True if `error` is about a former proxy.
};

// traefik.cc
std::vector<Router> TraefikRoutersOf(
    const std::vector<LabeledService>& services);
// Splits at commas, and drops white space and empty items.
std::vector<std::string> SplitLabelList(const std::string& text);

// A service or task that may be the proxy for which the routers were written.
struct FormerProxy {
  struct Mount {
    std::string target;
    bool is_volume = false;  // If true, the proxy itself usually fills it.
  };
  struct Listener {
    std::string address;    // Empty means all addresses.
    std::string port;       // The port inside the container.
    std::string published;  // The port on the host.
  };

  std::string name;  // For messages, such as `service "traefik"`.
  std::string image = {};
  std::string command = {};  // With the entrypoint and the arguments.
  std::map<std::string, std::string> variables = {};
  std::string unread_variables = {};  // The setting that has more, if any.
  std::vector<std::string> label_values = {};
  std::vector<Mount> mounts = {};
  std::vector<Listener> listeners = {};
};

enum class ProxyKind { kTraefik, kNginx };

struct ProxyGuards {
  // A clause that names a setting which may guard any route. May be empty.
  std::string clause = {};
  bool needs_enable = false;  // True if Traefik needs traefik.enable.
};

// former_proxy.cc. Finds the guards in the settings of `proxy`, if it may be of
// that `kind`. A service with an unknown image may be of both kinds.
ProxyGuards GuardsOfProxy(const FormerProxy& proxy, ProxyKind kind);
// Sets the `error` of the routers that `proxy` may have kept from the public.
// Does nothing unless it is of that `kind`.
void WithholdRouters(const FormerProxy& proxy, ProxyKind kind,
                     const std::vector<LabeledService>& services,
                     std::vector<Router>& routers);

// host_redirect.cc. Applies Traefik's redirectregex to a route. Returns false
// unless it depends only on the domain, and keeps the path.
bool ApplyHostRedirect(const std::string& regex, const std::string& replacement,
                       IngressRoute& route);

struct ChosenRoute {
  const Router* router;
  IngressRoute route;
};
using WarnOfRouter = absl::FunctionRef<void(const Router&, const std::string&)>;

// route_choice.cc. Returns the routes that give each request to the router that
// would have won it, and warns of each router that is not served. Sets the
// `error` of a router that would get the requests of a lost guard.
std::vector<ChosenRoute> ChooseRoutes(std::vector<Router>& routers,
                                      WarnOfRouter warn);

}  // namespace jaco::jobs

#endif  // JACO_JACO_JOBS_FILE_ROUTERS_ROUTERS_H_
