#include "jaco/kv/store/memory_backend.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/rows_image.h"
#include "jaco/raft/types.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::kv {
namespace {

constexpr char kFile[] = "rows";

absl::Status Replace(env::FileSystem& fs, const std::string& directory,
                     absl::string_view image) {
  absl::Status status = storage::MakeDirectory(fs, directory);
  return status.ok() ? storage::ReplaceFile(fs, directory, kFile, image)
                     : status;
}

// One piece of an encoded store: the size of the whole image, the offset of
// this piece in the image, and the bytes of the piece.
struct Chunk {
  uint64_t size = 0;
  uint64_t offset = 0;
  absl::string_view bytes;
};

constexpr size_t kChunkBytes = size_t{64} << 10;

std::string EncodeChunk(const Chunk& chunk) {
  std::string bytes;
  AppendLittleEndian(chunk.size, &bytes);
  AppendLittleEndian(chunk.offset, &bytes);
  return absl::StrCat(bytes, chunk.bytes);
}

std::optional<Chunk> DecodeChunk(absl::string_view bytes) {
  constexpr size_t kHead = 2 * sizeof(uint64_t);
  if (bytes.size() < kHead) return std::nullopt;
  return Chunk{
      .size = LoadLittleEndian<uint64_t>(bytes.data()),
      .offset = LoadLittleEndian<uint64_t>(bytes.data() + sizeof(uint64_t)),
      .bytes = bytes.substr(kHead)};
}

class ImageCopy final : public KvSnapshot {
 public:
  ImageCopy(raft::LogIndex applied, std::string image)
      : applied_(applied), image_(std::move(image)) {}

  raft::LogIndex applied() const override { return applied_; }

  absl::StatusOr<std::string> Read(absl::string_view position) override {
    uint64_t offset = 0;
    if ((!position.empty() && !absl::SimpleAtoi(position, &offset)) ||
        offset >= image_.size()) {
      return absl::InvalidArgumentError("invalid snapshot position");
    }
    return EncodeChunk(
        {.size = image_.size(),
         .offset = offset,
         .bytes = absl::string_view(image_).substr(offset, kChunkBytes)});
  }

  std::string After(absl::string_view bytes) const override {
    const std::optional<Chunk> chunk = DecodeChunk(bytes);
    JACO_CHECK(chunk.has_value());
    const uint64_t end = chunk->offset + chunk->bytes.size();
    return end < image_.size() ? absl::StrCat(end) : "";
  }

 private:
  const raft::LogIndex applied_;
  const std::string image_;
};

class ImageReceiver final : public KvSnapshotSink {
 public:
  ImageReceiver(env::FileSystem& fs, std::string directory)
      : fs_(fs), directory_(std::move(directory)) {}

  std::string position() const override {
    return image_.empty() ? "" : absl::StrCat(image_.size());
  }
  bool done() const override { return done_; }

  absl::Status Add(absl::string_view bytes) override {
    const std::optional<Chunk> chunk = DecodeChunk(bytes);
    const bool fits = chunk.has_value() && chunk->offset == image_.size() &&
                      (image_.empty() || chunk->size == size_) &&
                      chunk->bytes.size() <= chunk->size - chunk->offset;
    if (!fits)
      return absl::InvalidArgumentError("the snapshot chunk is out of order");
    size_ = chunk->size;
    absl::StrAppend(&image_, chunk->bytes);
    if (image_.size() < size_) return absl::OkStatus();
    if (!DecodeRows(image_).ok()) {
      return absl::InvalidArgumentError("the snapshot is corrupt");
    }
    absl::Status status = Replace(fs_, directory_, image_);
    done_ = status.ok();
    return status;
  }

 private:
  env::FileSystem& fs_;
  const std::string directory_;
  uint64_t size_ = 0;
  std::string image_;
  bool done_ = false;
};

class MemoryBackend final : public Backend {
 public:
  MemoryBackend(std::string directory, uint64_t flush_entries,
                std::unique_ptr<MemoryStore> rows)
      : directory_(std::move(directory)),
        flush_entries_(flush_entries),
        rows_(std::move(rows)),
        durable_(rows_->applied()) {}

