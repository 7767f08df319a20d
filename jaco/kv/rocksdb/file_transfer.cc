#include "jaco/kv/rocksdb/file_transfer.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/endian.h"
#include "jaco/base/rare.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/kv/rocksdb/rocksdb_store_export.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/file_scrub.h"

namespace jaco::kv {
namespace {

constexpr absl::string_view kManifestPrefix = "MANIFEST-";
// Each file of a snapshot takes a file descriptor.
constexpr size_t kSentFilesMax = 2048;

bool IsTableOrManifest(absl::string_view name) {
  constexpr size_t kDigitsMax = 20;
  return (absl::ConsumeSuffix(&name, ".sst") ||
          absl::ConsumePrefix(&name, kManifestPrefix)) &&
         !name.empty() && name.size() <= kDigitsMax &&
         std::ranges::all_of(name, absl::ascii_isdigit);
}

struct SentFile {
  std::string name;
  std::unique_ptr<env::File> file;
  uint64_t size = 0;
};

class FileSnapshot final : public KvSnapshot {
 public:
  FileSnapshot(const Header& header, std::vector<SentFile> files,
               size_t chunk_bytes)
      : header_(header), files_(std::move(files)), chunk_bytes_(chunk_bytes) {}

  raft::LogIndex applied() const override { return header_.applied; }
  bool has_files() const override { return true; }
  std::string After(absl::string_view chunk) const override {
    return EndOfChunk(chunk);
  }

  absl::StatusOr<std::string> Read(absl::string_view position) override {
    ByteReader reader(position);
    const uint64_t number = position.empty() ? 0 : reader.Read<uint64_t>();
    const auto [file, offset] = FindChunk(number);
    if (!reader.AtEnd() || file == nullptr) {
      return absl::InvalidArgumentError("invalid export position");
    }
    piece_.resize(std::min<uint64_t>(chunk_bytes_, file->size - offset));
    if (file->file->ReadAt(offset, piece_.size(), piece_.data()).value_or(0) !=
        piece_.size()) {
      return absl::InvalidArgumentError(
          absl::StrCat("cannot read ", file->name));
    }
    ChunkBuilder chunk(header_, position);
    chunk.Add({Family::kMeta, file->name, piece_});
    std::string next;
    if (FindChunk(number + 1).first != nullptr) {
      AppendLittleEndian(number + 1, &next);
    }
    return chunk.Finish(next);
  }

 private:
  // Returns the file and offset of a chunk. The file is null past the end.
  std::pair<const SentFile*, uint64_t> FindChunk(uint64_t number) const {
    for (const SentFile& file : files_) {
      const uint64_t chunks = (file.size + chunk_bytes_ - 1) / chunk_bytes_;
      if (number < chunks) return {&file, number * chunk_bytes_};
      number -= chunks;
    }
    return {nullptr, 0};
  }

  const Header header_;
  const std::vector<SentFile> files_;
  const size_t chunk_bytes_;
  std::string piece_;
};

class FileSink final : public KvSnapshotSink {
 public:
  FileSink(env::FileSystem& fs, std::string directory,
           const KvDatabaseOptions& options)
      : fs_(fs), directory_(std::move(directory)), options_(options) {}

  std::string position() const override { return position_; }
  bool done() const override { return done_; }

  absl::Status Add(absl::string_view chunk) override {
    std::optional<ChunkReader> reader = ChunkReader::Open(chunk);
    if (!reader.has_value() || done_ || reader->begin() != position_) {
      return absl::InvalidArgumentError("the import chunk is out of order");
    }
    const std::optional<ChunkRow> piece = reader->Next();
    if (!piece.has_value() || !reader->AtEnd() ||
        !IsTableOrManifest(piece->key)) {
      return absl::InvalidArgumentError("the chunk is not a piece of a file");
    }
    absl::Status status = Append(piece->key, piece->value);
    position_ = std::string(reader->end());
    if (!status.ok() || !position_.empty()) return status;
    // The manifest is the last file.
    status = Append("CURRENT", absl::StrCat(name_, "\n"));
    if (status.ok()) status = file_->Sync();
    if (status.ok()) status = fs_.SyncDirectory(directory_);
    if (status.ok()) status = AsVerdict(Verify(reader->header()));
    done_ = status.ok();
    return status;
  }

