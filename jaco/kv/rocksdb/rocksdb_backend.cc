#include "jaco/kv/rocksdb/rocksdb_backend.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rocksdb/file_transfer.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_export.h"
#include "jaco/raft/types.h"

namespace jaco::kv {
namespace {

class DiskCopy final : public KvSnapshot {
 public:
  explicit DiskCopy(std::shared_ptr<StoreExport> rows)
      : rows_(std::move(rows)) {}

  raft::LogIndex applied() const override { return rows_->header().applied; }
  absl::StatusOr<std::string> Read(absl::string_view position) override {
    return rows_->Read(position);
  }
  std::string After(absl::string_view chunk) const override {
    return EndOfChunk(chunk);
  }

 private:
  const std::shared_ptr<StoreExport> rows_;
};

class DiskReceiver final : public KvSnapshotSink {
 public:
  explicit DiskReceiver(std::unique_ptr<StoreImport> rows)
      : rows_(std::move(rows)) {}

  std::string position() const override { return rows_->position(); }
  bool done() const override { return rows_->done(); }
  absl::Status Add(absl::string_view chunk) override {
    return rows_->Add(chunk);
  }

 private:
  const std::unique_ptr<StoreImport> rows_;
};

class RocksDbBackend final : public Backend {
 public:
  RocksDbBackend(env::FileSystem& fs, std::unique_ptr<RocksDbStore> rows)
      : fs_(fs), rows_(std::move(rows)) {}

  Store& rows() override { return *rows_; }
  bool HasRoom() const override { return rows_->HasRoom(); }
  bool HasInMemory(absl::Span<const absl::string_view> keys,
                   size_t bytes_max) override {
    return rows_->HasInMemory(keys, bytes_max);
  }
  absl::StatusOr<bool> LoadIndex(int64_t keys_max) override {
    return rows_->LoadIndex(keys_max);
  }
  void AllowSeparateValues() override { rows_->AllowSeparateValues(); }
  bool WantsFlush() const override { return rows_->WantsFlush(); }
  bool flushing() const override { return rows_->flushing(); }
  FlushJob BeginFlush() override {
    return
        [job = rows_->BeginFlush()](env::FileSystem&) mutable { return job(); };
  }
  void HurryFlush() override { rows_->HurryFlush(); }
  absl::Status EndFlush(absl::Status status) override {
    return rows_->EndFlush(std::move(status));
  }
  uint64_t bytes() const override { return rows_->bytes(); }
  uint64_t garbage_bytes() const override { return rows_->garbage_bytes(); }
  std::vector<storage::TableFile> TableFiles() const override {
    return rows_->TableFiles();
  }
  void Defragment() override { rows_->Defragment(); }
  bool NeedsMoreDefragmentSteps() const override {
    return rows_->NeedsMoreDefragmentSteps();
  }
  raft::LogIndex durable() const override { return rows_->durable(); }
  absl::StatusOr<std::shared_ptr<KvSnapshot>> Copy() override {
    return std::make_shared<DiskCopy>(rows_->BeginExport());
  }
  absl::StatusOr<std::shared_ptr<KvSnapshot>> CopyFiles() override {
    std::shared_ptr<KvSnapshot> files = rows_->ExportFiles(fs_);
    return files != nullptr ? std::move(files) : Copy();
  }

 private:
  env::FileSystem& fs_;
  const std::unique_ptr<RocksDbStore> rows_;
};

}  // namespace

BackendFactory RocksDbBackendFactory(const RocksDbStoreOptions& options) {
  BackendFactory format;
  format.open = [options](env::FileSystem& fs, const std::string& directory)
      -> absl::StatusOr<std::unique_ptr<Backend>> {
    auto rows = RocksDbStore::Open(fs, directory, options);
    if (!rows.ok()) return rows.status();
    return std::make_unique<RocksDbBackend>(fs, *std::move(rows));
  };
  format.receive = [options](env::FileSystem& fs, const std::string& directory)
      -> absl::StatusOr<std::unique_ptr<KvSnapshotSink>> {
    auto rows = StoreImport::Open(fs, directory, options.db);
    if (!rows.ok()) return rows.status();
    return std::make_unique<DiskReceiver>(*std::move(rows));
  };
  format.receive_files = [options](env::FileSystem& fs,
                                   const std::string& directory) {
    return ReceiveFiles(fs, directory, options.db);
  };
  format.check_before_open = &KvDatabase::CheckBeforeOpen;
  // Require space for two flushes, because new files are written before the
  // files that they replace are deleted.
  format.free_bytes_to_open =
      std::max(2 * uint64_t{options.flush_bytes}, options.free_bytes_to_open);
  format.memory = options.memory;
  return format;
}

}  // namespace jaco::kv
