#include "jaco/agent/network/mesh/listener_prober.h"

#include <algorithm>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/network/bridge/namespace_file.h"
#include "jaco/agent/network/mesh/mesh_resolvers.h"

namespace jaco::agent {
namespace {

constexpr Duration kListenerMemory = Seconds(600);
// A port that opens later than the replica may serve just one transfer.
constexpr Duration kSteadyListening = Seconds(300);
// Compose joins adjacent ports, such as those of SNMP, into a range.
constexpr uint16_t kJoinedPortsMax = 4;

bool HasAnyOf(const std::set<uint16_t>& ports, const TargetPorts& target) {
  const auto port = ports.lower_bound(target.first);
  return port != ports.end() && *port - target.first < target.count;
}

bool HasListener(const OpenPorts& open, const TargetPorts& target) {
  return HasAnyOf(target.udp ? open.udp : open.tcp, target);
}

// Leaves out single TCP ports, which the proxy checks.
std::vector<TargetPorts> TargetsToCheck(const MeshMember& member) {
  std::vector<TargetPorts> targets;
  for (const TargetPorts& target : member.targets) {
    if (target.count > kJoinedPortsMax) {
      targets.push_back(target);
    } else if (target.udp || target.count > 1) {
      for (int i = 0; i < target.count; ++i)
        targets.push_back(
            {static_cast<uint16_t>(target.first + i), 1, target.udp});
    }
  }
  return targets;
}

std::string TargetLabel(const TargetPorts& target) {
  const char* const protocol = target.udp ? "UDP" : "TCP";
  return target.count == 1 ? absl::StrCat(protocol, " port ", target.first)
                           : absl::StrCat(protocol, " ports ", target.first,
                                          "-", target.first + target.count - 1);
}

}  // namespace

// `ss` prints "*" for a socket that takes both IPv4 and IPv6.
OpenPorts ParseOpenPorts(absl::string_view listing) {
  OpenPorts ports;
  for (const absl::string_view line : absl::StrSplit(listing, '\n')) {
    const std::vector<absl::string_view> fields =
        absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (fields.size() < 5) continue;
    const size_t colon = fields[4].rfind(':');
    uint32_t number = 0;
    if (!absl::SimpleAtoi(fields[4].substr(colon + 1), &number)) continue;
    const auto port = static_cast<uint16_t>(number);
    const bool is_udp = fields[0] == "udp";
    const absl::string_view address =
        absl::StripPrefix(fields[4].substr(0, colon), "[::ffff:");
    if (!absl::StartsWith(address, "[") && !absl::StartsWith(address, "127.") &&
        !absl::EndsWith(address, "%lo")) {
      (is_udp ? ports.udp : ports.tcp).insert(port);
    } else if (is_udp && address != kMemberResolverAddress) {
      ports.unreachable_udp.insert(port);
    }
  }
  return ports;
}

std::optional<OpenPorts> ReadOpenPorts(const std::string& namespace_path) {
  std::optional<OpenPorts> ports;
  RunInNamespace(namespace_path, [&] {
    const auto listing = RunNetworkTool({{"ss", "-Hlntu"}});
    if (listing.ok()) ports = ParseOpenPorts(*listing);
    return listing.status();
  }).IgnoreError();
  return ports;
}

// Files often publish ports that nothing uses, and servers for FTP or calls
// open the ports of a range only while they need them.
bool ListenerProber::Examine(const MeshMember& member,
                             const std::vector<PortMapping>& mapped,
                             const OpenPorts& open, Instant now,
                             NetworkFaults& faults) {
  const bool serves =
      std::ranges::any_of(member.targets,
                          [&](const TargetPorts& target) {
                            return HasListener(open, target);
                          }) ||
      std::ranges::any_of(mapped, [&](const PortMapping& port) {
        return open.tcp.contains(port.to) || open.udp.contains(port.to);
      });
  bool lacks_listener = false;
  std::string problem, note;
  for (const TargetPorts& target : TargetsToCheck(member)) {
    const bool is_range = target.count > 1;
    const bool works = HasListener(open, target) || (is_range && serves);
    const std::string label = TargetLabel(target);
    const std::string key = member.allocation + label;
    const Outages::State state = outages_.Note(key, works, now);
    const bool was_steady = WasSteady(key, works, now);
    if (works) continue;
    const bool is_unreachable =
        target.udp && HasAnyOf(open.unreachable_udp, target);
    const bool is_needed =
        is_unreachable || (is_range ? open.tcp.empty() && open.udp.empty()
                                    : !serves || was_steady);
    lacks_listener |= is_needed;
    std::string& text = is_needed ? problem : note;
    if (!state.lasts() || !text.empty()) continue;
    text = absl::StrCat(
        label, is_unreachable ? ", but listens there only for loopback or IPv6"
                              : ", but does not listen there");
  }
  if (problem.empty() && note.empty()) return lacks_listener;
  NetworkFault& fault = AddFault(
      faults, NetworkFault::KIND_ADDRESS,
      absl::StrCat("allocation ", member.allocation.substr(0, 8),
                   " publishes its ", problem.empty() ? note : problem),
      member.address);
  if (problem.empty()) fault.set_condition(NetworkFault::CONDITION_NEVER);
  return lacks_listener;
}

// Both facts are checks of their own, so that they survive a restart.
bool ListenerProber::WasSteady(const std::string& key, bool is_open,
                               Instant now) {
  const Outages::State closed = outages_.Note(key + " closed", !is_open, now);
  const bool is_steady =
      !closed.has_worked || closed.failing_for >= kSteadyListening;
  return outages_.Note(key + " steady", is_steady, now).has_worked;
}

void ListenerProber::BeginRound(Instant now) {
  outages_.ForgetBefore(now - kListenerMemory);
  outages_.SyncFile(now);
}

}  // namespace jaco::agent
