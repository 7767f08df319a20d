#include "jaco/kv/rocksdb/rocksdb_store_writer.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/iterator.h>
#include <rocksdb/options.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/status.h>
#include <rocksdb/write_batch.h>

#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_slice.h"

namespace jaco::kv {
namespace {

// The size of each WriteBatch passed to RocksDB.
constexpr size_t kBatchBytes = size_t{256} << 10;

class BatchWriter final : public SortedRowWriter {
 public:
  explicit BatchWriter(KvDatabase& db) : db_(db) {}

  void Put(Family family, absl::string_view key,
           absl::string_view value) override {
    Check(batch_.Put(db_.handle(family), SliceOf(key), SliceOf(value)));
  }
  void Delete(Family family, absl::string_view key) override {
    Check(batch_.Delete(db_.handle(family), SliceOf(key)));
  }
  absl::Status Commit() override {
    if (status_.ok()) status_ = db_.Write(batch_);
    if (status_.ok()) status_ = db_.Flush();
    return status_;
  }

 private:
  void Check(const rocksdb::Status& status) {
    if (!status_.ok()) return;
    status_ = db_.Translate(status);
    if (status_.ok() && batch_.GetDataSize() >= kBatchBytes) {
      status_ = db_.Write(batch_);
    }
  }

  KvDatabase& db_;
  rocksdb::WriteBatch batch_;
  absl::Status status_;
};

// Reads the first and last key of a table file. RocksDB 7.8 does the same when
// it ingests a file but ignores read errors: it aborts or records a wrong key
// range. This function reports such errors, and leaves both blocks in the cache
// for RocksDB's own read.
rocksdb::Status ReadEnds(const rocksdb::Options& options,
                         const std::string& path) {
  rocksdb::SstFileReader file(options);
  rocksdb::Status opened = file.Open(path);
  if (!opened.ok()) return opened;
  const std::unique_ptr<rocksdb::Iterator> rows(
      file.NewIterator(rocksdb::ReadOptions()));
  rows->SeekToFirst();
  if (rows->status().ok()) rows->SeekToLast();
  return rows->status();
}

// Ingests `tables`, and ensures that the database's sequence number is not 0
// afterwards: compactions do not preserve rows for an export whose snapshot has
// sequence number 0. RocksDB assigns no sequence number to a file that overlaps
// no existing data, unless a snapshot is held. Only the first ingestion holds a
// snapshot, because files with a sequence number are rewritten later.
rocksdb::Status Ingest(
    rocksdb::DB& db,
    const std::vector<rocksdb::IngestExternalFileArg>& tables) {
  std::optional<rocksdb::ManagedSnapshot> snapshot;
  if (db.GetLatestSequenceNumber() == 0) snapshot.emplace(&db);
  return db.IngestExternalFiles(tables);
}

class TableWriter final : public SortedRowWriter {
 public:
  explicit TableWriter(KvDatabase& db) : db_(db) { RemoveFiles(); }
  ~TableWriter() override {
    files_ = {};
    RemoveFiles();
  }

  void Put(Family family, absl::string_view key,
           absl::string_view value) override;
  void Delete(Family family, absl::string_view key) override;
  absl::Status Commit() override;

 private:
  // The file system adapter recognizes a table file by this suffix.
  static constexpr char kSuffix[] = ".new";

  // Returns the file for `key`, creating it if needed, or nullptr after an
  // error.
  rocksdb::SstFileWriter* FileOf(Family family, absl::string_view key);
  void FinishFile(size_t family);
  void RemoveFiles();

