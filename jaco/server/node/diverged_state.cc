#include "jaco/server/node/diverged_state.h"

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/env/file_system.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

constexpr char kDivergedMarker[] = "diverged";

// Renames `path`, if it exists, to `path`.diverged, replacing any files left
// there by an earlier divergence.
absl::Status RenameToDiverged(env::FileSystem& fs, const std::string& path) {
  const absl::StatusOr<bool> exists = fs.Exists(path);
  if (!exists.ok() || !*exists) return exists.status();
  const std::string aside = absl::StrCat(path, ".diverged");
  const auto old_files = fs.List(aside);
  if (absl::IsNotFound(old_files.status())) return fs.Rename(path, aside);
  if (!old_files.ok()) return old_files.status();
  absl::Status status;
  for (const std::string& name : *old_files) {
    status.Update(fs.Remove(absl::StrCat(aside, "/", name)));
  }
  if (status.ok()) status = fs.RemoveDirectory(aside);
  return status.ok() ? fs.Rename(path, aside) : status;
}

}  // namespace

absl::Status MarkStateAsDiverged(env::FileSystem& fs,
                                 const std::string& data_dir) {
  return storage::ReplaceFile(fs, data_dir, kDivergedMarker, "");
}

absl::Status SetDivergedStateAside(env::FileSystem& fs,
                                   const std::string& data_dir) {
  const std::string marker = absl::StrCat(data_dir, "/", kDivergedMarker);
  const absl::StatusOr<bool> is_marked = fs.Exists(marker);
  if (!is_marked.ok() || !*is_marked) return is_marked.status();
  absl::Status status = RenameToDiverged(fs, data_dir + "/state");
  if (status.ok()) status = RenameToDiverged(fs, data_dir + "/snapshots");
  if (status.ok()) status = fs.SyncDirectory(data_dir);
  if (status.ok()) status = fs.Remove(marker);
  return status.ok() ? fs.SyncDirectory(data_dir) : status;
}

}  // namespace jaco::server
