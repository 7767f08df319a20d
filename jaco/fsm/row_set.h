// The durable form of a state machine: rows by key, with the digest of all and
// the record of their changes always up to date. Knows nothing of what the rows
// mean.

#ifndef JACO_FSM_ROW_SET_H_
#define JACO_FSM_ROW_SET_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/fsm/state_machine.h"

namespace jaco::fsm {

// Never changed once it is there, so that a picture of the rows shares them,
// with other threads too.
using SharedRow = std::shared_ptr<const KeyValue>;

// What became of one row.
struct RowChange {
  SharedRow before;  // null: there was none
  SharedRow after;   // null: there is none any more

  const std::string& key() const {
    const KeyValue* const row = after != nullptr ? after.get() : before.get();
    JACO_CHECK(row != nullptr);
    return row->first;
  }
};

// The rows stand in chunks, which pictures share. A chunk is copied when it
// first changes after a picture.
class RowSet {
 public:
  using Chunk = std::vector<SharedRow>;  // ascending by key

  // All rows of one moment. Any thread.
  class View {
   public:
    // The result is ascending by key, and costs a reference to each row.
    std::vector<SharedRow> Rows() const;
    // Returns the same rows in chunks, without that cost.
    const std::vector<std::shared_ptr<const Chunk>>& chunks() const {
      return chunks_;
    }

   private:
    friend class RowSet;
    std::vector<std::shared_ptr<const Chunk>> chunks_;
  };

  RowSet() = default;
  RowSet(RowSet&&) = default;
  RowSet& operator=(RowSet&&) = default;

  // Adds the row or replaces that of the same key. Returns the value, which
  // lives until the next non-const call.
  const std::string& Put(std::string key, std::string value);
  // The caller has made sure that it exists.
  void Remove(absl::string_view key);

  // Whether `key` is above all others.
  bool ComesNext(absl::string_view key) const;
  // Adds a row that comes next, without recording a change.
  void LoadNext(SharedRow row);

  Digest digest() const;
  // The changes since the last call of TakeEdits, in their order.
  const std::vector<RowChange>& changes() const { return changes_; }
  // The same for a durable store.
  std::vector<RowEdit> TakeEdits();
  // Like TakeEdits, but without the cost of a result.
  void DiscardEdits();
  // A picture costs a reference to each chunk, and Capture one to each row.
  View TakeView() const;
  std::vector<SharedRow> Capture() const { return TakeView().Rows(); }

  // Makes `next`, which has no changes of its own, the content; the changes are
  // those that turn the old rows into the new.
  void ReplaceBy(RowSet next);

 private:
  struct Holder {
    std::shared_ptr<Chunk> chunk;
    uint64_t views = 0;  // that were taken before it was made
    // Some bits of the hash of each row's key, in the order of the rows. They
    // find a row without a look at others, each of which misses the cache.
    std::vector<uint16_t> tags = {};
  };
  // Each chunk is under a key that none of its rows is below. The first is
  // under "", and only that one may be empty.
  using Chunks = absl::btree_map<std::string, Holder, std::less<>>;

  // The chunk where `key` belongs, which no picture has.
  Chunks::iterator OpenChunk(absl::string_view key);
  void SplitIfFull(Holder& holder, size_t keep);

  Chunks chunks_;
  mutable uint64_t views_ = 0;
  // The sum of the hashes of all rows, modulo 2^128: it does not depend on the
  // order of the changes that led to them.
  unsigned __int128 sum_ = 0;
  std::vector<RowChange> changes_;
};

}  // namespace jaco::fsm

#endif  // JACO_FSM_ROW_SET_H_
