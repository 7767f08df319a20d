#include "jaco/agent/network/mesh/fixed_addresses.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/strings/substitute.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/network/bridge/namespace_file.h"

namespace jaco::agent {
namespace {

// The chain `forwarded` is for tasks that route, such as VPN servers.
constexpr char kFixedTable[] = R"(table ip jaco_fixed
flush table ip jaco_fixed
table ip jaco_fixed {
  chain targets { }
  chain sent { type nat hook output priority -100; jump targets; }
  chain forwarded { type nat hook prerouting priority -101; jump targets; }
  chain arriving { type nat hook prerouting priority -99; }
  chain sources { type nat hook input priority 100; }
  chain unknown { type filter hook postrouting priority 0; }
  chain leaving { type nat hook postrouting priority 99; }
}
)";

template <typename... Values>
std::string FixedRule(absl::string_view format, const Values&... values) {
  return absl::StrCat("add rule ip jaco_fixed ",
                      absl::Substitute(format, values...), "\n");
}

std::string TargetRule(uint32_t fixed,
                       const std::set<absl::string_view>& members) {
  if (members.size() == 1)
    return FixedRule("targets ip daddr $0 dnat to $1", Ipv4Text(fixed),
                     *members.begin());
  std::vector<std::string> choices;
  choices.reserve(members.size());
  for (const absl::string_view member : members)
    choices.push_back(absl::StrCat(choices.size(), " : ", member));
  return FixedRule(
      "targets ip daddr $0 dnat to numgen random mod $1 map { $2 }",
      Ipv4Text(fixed), choices.size(), absl::StrJoin(choices, ", "));
}

// Calls `visit` with the address and the name of each line.
void VisitHostsLines(absl::string_view hosts, const auto& visit) {
  for (const absl::string_view line :
       absl::StrSplit(hosts, '\n', absl::SkipEmpty())) {
    const size_t space = line.find(' ');
    visit(line.substr(0, space), line.substr(space + 1));
  }
}

// Most hosts files have no fixed address, and this is faster than parsing them.
bool MayHaveFixedAddress(absl::string_view hosts) {
  constexpr absl::string_view kPrefix = "tasks.";
  for (size_t at = hosts.find(kPrefix); at != hosts.npos;
       at = hosts.find(kPrefix, at)) {
    at += kPrefix.size();
    if (at < hosts.size() && absl::ascii_isdigit(hosts[at])) return true;
  }
  return false;
}

}  // namespace

FixedAddresses::FixedAddresses(const MeshLayout& layout, const MeshSpec& member,
                               absl::string_view hosts)
    : layout_(layout), member_(member), hosts_(hosts) {
  if (MayHaveFixedAddress(hosts)) ReadHosts();
}

bool FixedAddresses::IsUsable(uint32_t fixed) const {
  const uint32_t first_byte = fixed >> 24;
  return !layout_.pool.Contains(fixed) && first_byte != 0 &&
         first_byte != 127 && first_byte < 224;
}

// A name without a tasks.NAME is a host name, and not an alias.
void FixedAddresses::ReadHosts() {
  std::set<uint32_t> aliases;
  VisitHostsLines(hosts_,
                  [&](absl::string_view member, absl::string_view name) {
                    const bool lists_all = absl::ConsumePrefix(&name, "tasks.");
                    const uint32_t fixed = ParseIpv4(name).value_or(0);
                    if (fixed != 0 && lists_all && member == member_.address)
                      own_.insert(fixed);
                    if (!IsUsable(fixed)) return;
                    if (lists_all) {
                      sources_.emplace(member, fixed);
                      aliases.insert(fixed);
                    } else {
                      targets_[fixed].insert(member);
                    }
                  });
  std::erase_if(targets_, [&](const auto& entry) {
    return !aliases.contains(entry.first);
  });
}

// A name keeps the member's address if the fixed one could lead elsewhere.
std::string FixedAddresses::Hosts() const {
  if (sources_.empty()) return std::string(hosts_);
  std::map<absl::string_view, std::set<absl::string_view>> named;
  VisitHostsLines(hosts_,
                  [&](absl::string_view member, absl::string_view name) {
                    named[name].insert(member);
                  });
  std::string hosts;
  std::set<std::pair<uint32_t, absl::string_view>> written;
  VisitHostsLines(hosts_, [&](absl::string_view member,
                              absl::string_view name) {
    if (ParseIpv4(absl::StripPrefix(name, "tasks."))) return;
    const uint32_t fixed = sources_.contains(member) ? sources_.at(member) : 0;
    if (!targets_.contains(fixed) || absl::StartsWith(name, "tasks.") ||
        (own_.contains(fixed) && member != member_.address) ||
        !std::ranges::includes(named[name], targets_.at(fixed))) {
      absl::StrAppend(&hosts, member, " ", name, "\n");
    } else if (written.emplace(fixed, name).second) {
      absl::StrAppend(&hosts, Ipv4Text(fixed), " ", name, "\n");
    }
  });
  return hosts;
}

