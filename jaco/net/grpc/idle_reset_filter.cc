#include "jaco/net/grpc/idle_reset_filter.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace jaco::net {
namespace {

// See RFC 9113, section 4.1.
constexpr size_t kFrameHeaderBytes = 9;
constexpr size_t kFrameTypeOffset = 3;
constexpr char kUnknownFrameType = '\xfe';

uint32_t BigEndianNumber(absl::string_view bytes) {
  uint32_t number = 0;
  for (const char byte : bytes)
    number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

uint32_t StreamOfFrame(absl::string_view header) {
  return BigEndianNumber(header.substr(5, 4)) & 0x7fffffff;
}

absl::string_view TakeFrameBytes(absl::string_view& input, size_t size) {
  const absl::string_view taken = input.substr(0, size);
  input.remove_prefix(taken.size());
  return taken;
}

}  // namespace

bool IdleResetFilter::IsIdleReset(absl::string_view header) const {
  const uint32_t stream = StreamOfFrame(header);
  return header[kFrameTypeOffset] == NGHTTP2_RST_STREAM && stream % 2 == 1 &&
         stream > last_stream_;
}

void IdleResetFilter::Enter(absl::string_view header) {
  skip_ = BigEndianNumber(header.substr(0, kFrameTypeOffset));
  if (header[kFrameTypeOffset] == NGHTTP2_HEADERS)
    last_stream_ = std::max(last_stream_, StreamOfFrame(header));
}

absl::string_view IdleResetFilter::Next(absl::string_view& input) {
  if (header_.size() == kFrameHeaderBytes) header_.clear();
  size_t unchanged = 0;
  while (header_.empty()) {
    const size_t skipped = std::min(skip_, input.size() - unchanged);
    skip_ -= skipped;
    unchanged += skipped;
    const absl::string_view header = input.substr(unchanged, kFrameHeaderBytes);
    if (header.size() < kFrameHeaderBytes || IsIdleReset(header)) break;
    Enter(header);
    unchanged += kFrameHeaderBytes;
  }
  if (unchanged > 0) return TakeFrameBytes(input, unchanged);
  const absl::string_view part =
      TakeFrameBytes(input, kFrameHeaderBytes - header_.size());
  header_.append(part.data(), part.size());
  if (header_.size() < kFrameHeaderBytes) return {};
  if (IsIdleReset(header_)) header_[kFrameTypeOffset] = kUnknownFrameType;
  Enter(header_);
  return header_;
}

}  // namespace jaco::net
