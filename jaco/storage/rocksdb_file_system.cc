#include "jaco/storage/rocksdb_file_system.h"

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/io_status.h>
#include <rocksdb/slice.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/env/file_system.h"
#include "jaco/storage/append_mark.h"
#include "jaco/storage/block_checksums.h"
#include "jaco/storage/rocksdb_status.h"
#include "jaco/storage/rocksdb_table_check.h"

namespace jaco::storage {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

absl::string_view BytesOf(const Slice& slice) {
  return absl::string_view(slice.data(), slice.size());
}

// RocksDB writes some directories with a slash at the end.
absl::string_view WithoutSlash(absl::string_view path) {
  if (path.size() > 1) absl::ConsumeSuffix(&path, "/");
  return path;
}

bool IsOfKind(absl::string_view path, absl::string_view kind) {
  return absl::StartsWith(path.substr(path.rfind('/') + 1), kind);
}

// The key store gives a table file the second suffix until it is ingested.
bool IsTablePath(absl::string_view path) {
  return absl::EndsWith(path, ".sst") || absl::EndsWith(path, ".new");
}

constexpr absl::string_view kManifest = "MANIFEST-";

class SequentialFile final : public rocksdb::FSSequentialFile {
 public:
  SequentialFile(std::unique_ptr<env::File> file, std::optional<uint64_t> end)
      : file_(std::move(file)), end_(end) {}

  IOStatus Read(size_t size, const IOOptions&, Slice* result, char* scratch,
                IODebugContext*) override {
    if (end_.has_value())
      size = std::min<uint64_t>(size, *end_ - std::min(offset_, *end_));
    const absl::StatusOr<size_t> got = file_->ReadAt(offset_, size, scratch);
    *result = Slice(scratch, got.value_or(0));
    offset_ += got.value_or(0);
    return ToRocksDb(got.status());
  }

  IOStatus Skip(uint64_t size) override {
    offset_ += size;
    return IOStatus::OK();
  }

 private:
  std::unique_ptr<env::File> file_;
  const std::optional<uint64_t> end_;
  uint64_t offset_ = 0;
};

// Reads fail with the error that opening the file gave: RocksDB hands that on,
// but replaces some errors of opening by its own guess.
class RandomAccessFile final : public rocksdb::FSRandomAccessFile {
 public:
  // `size_min` is the size that the file is known to have had.
  RandomAccessFile(absl::StatusOr<std::unique_ptr<env::File>> file,
                   std::string path, uint64_t size_min,
                   BlockChecksums checksums)
      : file_(std::move(file)),
        path_(std::move(path)),
        size_min_(size_min),
        checksums_(std::move(checksums)) {}

  IOStatus Read(uint64_t offset, size_t size, const IOOptions&, Slice* result,
                char* scratch, IODebugContext*) const override {
    *result = Slice();
    if (!file_.ok()) return ToRocksDb(file_.status());
    const absl::StatusOr<size_t> got = (*file_)->ReadAt(offset, size, scratch);
    // RocksDB's readahead would abort after such a short read.
    if (got.ok() && *got < size && offset + *got < size_min_) {
      return IOStatus::Corruption(path_, "truncated since it was opened");
    }
    checksums_.InvalidateMismatches(offset, {scratch, got.value_or(0)});
    *result = Slice(scratch, got.value_or(0));
    return ToRocksDb(got.status());
  }

 private:
  absl::StatusOr<std::unique_ptr<env::File>> file_;
  const std::string path_;
  const uint64_t size_min_;
  const BlockChecksums checksums_;
};

class WritableFile : public rocksdb::FSWritableFile {
 public:
  explicit WritableFile(std::unique_ptr<env::File> file)
      : file_(std::move(file)) {}

  using FSWritableFile::Append;
  IOStatus Append(const Slice& data, const IOOptions&,
                  IODebugContext*) override {
    const absl::Status status = file_->WriteAt(size_, BytesOf(data));
    if (status.ok()) size_ += data.size();
    return ToRocksDb(status);
  }
  IOStatus Truncate(uint64_t size, const IOOptions&, IODebugContext*) override {
    const absl::Status status = file_->Truncate(size);
    if (status.ok()) size_ = size;
    return ToRocksDb(status);
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override {
    return IOStatus::OK();
  }
  // Nothing is buffered here.
  IOStatus Flush(const IOOptions&, IODebugContext*) override {
    return IOStatus::OK();
  }
  IOStatus Sync(const IOOptions&, IODebugContext*) override {
    return ToRocksDb(file_->Sync());
  }
  uint64_t GetFileSize(const IOOptions&, IODebugContext*) override {
    return size_;
  }

 private:
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0;
};

class Manifest final : public WritableFile {
 public:
  Manifest(std::unique_ptr<env::File> file, AppendMark mark,
           std::atomic<bool>* in_doubt)
      : WritableFile(std::move(file)),
        mark_(std::move(mark)),
        in_doubt_(in_doubt) {}