  KvDatabase& db_;
  std::array<std::unique_ptr<rocksdb::SstFileWriter>, kStoredFamilies> files_;
  std::array<rocksdb::IngestExternalFileArg, kStoredFamilies> tables_;
  std::array<bool, kStoredFamilies> has_empty_key_ = {};
  rocksdb::Status status_;
};

void TableWriter::RemoveFiles() {
  rocksdb::Env& env = *db_.db().GetEnv();
  const std::string& directory = db_.db().GetName();
  std::vector<std::string> names;
  env.GetChildren(directory, &names).PermitUncheckedError();
  for (const std::string& name : names) {
    if (name.ends_with(kSuffix))
      env.DeleteFile(absl::StrCat(directory, "/", name)).PermitUncheckedError();
  }
}

// Given the checksum, RocksDB need not read the file again to ingest it.
// RocksDB 9.10 aborts if it is asked about a file that starts with the empty
// key, and wants the checksums of all of a family's files or of none.
void TableWriter::FinishFile(size_t family) {
  rocksdb::ExternalSstFileInfo file;
  status_ =
      std::exchange(files_[family], nullptr)
          ->Finish(has_empty_key_[family] ? nullptr : &file);  // Syncs it.
  if (has_empty_key_[family]) return;
  tables_[family].files_checksums.push_back(file.file_checksum);
  tables_[family].files_checksum_func_names.push_back(
      file.file_checksum_func_name);
}

// A layer can be much larger than usual. Its files must not be, because
// freeing the space of one takes room for a second copy.
rocksdb::SstFileWriter* TableWriter::FileOf(Family family,
                                            absl::string_view key) {
  const auto number = static_cast<size_t>(family);
  if (key.empty()) has_empty_key_[number] = true;
  std::unique_ptr<rocksdb::SstFileWriter>& file = files_[number];
  if (status_.ok() && file != nullptr &&
      file->FileSize() >= 2 * db_.sizes().file_bytes) {
    FinishFile(number);
  }
  if (status_.ok() && file == nullptr) {
    rocksdb::ColumnFamilyHandle* handle = db_.handle(family);
    const rocksdb::Options options = db_.db().GetOptions(handle);
    file = std::make_unique<rocksdb::SstFileWriter>(
        rocksdb::EnvOptions(options), options, handle,
        /*invalidate_page_cache=*/false, rocksdb::Env::IO_HIGH);
    std::vector<std::string>& paths = tables_[number].external_files;
    paths.push_back(absl::StrCat(db_.db().GetName(), "/", handle->GetName(),
                                 ".", paths.size(), kSuffix));
    status_ = file->Open(paths.back());
  }
  return status_.ok() ? file.get() : nullptr;
}

void TableWriter::Put(Family family, absl::string_view key,
                      absl::string_view value) {
  if (rocksdb::SstFileWriter* file = FileOf(family, key)) {
    status_ = file->Put(SliceOf(key), SliceOf(value));
  }
}

void TableWriter::Delete(Family family, absl::string_view key) {
  if (rocksdb::SstFileWriter* file = FileOf(family, key)) {
    status_ = file->Delete(SliceOf(key));
  }
}

absl::Status TableWriter::Commit() {
  std::vector<rocksdb::IngestExternalFileArg> tables;
  for (size_t family = 0; family < kStoredFamilies && status_.ok(); ++family) {
    if (files_[family] == nullptr) continue;
    FinishFile(family);
    rocksdb::IngestExternalFileArg& table =
        tables.emplace_back(std::move(tables_[family]));
    table.column_family = db_.handle(static_cast<Family>(family));
    table.options.verify_file_checksum = false;
    table.options.move_files = true;
    // Writing it would invalidate the checksum of the properties block.
    table.options.write_global_seqno = false;
  }
  for (const rocksdb::IngestExternalFileArg& table : tables) {
    for (const std::string& path : table.external_files) {
      if (status_.ok())
        status_ = ReadEnds(db_.db().GetOptions(table.column_family), path);
    }
  }
  if (status_.ok()) status_ = Ingest(db_.db(), tables);
  // The flush has nothing to write, but it runs any compactions that are due.
  return status_.ok() ? db_.Flush() : db_.Translate(status_);
}

}  // namespace

std::unique_ptr<SortedRowWriter> NewBatchWriter(KvDatabase& db) {
  return std::make_unique<BatchWriter>(db);
}

std::unique_ptr<SortedRowWriter> NewTableWriter(KvDatabase& db) {
  return std::make_unique<TableWriter>(db);
}

}  // namespace jaco::kv