  Store& rows() override { return *rows_; }
  bool HasRoom() const override { return true; }
  bool HasInMemory(absl::Span<const absl::string_view> keys,
                   size_t bytes_max) override {
    size_t bytes = 0;
    for (const absl::string_view key : keys) {
      bytes += rows_->Get(key)->value_or(Row()).value.size();
      if (bytes > bytes_max) return false;
    }
    return true;
  }
  bool WantsFlush() const override {
    return !flushing() && rows_->applied() - durable_ >= flush_entries_;
  }
  bool flushing() const override { return flushing_.has_value(); }

  FlushJob BeginFlush() override {
    JACO_CHECK(!flushing());
    flushing_ = rows_->applied();
    return [directory = directory_,
            image = EncodeRows(*rows_)](env::FileSystem& fs) {
      return image.ok() ? Replace(fs, directory, *image) : image.status();
    };
  }
  absl::Status EndFlush(absl::Status status) override {
    JACO_CHECK(flushing());
    if (!status.ok()) return status;
    durable_ = *std::exchange(flushing_, std::nullopt);
    return status;
  }

  // Leaves out the rows that the compacted revision has replaced. Only a later
  // revision can free them, which a full store would not allow.
  uint64_t bytes() const override {
    const Revision oldest = rows_->compacted();
    if (oldest != std::exchange(counted_revision_, oldest)) {
      replaced_bytes_ = 0;
      const auto count = [&](Revision revision, const Change& change) {
        if (revision == oldest && change.before.has_value())
          replaced_bytes_ += change.key.size() + change.before->value.size();
        return revision == oldest;
      };
      JACO_CHECK(rows_->Replay(oldest, count).ok());
    }
    return rows_->bytes() - replaced_bytes_;
  }
  void Defragment() override {}
  raft::LogIndex durable() const override { return durable_; }

  absl::StatusOr<std::shared_ptr<KvSnapshot>> Copy() override {
    JACO_CHECK(!flushing());
    // The snapshot may be newer than the file on disk, which is harmless.
    absl::StatusOr<std::string> image = EncodeRows(*rows_);
    if (!image.ok()) return image.status();
    return std::make_shared<ImageCopy>(rows_->applied(), *std::move(image));
  }

 private:
  const std::string directory_;
  const uint64_t flush_entries_;
  const std::unique_ptr<MemoryStore> rows_;
  raft::LogIndex durable_;
  // The index that the running flush will make durable.
  std::optional<raft::LogIndex> flushing_;
  mutable Revision counted_revision_ = 0;
  mutable uint64_t replaced_bytes_ = 0;
};

absl::StatusOr<std::unique_ptr<Backend>> Open(env::FileSystem& fs,
                                              const std::string& directory,
                                              uint64_t flush_entries) {
  auto rows = std::make_unique<MemoryStore>();
  const absl::StatusOr<bool> exists = fs.Exists(directory);
  if (!exists.ok()) return exists.status();
  if (*exists) {
    const auto image = storage::ReadReplaced(fs, directory, kFile);
    if (!image.ok()) return image.status();
    if (image->has_value()) {
      auto decoded = DecodeRows(**image);
      if (!decoded.ok()) return decoded.status();
      rows = *std::move(decoded);
    }
  }
  return std::make_unique<MemoryBackend>(directory, flush_entries,
                                         std::move(rows));
}

}  // namespace

BackendFactory MemoryBackendFactory(uint64_t flush_entries) {
  return {
      .open =
          [flush_entries](env::FileSystem& fs, const std::string& directory) {
            return Open(fs, directory, flush_entries);
          },
      .receive = [](env::FileSystem& fs, const std::string& directory)
          -> absl::StatusOr<std::unique_ptr<KvSnapshotSink>> {
        return std::make_unique<ImageReceiver>(fs, directory);
      }};
}

}  // namespace jaco::kv
