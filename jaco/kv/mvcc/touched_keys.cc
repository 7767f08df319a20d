#include "jaco/kv/mvcc/touched_keys.h"

#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

using RequestOps = google::protobuf::RepeatedPtrField<RequestOp>;

// A set of non-overlapping ranges, ordered by their start.
class DisjointRanges {
 public:
  size_t size() const { return ends_.size(); }
  auto begin() const { return ends_.begin(); }
  auto end() const { return ends_.end(); }

  bool Contain(absl::string_view key) const {
    const auto above = ends_.upper_bound(key);
    return above != ends_.begin() && IsBelow(key, std::prev(above)->second);
  }

  // Adds `range`, merging it with the ranges that it overlaps.
  void Add(KeyRange range) {
    auto it = ends_.lower_bound(range.begin);
    if (it != ends_.begin() && IsBelow(range.begin, std::prev(it)->second)) {
      --it;
      range.begin = it->first;
    }
    while (it != ends_.end() && IsBelow(it->first, range.end)) {
      if (range.end.has_value() && IsBelow(*range.end, it->second)) {
        range.end = it->second;
      }
      it = ends_.erase(it);
    }
    ends_.emplace(std::move(range.begin), std::move(range.end));
  }

 private:
  using End = std::optional<std::string>;

  static bool IsBelow(absl::string_view key, const End& end) {
    return !end.has_value() || key < *end;
  }

  absl::btree_map<std::string, End> ends_;
};

struct Touched {
  size_t size() const { return puts.size() + deletes.size(); }

  absl::btree_set<absl::string_view> puts;
  DisjointRanges deletes;
};

// Returns true if running both sets of operations would write a key twice.
// Iterates over `small` only.
bool Collide(const Touched& small, const Touched& large) {
  for (const absl::string_view key : small.puts) {
    if (large.puts.contains(key) || large.deletes.Contain(key)) return true;
  }
  for (const auto& [begin, end] : small.deletes) {
    const auto put = large.puts.lower_bound(begin);
    if (put != large.puts.end() && (!end.has_value() || *put < *end)) {
      return true;
    }
  }
  return false;
}

// Merges `other` into `all`. The smaller set is inserted into the larger one,
// so each element moves only a few times.
void Unite(Touched other, Touched* all) {
  if (other.size() > all->size()) std::swap(other, *all);
  all->puts.insert(other.puts.begin(), other.puts.end());
  for (const auto& [begin, end] : other.deletes) {
    all->deletes.Add({.begin = begin, .end = end});
  }
}

// Returns the keys that `operations` write, or nullopt if they write a key
// twice.
std::optional<Touched> TouchedBy(const RequestOps& operations);

std::optional<Touched> TouchedBy(const RequestOp& operation) {
  Touched touched;
  if (operation.has_request_put()) {
    touched.puts.insert(operation.request_put().key());
  } else if (operation.has_request_delete_range()) {
    const auto& request = operation.request_delete_range();
    KeyRange range = RangeOf(request.key(), request.range_end());
    if (!IsEmpty(range)) touched.deletes.Add(std::move(range));
  } else if (operation.has_request_txn()) {
    // Only one branch runs, so the two branches may write the same keys.
    std::optional<Touched> success =
        TouchedBy(operation.request_txn().success());
    std::optional<Touched> failure =
        TouchedBy(operation.request_txn().failure());
    if (!success.has_value() || !failure.has_value()) return std::nullopt;
    touched = *std::move(success);
    Unite(*std::move(failure), &touched);
  }
  return touched;
}

std::optional<Touched> TouchedBy(const RequestOps& operations) {
  Touched all;
  for (const RequestOp& operation : operations) {
    std::optional<Touched> touched = TouchedBy(operation);
    if (!touched.has_value()) return std::nullopt;
    const bool smaller = touched->size() < all.size();
    if (smaller ? Collide(*touched, all) : Collide(all, *touched)) {
      return std::nullopt;
    }
    Unite(*std::move(touched), &all);
  }
  return all;
}

bool Overlap(const RequestOps& operations) {
  if (operations.size() == 1 && !operations[0].has_request_txn()) return false;
  return !TouchedBy(operations).has_value();
}

}  // namespace

bool TouchesKeysTwice(const TxnRequest& request) {
  return Overlap(request.success()) || Overlap(request.failure());
}

}  // namespace jaco::kv
