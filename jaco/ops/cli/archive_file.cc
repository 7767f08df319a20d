#include "jaco/ops/cli/archive_file.h"

#include <filesystem>
#include <optional>
#include <random>
#include <system_error>
#include <utility>

#include "absl/memory/memory.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/cli/secret_input.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/etcd_snapshot/bolt_reader.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/ops/cli/packed_file.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::cmd {
namespace {

constexpr absl::string_view kGzipMagic = "\x1f\x8b";
constexpr size_t kPieceBytes = size_t{1} << 20;

absl::StatusOr<Secret> AskForSecret(const std::string& path,
                                    const PassphraseOptions& options,
                                    const CliWorld& world) {
  if (!options.prompt || !options.passphrase_file.empty()) {
    auto given = GivenSecret(kPassphrase, options.passphrase_file, world);
    if (!given.ok()) return given.status();
    if (given->has_value()) return **std::move(given);
  }
  auto asked =
      PromptSecret(kPassphrase, "Passphrase or key of the backup: ", world);
  if (asked.ok()) return asked;
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat(path, " is encrypted; pass ", kPassphrase.flag,
                                " or set ", kPassphrase.variable));
}

// Checks that the key-value data is complete, one part at a time. The first
// part of an archive contains no keys.
absl::Status VerifyPart(const server::PartedArchiveReader& reader,
                        absl::string_view part, kv::BackupVerifier& keys) {
  if (reader.parts() == 1) return absl::OkStatus();
  const absl::Status status = keys.Add(part);
  return status.ok() ? status
                     : MakeError(ErrorCode::kDataLoss, status.message());
}

}  // namespace

size_t UploadChunkBytes(absl::string_view archive) {
  return archive.size() <= server::kArchiveBytesMax ? archive.size()
                                                    : 16 * kPieceBytes;
}

Command& AddPassphraseFlags(Command& command, PassphraseOptions* options) {
  return command
      .Option("--passphrase-file", &options->passphrase_file,
              "File with the passphrase or key of the backup (or "
              "$JACO_BACKUP_PASSPHRASE)")
      .Flag("--prompt", &options->prompt, "Prompt for the passphrase");
}

absl::StatusOr<std::unique_ptr<ArchiveInput>> ArchiveInput::Open(
    const std::string& path, const PassphraseOptions& options,
    const CliWorld& world) {
  auto input = OpenAny(path, options, world);
  if (!input.ok() || !(*input)->is_etcd_snapshot()) return input;
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat(path,
                                " is an etcd snapshot, which this command "
                                "reads only from a regular file"));
}

absl::StatusOr<std::unique_ptr<ArchiveInput>> ArchiveInput::OpenAny(
    const std::string& path, const PassphraseOptions& options,
    const CliWorld& world) {
  auto input = absl::WrapUnique(new ArchiveInput(path));
  auto file = InputFile::Open(path, world.in);
  if (!file.ok()) return file.status();
  input->file_ = *std::move(file);
  auto begin = input->file_->Read(kPieceBytes);
  if (!begin.ok()) return begin.status();
  if (server::IsSealedFile(*begin)) {
    absl::Status opened = input->OpenEncrypted(*begin, options, world);
    if (!opened.ok()) return opened;
    begin = input->opener_->Add(begin->substr(server::kSealedHeadBytes));
    if (!begin.ok()) return WithFilePath(path, begin.status());
    if (begin->empty()) begin = input->ReadNextChunk();
    if (!begin.ok()) return begin.status();
  }
  absl::Status head = input->ReadHead(*begin);
  if (head.ok()) return input;
  const absl::Status packed = CheckNotPacked(*begin);
  return packed.ok() ? head : WithFilePath(path, packed);
}

ArchiveInput::~ArchiveInput() = default;

absl::Status ArchiveInput::OpenEncrypted(const std::string& begin,
                                         const PassphraseOptions& options,
                                         const CliWorld& world) {
  const auto secret = AskForSecret(path_, options, world);
  if (!secret.ok()) return secret.status();
  auto opener = server::FileOpener::Begin(begin, secret->text);
  // Files from earlier versions are encrypted with the raw bytes of the
  // passphrase file.
  if (!opener.ok() && secret->as_given != secret->text &&
      CodeOf(opener.status()) == ErrorCode::kPermissionDenied) {
    opener = server::FileOpener::Begin(begin, secret->as_given);
  }
  if (opener.ok()) {
    opener_ = *std::move(opener);
    return absl::OkStatus();
  }
  const bool wrong = CodeOf(opener.status()) == ErrorCode::kPermissionDenied;
  if (wrong && !secret->readable.ok()) return secret->readable;
  return WithFilePath(path_, opener.status());
}

