#ifndef JACO_APP_CONFIG_SUBNET_H_
#define JACO_APP_CONFIG_SUBNET_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "jaco/base/ip_address.h"

namespace jaco::cmd {

struct Subnet {
  bool Contains(absl::string_view other) const {
    return IpBytes(other).size() == IpBytes(address).size() &&
           CommonIpBits(other, address) >= bits;
  }

  std::string address;
  size_t bits = 0;
};

// Parses ADDRESS/BITS.
inline std::optional<Subnet> ParseSubnet(absl::string_view text) {
  const size_t slash = text.find('/');
  Subnet subnet = {std::string(text.substr(0, slash))};
  const size_t bits_max = 8 * IpBytes(subnet.address).size();
  if (slash == text.npos || bits_max == 0 ||
      !absl::SimpleAtoi(text.substr(slash + 1), &subnet.bits) ||
      subnet.bits > bits_max) {
    return std::nullopt;
  }
  return subnet;
}

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SUBNET_H_
