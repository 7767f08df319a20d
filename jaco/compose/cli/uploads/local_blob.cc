#include "jaco/compose/cli/uploads/local_blob.h"

#include <unistd.h>

#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/model/blob_digest.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::compose::cli {

absl::StatusOr<LocalBlob> MakeLocalBlob(env::Descriptor file,
                                        std::string label) {
  const off_t end = lseek(file.get(), 0, SEEK_END);
  if (end < 0 || lseek(file.get(), 0, SEEK_SET) != 0) {
    return env::ErrnoStatus("read", label, errno);
  }
  const auto bytes = static_cast<uint64_t>(end);
  if (bytes > jobs::kBlobBytesMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat(label, " has ", bytes >> 20, " MiB, and the limit is ",
                     jobs::kBlobBytesMax >> 20,
                     " MiB; push the image to a registry instead"));
  }
  server::Sha256 hash;
  for (uint64_t hashed = 0; hashed < bytes;) {
    const std::string chunk = env::ReadRest(file.get(), jobs::kBlobChunkBytes);
    if (chunk.empty()) return env::ErrnoStatus("read", label, EIO);
    hash.Add(chunk);
    hashed += chunk.size();
  }
  return LocalBlob{std::move(file), bytes,
                   jobs::FormatBlobDigest(hash.Finish()), std::move(label)};
}

std::string ScratchPattern(const cmd::CliWorld& world) {
  return world.environment("TMPDIR").value_or("/var/tmp") + "/jaco-XXXXXX";
}

}  // namespace jaco::compose::cli
