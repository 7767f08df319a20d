#include "jaco/agent/ingress/haproxy/server_checks.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/agent/ingress/haproxy/proxy_config.h"

namespace jaco::agent {
namespace {

// A port without replicas keeps its history through an update.
constexpr Duration kCheckMemory = Seconds(600);

bool IsCheckedByProxy(const ProxyPort& port) {
  return !port.udp && port.count == 1;
}

}  // namespace

// A server has no verdict while a check is in progress.
void ServerChecks::Update(const ProxyServerStates& servers) {
  const std::set<std::string> before = std::exchange(passing_, {});
  known_.clear();
  for (const auto& [name, server] : servers) {
    known_.insert(known_.end(), name);
    if (server.is_enabled && !server.is_down && !server.has_failed &&
        (server.has_verdict || before.contains(name)))
      passing_.insert(passing_.end(), name);
  }
}

bool ServerChecks::HasPassing(
    const std::string& section,
    const std::vector<IngressBackend>& backends) const {
  return std::ranges::any_of(backends, [&](const IngressBackend& backend) {
    return passing_.contains(ServerOf(section, backend));
  });
}

void ServerChecks::Filter(std::vector<ProxyPort>& ports) const {
  for (ProxyPort& port : ports) {
    const std::string section = SectionOf(port);
    if (!IsCheckedByProxy(port) || !HasPassing(section, port.backends))
      continue;
    std::erase_if(port.backends, [&](const IngressBackend& backend) {
      return !passing_.contains(ServerOf(section, backend));
    });
  }
}

void ServerChecks::Examine(const IngressSpec& spec,
                           const IngressOptions& options, Instant now,
                           NetworkFaults& faults) {
  outages_.SyncFile(now);
  std::set<std::string> listening;  // The replicas that accept on any port.
  for (const absl::string_view name : passing_) {
    const absl::string_view server = name.substr(name.find('/') + 1);
    listening.emplace(server.substr(0, server.rfind(':')));
  }
  for (const ProxyRoute& route : spec.routes) {
    const std::string section = SectionOf(route);
    // Without a proxy, the replicas are not to blame.
    const bool works = route.backends.empty() || known_.empty() ||
                       HasPassing(section, route.backends);
    if (!outages_.Note(section, works, now).lasts()) continue;
    AddFault(
        faults, NetworkFault::KIND_ROUTE,
        absl::StrCat("no replica of the route ", route.domain, route.path,
                     " accepts connections on port ", route.backends[0].port),
        route.domain + route.path)
        .set_condition(NetworkFault::CONDITION_HEALTHY);
  }
  for (const uint16_t port : {options.http_port, options.https_port})
    ExamineNeighbor(spec, port, /*is_for_routes=*/true, now, faults);
  for (const ProxyPort& port : spec.ports) {
    if (IsCheckedByProxy(port)) ExaminePort(spec, port, listening, now, faults);
  }
  outages_.ForgetBefore(now - kCheckMemory);
}

// Files often publish ports that nothing uses, such as a debugger's.
void ServerChecks::ExaminePort(const IngressSpec& spec, const ProxyPort& port,
                               const std::set<std::string>& listening,
                               Instant now, NetworkFaults& faults) {
  const std::string section = SectionOf(port);
  if (port.backends.empty() ||
      !known_.contains(ServerOf(section, port.backends[0])))
    return;
  const bool works = HasPassing(section, port.backends);
  if (works && port.address.empty())
    ExamineNeighbor(spec, port.published, /*is_for_routes=*/false, now, faults);
  const Outages::State state = outages_.Note(section, works, now);
  const bool listens_elsewhere = listening.contains(port.backends[0].address);
  if (!state.lasts() || (!state.has_worked && listens_elsewhere)) return;
  AddFault(faults, NetworkFault::KIND_TCP_PORT,
           absl::StrCat("no replica of the published port ", port.published,
                        " accepts connections on port ", port.backends[0].port,
                        listens_elsewhere
                            ? "; if it is no longer needed, stop publishing it"
                            : ""),
           absl::StrCat(port.published))
      .set_condition(NetworkFault::CONDITION_HEALTHY);
}

// A port that was never open to other nodes may be open only to a load
// balancer.
void ServerChecks::ExamineNeighbor(const IngressSpec& spec, uint16_t port,
                                   bool is_for_routes, Instant now,
                                   NetworkFaults& faults) {
  const std::string name =
      ServerOf(kNeighborBackend, {spec.neighbor_address, port});
  if (!known_.contains(name)) return;
  const Outages::State state =
      outages_.Note(name, passing_.contains(name), now);
  if (!state.lasts()) return;
  NetworkFault& fault = AddFault(
      faults,
      is_for_routes ? NetworkFault::KIND_ROUTES : NetworkFault::KIND_TCP_PORT,
      absl::StrCat("another node cannot connect to ", spec.neighbor_address,
                   ":", port, "; if a firewall blocks it, run `ufw allow ",
                   port, "/tcp` or `firewall-cmd --add-port=", port, "/tcp`"),
      is_for_routes ? "" : absl::StrCat(port));
  fault.set_peer(spec.neighbor_subnet);
  if (!state.has_worked) fault.set_condition(NetworkFault::CONDITION_NEVER);
}

}  // namespace jaco::agent