// Returns the next decrypted bytes. The result is empty only at the end of the
// file.
absl::StatusOr<std::string> ArchiveInput::ReadNextChunk() {
  while (true) {
    auto bytes = file_->Read(kPieceBytes);
    if (!bytes.ok() || opener_ == nullptr) return bytes;
    const bool ended = bytes->empty();
    auto plain = ended ? opener_->Finish() : opener_->Add(*bytes);
    if (!plain.ok()) return WithFilePath(path_, plain.status());
    if (ended || !plain->empty()) return plain;
  }
}

// Reads and validates the first part. An archive without keys has only that
// part.
absl::Status ArchiveInput::ReadHead(std::string begin) {
  is_etcd_snapshot_ = kv::bolt::HasMagic(begin);
  if (is_etcd_snapshot_) {
    begin_ = std::move(begin);
    return absl::OkStatus();
  }
  has_keys_ = server::IsPartedArchive(begin);
  const bool is_large = server::IsLargeArchive(begin);
  if (!has_keys_ && !is_large && !absl::StartsWith(begin, kGzipMagic)) {
    return MakeError(
        ErrorCode::kDataLoss,
        absl::StrCat(path_, begin.empty()
                                ? ": the archive is empty"
                                : ": the archive has a corrupt header, or the "
                                  "file is not a backup or snapshot"));
  }
  server::PartedArchiveReader reader;
  const auto take = [&](absl::string_view part) {
    if (reader.parts() == 1) head_ = std::string(part);
    return absl::OkStatus();
  };
  while (!begin.empty() && head_.empty()) {
    absl::StrAppend(&begin_, begin);
    absl::Status status =
        has_keys_ ? reader.Add(begin, take)
        : !is_large && begin_.size() > server::kArchiveBytesMax
            ? MakeError(ErrorCode::kTooLarge,
                        "the file exceeds the maximum archive size")
            : absl::OkStatus();
    if (!status.ok()) return WithFilePath(path_, status);
    auto next = ReadNextChunk();
    if (!next.ok()) return next.status();
    begin = *std::move(next);
  }
  absl::StrAppend(&begin_, begin);
  if (!has_keys_) head_ = begin_;
  if (head_.empty()) return WithFilePath(path_, reader.Finish());
  auto content = server::DecodeBackup(head_);
  if (!content.ok()) return WithFilePath(path_, content.status());
  content_ = *std::move(content);
  return absl::OkStatus();
}

absl::StatusOr<std::string> ArchiveInput::Next() {
  if (begin_.empty()) return ReadNextChunk();
  std::string chunk = begin_.substr(begin_taken_, UploadChunkBytes(begin_));
  begin_taken_ += chunk.size();
  if (begin_taken_ == begin_.size()) std::string().swap(begin_);
  return chunk;
}

absl::StatusOr<std::unique_ptr<env::File>> ArchiveInput::OpenSeekable(
    const CliWorld& world) {
  static auto& files = *new env::PosixFileSystem();
  std::error_code error;
  if (path_ != "-" && opener_ == nullptr &&
      std::filesystem::is_regular_file(path_, error)) {
    return files.Open(path_, env::OpenMode::kRead);
  }
  auto file = kv::OpenTemporaryFile(
      files, absl::StrCat(world.environment("TMPDIR").value_or("/tmp"),
                          "/jaco-snapshot-", std::random_device()()));
  if (!file.ok()) return file;
  for (uint64_t size = 0;;) {
    const absl::StatusOr<std::string> bytes = Next();
    if (!bytes.ok()) return bytes.status();
    if (bytes->empty()) return file;
    if (absl::Status s = (*file)->WriteAt(size, *bytes); !s.ok()) return s;
    size += bytes->size();
  }
}

