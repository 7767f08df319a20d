#include "jaco/jobs/files/lone_database.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/manifest.h"
#include "jaco/jobs/files/project_volume.h"

namespace jaco::jobs::files {
namespace {

// From https://sqlite.org/fileformat.html.
constexpr absl::string_view kSqliteMagic("SQLite format 3\0", 16);
constexpr size_t kWriteVersionOffset = 18;
constexpr char kJournalVersion = 1;
constexpr char kWalVersion = 2;
constexpr off_t kPendingLockByte = off_t{1} << 30;
constexpr off_t kSharedLockByte = kPendingLockByte + 2;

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

// Returns true if a process has a lock that conflicts with this one.
bool IsLockedAgainst(const env::Descriptor& file, int16_t type, off_t byte) {
  struct flock lock = {
      .l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};
  return fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace

bool UsesWriteAheadLog(int at, const std::string& name) {
  return SqliteWriteVersionOf(env::OpenRegularAt(at, name, O_RDONLY)) ==
         kWalVersion;
}

bool HasLogElsewhere(int at, const std::string& name) {
  const env::Descriptor file = env::OpenRegularAt(at, name, O_RDONLY);
  return SqliteWriteVersionOf(file) == kWalVersion &&
         IsLockedAgainst(file, F_WRLCK, kSharedLockByte) &&
         faccessat(at, (name + "-wal").c_str(), F_OK, 0) != 0;
}

bool HasJournalElsewhere(int at, const std::string& name) {
  const env::Descriptor file = env::OpenRegularAt(at, name, O_RDONLY);
  return SqliteWriteVersionOf(file) == kJournalVersion &&
         IsLockedAgainst(file, F_RDLCK, kPendingLockByte) &&
         faccessat(at, (name + "-journal").c_str(), F_OK, 0) != 0;
}

bool IsWalDatabase(const std::string& path) {
  return SqliteWriteVersionOf(OpenLoneFile(path)) == kWalVersion;
}

bool IsCommitting(const std::string& path) {
  const env::Descriptor file = OpenLoneFile(path);
  return SqliteWriteVersionOf(file) != 0 &&
         IsLockedAgainst(file, F_RDLCK, kPendingLockByte);
}

}  // namespace jaco::jobs::files
