#ifndef JACO_BASE_IP_ADDRESS_H_
#define JACO_BASE_IP_ADDRESS_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco {

// Returns the bytes of a numeric address without brackets or zone: 4 for IPv4
// and 16 for IPv6. Returns an empty string for any other text.
std::string IpBytes(absl::string_view text);

// Returns the length in bits of the common prefix of two numeric addresses.
// Returns 0 if either is invalid or their families differ.
size_t CommonIpBits(absl::string_view a, absl::string_view b);

}  // namespace jaco

#endif  // JACO_BASE_IP_ADDRESS_H_
