#include "jaco/regions/authority/copied_row.h"

#include "absl/strings/match.h"
#include "jaco/base/check.h"
#include "jaco/fsm/validate.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/grants.h"

namespace jaco::regions {
namespace {

// Twice the size of the largest row, which is a policy.
constexpr size_t kCopiedRowBytesMax = 2 * fsm::AclState::kPolicyBytesMax;

// Returns the result of `visit` for the table row in `row`.
template <typename Visit>
auto ReadCopiedRow(const CopiedRow& row, Visit visit) {
  if (row.has_token()) return visit(row.token());
  if (row.has_policy()) return visit(row.policy());
  if (row.has_role()) return visit(row.role());
  if (row.has_name_space()) return visit(row.name_space());
  return visit(row.pool());
}

// Likewise, and gives `row` the kind `kind` if it has another.
template <typename Visit>
auto EditCopiedRow(CopiedRow::KindCase kind, CopiedRow& row, Visit visit) {
  if (kind == CopiedRow::kToken) return visit(*row.mutable_token());
  if (kind == CopiedRow::kPolicy) return visit(*row.mutable_policy());
  if (kind == CopiedRow::kRole) return visit(*row.mutable_role());
  if (kind == CopiedRow::kNameSpace) return visit(*row.mutable_name_space());
  return visit(*row.mutable_pool());
}

bool MayBeStored(const fsm::Token& token) {
  return token.label().global() &&
         fsm::ValidateIdentity(token.identity()).ok() &&
         fsm::ValidateTokenHash(token.hash()).ok() &&
         token.former_hash() != token.hash() &&
         (token.former_hash().empty() ||
          fsm::ValidateTokenHash(token.former_hash()).ok());
}

bool MayBeStored(const fsm::Policy& policy) {
  return fsm::CheckPolicyName(policy.name()).ok();
}

bool MayBeStored(const fsm::AclRole& role) {
  return fsm::ValidateName("role ID", role.id()).ok() &&
         fsm::CheckPolicyName(role.name()).ok();
}

bool MayBeStored(const jobs::Namespace& row) {
  return jobs::IsPoolOrNamespaceName(row.name()) &&
         !absl::StrContains(row.name(), '_') &&
         jobs::GrantsError(row.grants()).empty();
}

bool MayBeStored(const jobs::NodePool& pool) {
  return jobs::IsPoolOrNamespaceName(pool.name()) &&
         pool.name() != jobs::kDefaultPool && pool.name() != jobs::kAllPools;
}

}  // namespace

const CopiedKind* KindOfKey(absl::string_view key) {
  for (const CopiedKind& kind : kCopiedKinds) {
    if (absl::StartsWith(key, kind.prefix)) return &kind;
  }
  return nullptr;
}

std::optional<CopiedRow> ParseCopiedRow(absl::string_view key,
                                        const std::string& bytes) {
  const CopiedKind* const kind = KindOfKey(key);
  if (kind == nullptr) return std::nullopt;
  CopiedRow row;
  const auto parse = [&](auto& one) { return one.ParseFromString(bytes); };
  if (!EditCopiedRow(kind->kind, row, parse)) return std::nullopt;
  return row;
}

std::string BytesOfRow(const CopiedRow& row) {
  return ReadCopiedRow(row,
                       [](const auto& one) { return one.SerializeAsString(); });
}

bool IsValidCopy(absl::string_view key, const CopiedRow& row) {
  return row.ByteSizeLong() <= kCopiedRowBytesMax &&
         ReadCopiedRow(row, [key](const auto& one) {
           return fsm::RowKey(one) == key && MayBeStored(one);
         });
}

bool DropUnknownFields(CopiedRow& row) {
  const size_t bytes = row.ByteSizeLong();
  row.DiscardUnknownFields();
  return row.ByteSizeLong() != bytes;
}

RowIndexes IndexesOf(const CopiedRow& row) {
  return ReadCopiedRow(row, [](const auto& one) {
    return RowIndexes{one.create_index(), one.modify_index()};
  });
}

void SetIndexes(RowIndexes indexes, CopiedRow& row) {
  JACO_CHECK(row.kind_case() != CopiedRow::KIND_NOT_SET);
  EditCopiedRow(row.kind_case(), row, [indexes](auto& one) {
    one.set_create_index(indexes.create);
    one.set_modify_index(indexes.modify);
  });
}

bool HaveSameContent(CopiedRow a, CopiedRow b) {
  SetIndexes({.create = a.token().create_index()}, a);
  SetIndexes({.create = b.token().create_index()}, b);
  return a.SerializeAsString() == b.SerializeAsString();
}

bool IsSharedRow(const fsm::SharedRow& row) {
  if (row == nullptr) return false;
  fsm::Token token;
  return !absl::StartsWith(row->first, fsm::RowTraits<fsm::Token>::kPrefix) ||
         (token.ParseFromString(row->second) && token.label().global());
}

bool IsSharedChange(const fsm::RowChange& change) {
  return IsSharedRow(change.before) || IsSharedRow(change.after);
}

}  // namespace jaco::regions
