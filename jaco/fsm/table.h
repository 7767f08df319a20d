// Typed rows of the replicated state. A table is a map of protobuf messages.
// Each message is also stored serialized in the state's RowSet, from which the
// digest, the durable store, snapshots and the change feed are derived.
//
//   template <> struct RowTraits<Token> {
//     using Key = std::string;
//     static constexpr absl::string_view kPrefix = "t/";
//     static Key KeyOf(const Token& token) { return token.identity(); }
//   };
//   Table<Token> tokens(&tables, OnRestore::kReplaced);

#ifndef JACO_FSM_TABLE_H_
#define JACO_FSM_TABLE_H_

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/fsm/row_set.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/fsm/tables.h"

namespace jaco::fsm {

// Defines the key and the key prefix of a row type. A key is a string, or a
// number that is written as 16 hex digits. The prefix and key are part of the
// digest and the on-disk format, so they must never change for an existing row.
template <typename Row>
struct RowTraits;

// The key type of a singleton row, whose whole key is kPrefix.
struct NoKey {};

// These return `key` in a form that absl::StrCat accepts.
inline absl::string_view KeyText(absl::string_view key) { return key; }
inline absl::Hex KeyText(uint64_t key) {
  return absl::Hex(key, absl::kZeroPad16);
}
inline absl::string_view KeyText(NoKey) { return ""; }

// Returns the full key of `row`, including the prefix.
template <typename Row>
std::string RowKey(const Row& row) {
  return absl::StrCat(RowTraits<Row>::kPrefix,
                      KeyText(RowTraits<Row>::KeyOf(row)));
}

// Parses the message in `row`. Returns kDataLoss unless this build would have
// written exactly the same bytes: the digest covers the bytes, so each message
// must have only one encoding.
template <typename Row>
absl::Status ParseRow(const KeyValue& row, Row* message) {
  const std::string& value = row.second;
  if (value.size() > std::numeric_limits<int>::max() ||
      !message->ParseFromArray(value.data(), static_cast<int>(value.size()))) {
    return BadRow(row.first, "does not parse");
  }
  if (RowKey(*message) != row.first) {
    return BadRow(row.first, "holds the value of another key");
  }
  if (!message->GetReflection()->GetUnknownFields(*message).empty() ||
      message->SerializeAsString() != value) {
    return BadRow(row.first, "is not in the encoding that this build writes");
  }
  return absl::OkStatus();
}

// A map of rows by key. Subclasses that maintain a secondary index override the
// three protected hooks.
template <typename Row>
class Table : public AnyTable {
 public:
  using Key = typename RowTraits<Row>::Key;
  using Rows = std::map<Key, Row>;

  // `tables` must outlive the table.
  Table(Tables* tables, OnRestore on_restore)
      : AnyTable(RowTraits<Row>::kPrefix, on_restore), tables_(tables) {
    tables->Add(this);
  }

  const Rows& rows() const { return rows_; }
  // Returns the row with `key`, or null if there is none.
  const Row* Find(const Key& key) const {
    const auto it = rows_.find(key);
    return it == rows_.end() ? nullptr : &it->second;
  }

  // Adds `row` or replaces the row with the same key. Returns the serialized
  // row, which is valid until the next non-const call.
  const std::string& Put(Row row) {
    const auto [it, added] = rows_.try_emplace(RowTraits<Row>::KeyOf(row));
    if (!added) OnRemove(it->second);
    return Store(std::move(row), it->second);
  }

  // Like `Put`, but without a lookup. `known` must be the table's row with the
  // same key.
  void Replace(const Row& known, Row row) {
    OnRemove(known);
    Store(std::move(row), const_cast<Row&>(known));
  }

  // Calls `edit` to modify `known`, a row of this table, in place. No hook
  // runs, so `edit` must not change the key, and the caller must update any
  // secondary index. Returns the serialized row, as `Put` does.
  template <typename Edit>
  const std::string& Amend(const Row& known, Edit edit) {
    edit(const_cast<Row&>(known));
    return tables_->rows().Put(RowKey(known), known.SerializeAsString());
  }

  // Removes the row with `key`, which must exist.
  void Remove(const Key& key) {
    const auto it = rows_.find(key);
    JACO_CHECK_MSG(it != rows_.end(), "row of ", RowTraits<Row>::kPrefix,
                   KeyText(key));
    OnRemove(it->second);
    tables_->rows().Remove(RowKey(it->second));
    rows_.erase(it);
  }

  absl::Status Load(const SharedRow& row) final {
    Row message;
    absl::Status status = ParseRow(*row, &message);
    if (status.ok()) status = CheckLoaded(message);
    if (!status.ok()) return status;
    Key key = RowTraits<Row>::KeyOf(message);
    // Rows are loaded in ascending order.
    OnPut(rows_.emplace_hint(rows_.end(), std::move(key), std::move(message))
              ->second);
    return absl::OkStatus();
  }

  // Rows keep their addresses, so pointers in a secondary index stay valid.
  void TakeFrom(AnyTable& other) override {
    rows_ = std::move(static_cast<Table&>(other).rows_);
  }

 protected:
  // `row` is at its final address, so an index may point to it.
  virtual void OnPut(const Row& /*row*/) {}
  virtual void OnRemove(const Row& /*row*/) {}
  // Returns an error if a loaded row conflicts with the rows loaded before it.
  virtual absl::Status CheckLoaded(const Row& /*row*/) const {
    return absl::OkStatus();
  }

 private:
  const std::string& Store(Row&& row, Row& place) {
    place = std::move(row);
    OnPut(place);
    return tables_->rows().Put(RowKey(place), place.SerializeAsString());
  }

  Tables* const tables_;
  Rows rows_;
};

// A table with at most one row. The row's `Key` must be NoKey.
template <typename Row>
class SingleRow final : public AnyTable {
 public:
  SingleRow(Tables* tables, OnRestore on_restore)
      : AnyTable(RowTraits<Row>::kPrefix, on_restore), tables_(tables) {
    tables->Add(this);
  }

  const std::optional<Row>& row() const { return row_; }
  bool Owns(absl::string_view key) const override { return key == prefix(); }

  const std::string& Put(Row row) {
    row_ = std::move(row);
    return tables_->rows().Put(std::string(RowTraits<Row>::kPrefix),
                               row_->SerializeAsString());
  }

  absl::Status Load(const SharedRow& row) override {
    Row message;
    absl::Status status = ParseRow(*row, &message);
    if (status.ok()) row_ = std::move(message);
    return status;
  }

  void TakeFrom(AnyTable& other) override {
    row_ = std::move(static_cast<SingleRow&>(other).row_);
  }

 private:
  Tables* const tables_;
  std::optional<Row> row_;
};

}  // namespace jaco::fsm

#endif  // JACO_FSM_TABLE_H_
