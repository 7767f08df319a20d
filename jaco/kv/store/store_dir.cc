#include "jaco/kv/store/store_dir.h"

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/env/file_system.h"

namespace jaco::kv {
namespace {

// Returns the temporary path of the old store while it is being replaced.
std::string ReplacedPath(const StoreDir& place) {
  return absl::StrCat(place.parent, "/keys.old");
}

std::string DamagedPath(const StoreDir& place) {
  return absl::StrCat(place.parent, "/", kCorruptStoreDirectory);
}

std::string UnconfirmedPath(const StoreDir& place) {
  return absl::StrCat(place.parent, "/keys.downloaded");
}

// Removes a directory that contains only files. Succeeds if it does not exist.
absl::Status RemoveFlat(env::FileSystem& fs, const std::string& path) {
  const absl::StatusOr<bool> exists = fs.Exists(path);
  if (!exists.ok() || !*exists) return exists.status();
  const auto names = fs.List(path);
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    const absl::Status removed = fs.Remove(absl::StrCat(path, "/", name));
    if (!removed.ok()) return removed;
  }
  return fs.RemoveDirectory(path);
}

}  // namespace

// Restores the old store if the new one was not moved into place. This is safe
// because the Raft log still has the entries that follow the old store.
absl::Status StoreDir::Settle(env::FileSystem& fs) const {
  const std::string replaced = ReplacedPath(*this);
  const absl::StatusOr<bool> cut_off = fs.Exists(replaced);
  if (!cut_off.ok() || !*cut_off) return cut_off.status();
  const absl::StatusOr<bool> whole = fs.Exists(rows());
  if (!whole.ok()) return whole.status();
  absl::Status status;
  if (!*whole) status = fs.Rename(replaced, rows());
  // The store may be in place although its rename is not yet durable.
  if (status.ok()) status = fs.SyncDirectory(parent);
  return status.ok() && *whole ? RemoveFlat(fs, replaced) : status;
}

absl::Status StoreDir::Adopt(env::FileSystem& fs) const {
  const absl::StatusOr<bool> any = fs.Exists(rows());
  if (!any.ok()) return any.status();
  absl::Status status;
  if (*any) {
    status = RemoveFlat(fs, ReplacedPath(*this));
    if (status.ok()) status = fs.Rename(rows(), ReplacedPath(*this));
    if (status.ok()) status = fs.SyncDirectory(parent);
  }
  if (status.ok()) status = fs.Rename(received(), rows());
  if (status.ok()) status = fs.SyncDirectory(parent);
  if (status.ok()) status = RemoveFlat(fs, ReplacedPath(*this));
  return status.ok() ? RemoveFlat(fs, DamagedPath(*this)) : status;
}

// The marker is empty, so it needs no sync of its own.
absl::Status StoreDir::SetUnconfirmed(env::FileSystem& fs,
                                      bool unconfirmed) const {
  const std::string path = UnconfirmedPath(*this);
  const absl::Status status =
      unconfirmed ? fs.Open(path, env::OpenMode::kCreateTruncate).status()
                  : fs.Remove(path);
  if (!unconfirmed && absl::IsNotFound(status)) return absl::OkStatus();
  return status.ok() ? fs.SyncDirectory(parent) : status;
}

absl::StatusOr<bool> StoreDir::IsUnconfirmed(env::FileSystem& fs) const {
  return fs.Exists(UnconfirmedPath(*this));
}

absl::Status StoreDir::SetAside(env::FileSystem& fs, bool diverged) const {
  const absl::StatusOr<bool> any = fs.Exists(rows());
  if (!any.ok() || !*any) return any.status();
  const std::string target =
      diverged ? absl::StrCat(parent, "/", kDivergedStoreDirectory)
               : DamagedPath(*this);
  absl::Status status = RemoveFlat(fs, target);
  if (status.ok()) status = fs.Rename(rows(), target);
  return status.ok() ? fs.SyncDirectory(parent) : status;
}

// Tests for free space by creating a file of `bytes` bytes and removing it.
absl::Status StoreDir::CheckSpace(env::FileSystem& fs, uint64_t bytes) const {
  if (bytes == 0) return absl::OkStatus();
  const std::string path = absl::StrCat(parent, "/keys.room");
  absl::Status status;
  {
    const auto file = fs.Open(path, env::OpenMode::kCreateTruncate);
    if (!file.ok()) return file.status();
    status = (*file)->Preallocate(bytes);
  }
  status.Update(fs.Remove(path));
  return status;
}

absl::Status StoreDir::MoveRows(env::FileSystem& fs,
                                const std::string& to) const {
  const absl::StatusOr<bool> any = fs.Exists(rows());
  if (!any.ok() || !*any) return any.status();
  const std::string target = absl::StrCat(to, "/", kStoreDirectory);
  absl::Status status = RemoveFlat(fs, target);
  if (status.ok()) status = fs.Rename(rows(), target);
  if (status.ok()) status = fs.SyncDirectory(to);
  return status.ok() ? fs.SyncDirectory(parent) : status;
}

absl::Status StoreDir::ClearRows(env::FileSystem& fs) const {
  return RemoveFlat(fs, rows());
}

absl::Status StoreDir::ClearReceived(env::FileSystem& fs) const {
  return RemoveFlat(fs, received());
}

}  // namespace jaco::kv
