// Typed rows of the replicated state. A table is a map of messages, and each of
// its messages is also a row of the state's RowSet: bytes by key, from which
// digest, durable store, snapshots and the change feed are made.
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

// Names the key and the prefix of a message that is a row. A key is a string,
// or a number, which is written as 16 hex digits. Prefix and key are part of
// the digest and of the durable format: they never change for a row that
// exists.
template <typename Row>
struct RowTraits;

inline std::string KeyText(const std::string& key) { return key; }
inline std::string KeyText(uint64_t key) {
  return absl::StrCat(absl::Hex(key, absl::kZeroPad16));
}

// The only row of its kind has no key: kPrefix is all of it.
struct NoKey {};
inline std::string KeyText(NoKey) { return {}; }

// The key of the row that holds `row`.
template <typename Row>
std::string RowKey(const Row& row) {
  return absl::StrCat(RowTraits<Row>::kPrefix,
                      KeyText(RowTraits<Row>::KeyOf(row)));
}

// Reads the message in a row. kDataLoss for bytes that this build would not
// have written: the digest is of the bytes, so there may be only one spelling
// of them.
template <typename Row>
absl::Status ParseRow(const KeyValue& row, Row* message) {
  const std::string& value = row.second;
  if (value.size() > std::numeric_limits<int>::max() ||
      !message->ParseFromArray(value.data(), static_cast<int>(value.size()))) {
    return BadRow(row.first, "does not parse");
  }
  if (RowKey(*message) != row.first) {
    return BadRow(row.first, "holds another's value");
  }
  if (!message->GetReflection()->GetUnknownFields(*message).empty() ||
      message->SerializeAsString() != value) {
    return BadRow(row.first, "is not as this build writes it");
  }
  return absl::OkStatus();
}

// Rows by key. Classes that keep an index beside the rows override the three
// hooks.
template <typename Row>
class Table : public AnyTable {
 public:
  using Key = typename RowTraits<Row>::Key;
  using Rows = std::map<Key, Row>;

  // `tables` outlives the table.
  Table(Tables* tables, OnRestore on_restore)
      : AnyTable(RowTraits<Row>::kPrefix, on_restore), tables_(tables) {
    tables->Add(this);
  }

  const Rows& rows() const { return rows_; }
  // Null when there is none.
  const Row* Find(const Key& key) const {
    const auto it = rows_.find(key);
    return it == rows_.end() ? nullptr : &it->second;
  }

  // Adds the row or replaces that of the same key. Returns its serialised form,
  // which lives until the next non-const call.
  const std::string& Put(Row row) {
    const auto [it, added] = rows_.try_emplace(RowTraits<Row>::KeyOf(row));
    if (!added) OnRemove(it->second);
    return Store(std::move(row), it->second);
  }

  // This is Put without a search: `known` is the table's row of the same key.
  void Replace(const Row& known, Row row) {
    OnRemove(known);
    Store(std::move(row), const_cast<Row&>(known));
  }

  // Has `edit` change `known`, a row of the table, where it stands. No hook
  // runs, so the key stays, and the caller mends any index.
  template <typename Edit>
  void Amend(const Row& known, Edit edit) {
    edit(const_cast<Row&>(known));
    tables_->rows().Put(RowKey(known), known.SerializeAsString());
  }

  // The caller has made sure that the row exists.
  void Remove(const Key& key) {
    const auto it = rows_.find(key);
    JACO_CHECK_MSG(it != rows_.end(), "row of ", RowTraits<Row>::kPrefix,
                   KeyText(key));
    OnRemove(it->second);
    tables_->rows().Remove(RowKey(it->second));
    rows_.erase(it);
  }

  absl::Status Load(const KeyValue& row) final {
    Row message;
    absl::Status status = ParseRow(row, &message);
    if (status.ok()) status = CheckLoaded(message);
    if (!status.ok()) return status;
    Key key = RowTraits<Row>::KeyOf(message);
    OnPut(rows_.emplace(std::move(key), std::move(message)).first->second);
    return absl::OkStatus();
  }

  // Rows keep their places in memory, so an index may point to them.
  void TakeFrom(AnyTable& other) override {
    rows_ = std::move(static_cast<Table&>(other).rows_);
  }

 protected:
  // `row` is where it stays.
  virtual void OnPut(const Row& /*row*/) {}
  virtual void OnRemove(const Row& /*row*/) {}
  // Tells whether a row that was read may stand beside those before it.
  virtual absl::Status CheckLoaded(const Row& /*row*/) const {
    return absl::OkStatus();
  }

 private:
  const std::string& Store(Row row, Row& place) {
    place = std::move(row);
    OnPut(place);
    return tables_->rows().Put(RowKey(place), place.SerializeAsString());
  }

  Tables* const tables_;
  Rows rows_;
};

// A table of one row at most, whose Key is NoKey.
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

  absl::Status Load(const KeyValue& row) override {
    Row message;
    absl::Status status = ParseRow(row, &message);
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
