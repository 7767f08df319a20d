#include "jaco/ops/schedule/backup_file.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/secret_text.h"
#include "jaco/base/unicode.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

constexpr size_t kBackupChunkBytes = size_t{1} << 20;
// One large sync could delay those of the Raft log on the same disk.
constexpr uint64_t kBackupSyncBytes = uint64_t{8} << 20;
constexpr size_t kPassphraseCharactersMin = 8;
constexpr size_t kPassphraseBytesMax = 1024;

}  // namespace

absl::StatusOr<std::string> ReadBackupPassphrase(env::FileSystem& fs,
                                                 const std::string& path) {
  const auto bytes = storage::ReadFile(fs, path);
  if (!bytes.ok()) {
    return MakeError(
        CodeOf(bytes.status()),
        absl::StrCat("backup_passphrase_file: ", bytes.status().message()));
  }
  auto text = cmd::CleanSecret(*bytes);
  if (text.ok() && bytes->size() <= kPassphraseBytesMax &&
      CountCharacters(*text) >= kPassphraseCharactersMin) {
    return text;
  }
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("backup_passphrase_file: ", path,
                   " must contain text of at least ", kPassphraseCharactersMin,
                   " characters and at most ", kPassphraseBytesMax,
                   " bytes; generate it with `openssl rand -hex 32`"));
}

absl::Status BackupFile::Create(env::FileSystem& fs, const std::string& path,
                                const std::string& passphrase,
                                env::Entropy& entropy,
                                const PassphraseCost& cost) {
  auto file = fs.Open(path, env::OpenMode::kCreate);
  if (!file.ok()) return file.status();
  file_ = *std::move(file);
  if (absl::Status space = check_space_(0); !space.ok()) return space;
  auto sealer =
      FileSealer::Begin(entropy, passphrase, /*passphrase=*/true, cost);
  if (!sealer.ok()) return sealer.status();
  sealer_ = *std::move(sealer);
  passphrase_ = passphrase;
  return absl::OkStatus();
}

absl::Status BackupFile::Append(absl::string_view bytes) {
  absl::Status status;
  for (size_t at = 0; status.ok() && at < bytes.size();
       at += kBackupChunkBytes) {
    status = Write(sealer_->Add(bytes.substr(at, kBackupChunkBytes)));
  }
  return status;
}

absl::Status BackupFile::Write(absl::string_view sealed) {
  absl::Status status = check_space_(sealed.size());
  if (status.ok()) status = file_->WriteAt(size_, sealed);
  size_ += sealed.size();
  if (!status.ok() || size_ - synced_ < kBackupSyncBytes) return status;
  synced_ = size_;
  return file_->Sync();
}

absl::Status BackupFile::Finish() {
  const absl::Status status = Write(sealer_->Finish());
  return status.ok() ? file_->Sync() : status;
}

absl::StatusOr<std::string> BackupFile::Read(size_t size) {
  std::string bytes(size, '\0');
  const auto got = file_->ReadAt(read_, size, bytes.data());
  if (!got.ok()) return got.status();
  read_ += *got;
  bytes.resize(*got);
  return bytes;
}

absl::Status BackupFile::VerifyNext() {
  const auto sealed = Read(opener_ ? kBackupChunkBytes : kSealedHeadBytes);
  if (!sealed.ok()) return sealed.status();
  if (opener_ == nullptr) {
    auto opener = FileOpener::Begin(*sealed, passphrase_);
    if (!opener.ok()) return opener.status();
    opener_ = *std::move(opener);
    return absl::OkStatus();
  }
  const auto plain =
      sealed->empty() ? opener_->Finish() : opener_->Add(*sealed);
  absl::Status status = plain.ok() ? VerifyArchive(*plain) : plain.status();
  if (!status.ok() || !sealed->empty()) return status;
  status = is_parted_ ? parts_.Finish() : DecodeBackup(whole_).status();
  verified_ = status.ok();
  return status;
}

absl::Status BackupFile::VerifyArchive(absl::string_view bytes) {
  absl::StrAppend(&whole_, bytes);
  is_parted_ = is_parted_ || IsPartedArchive(whole_);
  if (!is_parted_) return absl::OkStatus();
  return parts_.Add(std::exchange(whole_, ""), [this](absl::string_view part) {
    return parts_.parts() == 1 ? DecodeBackup(part).status() : keys_.Add(part);
  });
}

}  // namespace jaco::server
