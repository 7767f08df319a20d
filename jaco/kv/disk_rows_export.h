// A whole store in chunks, while writes go on: for servers that lag too far
// behind the log, and for backups.
//
//   std::shared_ptr<RowsExport> source = rows.BeginExport();  // on the lane
//   auto target = RowsImport::Open(fs, directory, options);
//   while (!(*target)->done()) {  // each side on any thread
//     (*target)->Add(*source->Read((*target)->position()));
//   }
//
// docs/formats.md has the bytes of a chunk.

#ifndef JACO_KV_DISK_ROWS_EXPORT_H_
#define JACO_KV_DISK_ROWS_EXPORT_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/disk_rows_db.h"
#include "jaco/kv/disk_rows_format.h"
#include "jaco/kv/rows.h"

namespace rocksdb {
class Snapshot;
}  // namespace rocksdb

namespace jaco::kv {

class RowsWriter;

// A chunk is larger only when a single row is.
inline constexpr size_t kExportChunkBytes = size_t{1} << 20;

// The position behind `chunk`, which an export has made.
std::string EndOfChunk(absl::string_view chunk);

// Hands over the notes and the present keys of `chunk`, and gives the revision
// that they are of. nullopt: it is damaged; some may have been handed over.
std::optional<Revision> ReadChunk(
    absl::string_view chunk,
    absl::FunctionRef<void(absl::string_view name, absl::string_view value)>
        take_note,
    absl::FunctionRef<void(absl::string_view key, const Row& row)> take_row);

// One state of a store, which stays as it is while this lives. Compacted
// history takes up space until then. Any thread, one at a time.
class RowsExport {
 public:
  // `header` names the state that `db` is in.
  RowsExport(std::shared_ptr<RowsDb> db, const Header& header);
  ~RowsExport();

  RowsExport(const RowsExport&) = delete;
  RowsExport& operator=(const RowsExport&) = delete;

  const Header& header() const { return header_; }

  // The chunk that begins at `position`: "" or where an earlier one ended.
  // Errors: kInvalidArgument for another position, else those of reading.
  absl::StatusOr<std::string> Read(absl::string_view position) const;

 private:
  const std::shared_ptr<RowsDb> db_;
  const Header header_;
  const rocksdb::Snapshot* const snapshot_;
};

// Makes a store of such chunks. No other thread may use it meanwhile.
class RowsImport {
 public:
  // Begins in `directory`, which holds nothing, or goes on with what an import
  // there has made durable. Errors: as of RowsDb::Open, and kFailedPrecondition
  // when a whole store is there.
  static absl::StatusOr<std::unique_ptr<RowsImport>> Open(
      env::FileSystem& fs, const std::string& directory,
      const RowsDbOptions& options);
  ~RowsImport();

  // Where the next chunk has to begin. Unless that is "", it has to be of the
  // state that header() names; another needs an empty directory.
  const std::string& position() const { return position_; }
  const Header& header() const { return header_; }
  // The store is whole and durable: DiskRows may open it once this is gone.
  bool done() const { return done_; }

  // Errors: kInvalidArgument for a chunk that is damaged, of another state or
  // not the next one (after it, others may be tried); those of writing.
  absl::Status Add(absl::string_view chunk);

  // Makes everything so far durable. Add does so now and then, and at the end.
  absl::Status Save();

 private:
  explicit RowsImport(std::unique_ptr<RowsDb> db);
  absl::Status ReadProgress();

  const std::unique_ptr<RowsDb> db_;
  std::unique_ptr<RowsWriter> writer_;  // nullptr: all is saved
  // Rows of Family::kMeta wait for the progress, which comes before them.
  std::map<std::string, std::optional<std::string>> meta_;
  Header header_;
  std::string position_;
  size_t unsaved_bytes_ = 0;
  bool done_ = false;
};

}  // namespace jaco::kv

#endif  // JACO_KV_DISK_ROWS_EXPORT_H_
