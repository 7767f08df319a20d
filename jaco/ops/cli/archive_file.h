// Reads and writes backup and snapshot files, which may be encrypted.

#ifndef JACO_OPS_CLI_ARCHIVE_FILE_H_
#define JACO_OPS_CLI_ARCHIVE_FILE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_line.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cli/io/output_file.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/sealed_file.h"

namespace jaco::cmd {

// The timeout for transferring an archive. It allows for a large archive on a
// slow connection.
inline constexpr absl::Duration kArchiveTimeout = absl::Minutes(5);

// Returns how many bytes of `archive` to upload per request. An archive that
// fits into one request is not split, because older servers need it whole.
size_t UploadChunkBytes(absl::string_view archive);

// The source of the secret that encrypts a file.
struct PassphraseOptions {
  std::string passphrase_file;
  bool prompt = false;  // Whether to prompt for the passphrase.
};

// Adds --passphrase-file and --prompt to `command`. `options` must outlive
// parsing.
Command& AddPassphraseFlags(Command& command, PassphraseOptions* options);

// Reads an archive from a file in chunks, decrypting it if necessary. Errors
// are those of InputFile and server::FileOpener and include the path.
class ArchiveInput {
 public:
  static absl::StatusOr<std::unique_ptr<ArchiveInput>> Open(
      const std::string& path, const PassphraseOptions& options,
      const CliWorld& world);
  // Like `Open`, but also accepts an etcd snapshot, which has no head or
  // content.
  static absl::StatusOr<std::unique_ptr<ArchiveInput>> OpenAny(
      const std::string& path, const PassphraseOptions& options,
      const CliWorld& world);
  ~ArchiveInput();

  bool is_etcd_snapshot() const { return is_etcd_snapshot_; }
  // Verifies the etcd snapshot and returns a reader. Copies a pipe to $TMPDIR
  // first. REQUIRES: is_etcd_snapshot(), and `Next` was not called.
  absl::StatusOr<std::unique_ptr<kv::EtcdSnapshotReader>> ReadEtcdSnapshot(
      const CliWorld& world);

  // Returns the next chunk, or an empty string at the end of the archive.
  absl::StatusOr<std::string> Next();
  // Returns the first part of the archive, which is itself a complete archive
  // and has been validated. For an archive without keys, this is the whole
  // archive. `Next` also returns these bytes.
  const std::string& head() const { return head_; }
  const server::BackupContent& content() const { return content_; }
  // Returns true if key-value data follows the first part.
  bool has_keys() const { return has_keys_; }
  // Reads the rest of the archive. Returns data_loss if it is corrupt.
  absl::Status Verify();

  const std::string& path() const { return path_; }

 private:
  explicit ArchiveInput(std::string path) : path_(std::move(path)) {}

  absl::Status OpenEncrypted(const std::string& begin,
                             const PassphraseOptions& options,
                             const CliWorld& world);
  absl::StatusOr<std::string> ReadNextChunk();
  absl::StatusOr<std::unique_ptr<env::File>> OpenSeekable(
      const CliWorld& world);
  absl::Status ReadHead(std::string begin);

  const std::string path_;
  std::unique_ptr<InputFile> file_;
  // Null if the file is not encrypted.
  std::unique_ptr<server::FileOpener> opener_;
  // The bytes that `Open` read, and how many of them `Next` has returned.
  std::string begin_;
  size_t begin_taken_ = 0;
  bool is_etcd_snapshot_ = false;
  bool has_keys_ = false;
  std::string head_;
  server::BackupContent content_;
};

// Downloads the archive at `target` to `file`, encrypting it unless `sealer` is
// null. Sets `size` to the number of bytes written. Prints any error and
// returns the exit code.
int FetchArchive(CliSession& session, const std::string& target,
                 const OutputFile& file, server::FileSealer* sealer,
                 uint64_t* size);

// Returns `status` with `path` prepended to its message.
absl::Status WithFilePath(const std::string& path, const absl::Status& status);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_ARCHIVE_FILE_H_
