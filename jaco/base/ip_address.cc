#include "jaco/base/ip_address.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace jaco {
namespace {

constexpr size_t kIpv4Bytes = 4;
constexpr size_t kIpv6Bytes = 16;

std::string Ipv4Bytes(absl::string_view text) {
  std::string bytes;
  for (const absl::string_view part : absl::StrSplit(text, '.')) {
    uint32_t number = 0;
    const bool fits =
        !part.empty() && part.size() <= 3 &&
        (part.size() == 1 || part[0] != '0') &&
        std::all_of(part.begin(), part.end(), absl::ascii_isdigit) &&
        absl::SimpleAtoi(part, &number) && number <= 255;
    if (!fits) return "";
    bytes += static_cast<char>(number);
  }
  return bytes.size() == kIpv4Bytes ? bytes : "";
}

// Parses colon-separated groups of hexadecimal digits. If `at_end` is set, an
// IPv4 address may replace the last two groups. Returns nullopt for invalid
// text.
std::optional<std::string> GroupBytes(absl::string_view text, bool at_end) {
  std::string bytes;
  if (text.empty()) return bytes;
  const std::vector<absl::string_view> groups = absl::StrSplit(text, ':');
  for (const absl::string_view& group : groups) {
    if (at_end && &group == &groups.back() && absl::StrContains(group, '.')) {
      const std::string ipv4 = Ipv4Bytes(group);
      if (ipv4.empty()) return std::nullopt;
      return bytes + ipv4;
    }
    uint32_t number = 0;
    const bool fits =
        !group.empty() && group.size() <= 4 &&
        std::all_of(group.begin(), group.end(), absl::ascii_isxdigit) &&
        absl::SimpleHexAtoi(group, &number);
    if (!fits) return std::nullopt;
    bytes += static_cast<char>(number >> 8);
    bytes += static_cast<char>(number & 0xff);
  }
  return bytes;
}

std::string Ipv6Bytes(absl::string_view text) {
  const size_t gap = text.find("::");
  if (gap == absl::string_view::npos) {
    const std::string bytes = GroupBytes(text, true).value_or("");
    return bytes.size() == kIpv6Bytes ? bytes : "";
  }
  const auto head = GroupBytes(text.substr(0, gap), false);
  const auto tail = GroupBytes(text.substr(gap + 2), true);
  if (!head || !tail || head->size() + tail->size() >= kIpv6Bytes) return "";
  return *head + std::string(kIpv6Bytes - head->size() - tail->size(), '\0') +
         *tail;
}

}  // namespace

std::string IpBytes(absl::string_view text) {
  return absl::StrContains(text, ':') ? Ipv6Bytes(text) : Ipv4Bytes(text);
}

size_t CommonIpBits(absl::string_view a, absl::string_view b) {
  const std::string left = IpBytes(a), right = IpBytes(b);
  if (left.size() != right.size()) return 0;
  size_t bits = 0;
  for (; bits < 8 * left.size(); ++bits) {
    const int differing = left[bits / 8] ^ right[bits / 8];
    if ((differing >> (7 - bits % 8) & 1) != 0) break;
  }
  return bits;
}

}  // namespace jaco
