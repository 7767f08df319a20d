#include "jaco/fsm/tables.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::fsm {

absl::Status BadRow(absl::string_view key, absl::string_view why) {
  return absl::DataLossError(
      absl::StrCat("row \"", absl::CHexEscape(key), "\": ", why));
}

void Tables::Add(AnyTable* table) {
  for (const AnyTable* other : tables_) {
    if (table->prefix().front() != other->prefix().front()) continue;
    JACO_CHECK_MSG(
        !table->Owns(other->prefix()) && !other->Owns(table->prefix()),
        "tables ", table->prefix(), " and ", other->prefix());
  }
  tables_.push_back(table);
}

AnyTable* Tables::TableOf(absl::string_view key) const {
  const auto it =
      std::find_if(tables_.begin(), tables_.end(),
                   [key](const AnyTable* table) { return table->Owns(key); });
  return it == tables_.end() ? nullptr : *it;
}

absl::Status Tables::Load(std::vector<KeyValue> rows) {
  AnyTable* table = nullptr;
  for (KeyValue& row : rows) {
    if (!rows_.ComesNext(row.first)) return BadRow(row.first, "out of order");
    if (table == nullptr || !table->Owns(row.first)) table = TableOf(row.first);
    if (table == nullptr) return BadRow(row.first, "belongs to no table");
    auto shared = std::make_shared<const KeyValue>(std::move(row));
    if (absl::Status status = table->Load(shared); !status.ok()) return status;
    rows_.LoadNext(std::move(shared));
  }
  return absl::OkStatus();
}

void Tables::ReplaceBy(Tables& next) {
  JACO_CHECK(tables_.size() == next.tables_.size());
  rows_.ReplaceBy(std::move(next.rows_));
  for (size_t i = 0; i < tables_.size(); ++i) {
    tables_[i]->TakeFrom(*next.tables_[i]);
  }
}

}  // namespace jaco::fsm
