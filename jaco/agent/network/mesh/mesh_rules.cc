#include "jaco/agent/network/mesh/mesh_rules.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/network/bridge/nft_rules.h"
#include "jaco/agent/network/probe_socket.h"

namespace jaco::agent {
namespace {

// $OWN matches this agent's interfaces, and $MESH also those of the machine's
// other agents, whose own tables check their senders.
constexpr absl::string_view kMeshTable = R"(table inet $NAME {
  # After this chain, a source address in the pool is genuine.
  chain senders {
    type filter hook prerouting priority -300; policy accept
    iifname $OWN ip daddr 127.0.0.0/8 drop
    iifname . ip saddr { $LINKS } accept
$CLIENT_SENDERS
    iifname $TUNNEL ip saddr $POOL ip daddr $SUBNET accept
    iifname $OWN drop
    iifname $MESH accept
    iif lo accept
    ip saddr $POOL drop
    ip daddr $POOL drop
  }
  chain ports {
    meta l4proto { tcp, udp } dnat ip to ip daddr . th dport map { $PORTS }
  }
  # The first rule matches if the agent is listening.
  chain resolver {
    socket transparent 0 accept
    meta l4proto { tcp, udp } dnat ip to $GATEWAY:$STANDBY
  }
  chain prerouting {
    type nat hook prerouting priority -100; policy accept
    iifname { $TUNNEL, $CLIENTS } accept
    ip daddr $GATEWAY meta l4proto { tcp, udp } th dport $RESOLVER goto resolver
    ip daddr != 127.0.0.0/8 jump ports
$TRANSLATIONS
  }
  chain output {
    type nat hook output priority -100; policy accept
    jump ports
  }
  # A routing rule discards unmarked packets for the pool, so that nothing
  # passes if this table is deleted.
  chain admit {
    meta mark set meta mark | $MARK
$CLIENT_ADMIT
    accept
  }
  chain isolate {
$NETWORKS
    ip saddr { $NODES } goto admit
    # A confined node's probes, and its responses to the clients of ports.
    iifname { $TUNNEL, $CLIENTS } ip daddr $GATEWAY tcp dport $PROBE goto admit
    iifname $TUNNEL ip daddr $GATEWAY udp dport $VXLAN goto admit
    ct state invalid,untracked drop
    ip saddr $POOL ip daddr $POOL ip daddr != { $NODES } ct status & dnat == 0 drop
    $TO_FORMER ct state != related drop
    ct direction reply goto admit
    ct state related goto admit
    iifname $CLIENTS ip daddr $SUBNET goto admit
    iifname { $TUNNEL, $CLIENTS } drop
    ip saddr { $INTERNAL } drop
    ct status dnat goto admit
    ip daddr != $POOL goto admit
    ip saddr $SUBNET ip daddr $GATEWAY goto admit
    drop
  }
  chain translated {
    type filter hook prerouting priority -90; policy accept
    iif lo accept
    iifname $OWN goto isolate
    # A short cut for the outside clients of ports, whom `isolate` would admit.
    iifname != $MESH ct status dnat ct state established ct direction original ip daddr $SUBNET goto admit
    ip daddr $SUBNET goto isolate
    iifname != $MESH ip daddr $POOL goto isolate
  }
  # Packets for the pool never take the default route.
  chain receivers {
    type filter hook postrouting priority 0; policy accept
    oifname $OWN tcp flags & syn == syn tcp option maxseg size set rt mtu
    oifname . ip daddr { $LINKS } accept
$CLIENT_RECEIVERS
    oifname { $TUNNEL, "lo" } accept
    oifname $OWN drop
    oifname != $MESH ip daddr $POOL drop
  }
  chain postrouting {
    type nat hook postrouting priority 100; policy accept
    ip saddr $SUBNET oifname != $MESH oif != lo masquerade
    $TO_FORMER accept
    # Responses to these clients would otherwise bypass the translation.
    oifname $TUNNEL ct status dnat snat ip to $GATEWAY
    oifname $OWN ip saddr { $POOL, 127.0.0.0/8 } ct status dnat snat ip to $GATEWAY
  }
  # Other nodes get a response whatever this node's firewall says.
  chain probes {
    type filter hook input priority -10; policy accept
    iifname $OWN ip daddr $GATEWAY tcp dport $PROBE reject with tcp reset
  }
$CLIENT_CHAINS
}
)";

// Matches a connection to a former address. Unlike one to a published port, it
// keeps its source and needs a common network.
constexpr char kToFormerAddress[] =
    "ct status dnat ct original ip daddr $0 ct original ip daddr != { $1 }";

std::string NftElements(const std::set<uint32_t>& addresses) {
  return absl::StrJoin(addresses, ", ", [](std::string* out, uint32_t address) {
    out->append(Ipv4Text(address));
  });
}

