#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_CHUNK_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_CHUNK_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {

struct ChunkRow {
  Family family;
  absl::string_view key;
  absl::string_view value;
};

// Builds one chunk of an exported store. A position consists of the column
// family and key of the preceding row. The empty position means the start of
// the store or, when passed as `end`, the end of the store.
class ChunkBuilder {
 public:
  ChunkBuilder(const Header& header, absl::string_view begin);

  void Add(const ChunkRow& row);
  size_t size() const { return rows_.size(); }
  // Returns the position after the last row added.
  const std::string& position() const { return position_; }
  std::string Finish(absl::string_view end) const;

 private:
  std::string head_;
  std::string rows_;
  std::string position_;
};

class ChunkReader {
 public:
  // Returns a reader, or nullopt if `chunk` is not valid output of
  // ChunkBuilder. `chunk` must outlive the reader.
  static std::optional<ChunkReader> Open(absl::string_view chunk);

  const Header& header() const { return header_; }
  absl::string_view begin() const { return begin_; }
  absl::string_view end() const { return end_; }

  // Returns the next row, or nullopt after the last row or at a corrupt row.
  // AtEnd() is false in the corrupt case.
  std::optional<ChunkRow> Next();
  bool AtEnd() const { return rows_.AtEnd(); }

 private:
  explicit ChunkReader(absl::string_view data) : rows_(data) {}

  ByteReader rows_;
  Header header_;
  absl::string_view begin_;
  absl::string_view end_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_CHUNK_H_