  using WritableFile::Append;
  IOStatus Append(const Slice& data, const IOOptions& options,
                  IODebugContext* context) override {
    // Nothing names a manifest before its first sync.
    if (synced_ > 0 && !is_marked_) {
      const absl::Status set = mark_.Set(synced_);
      if (!set.ok()) return ToRocksDb(set);
      is_marked_ = true;
    }
    return WritableFile::Append(data, options, context);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* context) override {
    IOStatus status = WritableFile::Sync(options, context);
    if (status.ok() && is_marked_) status = ToRocksDb(mark_.Remove(synced_));
    if (!status.ok()) {
      *in_doubt_ = true;
      return status;
    }
    is_marked_ = false;
    synced_ = GetFileSize(options, context);
    return status;
  }

 private:
  const AppendMark mark_;
  std::atomic<bool>* const in_doubt_;
  uint64_t synced_ = 0;
  bool is_marked_ = false;
};

class Directory final : public rocksdb::FSDirectory {
 public:
  Directory(env::FileSystem& fs, std::string path)
      : fs_(fs), path_(std::move(path)) {}

  IOStatus Fsync(const IOOptions&, IODebugContext*) override {
    return ToRocksDb(fs_.SyncDirectory(path_));
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override {
    return IOStatus::OK();
  }

 private:
  env::FileSystem& fs_;
  const std::string path_;
};

class Lock final : public rocksdb::FileLock {
 public:
  explicit Lock(std::unique_ptr<env::FileLock> held) : held_(std::move(held)) {}

 private:
  std::unique_ptr<env::FileLock> held_;
};

class FileSystem final : public rocksdb::FileSystem {
 public:
  explicit FileSystem(env::FileSystem& fs) : fs_(fs) {}

  const char* Name() const override { return "JacoFileSystem"; }

  IOStatus NewSequentialFile(const std::string& path, const FileOptions&,
                             std::unique_ptr<rocksdb::FSSequentialFile>* result,
                             IODebugContext*) override {
    absl::StatusOr<std::optional<uint64_t>> end = std::nullopt;
    if (IsOfKind(path, kManifest)) end = AppendMark(fs_, path).Find();
    if (!end.ok()) return ToRocksDb(end.status());
    return OpenAs<SequentialFile>(path, env::OpenMode::kRead, result, *end);
  }
  IOStatus NewRandomAccessFile(
      const std::string& path, const FileOptions&,
      std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
      IODebugContext*) override {
    auto file = fs_.Open(path, env::OpenMode::kRead);
    result->reset();
    if (absl::IsNotFound(file.status())) return ToRocksDb(file.status());
    absl::StatusOr<uint64_t> size = uint64_t{0};
    BlockChecksums checksums;
    if (file.ok() && IsTablePath(path)) {
      size = (*file)->Size();
      const absl::StatusOr<std::string> properties =
          size.ok() ? ReadPropertiesBlock(**file, *size) : size.status();
      if (!properties.ok()) {
        file = properties.status();
      } else if (properties->empty()) {
        return IOStatus::Corruption(path, "invalid footer or properties block");
      } else {
        checksums = BlockChecksums(*properties);
      }
    }
    *result = std::make_unique<RandomAccessFile>(
        std::move(file), path, size.value_or(0), std::move(checksums));
    return IOStatus::OK();
  }
  IOStatus NewWritableFile(const std::string& path, const FileOptions&,
                           std::unique_ptr<rocksdb::FSWritableFile>* result,
                           IODebugContext*) override {
    // RocksDB does without the file of its options, which nobody reads. To
    // write and verify it takes three quarters of the time to open a small
    // store.
    if (IsOfKind(path, "OPTIONS-")) {
      return IOStatus::NotSupported(path);
    }
    if (IsOfKind(path, kManifest)) {
      const AppendMark mark(fs_, path);
      const absl::Status cleared = mark.Clear();
      if (!cleared.ok()) return ToRocksDb(cleared);
      return OpenAs<Manifest>(path, env::OpenMode::kCreateTruncate, result,
                              mark, &manifest_in_doubt_);
    }
    return OpenAs<WritableFile>(path, env::OpenMode::kCreateTruncate, result);
  }
  IOStatus NewDirectory(const std::string& path, const IOOptions&,
                        std::unique_ptr<rocksdb::FSDirectory>* result,
                        IODebugContext*) override {
    *result = std::make_unique<Directory>(fs_, std::string(WithoutSlash(path)));
    return IOStatus::OK();
  }