// The view counts only for other nodes, because it may lag behind this one.
std::string NetworkRulesOf(const MeshLayout& layout, const MeshView& view,
                           const NetworkRecords& members) {
  std::map<std::string, std::set<uint32_t>> networks;
  for (const auto& [id, record] : members) {
    for (const std::string& name : record.spec.mesh.networks) {
      networks[name].insert(record.address);
    }
  }
  for (const MeshMember& member : view.members) {
    const uint32_t address = ParseIpv4(member.address).value_or(0);
    if (!layout.pool.Contains(address) || layout.subnet.Contains(address))
      continue;
    for (const MeshMembership& membership : member.networks) {
      const auto network = networks.find(membership.network);
      if (network != networks.end()) network->second.insert(address);
    }
  }
  std::string rules;
  for (const auto& [name, addresses] : networks) {
    absl::SubstituteAndAppend(
        &rules, "    ip saddr { $0 } ip daddr { $0 } goto admit\n",
        NftElements(addresses));
  }
  return rules;
}

// Such a rule would match nothing, but nft does not accept it.
std::string WithoutRulesForEmptySets(const std::string& rules) {
  return absl::StrJoin(absl::StrSplit(rules, '\n',
                                      [](absl::string_view line) {
                                        return !absl::StrContains(line, "{  }");
                                      }),
                       "\n");
}

}  // namespace

std::string MeshRulesOf(const MeshLayout& layout, const MeshView& view,
                        const NetworkRecords& members,
                        const std::string& translations,
                        const ClientPathRules& clients) {
  std::set<uint32_t> internal, nodes = {layout.subnet.gateway()};
  for (const MeshPeer& peer : view.peers) {
    const auto subnet = ParseSubnet(peer.subnet);
    if (subnet && !peer.is_confined) nodes.insert(subnet->gateway());
  }
  std::vector<std::string> links;
  for (const auto& [id, record] : members) {
    links.push_back(
        absl::StrCat("\"", record.link, "\" . ", Ipv4Text(record.address)));
    if (record.spec.mesh.internal) internal.insert(record.address);
  }
  return WithoutRulesForEmptySets(absl::StrReplaceAll(
      kMeshTable,
      {{"$NAME", layout.name},
       {"$OWN", absl::StrCat("\"", layout.name, "*\"")},
       {"$MESH", absl::StrCat("\"", kMeshLinkPrefix, "*\"")},
       {"$TUNNEL", absl::StrCat("\"", TunnelLinkOf(layout.name), "\"")},
       {"$POOL", layout.pool.Cidr()},
       {"$SUBNET", layout.subnet.Cidr()},
       {"$GATEWAY", layout.Gateway()},
       {"$RESOLVER", absl::StrCat(kResolverPort)},
       {"$STANDBY", absl::StrCat(kStandbyResolverPort)},
       {"$MARK", kAdmittedMark},
       {"$LINKS", absl::StrJoin(links, ", ")},
       {"$NODES", NftElements(nodes)},
       {"$INTERNAL", NftElements(internal)},
       {"$NETWORKS", NetworkRulesOf(layout, view, members)},
       {"$TRANSLATIONS", translations},
       {"$VXLAN", absl::StrCat(kClientPathPort)},
       {"$PROBE", absl::StrCat(kProbePort)},
       {"$CLIENTS", absl::StrCat("\"", ClientLinkOf(layout.name), "\"")},
       {"$CLIENT_SENDERS", clients.senders},
       {"$CLIENT_ADMIT", clients.admit},
       {"$CLIENT_RECEIVERS", clients.receivers},
       {"$CLIENT_CHAINS", clients.chains},
       {"$TO_FORMER", absl::Substitute(kToFormerAddress, layout.pool.Cidr(),
                                       NftElements(nodes))},
       {"$PORTS", NftPortMapOf(layout.subnet, members)}}));
}

MeshFirewall::MeshFirewall(std::string name) : name_(std::move(name)) {}

// Flushing is faster than deleting, but would keep the chains of other programs
// and versions.
absl::Status MeshFirewall::Write(std::string rules) {
  if (rules == rules_) return absl::OkStatus();
  const std::string script =
      absl::Substitute("table inet $0\n$1 table inet $0\n$2", name_,
                       rules_.empty() ? "delete" : "flush", rules);
  rules_.clear();
  const auto written = RunNetworkTool({{"nft", "-f", "-"}, script});
  if (!written.ok()) return written.status();
  rules_ = std::move(rules);
  listing_ = List();
  return absl::OkStatus();
}

// The listing is also wrong if the table was flushed right after the write.
bool MeshFirewall::DetectDrift() {
  if (rules_.empty() ||
      (absl::StrContains(listing_, "goto admit") && List() == listing_)) {
    return false;
  }
  rules_.clear();
  return true;
}

void MeshFirewall::Remove() {
  rules_.clear();
  RunNetworkTool({{"nft", "delete", "table", "inet", name_}}).IgnoreError();
}

std::string MeshFirewall::List() const {
  return RunNetworkTool({{"nft", "list", "table", "inet", name_}}).value_or("");
}

}  // namespace jaco::agent