 private:
  static absl::Status AsVerdict(const absl::Status& verified) {
    if (verified.ok() || absl::IsResourceExhausted(verified)) return verified;
    return absl::InvalidArgumentError(
        absl::StrCat("the received files failed verification; the sender's "
                     "disk or this server's may be at fault: ",
                     verified.message()));
  }

  // Checks the blocks of a table file while the next chunks are on their way.
  // The final scan of the rows does not read all blocks.
  absl::Status FinishFile() {
    if (file_ == nullptr) return absl::OkStatus();
    const absl::Status synced = file_->Sync();
    if (!synced.ok() || !absl::EndsWith(name_, ".sst")) return synced;
    return AsVerdict(
        storage::ScrubTableFile(fs_, absl::StrCat(directory_, "/", name_)));
  }

  // Finishes the previous file if `name` is a new one.
  absl::Status Append(absl::string_view name, absl::string_view bytes) {
    if (name != name_) {
      if (absl::Status s = FinishFile(); !s.ok()) return s;
      auto file = fs_.Open(absl::StrCat(directory_, "/", name),
                           env::OpenMode::kCreateTruncate);
      if (!file.ok()) return file.status();
      file_ = *std::move(file);
      name_ = std::string(name);
      size_ = 0;
    }
    return file_->WriteAt(std::exchange(size_, size_ + bytes.size()), bytes);
  }

  absl::Status Verify(const Header& header) const {
    const auto opened = KvDatabase::Open(fs_, directory_, options_);
    if (!opened.ok()) return opened.status();
    KvDatabase& db = **opened;
    const absl::StatusOr<Header> found = db.ReadHeader();
    if (!found.ok()) return found.status();
    if (*found != header) return db.Damage("it is at another log index");
    // These checksums also cover the bytes that belong to no block.
    for (const storage::TableFile& table : db.TableFiles()) {
      if (table.checksum.empty()) continue;
      if (absl::Status s = storage::ScrubTableFile(fs_, table); !s.ok())
        return s;
    }
    ExportVerifier verifier;
    const absl::Status status = verifier.AddDatabase(header, db);
    return status.ok() ? verifier.Finish(header) : status;
  }

  env::FileSystem& fs_;
  const std::string directory_;
  const KvDatabaseOptions options_;
  std::string position_;
  bool done_ = false;
  // The file that is being received.
  std::string name_;
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0;
};

}  // namespace

std::shared_ptr<KvSnapshot> SendFiles(env::FileSystem& fs, KvDatabase& db,
                                      const Header& header) {
  std::vector<std::string> paths;
  // A compaction may append to the manifest at any time.
  uint64_t manifest_bytes = 0;
  if (db.bytes() < db.sizes().send_files_bytes ||
      !db.db()
           .GetLiveFiles(paths, &manifest_bytes, /*flush_memtable=*/false)
           .ok() ||
      paths.size() > kSentFilesMax) {
    return nullptr;
  }
  std::ranges::sort(paths);
  std::vector<SentFile> files;
  for (const std::string& path : paths) {
    const absl::string_view name = absl::StripPrefix(path, "/");
    if (!IsTableOrManifest(name)) continue;
    auto file = fs.Open(db.db().GetName() + path, env::OpenMode::kRead);
    if (!file.ok()) return nullptr;
    const absl::StatusOr<uint64_t> size =
        absl::StartsWith(name, kManifestPrefix) ? manifest_bytes
                                                : (*file)->Size();
    if (!size.ok()) return nullptr;
    files.push_back({std::string(name), *std::move(file), *size});
  }
  JACO_RARE("store: a snapshot is sent as files");
  return std::make_shared<FileSnapshot>(header, std::move(files),
                                        db.sizes().export_chunk_bytes);
}

absl::StatusOr<std::unique_ptr<KvSnapshotSink>> ReceiveFiles(
    env::FileSystem& fs, const std::string& directory,
    const KvDatabaseOptions& options) {
  const absl::Status status = storage::MakeDirectory(fs, directory);
  if (!status.ok()) return status;
  return std::make_unique<FileSink>(fs, directory, options);
}

}  // namespace jaco::kv
