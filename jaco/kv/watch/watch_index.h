// An index that finds the watchers of a key among many watchers of single keys
// and key ranges.

#ifndef JACO_KV_WATCH_WATCH_INDEX_H_
#define JACO_KV_WATCH_WATCH_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Identifies a watcher. A hub assigns IDs in order of creation.
using WatcherId = uint64_t;

// `Find` takes time logarithmic in the number of distinct ranges, plus linear
// in the number of watchers found.
class WatchIndex {
 public:
  using Visit = absl::FunctionRef<void(WatcherId)>;

  WatchIndex();
  ~WatchIndex();
  WatchIndex(const WatchIndex&) = delete;
  WatchIndex& operator=(const WatchIndex&) = delete;

  // Adds a watcher. `range` must not be empty, and `id` must not be in the
  // index.
  void Add(const KeyRange& range, WatcherId id);
  // Removes a watcher. The arguments must match an earlier call to `Add`.
  void Remove(const KeyRange& range, WatcherId id);

  // Visits every watcher of `key`. The order is deterministic: it depends only
  // on earlier calls.
  void Find(absl::string_view key, Visit visit) const;

 private:
  using Watchers = absl::btree_set<WatcherId>;
  struct Node;
  using Tree = std::unique_ptr<Node>;

  static void Insert(Tree node, Tree& tree);
  static void Remove(const KeyRange& range, WatcherId id, Tree& tree);
  // Splits `tree` into the ranges that sort before `range` and all others.
  static void Split(Tree tree, const KeyRange& range, Tree& before,
                    Tree& after);
  // Returns the union of two trees. Every range in `before` must sort before
  // every range in `after`.
  static Tree Join(Tree before, Tree after);
  static void Find(const Node* tree, absl::string_view key, Visit visit);
  Node* Locate(const KeyRange& range) const;

  // Watchers of single keys.
  absl::btree_map<std::string, Watchers> keys_;
  // Watchers of ranges, in a treap: a search tree that is balanced by random
  // priorities. Each node records the largest range end in its subtree, so that
  // `Find` can skip subtrees that end before the key.
  Tree ranges_;
  uint64_t nodes_made_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_WATCH_WATCH_INDEX_H_
