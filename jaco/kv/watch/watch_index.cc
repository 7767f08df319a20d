#include "jaco/kv/watch/watch_index.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

using End = std::optional<std::string>;

// Returns true if `a` is less than `b`. nullopt (unbounded) is the greatest
// end.
bool EndsBefore(const End& a, const End& b) {
  return a.has_value() && (!b.has_value() || *a < *b);
}

bool ComesBefore(const KeyRange& a, const KeyRange& b) {
  if (a.begin != b.begin) return a.begin < b.begin;
  return EndsBefore(a.end, b.end);
}

bool IsOneKey(const KeyRange& range) {
  return range.end.has_value() && *range.end == KeyAfter(range.begin);
}

}  // namespace

struct WatchIndex::Node {
  // Recomputes `last_end`. Call this after the subtree changes.
  void Update() {
    last_end = &range.end;
    for (const Tree* child : {&before, &after}) {
      if (*child != nullptr && EndsBefore(*last_end, *(*child)->last_end)) {
        last_end = (*child)->last_end;
      }
    }
  }

  KeyRange range;
  Watchers watchers;
  uint64_t priority = 0;  // At least the priority of each child.
  Tree before;
  Tree after;
  // Points to the largest range end in this subtree.
  const End* last_end = nullptr;
};

WatchIndex::WatchIndex() = default;
WatchIndex::~WatchIndex() = default;

void WatchIndex::Add(const KeyRange& range, WatcherId id) {
  if (IsOneKey(range)) {
    keys_[range.begin].insert(id);
    return;
  }
  Node* node = Locate(range);
  if (node == nullptr) {
    auto made = std::make_unique<Node>();
    node = made.get();
    node->range = range;
    node->priority = Mix64(++nodes_made_);
    node->Update();
    Insert(std::move(made), ranges_);
  }
  node->watchers.insert(id);
}

void WatchIndex::Remove(const KeyRange& range, WatcherId id) {
  if (!IsOneKey(range)) {
    Remove(range, id, ranges_);
    return;
  }
  const auto key = keys_.find(range.begin);
  JACO_CHECK(key != keys_.end() && key->second.erase(id) == 1);
  if (key->second.empty()) keys_.erase(key);
}

void WatchIndex::Find(absl::string_view key, Visit visit) const {
  const auto watched = keys_.find(key);
  if (watched != keys_.end()) {
    for (const WatcherId id : watched->second) visit(id);
  }
  Find(ranges_.get(), key, visit);
}

WatchIndex::Node* WatchIndex::Locate(const KeyRange& range) const {
  Node* node = ranges_.get();
  while (node != nullptr) {
    if (ComesBefore(range, node->range)) {
      node = node->before.get();
    } else if (ComesBefore(node->range, range)) {
      node = node->after.get();
    } else {
      break;
    }
  }
  return node;
}

void WatchIndex::Insert(Tree node, Tree& tree) {
  if (tree == nullptr) {
    tree = std::move(node);
  } else if (node->priority > tree->priority) {
    Split(std::move(tree), node->range, node->before, node->after);
    tree = std::move(node);
  } else {
    const bool is_before = ComesBefore(node->range, tree->range);
    Insert(std::move(node), is_before ? tree->before : tree->after);
  }
  tree->Update();
}

void WatchIndex::Remove(const KeyRange& range, WatcherId id, Tree& tree) {
  JACO_CHECK(tree != nullptr);
  if (ComesBefore(range, tree->range)) {
    Remove(range, id, tree->before);
  } else if (ComesBefore(tree->range, range)) {
    Remove(range, id, tree->after);
  } else {
    JACO_CHECK(tree->watchers.erase(id) == 1);
    if (tree->watchers.empty()) {
      tree = Join(std::move(tree->before), std::move(tree->after));
    }
  }
  if (tree != nullptr) tree->Update();
}

void WatchIndex::Split(Tree tree, const KeyRange& range, Tree& before,
                       Tree& after) {
  if (tree == nullptr) {
    before = nullptr;
    after = nullptr;
    return;
  }
  Tree rest;
  if (ComesBefore(tree->range, range)) {
    Split(std::move(tree->after), range, rest, after);
    tree->after = std::move(rest);
    tree->Update();
    before = std::move(tree);
  } else {
    Split(std::move(tree->before), range, before, rest);
    tree->before = std::move(rest);
    tree->Update();
    after = std::move(tree);
  }
}

WatchIndex::Tree WatchIndex::Join(Tree before, Tree after) {
  if (before == nullptr) return after;
  if (after == nullptr) return before;
  if (before->priority > after->priority) {
    before->after = Join(std::move(before->after), std::move(after));
    before->Update();
    return before;
  }
  after->before = Join(std::move(before), std::move(after->before));
  after->Update();
  return after;
}

void WatchIndex::Find(const Node* tree, absl::string_view key, Visit visit) {
  if (tree == nullptr) return;
  if (tree->last_end->has_value() && **tree->last_end <= key) return;
  Find(tree->before.get(), key, visit);
  if (key < tree->range.begin) return;
  if (Contains(tree->range, key)) {
    for (const WatcherId id : tree->watchers) visit(id);
  }
  Find(tree->after.get(), key, visit);
}

}  // namespace jaco::kv
