#include "jaco/agent/network/bridge/nft_rules.h"

#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"

namespace jaco::agent {
namespace {

constexpr absl::string_view kNftScript = R"(table ip $BRIDGE
flush table ip $BRIDGE
table ip $BRIDGE {
  chain ports {
    meta l4proto { tcp, udp } dnat ip to ip daddr . th dport map { $PORTS }
  }
  chain prerouting {
    type nat hook prerouting priority -100
    ip daddr != 127.0.0.0/8 jump ports
  }
  chain output {
    type nat hook output priority -100
    jump ports
  }
  chain postrouting {
    type nat hook postrouting priority 100
    ip saddr $SUBNET oifname != { "$BRIDGE", "lo" } masquerade
    # Responses to these clients would otherwise bypass the translation.
    ip saddr { $SUBNET, 127.0.0.0/8 } oifname "$BRIDGE" ct status dnat masquerade
  }
  # The bridge has route_localnet for ports that are published on loopback.
  # That must not let tasks reach the node's own loopback listeners.
  chain loopback {
    type filter hook prerouting priority -300
    iifname "$BRIDGE" ip daddr 127.0.0.0/8 drop
    iifname "$BRIDGE" ip saddr 127.0.0.0/8 drop
  }
  # Other machines reach neither the resolver nor unpublished ports.
  chain input {
    type filter hook input priority 0
    ip daddr $GATEWAY iifname != { "$BRIDGE", "lo" } drop
  }
  chain forward {
    type filter hook forward priority 0
    oifname != "$BRIDGE" accept
    iifname "$BRIDGE" accept
    ct state established,related accept
    ct status dnat ct original ip daddr != $GATEWAY accept
    drop
  }
}
)";

// A container with NET_RAW could otherwise pose as the gateway or as another
// task, and receive its traffic.
constexpr absl::string_view kNftSenderScript = R"(table bridge $BRIDGE
flush table bridge $BRIDGE
table bridge $BRIDGE {
  chain senders {
  }
  chain prerouting {
    type filter hook prerouting priority -300
    jump senders
  }
  # Frames for link-local groups skip prerouting, but the bridge learns their
  # source.
  chain input {
    type filter hook input priority -300
    ether daddr & ff:ff:ff:ff:ff:f0 == 01:80:c2:00:00:00 jump senders
  }
}
)";

// These rules are separate, because nft does not accept an empty set.
constexpr absl::string_view kNftSenderRules = R"(table bridge $BRIDGE {
  chain senders {
    iifname . ether saddr . ip saddr { $SENDERS } accept
    iifname . ether saddr . arp saddr ip { $SENDERS } accept
    iifname { $LINKS } drop
  }
}
)";

std::string SenderRulesOf(const std::string& bridge,
                          const NetworkRecords& records) {
  std::vector<std::string> links, senders;
  for (const auto& [id, record] : records) {
    if (record.link.empty()) continue;
    links.push_back(absl::StrCat("\"", record.link, "\""));
    senders.push_back(absl::StrCat(links.back(), " . ", MacOf(record.address),
                                   " . ", Ipv4Text(record.address)));
  }
  return absl::StrReplaceAll(
      absl::StrCat(kNftSenderScript, links.empty() ? "" : kNftSenderRules),
      {{"$BRIDGE", bridge},
       {"$LINKS", absl::StrJoin(links, ", ")},
       {"$SENDERS", absl::StrJoin(senders, ", ")}});
}

std::string NftEndpoint(uint32_t address, uint16_t port) {
  return absl::StrCat(Ipv4Text(address), " . ", port);
}

}  // namespace

std::string NftPortMapOf(const Subnet& subnet, const NetworkRecords& records) {
  const uint32_t gateway = subnet.gateway();
  std::map<std::string, std::string> targets;
  targets[NftEndpoint(gateway, 53)] = NftEndpoint(gateway, kResolverPort);
  for (const auto& [id, record] : records) {
    for (const PortMapping& port : record.spec.ports) {
      const uint32_t address = ParseIpv4(port.address).value_or(0);
      const std::string target = NftEndpoint(record.address, port.to);
      targets.emplace(NftEndpoint(address, port.port), target);
      // A namespace has its own loopback, so its tasks need another address.
      if (IsOnLoopback(port)) {
        targets.emplace(NftEndpoint(gateway, port.port), target);
      }
    }
  }
  return absl::StrJoin(targets, ", ", absl::PairFormatter(" : "));
}

std::string NftRulesOf(const std::string& bridge, const Subnet& subnet,
                       const NetworkRecords& records) {
  const std::string ip_rules = absl::StrReplaceAll(
      kNftScript, {{"$BRIDGE", bridge},
                   {"$SUBNET", subnet.Cidr(subnet.first)},
                   {"$GATEWAY", Ipv4Text(subnet.gateway())},
                   {"$PORTS", NftPortMapOf(subnet, records)}});
  return ip_rules + SenderRulesOf(bridge, records);
}

}  // namespace jaco::agent
