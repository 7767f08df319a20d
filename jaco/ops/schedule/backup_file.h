// Writes one encrypted backup, and reads it back to verify it.

#ifndef JACO_OPS_SCHEDULE_BACKUP_FILE_H_
#define JACO_OPS_SCHEDULE_BACKUP_FILE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/entropy.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/server/crypto/sealed_file.h"

namespace jaco::server {

// Returns the passphrase in the file, read as `jaco restore` reads it.
absl::StatusOr<std::string> ReadBackupPassphrase(env::FileSystem& fs,
                                                 const std::string& path);

// The methods block. Call them in the order of their declaration, and call none
// after an error.
class BackupFile {
 public:
  // Returns an error if this many more bytes should not be written.
  using CheckSpace = std::function<absl::Status(uint64_t bytes)>;

  explicit BackupFile(CheckSpace check_space)
      : check_space_(std::move(check_space)) {}

  // Creates the file, which must not exist.
  absl::Status Create(env::FileSystem& fs, const std::string& path,
                      const std::string& passphrase, env::Entropy& entropy,
                      const PassphraseCost& cost);
  // Appends the next bytes of the archive.
  absl::Status Append(absl::string_view bytes);
  // Makes the contents durable.
  absl::Status Finish();
  // Reads and verifies the next chunk. Repeat this until `verified`. Returns
  // data_loss if the file or the archive is corrupt or incomplete.
  absl::Status VerifyNext();

  bool verified() const { return verified_; }
  uint64_t size() const { return size_; }

 private:
  absl::Status Write(absl::string_view sealed);
  absl::StatusOr<std::string> Read(size_t size);
  absl::Status VerifyArchive(absl::string_view bytes);

  const CheckSpace check_space_;
  std::string passphrase_;
  std::unique_ptr<env::File> file_;
  std::unique_ptr<FileSealer> sealer_;
  uint64_t size_ = 0;
  uint64_t synced_ = 0;

  std::unique_ptr<FileOpener> opener_;
  uint64_t read_ = 0;
  bool is_parted_ = false;
  std::string whole_;  // The archive so far, unless it is in parts.
  PartedArchiveReader parts_;
  kv::BackupVerifier keys_;
  bool verified_ = false;
};

}  // namespace jaco::server

#endif  // JACO_OPS_SCHEDULE_BACKUP_FILE_H_
