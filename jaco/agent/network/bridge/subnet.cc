#include "jaco/agent/network/bridge/subnet.h"

#include <arpa/inet.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace jaco::agent {
namespace {

// The first candidate is Nomad's default, and the last one ends 172.16.0.0/12.
constexpr Subnet kFirstCandidate = {0xac1a4000, 20};
constexpr uint32_t kCandidatesEnd = 0xac200000;
// Wider routes, such as the default route and those of VPNs, do not say that
// their addresses are in use.
constexpr int kRouteBitsMin = 8;

absl::StatusOr<Subnet> ParseBridgeSubnet(absl::string_view text) {
  const auto subnet = ParseSubnet(text);
  if (subnet && subnet->bits >= 16) return *subnet;
  return absl::InvalidArgumentError(absl::StrCat(
      "agent_bridge_subnet is ", text,
      ", but must be an IPv4 subnet from /16 to /29, such as 172.26.64.0/20"));
}

}  // namespace

std::optional<uint32_t> ParseIpv4(absl::string_view text) {
  in_addr address = {};
  if (text.find('\0') != text.npos ||
      inet_pton(AF_INET, std::string(text).c_str(), &address) != 1) {
    return std::nullopt;
  }
  return ntohl(address.s_addr);
}

std::optional<Subnet> ParseSubnet(absl::string_view text) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits('/', 1));
  Subnet subnet = {ParseIpv4(parts.first).value_or(0)};
  if (subnet.first != 0 && absl::SimpleAtoi(parts.second, &subnet.bits) &&
      subnet.bits >= 8 && subnet.bits <= 29 &&
      subnet.first % subnet.size() == 0) {
    return subnet;
  }
  return std::nullopt;
}

std::string MacOf(uint32_t address) {
  return absl::StrFormat("02:6a:%02x:%02x:%02x:%02x", address >> 24,
                         address >> 16 & 255, address >> 8 & 255,
                         address & 255);
}

std::string Ipv4Text(uint32_t address) {
  return absl::StrCat(address >> 24, ".", address >> 16 & 255, ".",
                      address >> 8 & 255, ".", address & 255);
}

std::string Subnet::Cidr(uint32_t address) const {
  return absl::StrCat(Ipv4Text(address), "/", bits);
}

std::vector<NodeRoute> ParseRoutes(absl::string_view text) {
  std::vector<NodeRoute> routes;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<std::string> columns = absl::StrSplit(line, '\t');
    uint32_t first = 0, mask = 0;
    if (columns.size() > 7 && absl::SimpleHexAtoi(columns[1], &first) &&
        absl::SimpleHexAtoi(columns[7], &mask)) {
      routes.push_back({columns[0], {ntohl(first), std::popcount(mask)}});
    }
  }
  return routes;
}

absl::StatusOr<Subnet> ChooseSubnet(absl::string_view setting,
                                    const std::vector<NodeRoute>& routes) {
  if (!setting.empty()) return ParseBridgeSubnet(setting);
  Subnet subnet = kFirstCandidate;
  const auto overlaps = [&subnet](const NodeRoute& route) {
    const Subnet& other = route.destination;
    return other.bits >= kRouteBitsMin &&
           (other.Contains(subnet.first) || subnet.Contains(other.first));
  };
  while (subnet.first < kCandidatesEnd) {
    if (std::ranges::none_of(routes, overlaps)) return subnet;
    subnet.first += static_cast<uint32_t>(subnet.size());
  }
  return absl::FailedPreconditionError(
      "this node has routes to all the default subnets for the bridge; set "
      "agent_bridge_subnet to an unused one");
}

}  // namespace jaco::agent
