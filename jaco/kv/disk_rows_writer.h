// Two ways for sorted rows into RocksDB. Both end in table files.

#ifndef JACO_KV_DISK_ROWS_WRITER_H_
#define JACO_KV_DISK_ROWS_WRITER_H_

#include <memory>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/disk_rows_db.h"

namespace jaco::kv {

// One at a time for a RowsDb, which outlives it. The keys of a family ascend.
// After an error it does nothing more.
class RowsWriter {
 public:
  virtual ~RowsWriter() = default;

  virtual void Put(Family family, absl::string_view key,
                   absl::string_view value) = 0;
  virtual void Delete(Family family, absl::string_view key) = 0;
  // Makes all rows durable, at once; the last call unless it fails. Errors: the
  // first one of any call.
  virtual absl::Status Commit() = 0;
};

// Writes through the memtables.
std::unique_ptr<RowsWriter> NewBatchWriter(RowsDb& db);

// Writes the files itself and gives them to RocksDB, which takes less than half
// the time, and some syncs more. Removes the files that a crash has left of an
// earlier one.
std::unique_ptr<RowsWriter> NewTableWriter(RowsDb& db);

}  // namespace jaco::kv

#endif  // JACO_KV_DISK_ROWS_WRITER_H_
