#include "jaco/regions/authority/mirror.h"

#include <optional>
#include <utility>

#include "jaco/base/error.h"
#include "jaco/fsm/validate.h"
#include "jaco/regions/authority/copied_row.h"
#include "jaco/regions/authority/revocation_table.h"

namespace jaco::regions {
namespace {

// The unknown part of a policy may deny what other policies grant, so leaving
// the policy out could widen the permissions of local tokens.
void DenyEverything(fsm::Policy& policy) {
  policy.set_description("Denies everything until this region is upgraded");
  policy.clear_source();
  policy.clear_host_volumes();
  policy.add_rules();
  policy.add_namespaces()->set_glob("*");
  for (fsm::PolicyRule& rule : *policy.mutable_rules()) {
    rule.clear_granted();
    rule.clear_variables();
    rule.set_denied(UINT32_MAX);
  }
  for (fsm::NamespaceBlock& block : *policy.mutable_namespaces()) {
    block.clear_granted();
    block.clear_variables();
    block.clear_jobs();
    block.set_denies(true);
  }
}

void TakeItem(const CopyResponse::Item& item, Mirror& mirror) {
  const std::string& key = item.key();
  mirror.rows.erase(key);
  mirror.unsupported.erase(key);
  if (item.row().empty()) return;
  std::optional<CopiedRow> row = ParseCopiedRow(key, item.row());
  const bool has_unknown = row && DropUnknownFields(*row);
  if (has_unknown && row->has_policy()) DenyEverything(*row->mutable_policy());
  const bool is_valid = row && IsValidCopy(key, *row);
  if (has_unknown || !is_valid) mirror.unsupported.insert(key);
  if (is_valid && (!has_unknown || row->has_policy()))
    mirror.rows.emplace(key, *std::move(row));
}

}  // namespace

bool Mirror::Continues(uint64_t epoch, uint64_t log_index) const {
  if (epoch == source.epoch()) return log_index <= index;
  const auto end = epoch_ends.find(epoch);
  return end != epoch_ends.end() && log_index <= end->second;
}

absl::Status Mirror::Take(const CopyResponse& response,
                          std::set<std::string>& changed, bool& all_changed) {
  const bool continues = index != 0 && response.index() >= index &&
                         response.epoch() == source.epoch() &&
                         response.restore_index() == source.restore_index();
  if (response.index() == 0 || (!response.full() && !continues)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "the authoritative region has sent an incomplete list");
  }
  if (response.full()) {
    rows.clear();
    unsupported.clear();
    revocations.clear();
    epoch_ends.clear();
    for (const Epoch& epoch : response.epochs())
      epoch_ends[epoch.id()] = epoch.last_index();
    all_changed = true;
  }
  source.set_restore_index(response.restore_index());
  source.set_epoch(response.epoch());
  index = response.index();
  for (const CopyResponse::Item& item : response.items()) {
    const CopiedKind* const kind = KindOfKey(item.key());
    if (kind == nullptr ||
        item.key().size() > kind->prefix.size() + fsm::kNameBytesMax)
      continue;
    const bool had_unsupported = !unsupported.empty();
    TakeItem(item, *this);
    changed.insert(item.key());
    // Tokens are left out while a policy or role of theirs is unsupported.
    all_changed |= kind->kind != CopiedRow::kToken &&
                   (had_unsupported || !unsupported.empty());
  }
  for (Revocation row : response.revocations()) {
    row.DiscardUnknownFields();
    const std::string key = fsm::RowKey(row);
    changed.insert(key);
    revocations[key] = std::move(row);
  }
  return absl::OkStatus();
}

}  // namespace jaco::regions
