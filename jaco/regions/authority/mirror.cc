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

CopyRequest Mirror::NextRequest(const Following& following) const {
  CopyRequest request;
  request.set_restore_index(source.restore_index());
  request.set_index(index);
  request.set_digest(digest);
  request.set_stored_index(following.source_index());
  request.set_stored_digest(following.source_digest());
  return request;
}

CopyResponse::Continuity Mirror::ContinuityOf(
    const Following& following) const {
  const bool has_copied =
      following.source_index() == index && following.source_digest() == digest;
  return has_copied ? CopyResponse::CONTINUITY_KEPT : continuity;
}

absl::Status Mirror::Take(const CopyResponse& response,
                          std::set<std::string>& changed, bool& all_changed) {
  const bool continues = index != 0 && response.index() >= index &&
                         response.restore_index() == source.restore_index();
  if (response.index() == 0 || (!response.full() && !continues)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "the authoritative region has sent an incomplete list");
  }
  if (response.full()) {
    rows.clear();
    unsupported.clear();
    revocations.clear();
    all_changed = true;
  }
  source.set_restore_index(response.restore_index());
  digest = response.digest();
  continuity = response.continuity();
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
