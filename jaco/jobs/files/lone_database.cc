#include "jaco/jobs/files/lone_database.h"

#include <fcntl.h>

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/manifest.h"
#include "jaco/jobs/files/project_volume.h"

namespace jaco::jobs::files {
namespace {

// From https://sqlite.org/fileformat.html.
constexpr absl::string_view kSqliteMagic("SQLite format 3\0", 16);
constexpr size_t kWriteVersionOffset = 18;
constexpr char kWalVersion = 2;
constexpr off_t kPendingLockByte = off_t{1} << 30;

// Returns 0 for any other file.
char SqliteWriteVersionOf(const env::Descriptor& file) {
  if (!file.ok()) return 0;
  const std::string header = env::ReadRest(file.get(), kWriteVersionOffset + 1);
  if (header.size() <= kWriteVersionOffset ||
      absl::string_view(header).substr(0, kSqliteMagic.size()) != kSqliteMagic)
    return 0;
  return header.back();
}

// Fails unless the volume stands for a single file.
env::Descriptor OpenLoneFile(const std::string& path) {
  const env::Descriptor volume = env::OpenDirectoryAt(AT_FDCWD, path + "/.");
  if (!volume.ok() || !IsProjectVolume(volume.get())) return {};
  return env::OpenRegularAt(volume.get(), kContent, O_RDONLY);
}

}  // namespace

bool UsesWriteAheadLog(const std::string& path) {
  return SqliteWriteVersionOf(env::OpenRegularAt(AT_FDCWD, path, O_RDONLY)) ==
         kWalVersion;
}

absl::Status CheckHoldsItsDatabase(const std::string& path) {
  if (SqliteWriteVersionOf(OpenLoneFile(path)) != kWalVersion)
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "volume ", path.substr(path.rfind('/') + 1, 8),
      " is one SQLite file in WAL mode, so its latest writes are in the "
      "container and no copy would have them; mount its directory instead"));
}

absl::Status CheckNotCommitting(const std::string& path) {
  const env::Descriptor file = OpenLoneFile(path);
  struct flock lock = {.l_type = F_RDLCK,
                       .l_whence = SEEK_SET,
                       .l_start = kPendingLockByte,
                       .l_len = 1};
  if (SqliteWriteVersionOf(file) == 0 ||
      fcntl(file.get(), F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK)
    return absl::OkStatus();
  return absl::AbortedError(
      "an SQLite file was in the middle of a commit or locked exclusively, and "
      "its journal is in the container; mount the file's directory instead");
}

}  // namespace jaco::jobs::files
