#include "jaco/fsm/keys_command.h"

#include <cstdint>

#include "absl/strings/match.h"

namespace jaco::fsm {
namespace {

// The protobuf tag (1000 << 3) | length-delimited, as a varint.
constexpr absl::string_view kTag = "\xC2\x3E";
constexpr int kVarintBits = 7;
constexpr uint8_t kVarintGoesOn = 1 << kVarintBits;
constexpr int kLengthBitsMax = 32;

}  // namespace

std::string BeginKeysCommand(size_t payload_bytes) {
  std::string command;
  command.reserve(kTag.size() + sizeof(uint64_t) + payload_bytes);
  command.append(kTag.data(), kTag.size());
  while (payload_bytes >= kVarintGoesOn) {
    command.push_back(static_cast<char>(payload_bytes | kVarintGoesOn));
    payload_bytes >>= kVarintBits;
  }
  command.push_back(static_cast<char>(payload_bytes));
  return command;
}

std::optional<absl::string_view> KeysPayload(absl::string_view command) {
  if (!absl::StartsWith(command, kTag)) return std::nullopt;
  command.remove_prefix(kTag.size());
  uint64_t length = 0;
  for (int shift = 0; shift < kLengthBitsMax; shift += kVarintBits) {
    if (command.empty()) return std::nullopt;
    const auto byte = static_cast<uint8_t>(command.front());
    command.remove_prefix(1);
    length |= uint64_t{byte & (kVarintGoesOn - 1U)} << shift;
    if (byte >= kVarintGoesOn) continue;
    if (length != command.size()) return std::nullopt;
    return command;
  }
  return std::nullopt;
}

}  // namespace jaco::fsm
