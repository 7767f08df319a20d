// Reads a bbolt database that may be corrupt. All functions return data_loss
// for corruption, and propagate file errors.

#ifndef JACO_KV_ETCD_SNAPSHOT_BOLT_READER_H_
#define JACO_KV_ETCD_SNAPSHOT_BOLT_READER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/bolt_format.h"

namespace jaco::kv::bolt {

// Returns true if `begin`, the start of a file, has bbolt's magic number.
bool HasMagic(absl::string_view begin);

// Returns `size` bytes of `file`, or data_loss if the file ends before them.
absl::StatusOr<std::string> ReadExactly(env::File& file, uint64_t offset,
                                        size_t size);

// Returns a data_loss error that says that the snapshot is corrupt.
absl::Status CorruptionError(absl::string_view detail);

struct Meta {
  uint32_t page_bytes = 0;
  PageId root = 0;  // The tree that lists the buckets.
  uint64_t pages = 0;
  uint64_t transaction = 0;

  friend bool operator==(const Meta&, const Meta&) = default;
};

// Returns the newer meta record, after checking that the file has all of its
// pages. Returns validation_failed if the file is not a bbolt database.
absl::StatusOr<Meta> ReadMeta(env::File& file);

// The location of a tree.
struct Bucket {
  PageId root = 0;
  std::string inline_page;  // The only leaf, if `root` is 0.
};

// Returns the top-level buckets by name.
absl::StatusOr<std::map<std::string, Bucket>> ReadBuckets(env::File& file,
                                                          const Meta& meta);

// Iterates over a bucket in key order, with one page per level in memory.
class Cursor {
 public:
  // `file` must outlive the cursor.
  Cursor(env::File* file, const Meta& meta, Bucket bucket)
      : file_(file), meta_(meta), bucket_(std::move(bucket)) {}

  // Moves to the next element. Returns false after the last one.
  absl::StatusOr<bool> Next();

  // These describe the current element, until the next call of `Next`.
  const std::string& key() const { return key_; }
  absl::string_view value() const { return value_; }
  bool is_bucket() const { return is_bucket_; }

 private:
  struct Page {
    PageId id = 0;
    std::string bytes;
    bool is_leaf = false;
    size_t count = 0;
    size_t next = 0;
    uint64_t data_end = 0;  // Where the data of the previous element ends.
  };

  absl::Status Descend(PageId id);
  absl::Status Push(PageId id, std::string bytes);
  absl::Status ReadLeafElement(Page& page, size_t offset);

  env::File* const file_;
  const Meta meta_;
  const Bucket bucket_;
  bool started_ = false;
  std::vector<Page> path_;
  uint64_t pages_read_ = 0;
  std::string key_;
  absl::string_view value_;
  bool is_bucket_ = false;
};

}  // namespace jaco::kv::bolt

#endif  // JACO_KV_ETCD_SNAPSHOT_BOLT_READER_H_
