#ifndef JACO_KV_ETCD_SNAPSHOT_BOLT_WRITER_H_
#define JACO_KV_ETCD_SNAPSHOT_BOLT_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/kv/etcd_snapshot/bolt_format.h"

namespace jaco::kv::bolt {

// Builds a bbolt database from sorted elements, with one page per level of the
// tree in memory. The file is the result of `Finish`, followed by all results
// of `TakePages`.
class Writer {
 public:
  static constexpr uint32_t kPageBytes = 4096;

  // Adds an element to the current bucket. Keys must ascend and not be empty.
  void Add(std::string key, std::string value);
  // Ends the current bucket, which may be empty, and gives it a unique name.
  void EndBucket(absl::string_view name);
  // Ends the database and returns its first pages. No bucket may be open.
  std::string Finish();

  // Returns the pages that were completed since the last call.
  std::string TakePages() { return std::exchange(pages_, {}); }
  size_t waiting_bytes() const { return pages_.size(); }

 private:
  struct Element {
    std::string key;
    std::string value;   // Only in a leaf.
    uint32_t flags = 0;  // Only in a leaf.
    PageId child = 0;    // Only in a branch.

    size_t bytes() const { return kElementBytes + key.size() + value.size(); }
  };
  struct Node {
    std::vector<Element> elements;
    size_t bytes = kPageHeaderBytes;
  };

  void Insert(size_t level, Element element);
  void MoveToParent(size_t level);
  PageId EndTree();
  PageId WriteNode(const Node& node, bool is_leaf);

  // The unfinished node of each level, starting with the leaf.
  std::deque<Node> levels_ = std::deque<Node>(1);
  std::map<std::string, PageId> buckets_;
  PageId next_page_ = kMetaPages + 1;  // The freelist follows the meta pages.
  std::string pages_;
};

}  // namespace jaco::kv::bolt

#endif  // JACO_KV_ETCD_SNAPSHOT_BOLT_WRITER_H_
