// The five kinds of rows that are copied between regions.

#ifndef JACO_JACO_REGIONS_AUTHORITY_COPIED_ROW_H_
#define JACO_JACO_REGIONS_AUTHORITY_COPIED_ROW_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/fsm/row_set.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/regions/authority/authority.pb.h"

namespace jaco::regions {

struct CopiedKind {
  CopiedRow::KindCase kind;
  absl::string_view prefix;  // of its keys
  absl::string_view name;
};

// Each kind may refer to earlier ones only.
inline constexpr CopiedKind kCopiedKinds[] = {
    {CopiedRow::kPool, fsm::RowTraits<jobs::NodePool>::kPrefix, "node pool"},
    {CopiedRow::kNameSpace, fsm::RowTraits<jobs::Namespace>::kPrefix,
     "namespace"},
    {CopiedRow::kPolicy, fsm::RowTraits<fsm::Policy>::kPrefix, "policy"},
    {CopiedRow::kRole, fsm::RowTraits<fsm::AclRole>::kPrefix, "role"},
    {CopiedRow::kToken, fsm::RowTraits<fsm::Token>::kPrefix, "token"},
};

// Returns the kind of the row with this key, or null if it is not copied.
const CopiedKind* KindOfKey(absl::string_view key);

// Returns the key of the row of type `Row` that is named `name`.
template <typename Row>
std::string KeyNamed(absl::string_view name) {
  return absl::StrCat(fsm::RowTraits<Row>::kPrefix, name);
}

// Parses a row that another region has sent. The result may have unknown
// fields. Returns nullopt if `bytes` do not parse or the kind is unknown.
std::optional<CopiedRow> ParseCopiedRow(absl::string_view key,
                                        const std::string& bytes);
// Returns the row as its table stores it.
std::string BytesOfRow(const CopiedRow& row);

// Returns true if `row` has the key `key` and may be stored.
bool IsValidCopy(absl::string_view key, const CopiedRow& row);
// Drops the fields that this build does not know. Returns true if there were
// any.
bool DropUnknownFields(CopiedRow& row);

struct RowIndexes {
  uint64_t create = 0;
  uint64_t modify = 0;
};
RowIndexes IndexesOf(const CopiedRow& row);
void SetIndexes(RowIndexes indexes, CopiedRow& row);

// Returns true if the rows differ only in indexes that are local to a region.
// A token keeps its create index, from which its accessor ID is derived.
bool HaveSameContent(CopiedRow a, CopiedRow b);

// Returns false for the change of a local token, and otherwise true.
bool IsSharedChange(const fsm::RowChange& change);
// Likewise for one side of a change. Returns false for null.
bool IsSharedRow(const fsm::SharedRow& row);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_COPIED_ROW_H_
