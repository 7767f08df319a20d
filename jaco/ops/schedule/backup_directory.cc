#include "jaco/ops/schedule/backup_directory.h"

#include <iterator>

#include "absl/strings/str_cat.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kBackupNameFormat = "%E4Y%m%dT%H%M%SZ.backup";

}  // namespace

std::string BackupDirectory::PathAt(absl::Time time) const {
  return absl::StrCat(
      path, "/jaco-", owner, "-",
      absl::FormatTime(kBackupNameFormat, time, absl::UTCTimeZone()));
}

std::string BackupDirectory::PartialPath() const {
  return absl::StrCat(path, "/.jaco-", owner, ".partial");
}

absl::StatusOr<std::vector<absl::Time>> BackupDirectory::List(
    env::FileSystem& fs, absl::Time now) const {
  std::vector<absl::Time> times;
  const auto names = fs.List(path);
  if (absl::IsNotFound(names.status())) return times;
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    absl::Time time;
    if (absl::ParseTime(kBackupNameFormat, name.substr(name.rfind('-') + 1),
                        &time, nullptr) &&
        time >= absl::UnixEpoch() && time <= now &&
        PathAt(time) == absl::StrCat(path, "/", name)) {
      times.push_back(time);
    }
  }
  return times;
}

absl::Status BackupDirectory::Prune(env::FileSystem& fs, absl::Time now,
                                    int64_t retain) const {
  // The newer backups must be durable before an older one is deleted.
  absl::Status status = fs.SyncDirectory(path);
  if (!status.ok()) return status;
  const auto times = List(fs, now);
  if (!times.ok()) return times.status();
  for (int64_t i = 0; i + retain < std::ssize(*times); ++i) {
    status.Update(fs.Remove(PathAt((*times)[static_cast<size_t>(i)])));
  }
  return status;
}

}  // namespace jaco::server
