// Lists the network interfaces for LocalHost.

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>

#include <bit>
#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/types/span.h"
#include "jaco/cmd/config/local_host.h"

namespace jaco::cmd {
namespace {

// Returns the interface of the preferred IPv4 default route, or an empty
// string. The systemd unit hides /proc/net.
std::string DefaultRouteInterface() {
  enum Column { kName = 0, kMetric = 6, kMask = 7 };
  std::ifstream routes("/proc/self/net/route");
  std::string best;
  uint32_t best_metric = 0;
  for (std::string line; std::getline(routes, line);) {
    const std::vector<std::string> route = absl::StrSplit(line, '\t');
    uint32_t metric = 0;
    if (route.size() > kMask && route[kMask] == "00000000" &&
        route[kName] != "*" && absl::SimpleAtoi(route[kMetric], &metric) &&
        (best.empty() || metric < best_metric)) {
      best = route[kName];
      best_metric = metric;
    }
  }
  return best;
}

absl::Span<const uint8_t> BytesOfAddress(const sockaddr* address) {
  if (address == nullptr) return {};
  if (address->sa_family == AF_INET6)
    return reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr.s6_addr;
  if (address->sa_family != AF_INET) return {};
  const in_addr& ip = reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
  return {reinterpret_cast<const uint8_t*>(&ip), sizeof(ip)};
}

}  // namespace

std::vector<HostInterface> LocalHost::Interfaces() const {
  std::vector<HostInterface> interfaces;
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return interfaces;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(list, freeifaddrs);
  const std::string outward = DefaultRouteInterface();
  for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
    const absl::Span<const uint8_t> ip = BytesOfAddress(at->ifa_addr);
    if (ip.empty() || (at->ifa_flags & IFF_UP) == 0) continue;
    char text[INET6_ADDRSTRLEN] = {};
    inet_ntop(at->ifa_addr->sa_family, ip.data(), text, sizeof(text));
    HostInterface found = {at->ifa_name, text, 0, outward == at->ifa_name};
    for (const uint8_t byte : BytesOfAddress(at->ifa_netmask))
      found.prefix_bits += std::popcount(byte);
    interfaces.push_back(std::move(found));
  }
  return interfaces;
}

}  // namespace jaco::cmd