  IOStatus FileExists(const std::string& path, const IOOptions&,
                      IODebugContext*) override {
    const absl::StatusOr<bool> exists = fs_.Exists(WithoutSlash(path));
    if (!exists.ok()) return ToRocksDb(exists.status());
    return *exists ? IOStatus::OK() : IOStatus::NotFound(path);
  }
  IOStatus GetChildren(const std::string& path, const IOOptions&,
                       std::vector<std::string>* result,
                       IODebugContext*) override {
    absl::StatusOr<std::vector<std::string>> names =
        fs_.List(WithoutSlash(path));
    if (!names.ok()) return ToRocksDb(names.status());
    *result = *std::move(names);
    return IOStatus::OK();
  }
  IOStatus IsDirectory(const std::string& path, const IOOptions&,
                       bool* is_directory, IODebugContext*) override {
    *is_directory = fs_.List(WithoutSlash(path)).ok();
    return IOStatus::OK();
  }
  IOStatus DeleteFile(const std::string& path, const IOOptions&,
                      IODebugContext*) override {
    // RocksDB removes the tables that it was given when it fails to record
    // them. The next opening sees whether the record has lasted, and clears up.
    if (manifest_in_doubt_ && absl::EndsWith(path, ".sst")) {
      return IOStatus::IOError(path,
                               "the manifest may still refer to this file");
    }
    const absl::Status removed = fs_.Remove(path);
    if (!removed.ok() || !IsOfKind(path, kManifest)) return ToRocksDb(removed);
    return ToRocksDb(AppendMark(fs_, path).Clear());
  }
  IOStatus RenameFile(const std::string& from, const std::string& to,
                      const IOOptions&, IODebugContext*) override {
    return ToRocksDb(fs_.Rename(from, to));
  }
  // RocksDB links only the table files that it is given, and removes their
  // first name afterwards if it is still there.
  IOStatus LinkFile(const std::string& from, const std::string& to,
                    const IOOptions&, IODebugContext*) override {
    return ToRocksDb(fs_.Rename(from, to));
  }
  IOStatus CreateDir(const std::string& path, const IOOptions&,
                     IODebugContext*) override {
    return ToRocksDb(fs_.CreateDirectory(WithoutSlash(path)));
  }
  IOStatus CreateDirIfMissing(const std::string& path, const IOOptions&,
                              IODebugContext*) override {
    return ToRocksDb(fs_.CreateDirectory(WithoutSlash(path)));
  }
  IOStatus DeleteDir(const std::string& path, const IOOptions&,
                     IODebugContext*) override {
    return ToRocksDb(fs_.RemoveDirectory(WithoutSlash(path)));
  }
  IOStatus GetFileSize(const std::string& path, const IOOptions&,
                       uint64_t* size, IODebugContext*) override {
    const absl::StatusOr<uint64_t> found = fs_.FileSize(path);
    *size = found.value_or(0);
    return ToRocksDb(found.status());
  }
  IOStatus GetFileModificationTime(const std::string&, const IOOptions&,
                                   uint64_t* time, IODebugContext*) override {
    *time = 0;
    return IOStatus::OK();
  }

  IOStatus LockFile(const std::string& path, const IOOptions&,
                    rocksdb::FileLock** lock, IODebugContext*) override {
    absl::StatusOr<std::unique_ptr<env::FileLock>> held = fs_.Lock(path);
    *lock = held.ok() ? new Lock(*std::move(held)) : nullptr;
    return ToRocksDb(held.status());
  }
  IOStatus UnlockFile(rocksdb::FileLock* lock, const IOOptions&,
                      IODebugContext*) override {
    delete lock;
    return IOStatus::OK();
  }

  IOStatus GetAbsolutePath(const std::string& path, const IOOptions&,
                           std::string* result, IODebugContext*) override {
    *result = path;
    return IOStatus::OK();
  }
  IOStatus GetTestDirectory(const IOOptions&, std::string*,
                            IODebugContext*) override {
    return IOStatus::NotSupported("test directory");
  }
  IOStatus NewLogger(const std::string&, const IOOptions&,
                     std::shared_ptr<rocksdb::Logger>*,
                     IODebugContext*) override {
    return IOStatus::NotSupported("logger");
  }

 private:
  template <typename Ours, typename Theirs, typename... More>
  IOStatus OpenAs(const std::string& path, env::OpenMode mode,
                  std::unique_ptr<Theirs>* result, const More&... more) {
    absl::StatusOr<std::unique_ptr<env::File>> file = fs_.Open(path, mode);
    if (!file.ok()) {
      result->reset();
      return ToRocksDb(file.status());
    }
    *result = std::make_unique<Ours>(*std::move(file), more...);
    return IOStatus::OK();
  }

  env::FileSystem& fs_;
  std::atomic<bool> manifest_in_doubt_ = false;  // a sync of it has failed
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> NewRocksDbFileSystem(env::FileSystem& fs) {
  return std::make_shared<FileSystem>(fs);
}

}  // namespace jaco::storage
