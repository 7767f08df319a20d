#include "jaco/agent/network/mesh/mesh_routes.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/network/bridge/namespace_file.h"
#include "jaco/agent/network/bridge/node_links.h"

namespace jaco::agent {
namespace {

absl::Status RunIpScript(const std::string& script) {
  return RunNetworkTool({{"ip", "-batch", "-"}, script}).status();
}

bool IsMeshLink(absl::string_view name) {
  return absl::StartsWith(name, kMeshLinkPrefix);
}

// The node's own packets are routed before any rule can mark them.
std::vector<std::string> GuardRulesOf(const Subnet& pool) {
  return {
      absl::Substitute("priority 90 to $0 iif lo lookup main\n", pool.Cidr()),
      absl::Substitute("priority 91 to $0 fwmark 0/$1 blackhole\n", pool.Cidr(),
                       kAdmittedMark)};
}

std::string GatewayPrefixCommand(const MeshLayout& layout,
                                 const std::string& link) {
  return absl::Substitute("address replace $0 dev $1 noprefixroute\n",
                          layout.subnet.Cidr(layout.subnet.gateway()), link);
}

// A member's namespace inherits the host's arp_ignore. With 2, it would answer
// only senders in its subnet, which is its own address.
absl::Status AnswerArpRequests() {
  absl::Status status;
  for (const std::string link : {"all", "eth0"}) {
    const std::string name = "ipv4/conf/" + link + "/arp_ignore";
    if (ReadOrEmpty("/proc/sys/net/" + name) == "2\n")
      status.Update(SetNetworkParameter(name, "1"));
  }
  return status;
}

}  // namespace

bool HasRoute(const std::vector<NodeRoute>& routes, const std::string& link,
              const Subnet& destination) {
  return std::ranges::any_of(routes, [&](const NodeRoute& route) {
    return route.destination == destination && route.interface == link;
  });
}

std::set<std::string> UnderlayAddresses() {
  std::set<std::string> addresses;
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return addresses;
  for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
    if (at->ifa_addr == nullptr || IsMeshLink(at->ifa_name)) continue;
    const socklen_t size = at->ifa_addr->sa_family == AF_INET6
                               ? sizeof(sockaddr_in6)
                               : sizeof(sockaddr_in);
    char text[NI_MAXHOST];
    if (getnameinfo(at->ifa_addr, size, text, sizeof(text), nullptr, 0,
                    NI_NUMERICHOST) == 0) {
      addresses.insert(text);
    }
  }
  freeifaddrs(list);
  return addresses;
}

absl::Status CheckPoolIsFree(const MeshLayout& layout,
                             const std::vector<MeshPeer>& peers) {
  const auto overlaps = [&](const auto&... what) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the mesh's pool ", layout.pool.Cidr(), " overlaps ", what...,
        "; choose another with --mesh-pool in the scheduler's configuration"));
  };
  for (const auto& [link, to] : ReadNodeRoutes()) {
    if (IsMeshLink(link)
            ? to == layout.subnet && link != layout.name
            : to.bits >= layout.pool.bits && layout.pool.Contains(to.first)) {
      return overlaps("the route to ", to.Cidr(), " on ", link);
    }
  }
  std::set<std::string> addresses = UnderlayAddresses();
  for (const MeshPeer& peer : peers) {
    addresses.insert(peer.endpoint.substr(0, peer.endpoint.rfind(':')));
  }
  for (const std::string& address : addresses) {
    if (layout.pool.Contains(ParseIpv4(address).value_or(0))) {
      return overlaps("the node address ", address);
    }
  }
  return absl::OkStatus();
}

// This is a bridge without ports, because some kernels lack the type `dummy`.
absl::Status CreateGatewayLink(const MeshLayout& layout) {
  DeleteLink(layout.name);
  return RunIpScript(absl::Substitute(
      "link add $0 type bridge\n"
      "address add $1 dev $0\n"
      "link set $0 up\n",
      layout.name, layout.subnet.Cidr(layout.subnet.gateway())));
}

absl::Status GuardPool(const Subnet& pool) {
  for (const std::string& rule : GuardRulesOf(pool)) {
    absl::Status status = RunIpScript("rule add " + rule);
    if (!status.ok() && !absl::StrContains(status.message(), "File exists"))
      return status;
  }
  return SetNetworkParameter("ipv4/ip_forward", "1");
}

void UnguardPool(const Subnet& pool) {
  for (const auto& [link, to] : ReadNodeRoutes()) {
    if (IsMeshLink(link) && pool.Contains(to.first)) return;
  }
  for (const std::string& rule : GuardRulesOf(pool)) {
    RunIpScript("rule delete " + rule).IgnoreError();
  }
}

// Without src_valid_mark, the reverse path filter would hit the pool's guard.
absl::Status PrepareMeshLink(const std::string& link) {
  SetNetworkParameter("ipv6/conf/" + link + "/disable_ipv6", "1").IgnoreError();
  return SetNetworkParameter("ipv4/conf/" + link + "/src_valid_mark", "1");
}

absl::Status AddGatewayPrefix(const MeshLayout& layout,
                              const std::vector<std::string>& links) {
  std::string script;
  for (const std::string& link : links)
    script += GatewayPrefixCommand(layout, link);
  return links.empty() ? absl::OkStatus() : RunIpScript(script);
}

absl::Status ConnectMember(const MeshLayout& layout,
                           const std::string& namespace_path,
                           uint32_t address) {
  const std::string link = MemberLinkOf(layout.name, address);
  DeleteLink(link);
  const env::Descriptor node = OpenOwnNamespace();
  const std::string script = absl::Substitute(
      "link add eth0 address $0 mtu $1 type veth peer name $2 address $3 mtu "
      "$1 netns $4\n"
      "address add $5/32 dev eth0\n"
      "link set eth0 up\n"
      "route add $6 dev eth0\n"
      "route add $7 via $6\n"
      "route add default via $6\n",
      MacOf(address), UplinkMtu() - kTunnelOverheadBytes, link,
      MacOf(layout.subnet.gateway()), SharedPathOf(node), Ipv4Text(address),
      layout.Gateway(), layout.pool.Cidr());
  absl::Status status = RunInNamespace(namespace_path, [&] {
    const absl::Status created = RunIpScript(script);
    return created.ok() ? AnswerArpRequests() : created;
  });
  if (status.ok()) status = PrepareMeshLink(link);
  if (!status.ok()) return status;
  return RunIpScript(GatewayPrefixCommand(layout, link) +
                     absl::Substitute("link set $0 up\n"
                                      "address add $1 peer $2/32 dev $0\n",
                                      link, layout.Gateway(),
                                      Ipv4Text(address)));
}

}  // namespace jaco::agent
