// Manages the directory that holds a server's key store, including crash-safe
// replacement of its contents. All methods block and return file system errors.
// The store must be closed while they run.

#ifndef JACO_KV_STORE_STORE_DIR_H_
#define JACO_KV_STORE_STORE_DIR_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/env/file_system.h"

namespace jaco::kv {

// Subdirectories of the server's directory: one for the store, and one for a
// snapshot that is being received.
inline constexpr char kStoreDirectory[] = "keys";
inline constexpr char kReceivedStoreDirectory[] = "keys.part";
// Holds a corrupt store until a replacement has been installed.
inline constexpr char kCorruptStoreDirectory[] = "keys.damaged";
// Holds a store that differed from the stores of a majority of servers, until
// an operator deletes it.
inline constexpr char kDivergedStoreDirectory[] = "keys.diverged";

struct StoreDir {
  std::string parent;  // Must exist.

  std::string rows() const { return parent + "/" + kStoreDirectory; }
  std::string received() const {
    return parent + "/" + kReceivedStoreDirectory;
  }

  // Finishes or rolls back a replacement that a crash interrupted. Call this
  // before opening the store.
  absl::Status Settle(env::FileSystem& fs) const;
  // Durably replaces the store with the received snapshot. After an error or a
  // crash, either the old or the new store is in place. Also deletes
  // kCorruptStoreDirectory.
  absl::Status Adopt(env::FileSystem& fs) const;
  // Durably records whether the store is a download from another server that
  // the other members have not confirmed yet. The store may be open.
  absl::Status SetUnconfirmed(env::FileSystem& fs, bool unconfirmed) const;
  absl::StatusOr<bool> IsUnconfirmed(env::FileSystem& fs) const;
  // Durably moves the store to kDivergedStoreDirectory if `diverged` is true,
  // and otherwise to kCorruptStoreDirectory. Replaces that directory.
  absl::Status SetAside(env::FileSystem& fs, bool diverged) const;
  // Returns kResourceExhausted unless the disk has `bytes` of free space.
  absl::Status CheckSpace(env::FileSystem& fs, uint64_t bytes) const;
  // Moves the store into the existing directory `to`, replacing any store
  // there.
  absl::Status MoveRows(env::FileSystem& fs, const std::string& to) const;
  // ClearRows deletes the store. ClearReceived deletes the received snapshot.
  absl::Status ClearRows(env::FileSystem& fs) const;
  absl::Status ClearReceived(env::FileSystem& fs) const;
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_STORE_DIR_H_
