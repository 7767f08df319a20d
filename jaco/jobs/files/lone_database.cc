#include "jaco/jobs/files/lone_database.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstddef>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/manifest.h"
#include "jaco/jobs/files/project_volume.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::jobs::files {
namespace {

// From https://sqlite.org/fileformat.html.
constexpr absl::string_view kSqliteMagic("SQLite format 3\0", 16);
constexpr size_t kWriteVersionOffset = 18;
constexpr char kWalVersion = 2;
constexpr off_t kPendingLockByte = off_t{1} << 30;
constexpr absl::string_view kJournalMagic = "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7";

// Returns 0 for any other file.
char SqliteWriteVersionOf(const env::Descriptor& file) {
  if (!file.ok()) return 0;
  const std::string header = env::ReadRest(file.get(), kWriteVersionOffset + 1);
  if (header.size() <= kWriteVersionOffset ||
      absl::string_view(header).substr(0, kSqliteMagic.size()) != kSqliteMagic)
    return 0;
  return header.back();
}

env::Descriptor OpenBelow(const Tree& tree, const std::string& path) {
  if (absl::StrContains("/" + path + "/", "/../")) return {};
  const Location place = Locate(tree, ScopeOf(path));
  return env::OpenRegularAt(place.parent.get(), place.name, O_RDONLY);
}

// Fails unless the mount is of a single file.
env::Descriptor OpenLoneFile(const std::string& path,
                             const std::string& subpath) {
  const env::Descriptor volume = env::OpenDirectoryAt(AT_FDCWD, path + "/.");
  return OpenBelow(
      {volume.get(), IsProjectVolume(volume.get()) ? kContent : "."}, subpath);
}

}  // namespace

bool UsesWriteAheadLog(int at, const std::string& name) {
  return SqliteWriteVersionOf(env::OpenRegularAt(at, name, O_RDONLY)) ==
         kWalVersion;
}

bool IsWalDatabase(const std::string& path, const std::string& subpath) {
  return SqliteWriteVersionOf(OpenLoneFile(path, subpath)) == kWalVersion;
}

bool IsCommitting(const std::string& path, const std::string& subpath) {
  const env::Descriptor file = OpenLoneFile(path, subpath);
  struct flock lock = {.l_type = F_RDLCK,
                       .l_whence = SEEK_SET,
                       .l_start = kPendingLockByte,
                       .l_len = 1};
  return SqliteWriteVersionOf(file) != 0 &&
         fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

bool HasHotJournal(const std::string& root, const std::string& database) {
  const env::Descriptor top = env::OpenDirectoryAt(AT_FDCWD, root);
  const env::Descriptor file =
      OpenBelow({top.get(), "."}, database + "-journal");
  return file.ok() &&
         env::ReadRest(file.get(), kJournalMagic.size()) == kJournalMagic;
}

}  // namespace jaco::jobs::files
