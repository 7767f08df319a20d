// The names and the size limits of blobs.

#ifndef JACO_JOBS_MODEL_BLOB_DIGEST_H_
#define JACO_JOBS_MODEL_BLOB_DIGEST_H_

#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace jaco::jobs {

inline constexpr uint32_t kBlobChunkBytes = 512 << 10;
inline constexpr uint64_t kBlobChunksMax = 4096;
inline constexpr uint64_t kBlobBytesMax = kBlobChunksMax * kBlobChunkBytes;

// Returns true for "sha256:" followed by 64 lower-case hexadecimal digits.
inline bool IsBlobDigest(absl::string_view text) {
  return absl::ConsumePrefix(&text, "sha256:") && text.size() == 64 &&
         text.find_first_not_of("0123456789abcdef") == absl::string_view::npos;
}

inline std::string FormatBlobDigest(absl::string_view sha256) {
  return "sha256:" + absl::BytesToHexString(sha256);
}

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_BLOB_DIGEST_H_
