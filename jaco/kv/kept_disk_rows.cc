#include "jaco/kv/kept_disk_rows.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/disk_rows_export.h"
#include "jaco/raft/types.h"

namespace jaco::kv {
namespace {

class DiskCopy final : public RowsCopy {
 public:
  explicit DiskCopy(std::shared_ptr<RowsExport> rows)
      : rows_(std::move(rows)) {}

  raft::LogIndex applied() const override { return rows_->header().applied; }
  absl::StatusOr<std::string> Read(absl::string_view position) override {
    return rows_->Read(position);
  }
  std::string After(absl::string_view chunk) const override {
    return EndOfChunk(chunk);
  }

 private:
  const std::shared_ptr<RowsExport> rows_;
};

class DiskReceiver final : public RowsReceiver {
 public:
  explicit DiskReceiver(std::unique_ptr<RowsImport> rows)
      : rows_(std::move(rows)) {}

  std::string position() const override { return rows_->position(); }
  bool done() const override { return rows_->done(); }
  absl::Status Add(absl::string_view chunk) override {
    return rows_->Add(chunk);
  }

 private:
  const std::unique_ptr<RowsImport> rows_;
};

class KeptDiskRows final : public KeptRows {
 public:
  explicit KeptDiskRows(std::unique_ptr<DiskRows> rows)
      : rows_(std::move(rows)) {}

  Rows& rows() override { return *rows_; }
  bool HasRoom() const override { return rows_->HasRoom(); }
  bool HasAtHand(absl::Span<const absl::string_view> keys,
                 size_t bytes_max) override {
    return rows_->HasAtHand(keys, bytes_max);
  }
  bool WantsFlush() const override { return rows_->WantsFlush(); }
  bool flushing() const override { return rows_->flushing(); }
  FlushJob BeginFlush() override {
    return
        [job = rows_->BeginFlush()](env::FileSystem&) mutable { return job(); };
  }
  absl::Status EndFlush(absl::Status status) override {
    return rows_->EndFlush(std::move(status));
  }
  uint64_t bytes() const override { return rows_->bytes(); }
  void TidyUp() override { rows_->TidyUp(); }
  raft::LogIndex durable() const override { return rows_->durable(); }
  absl::StatusOr<std::shared_ptr<RowsCopy>> Copy() override {
    return std::make_shared<DiskCopy>(rows_->BeginExport());
  }

 private:
  const std::unique_ptr<DiskRows> rows_;
};

}  // namespace

RowsFormat KeepOnDisk(const DiskRowsOptions& options) {
  RowsFormat format;
  format.open = [options](env::FileSystem& fs, const std::string& directory)
      -> absl::StatusOr<std::unique_ptr<KeptRows>> {
    auto rows = DiskRows::Open(fs, directory, options);
    if (!rows.ok()) return rows.status();
    return std::make_unique<KeptDiskRows>(*std::move(rows));
  };
  format.receive = [options](env::FileSystem& fs, const std::string& directory)
      -> absl::StatusOr<std::unique_ptr<RowsReceiver>> {
    auto rows = RowsImport::Open(fs, directory, options.db);
    if (!rows.ok()) return rows.status();
    return std::make_unique<DiskReceiver>(*std::move(rows));
  };
  // Files are written before those that they replace go.
  format.room_to_open = 2 * uint64_t{options.flush_bytes};
  return format;
}

}  // namespace jaco::kv