// Packets for an address that nobody has must not reach the node's network.
std::string FixedAddresses::GatewayRules() const {
  std::string rules;
  for (const std::string& text : member_.gateways) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(text, '/');
    const uint32_t gateway = ParseIpv4(parts.first).value_or(0);
    uint32_t bits = 0;
    if (!IsUsable(gateway) || !absl::SimpleAtoi(parts.second, &bits)) continue;
    rules += FixedRule("targets ip daddr $0 dnat to $1", Ipv4Text(gateway),
                       layout_.Gateway());
    rules += FixedRule(
        "sources ip saddr $0 ip saddr & 0.0.0.255 == 0.0.0.1 snat to $1",
        layout_.pool.Cidr(), Ipv4Text(gateway));
    rules += FixedRule(
        "unknown oifname eth0 ct state new ip daddr $0/$1 ip daddr != $2 drop",
        Ipv4Text(gateway), bits, layout_.pool.Cidr());
  }
  return rules;
}

std::string FixedAddresses::PeerRules() const {
  std::string rules;
  for (const auto& [fixed, members] : targets_) {
    if (!own_.contains(fixed)) rules += TargetRule(fixed, members);
  }
  for (const auto& [member, fixed] : sources_) {
    if (own_.contains(fixed)) continue;
    rules +=
        FixedRule("sources ip saddr $0 snat to $1", member, Ipv4Text(fixed));
  }
  return rules;
}

// A connection goes to the address at which a socket listens. Of several fixed
// ones, it prefers the nearest to the peer's.
std::string FixedAddresses::OwnRules() const {
  if (own_.empty()) return "";
  std::string rules =
      FixedRule("arriving ip daddr != $0 accept", member_.address) +
      FixedRule("arriving meta l4proto != { tcp, udp } accept") +
      FixedRule("arriving socket transparent 0 accept");
  // The socket lookup reads the packet, so the address is changed and restored.
  const auto attempt = [&](absl::string_view source, uint32_t own) {
    rules += FixedRule(
        "arriving ip saddr $0 ip daddr set $1 socket transparent 0 ip daddr "
        "set $2 dnat to $1",
        source, Ipv4Text(own), member_.address);
  };
  for (const auto& peer : sources_) {
    const uint32_t nearest = std::ranges::min(
        own_, {}, [&](uint32_t own) { return own ^ peer.second; });
    if (nearest != *own_.begin()) attempt(peer.first, nearest);
  }
  for (const uint32_t own : own_) {
    attempt("0.0.0.0/0", own);
    rules += FixedRule("leaving oifname eth0 ip saddr $0 snat to $1",
                       Ipv4Text(own), member_.address);
  }
  // A UDP flow that began before the task listens would never be translated.
  return rules + FixedRule("arriving ip daddr set $0 meta l4proto udp drop",
                           member_.address);
}

absl::Status FixedAddresses::AddOwnAddresses() const {
  const std::string routes = ReadOrEmpty("/proc/thread-self/net/fib_trie");
  absl::Status status;
  for (const uint32_t own : own_) {
    const std::string text = Ipv4Text(own);
    if (!IsUsable(own)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the fixed address ", text, " is reserved or in the mesh's pool ",
          layout_.pool.Cidr(), "; choose another subnet"));
    }
    if (absl::StrContains(routes, absl::StrCat(" ", text, "\n"))) continue;
    status.Update(
        RunNetworkTool({{"ip", "address", "replace", text, "dev", "eth0"}})
            .status());
  }
  return status;
}

// A steady UDP flow would otherwise stay with a member that has gone. conntrack
// also fails if no flow matches.
absl::Status FixedAddresses::Write(const std::string& rules,
                                   const std::string& before) const {
  const auto written =
      RunNetworkTool({{"nft", "-f", "-"}, kFixedTable + rules});
  if (!written.ok()) return written.status();
  if (ReadOrEmpty("/proc/sys/net/netfilter/nf_conntrack_count") == "0\n")
    return absl::OkStatus();
  for (const auto& [fixed, members] : targets_) {
    if (own_.contains(fixed) ||
        absl::StrContains(before, TargetRule(fixed, members)))
      continue;
    RunNetworkTool(
        {{"conntrack", "-D", "-p", "udp", "--orig-dst", Ipv4Text(fixed)}})
        .IgnoreError();
  }
  return absl::OkStatus();
}

absl::Status FixedAddresses::Apply(const std::string& namespace_path,
                                   const std::string& rules_path) const {
  const std::string rules = GatewayRules() + PeerRules() + OwnRules();
  const std::string before = ReadOrEmpty(rules_path);
  if (rules == before && own_.empty()) return absl::OkStatus();
  return RunInNamespace(namespace_path, [&] {
    absl::Status status = AddOwnAddresses();
    if (!status.ok() || rules == before) return status;
    status = Write(rules, before);
    return status.ok() ? ReplaceContents(rules_path, rules) : status;
  });
}

}  // namespace jaco::agent