absl::StatusOr<std::unique_ptr<kv::EtcdSnapshotReader>>
ArchiveInput::ReadEtcdSnapshot(const CliWorld& world) {
  JACO_CHECK(is_etcd_snapshot_ && begin_taken_ == 0);
  auto file = OpenSeekable(world);
  if (!file.ok()) return file.status();
  auto snapshot = kv::EtcdSnapshotReader::Open(*std::move(file));
  const absl::Status status =
      snapshot.ok() ? (*snapshot)->RequireChecksum() : snapshot.status();
  if (!status.ok()) return WithFilePath(path_, status);
  return snapshot;
}

absl::Status ArchiveInput::Verify() {
  if (!has_keys_) return absl::OkStatus();
  server::PartedArchiveReader reader;
  kv::BackupVerifier keys;
  const auto verify = [&](absl::string_view part) {
    return VerifyPart(reader, part, keys);
  };
  while (true) {
    const auto bytes = Next();
    if (!bytes.ok()) return bytes.status();
    absl::Status status =
        bytes->empty() ? reader.Finish() : reader.Add(*bytes, verify);
    if (!status.ok()) return WithFilePath(path_, status);
    if (bytes->empty()) return status;
  }
}

namespace {

// Verifies an archive and writes it to a file while it is downloaded.
class Fetch {
 public:
  Fetch(OutputFile::Writer* to, server::FileSealer* sealer)
      : to_(to), sealer_(sealer) {}

  absl::Status Take(absl::string_view bytes) {
    if (size_ > 0) return Pass(bytes);
    // Buffer the first bytes until there are enough to identify the format.
    absl::StrAppend(&begin_, bytes);
    if (begin_.size() < server::kPartedMagicBytes) return absl::OkStatus();
    parted_ = server::IsPartedArchive(begin_);
    return Pass(std::exchange(begin_, ""));
  }

  // Verifies the archive and completes the file. `digest` is the Digest header,
  // which is used only for a single-part archive.
  absl::Status Finish(const std::string& digest) {
    const absl::Status sound =
        parted_ ? reader_.Finish()
        : digest ==
                absl::StrCat("sha-256=", absl::Base64Escape(digest_.Finish()))
            ? absl::OkStatus()
            : absl::DataLossError("");
    if (!sound.ok()) {
      return MakeError(ErrorCode::kDataLoss,
                       "the archive is incomplete or its checksum does not "
                       "match. If this happens again, run `jaco doctor`, "
                       "because the server's data may be corrupt");
    }
    return sealer_ == nullptr ? absl::OkStatus() : Write(sealer_->Finish());
  }

  uint64_t written() const { return written_; }

 private:
  absl::Status Pass(absl::string_view bytes) {
    size_ += bytes.size();
    absl::Status status;
    if (parted_) {
      status = reader_.Add(bytes, [this](absl::string_view part) {
        return VerifyPart(reader_, part, keys_);
      });
    } else {
      digest_.Add(bytes);
    }
    if (!status.ok()) return status;
    return Write(sealer_ == nullptr ? std::string(bytes) : sealer_->Add(bytes));
  }

  absl::Status Write(absl::string_view bytes) {
    written_ += bytes.size();
    return to_->Write(bytes);
  }

  OutputFile::Writer* const to_;
  server::FileSealer* const sealer_;
  std::string begin_;
  uint64_t size_ = 0;
  uint64_t written_ = 0;
  bool parted_ = false;
  server::PartedArchiveReader reader_;
  kv::BackupVerifier keys_;
  server::Sha256 digest_;
};

}  // namespace

int FetchArchive(CliSession& session, const std::string& target,
                 const OutputFile& file, server::FileSealer* sealer,
                 uint64_t* size) {
  const auto writer = file.Open();
  if (!writer.ok()) return session.Fail(writer.status());
  Fetch fetch(writer->get(), sealer);
  absl::Status status;
  const auto outcome =
      session.CallLeader({.method = "GET",
                          .target = target,
                          .timeout = kArchiveTimeout,
                          .take = [&](absl::string_view bytes) {
                            status = fetch.Take(bytes);
                            return status.ok();
                          }});
  if (outcome.error) return session.Fail(*outcome.error);
  if (status.ok()) status = fetch.Finish(outcome.digest);
  if (status.ok()) status = (*writer)->Finish();
  *size = fetch.written();
  return status.ok() ? 0 : session.Fail(status);
}

absl::Status WithFilePath(const std::string& path, const absl::Status& status) {
  return MakeError(CodeOf(status), absl::StrCat(path, ": ", status.message()));
}

}  // namespace jaco::cmd
