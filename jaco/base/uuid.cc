#include "jaco/base/uuid.h"

#include <cstddef>

namespace jaco {
namespace {

constexpr size_t kUuidBytes = 36;

bool IsDashAt(size_t place) {
  return place == 8 || place == 13 || place == 18 || place == 23;
}

}  // namespace

std::string UuidOf(uint64_t high, uint64_t low) {
  high = (high & ~uint64_t{0xf000}) | 0x4000;
  low = (low >> 2) | (uint64_t{1} << 63);
  std::string text(kUuidBytes, '-');
  int digit = 0;
  for (size_t place = 0; place < kUuidBytes; ++place) {
    if (IsDashAt(place)) continue;
    const uint64_t half = digit < 16 ? high : low;
    text[place] = "0123456789abcdef"[(half >> (60 - 4 * (digit % 16))) & 0xf];
    ++digit;
  }
  return text;
}

bool IsUuid(absl::string_view text) {
  if (text.size() != kUuidBytes) return false;
  for (size_t place = 0; place < kUuidBytes; ++place) {
    const char c = text[place];
    const bool hex = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    if (IsDashAt(place) ? c != '-' : !hex) return false;
  }
  return true;
}

}  // namespace jaco
