#ifndef JACO_AGENT_NETWORK_BRIDGE_SUBNET_H_
#define JACO_AGENT_NETWORK_BRIDGE_SUBNET_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {

// IPv4 addresses are numbers in host byte order.
std::optional<uint32_t> ParseIpv4(absl::string_view text);
std::string Ipv4Text(uint32_t address);

// Returns the MAC address of the interface that has `address`. Deriving it
// keeps ARP caches correct when an address is reused.
std::string MacOf(uint32_t address);

struct Subnet {
  uint64_t size() const { return uint64_t{1} << (32 - bits); }
  uint32_t gateway() const { return first + 1; }
  bool Contains(uint32_t address) const { return address - first < size(); }
  // Returns `address` with this subnet's prefix length, as in "10.0.0.1/24".
  std::string Cidr(uint32_t address) const;

  std::string Cidr() const { return Cidr(first); }
  bool operator==(const Subnet&) const = default;

  uint32_t first = 0;
  int bits = 0;
};

// Parses a subnet from /8 to /29 in CIDR notation.
std::optional<Subnet> ParseSubnet(absl::string_view text);

struct NodeRoute {
  std::string interface;
  Subnet destination;
};

// Parses the format of /proc/net/route.
std::vector<NodeRoute> ParseRoutes(absl::string_view text);

// Returns the subnet for a new bridge; see NetworkOptions::subnet. Fails if
// `setting` is invalid, or if it is empty and every candidate has a route.
absl::StatusOr<Subnet> ChooseSubnet(absl::string_view setting,
                                    const std::vector<NodeRoute>& routes);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_BRIDGE_SUBNET_H_
