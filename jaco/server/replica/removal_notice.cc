#include "jaco/server/replica/removal_notice.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "jaco/base/endian.h"

namespace jaco::server {
namespace {

constexpr uint8_t kRemovalNotice = 0x52;
constexpr uint8_t kNoticeVersion = 1;

absl::Status MalformedNotice(absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat("removal notice: ", why));
}

}  // namespace

bool IsRemovalNotice(absl::string_view frame) {
  return !frame.empty() && static_cast<uint8_t>(frame[0]) == kRemovalNotice;
}

std::string EncodeRemovalNotice() {
  std::string frame;
  frame.push_back(static_cast<char>(kRemovalNotice));
  frame.push_back(static_cast<char>(kNoticeVersion));
  return frame;
}

absl::Status DecodeRemovalNotice(absl::string_view frame) {
  ByteReader reader(frame);
  if (reader.Read<uint8_t>() != kRemovalNotice) {
    return MalformedNotice("wrong frame kind");
  }
  const auto version = reader.Read<uint8_t>();
  if (!reader.ok()) return MalformedNotice("truncated");
  if (version != kNoticeVersion) {
    return MalformedNotice(absl::StrCat("unknown version ", version,
                                        "; this build knows ", kNoticeVersion));
  }
  if (!reader.AtEnd()) {
    return MalformedNotice(absl::StrCat(reader.remaining(), " trailing bytes"));
  }
  return absl::OkStatus();
}

}  // namespace jaco::server
