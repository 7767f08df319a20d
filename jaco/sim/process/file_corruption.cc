#include "jaco/sim/process/file_corruption.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/sim/process/lost_writes.h"

namespace jaco::sim {
namespace {

constexpr uint64_t kCorruptedSectorBytes = 512;

}  // namespace

bool IsFileCorruption(FaultKind kind) {
  return kind == FaultKind::kBitRot || kind == FaultKind::kLostWrite ||
         kind == FaultKind::kMisdirectedWrite || kind == FaultKind::kUnreadable;
}

std::optional<std::string> CorruptRandomFile(SimFileSystem& files,
                                             FaultKind kind, Prng& prng) {
  JACO_CHECK(IsFileCorruption(kind));
  std::vector<std::string> paths;
  for (const auto& [name, bytes] : ContentsOfAllFiles(files)) {
    if (!bytes.empty()) paths.push_back(name);
  }
  if (paths.empty()) return std::nullopt;
  const std::string& path = paths[prng.Below(paths.size())];
  const std::string contents = files.Contents(path);
  const uint64_t offset = prng.Below(contents.size());
  if (kind == FaultKind::kBitRot) {
    files.FlipBit(path, offset, static_cast<int>(prng.Below(8)));
    return absl::StrCat("flipped a bit in byte ", offset, " of ", path);
  }
  const uint64_t begin = offset - offset % kCorruptedSectorBytes;
  const uint64_t size =
      std::min(kCorruptedSectorBytes, contents.size() - begin);
  const std::string place =
      absl::StrCat(size, " bytes at offset ", begin, " of ", path);
  if (kind == FaultKind::kUnreadable) {
    files.MakeUnreadable(path, begin, size);
    return absl::StrCat("made ", place, " unreadable");
  }
  const bool zero = kind == FaultKind::kLostWrite;
  const uint64_t source = prng.Below(contents.size());
  for (uint64_t i = 0; i < size; ++i) {
    const char byte = zero ? '\0' : contents[(source + i) % contents.size()];
    files.OverwriteByte(path, begin + i, static_cast<uint8_t>(byte));
  }
  return absl::StrCat(zero ? "zeroed " : "overwrote ", place);
}

}  // namespace jaco::sim
