#include "jaco/jobs/exec/exec_frames.h"

#include <cstdint>

#include "jaco/base/check.h"

namespace jaco::jobs {

std::string EncodeExecFrame(ExecFrame::Kind kind, absl::string_view data) {
  JACO_CHECK(data.size() <= kExecFrameBytesMax);
  std::string bytes = {kind, static_cast<char>(data.size() >> 16),
                       static_cast<char>(data.size() >> 8),
                       static_cast<char>(data.size())};
  bytes.append(data.data(), data.size());
  return bytes;
}

std::optional<ExecFrame> TakeExecFrame(std::string* bytes) {
  constexpr size_t kHeaderBytes = 4;
  if (bytes->size() < kHeaderBytes) return std::nullopt;
  size_t size = 0;
  for (size_t i = 1; i < kHeaderBytes; ++i) {
    size = size << 8 | static_cast<uint8_t>((*bytes)[i]);
  }
  if (size > kExecFrameBytesMax) {
    bytes->clear();
    return ExecFrame{ExecFrame::kFailure, "the session's stream is corrupt"};
  }
  if (bytes->size() < kHeaderBytes + size) return std::nullopt;
  ExecFrame frame = {static_cast<ExecFrame::Kind>(bytes->front()),
                     bytes->substr(kHeaderBytes, size)};
  bytes->erase(0, kHeaderBytes + size);
  return frame;
}

}  // namespace jaco::jobs
