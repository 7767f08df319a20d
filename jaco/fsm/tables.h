// All tables of a replicated state, and the RowSet that they share.

#ifndef JACO_FSM_TABLES_H_
#define JACO_FSM_TABLES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/row_set.h"
#include "jaco/fsm/state_machine.h"

namespace jaco::fsm {

// What happens to a table when a snapshot is restored into a running cluster.
enum class OnRestore {
  kReplaced,  // the snapshot's rows replace the table's
  kStays,     // the cluster keeps its own rows
  kCleared,   // the table is emptied
};

// Returns a kDataLoss error saying that the row `key` is invalid because of
// `why`.
absl::Status BadRow(absl::string_view key, absl::string_view why);

// The base class of all tables, independent of the row type.
class AnyTable {
 public:
  // `prefix` starts the keys of all rows of the table. It must be a constant
  // and not empty.
  AnyTable(absl::string_view prefix, OnRestore on_restore)
      : prefix_(prefix), on_restore_(on_restore) {}
  AnyTable(const AnyTable&) = delete;
  AnyTable& operator=(const AnyTable&) = delete;
  virtual ~AnyTable() = default;

  absl::string_view prefix() const { return prefix_; }
  OnRestore on_restore() const { return on_restore_; }
  virtual bool Owns(absl::string_view key) const {
    return absl::StartsWith(key, prefix_);
  }

  // Loads an existing row without recording a change. Returns kDataLoss if the
  // row is invalid.
  virtual absl::Status Load(const SharedRow& row) = 0;
  // Replaces the contents with those of `other`, which must have the same
  // class.
  virtual void TakeFrom(AnyTable& other) = 0;

 private:
  const absl::string_view prefix_;
  const OnRestore on_restore_;
};

// Tables register themselves on construction and must live as long as this
// object.
class Tables {
 public:
  Tables() = default;
  Tables(const Tables&) = delete;
  Tables& operator=(const Tables&) = delete;

  // Registers `table`. No two tables may own the same key.
  void Add(AnyTable* table);
  // Returns the table that owns `key`, or null if there is none.
  AnyTable* TableOf(absl::string_view key) const;

  RowSet& rows() { return rows_; }
  const RowSet& rows() const { return rows_; }

  // Fills the empty tables without recording changes. Returns kDataLoss if
  // `rows` are not in ascending order or do not belong to these tables.
  absl::Status Load(std::vector<KeyValue> rows);

  // Replaces the contents with those of `next`, which must have the same tables
  // and no recorded changes. Records the differences between the old and new
  // rows as changes.
  void ReplaceBy(Tables& next);

 private:
  RowSet rows_;
  std::vector<AnyTable*> tables_;
};

}  // namespace jaco::fsm

#endif  // JACO_FSM_TABLES_H_
