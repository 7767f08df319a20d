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
constexpr off_t kReservedLockByte = kPendingLockByte + 1;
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

bool HasDuckHeader(const env::Descriptor& file) {
  constexpr off_t kMagicOffset = 8;
  char magic[4] = {};
  return pread(file.get(), magic, sizeof(magic), kMagicOffset) > 0 &&
         absl::string_view(magic, sizeof(magic)) == "DUCK";
}

// Fails unless the mount is of a single file.
env::Descriptor OpenLoneFile(const std::string& path,
                             const std::string& subpath) {
  if (absl::StrContains("/" + subpath + "/", "/../")) return {};
  const env::Descriptor volume = env::OpenDirectoryAt(AT_FDCWD, path + "/.");
  const Location place =
      Locate({volume.get(), IsProjectVolume(volume.get()) ? kContent : "."},
             ScopeOf(subpath));
  return env::OpenRegularAt(place.parent.get(), place.name, O_RDONLY);
}

bool HasWriteLock(const env::Descriptor& file, off_t byte) {
  struct flock lock = {
      .l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};
  return fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace

bool UsesWriteAheadLog(int at, const std::string& name) {
  return SqliteWriteVersionOf(env::OpenRegularAt(at, name, O_RDONLY)) ==
         kWalVersion;
}

bool IsSqliteDatabase(int at, const std::string& name) {
  return SqliteWriteVersionOf(env::OpenRegularAt(at, name, O_RDONLY)) != 0;
}

bool IsDuckDatabase(int at, const std::string& name) {
  return HasDuckHeader(env::OpenRegularAt(at, name, O_RDONLY));
}

LoneDatabase ExamineMount(const std::string& path, const std::string& subpath) {
  const env::Descriptor file = OpenLoneFile(path, subpath);
  const char version = SqliteWriteVersionOf(file);
  if (version == 0)
    return HasDuckHeader(file) ? LoneDatabase::kUsesLog : LoneDatabase::kNone;
  if (version == kWalVersion) return LoneDatabase::kUsesLog;
  if (HasWriteLock(file, kPendingLockByte)) return LoneDatabase::kCommitting;
  return HasWriteLock(file, kReservedLockByte) ? LoneDatabase::kReserved
                                               : LoneDatabase::kUnlocked;
}

bool IsHotJournal(int at, const std::string& name) {
  const env::Descriptor file = env::OpenRegularAt(at, name, O_RDONLY);
  return file.ok() &&
         env::ReadRest(file.get(), kJournalMagic.size()) == kJournalMagic;
}

}  // namespace jaco::jobs::files
