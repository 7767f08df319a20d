#ifndef JACO_KV_MIGRATION_IMPORT_PLAN_H_
#define JACO_KV_MIGRATION_IMPORT_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Selects what to import from a History, and cuts it into pieces. Keeps the
// names of the keys in memory. Propagates errors from the history.
class ImportPlan {
 public:
  struct Options {
    std::string prefix;
    // Imports old revisions too. This needs an empty prefix, and a target that
    // has never had a key. Otherwise, only the latest rows are imported.
    bool with_history = false;
  };

  // Reads all of `history`, which must outlive the plan. Returns too_large if
  // the name of a key does not fit into a piece.
  static absl::StatusOr<ImportPlan> Make(History* history,
                                         const Options& options);

  // These describe the keys that exist at the source's revision.
  size_t keys() const { return latest_.size(); }
  bool Contains(absl::string_view key) const { return latest_.contains(key); }

  size_t leases() const { return leases_.size(); }
  // Returns the size of the events in all pieces, and in the pieces so far.
  int64_t bytes() const { return bytes_; }
  int64_t bytes_taken() const { return bytes_taken_; }

  // Returns the next piece. There is always at least one.
  // REQUIRES: !done()
  absl::StatusOr<ImportPiece> NextPiece();
  bool done() const { return done_; }
  // Returns the commit for the pieces so far.
  const ImportCommit& commit() const { return commit_; }

 private:
  // The last put of a key.
  struct Latest {
    int64_t position;  // In the history.
    int64_t lease;
    int64_t bytes;
  };

  ImportPlan(History* history, bool with_history)
      : history_(history), with_history_(with_history) {}

  absl::Status Survey(absl::string_view prefix);
  void SelectLeases(bool all);
  // Moves the end of a large value in `piece` to `rest_`.
  void SplitLastValue(ImportPiece& piece);
  // Sets `next_` to the next selected event. Returns false if there is none.
  absl::StatusOr<bool> Peek();

  History* history_;
  bool with_history_;
  absl::btree_map<std::string, Latest> latest_;
  std::vector<int64_t> leases_;
  ImportCommit commit_;
  int64_t bytes_ = 0;

  size_t leases_taken_ = 0;
  int64_t bytes_taken_ = 0;
  int64_t events_read_ = 0;
  std::optional<mvccpb::Event> next_;
  std::deque<std::string> rest_;  // The contents of the next pieces.
  bool done_ = false;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_IMPORT_PLAN_H_
