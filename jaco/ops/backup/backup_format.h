// What is in a backup, and in a snapshot, as members of an archive:
//
//   meta.json    archive_meta.h
//   state.bin    the state machine's snapshot (fsm/snapshot.h)
//   keyring.bin  in a backup only: Keyring::Encode, a secret; empty for a
//                cluster that has no authority
//
// In a cluster with keys this is the first part of an archive in parts
// (server/crypto/parted_archive.h); chunks of rows are the others.

#ifndef JACO_OPS_BACKUP_BACKUP_FORMAT_H_
#define JACO_OPS_BACKUP_BACKUP_FORMAT_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/ops/backup/archive_meta.h"
#include "jaco/server/crypto/archive.h"

namespace jaco::server {

struct BackupContent {
  net::ArchiveMeta meta;  // `size` is filled in
  std::string state;
  std::optional<std::string> keyring;  // nullopt: a snapshot
  // A copy of the key store, as etcd's API gives it: it has neither.
  bool keys_only = false;
};

// A state above `packed_bytes_max` follows the gzipped tar file instead of
// being in it. This is called a large archive, and has no size limit.
absl::StatusOr<std::string> EncodeBackup(
    BackupContent content, size_t packed_bytes_max = kArchiveBytesMax);

// Returns true if `begin` is the start of a large archive.
bool IsLargeArchive(absl::string_view begin);

// The keys of an archive in parts are looked over and left out.
// data_loss for what is no such archive, or says two things; validation_failed
// for a version that this build does not know; too_large. Whether the state can
// be loaded is another matter.
absl::StatusOr<BackupContent> DecodeBackup(absl::string_view archive);

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_BACKUP_FORMAT_H_
