#include "jaco/regions/authority/revocation_table.h"

#include <algorithm>

#include "jaco/fsm/validate.h"

namespace jaco::regions {
namespace {

bool IsValidRevocation(const Revocation& row) {
  return fsm::ValidateTokenHash(row.hash()).ok() &&
         row.valid_until_unix_ms() >= 0 &&
         (row.successor().empty() ||
          fsm::ValidateTokenHash(row.successor()).ok());
}

}  // namespace

bool AddsTo(const Revocation& row, const Revocation* known) {
  return known == nullptr ||
         row.valid_until_unix_ms() < known->valid_until_unix_ms() ||
         (known->successor().empty() && !row.successor().empty());
}

std::vector<Revocation> RevocationsOf(const fsm::Token& token) {
  std::vector<Revocation> rows;
  for (const std::string& hash : {token.hash(), token.former_hash()}) {
    if (hash.empty()) continue;
    rows.emplace_back().set_hash(hash);
    rows.back().set_time_unix_ms(token.revoked_at_unix_ms());
  }
  return rows;
}

bool RevocationTable::IsNews(const Revocation& row) const {
  if (!IsValidRevocation(row)) return false;
  const Revocation* const known = Find(row.hash());
  if (known != nullptr) return AddsTo(row, known);
  // A row that was dropped must not come back in place of a newer one.
  return rows().size() < rows_max_ ||
         *by_age_.begin() < Age(row.time_unix_ms(), row.hash());
}

std::vector<std::string> RevocationTable::Merge(Revocation row) {
  std::vector<std::string> changed;
  while (IsNews(row)) {
    if (const Revocation* const known = Find(row.hash())) {
      row.set_valid_until_unix_ms(
          std::min(row.valid_until_unix_ms(), known->valid_until_unix_ms()));
      row.set_time_unix_ms(std::max(row.time_unix_ms(), known->time_unix_ms()));
      if (!known->successor().empty()) row.set_successor(known->successor());
    } else if (rows().size() >= rows_max_) {
      Remove(std::string(by_age_.begin()->second));
    }
    Put(row);
    changed.push_back(row.hash());
    if (row.valid_until_unix_ms() != 0) break;
    row.set_hash(std::string(row.successor()));
    row.clear_successor();
  }
  return changed;
}

bool RevocationTable::Restrict(fsm::Token& token) const {
  if (token.revoked_at_unix_ms() != 0) return false;
  const Revocation* const current = Find(token.hash());
  const Revocation* const former = Find(token.former_hash());
  for (const Revocation* row : {current, former}) {
    if (row == nullptr || row->valid_until_unix_ms() != 0) continue;
    token.set_revoked_at_unix_ms(std::max<int64_t>(row->time_unix_ms(), 1));
    return true;
  }
  bool changed = false;
  if (former != nullptr &&
      former->valid_until_unix_ms() < token.former_until_unix_ms()) {
    token.set_former_until_unix_ms(former->valid_until_unix_ms());
    changed = true;
  }
  if (current != nullptr &&
      (token.expires_at_unix_ms() == 0 ||
       current->valid_until_unix_ms() < token.expires_at_unix_ms())) {
    token.set_expires_at_unix_ms(current->valid_until_unix_ms());
    changed = true;
  }
  return changed;
}

void RevocationTable::TakeFrom(fsm::AnyTable& other) {
  Table::TakeFrom(other);
  by_age_ = std::move(static_cast<RevocationTable&>(other).by_age_);
}

void RevocationTable::OnPut(const Revocation& row) {
  by_age_.emplace(row.time_unix_ms(), row.hash());
}

void RevocationTable::OnRemove(const Revocation& row) {
  by_age_.erase({row.time_unix_ms(), row.hash()});
}

}  // namespace jaco::regions
