#include "jaco/agent/network/mesh/listener_prober.h"

#include <algorithm>
#include <fstream>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/network/bridge/namespace_file.h"

namespace jaco::agent {
namespace {

constexpr Duration kListenerMemory = Seconds(600);

// The kernel prints each 32 bits of an address as a little-endian number.
bool IsLoopbackInTable(absl::string_view address) {
  return address == "00000000000000000000000001000000" ||
         (absl::EndsWith(address, "7F") &&
          (address.size() == 8 ||
           absl::StartsWith(address, "0000000000000000FFFF0000")));
}

bool HasListener(const OpenPorts& open, const TargetPorts& target) {
  const std::set<uint16_t>& ports = target.udp ? open.udp : open.tcp;
  const auto port = ports.lower_bound(target.first);
  return port != ports.end() && *port - target.first < target.count;
}

std::string TargetLabel(const TargetPorts& target) {
  const char* const protocol = target.udp ? "UDP" : "TCP";
  return target.count == 1 ? absl::StrCat(protocol, " port ", target.first)
                           : absl::StrCat(protocol, " ports ", target.first,
                                          "-", target.first + target.count - 1);
}

}  // namespace

void AddOpenPorts(std::istream& table, bool is_udp, OpenPorts& ports) {
  constexpr absl::string_view kListening = "0A";
  std::string line;
  std::getline(table, line);  // The heading.
  while (std::getline(table, line)) {
    // The fields are a number, two addresses with their ports, and the state.
    const std::vector<absl::string_view> fields =
        absl::StrSplit(line, absl::ByAnyChar(" :"), absl::SkipEmpty());
    uint32_t port = 0;
    if (fields.size() < 6 || !absl::SimpleHexAtoi(fields[2], &port)) continue;
    // The listeners precede the connections, of which there may be millions.
    if (!is_udp && fields[5] != kListening) return;
    if (!IsLoopbackInTable(fields[1]))
      (is_udp ? ports.udp : ports.tcp).insert(static_cast<uint16_t>(port));
  }
}

std::optional<OpenPorts> ReadOpenPorts(const std::string& namespace_path) {
  OpenPorts ports;
  const absl::Status status = RunInNamespace(namespace_path, [&] {
    for (const absl::string_view name : {"tcp", "udp", "tcp6", "udp6"}) {
      std::ifstream table(absl::StrCat("/proc/thread-self/net/", name));
      // A kernel without IPv6 lacks the last two.
      if (!table && !absl::EndsWith(name, "6"))
        return absl::NotFoundError(name);
      AddOpenPorts(table, absl::StartsWith(name, "udp"), ports);
    }
    return absl::OkStatus();
  });
  if (!status.ok()) return std::nullopt;
  return ports;
}

// Files often publish ports that nothing uses, and servers for FTP or calls
// open the ports of a range only while they need them.
bool ListenerProber::Examine(const MeshMember& member, const OpenPorts& open,
                             Instant now, NetworkFaults& faults) {
  const bool serves = std::ranges::any_of(
      member.targets,
      [&](const TargetPorts& target) { return HasListener(open, target); });
  const bool has_other_listener = !open.tcp.empty() || !open.udp.empty();
  bool lacks_listener = false;
  std::optional<TargetPorts> reported;
  for (const TargetPorts& target : member.targets) {
    const bool is_range = target.count > 1;
    if (!target.udp && !is_range) continue;  // The proxy checks these.
    const std::string key = member.allocation + TargetLabel(target);
    const bool works = HasListener(open, target) || (is_range && serves);
    const Outages::State state = outages_.Note(key, works, now);
    if (works || (serves && !state.has_worked)) continue;
    lacks_listener = true;
    if (state.lasts() && (!reported || reported->count > 1)) reported = target;
  }
  if (!reported) return lacks_listener;
  NetworkFault& fault =
      AddFault(faults, NetworkFault::KIND_ADDRESS,
               absl::StrCat("the container at ", member.address,
                            " does not listen on its published ",
                            TargetLabel(*reported)),
               member.address);
  if (reported->count > 1 && has_other_listener)
    fault.set_condition(NetworkFault::CONDITION_NEVER);
  return true;
}

void ListenerProber::ForgetUnused(Instant now) {
  outages_.ForgetBefore(now - kListenerMemory);
}

}  // namespace jaco::agent
