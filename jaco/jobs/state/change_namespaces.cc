// Creates and deletes namespaces and node pools.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/validate.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/grants.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/machine.h"

namespace jaco::jobs {
namespace {

// Stores a namespace or a node pool. `rows` is its table.
template <typename Row>
absl::Status PutNamedRow(absl::string_view kind, Row row,
                         const std::map<std::string, Row>& rows,
                         const Command& command, uint64_t index,
                         JobTables& tables) {
  constexpr size_t kRowsMax = 10'000;
  constexpr size_t kRowBytesMax = 16 << 10;
  if (!IsPoolOrNamespaceName(row.name())) {
    return Refused("the name of a ", kind, " must have 1 to ", kNameBytesMax,
                   " letters, digits and dashes");
  }
  const auto known = rows.find(row.name());
  if (command.has_expected_index()) {
    // Until it is changed, the default namespace is shown with index 1.
    const uint64_t absent = row.name() == kDefaultNamespace ? 1 : 0;
    absl::Status status = fsm::CheckModifyIndex(
        command.expected_index(),
        known == rows.end() ? absent : known->second.modify_index());
    if (!status.ok()) return status;
  }
  if (row.ByteSizeLong() > kRowBytesMax ||
      (known == rows.end() && rows.size() >= kRowsMax)) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("a cluster can have ", kRowsMax, " ", kind,
                     "s of at most ", kRowBytesMax, " bytes each"));
  }
  row.set_create_index(known == rows.end() ? index
                                           : known->second.create_index());
  row.set_modify_index(index);
  tables.Put(std::move(row));
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckNamespaceUnused(const JobTables& tables,
                                  const std::string& name) {
  for (const auto& [key, job] : tables.jobs()) {
    if (NamespaceOf(key) == name && tables.StatusOf(key) != JobStatus::kDead) {
      return Refused("namespace \"", name,
                     "\" has non-terminal jobs, such as \"", JobIdOf(key),
                     "\"; stop them first");
    }
  }
  const auto volume = tables.index().volumes.lower_bound({name, ""});
  std::string kept =
      volume != tables.index().volumes.end() && volume->first.first == name
          ? volume->first.second
          : "";
  for (const auto& [id, operation] : tables.copies().active) {
    if (operation->name_space() == name && !operation->items().empty())
      kept = operation->items(0).name();
  }
  if (!kept.empty()) {
    return Refused("namespace \"", name, "\" has volumes, such as \"", kept,
                   "\"; delete them first");
  }
  return absl::OkStatus();
}

absl::Status CheckPoolUnused(const JobTables& tables, const std::string& name) {
  for (const auto& [id, host] : tables.hosts()) {
    if (PoolOf(host.facts()) != name) continue;
    return Refused("node pool \"", name, "\" has nodes, such as ",
                   host.facts().name());
  }
  for (const auto& [key, job] : tables.jobs()) {
    if (PoolOf(tables.FindCurrent(key)->job()) == name &&
        tables.StatusOf(key) != JobStatus::kDead) {
      return Refused("node pool \"", name,
                     "\" has non-terminal jobs; stop them first");
    }
  }
  return absl::OkStatus();
}

absl::Status Change::PutNamespace(const Namespace& row) {
  if (absl::StrContains(row.name(), '_')) {
    return Refused("the name of a namespace cannot contain an underscore");
  }
  if (const std::string error = GrantsError(row.grants()); !error.empty())
    return Refused(error);
  Namespace next = row;
  const Namespace* const known = tables_.FindNamespace(row.name());
  if (!row.has_grants() && known != nullptr)
    *next.mutable_grants() = known->grants();
  if (!next.grants().restricted()) next.clear_grants();
  absl::Status status =
      PutNamedRow("namespace", std::move(next), tables_.namespaces(), command_,
                  index(), tables_);
  if (status.ok()) {
    context_.Audit(fsm::AUDIT_TYPE_SCHEDULER_CHANGE, "namespace", row.name());
  }
  return status;
}

absl::Status Change::DeleteNamespace(const std::string& name) {
  if (name == kDefaultNamespace) {
    return Refused("can not delete default namespace");
  }
  const Namespace* row = tables_.FindNamespace(name);
  if (row == nullptr) {
    return MakeError(ErrorCode::kNotFound, "namespace not found");
  }
  if (absl::Status use = CheckNamespaceUnused(tables_, name); !use.ok())
    return use;
  tables_.Remove(*row);
  context_.Audit(fsm::AUDIT_TYPE_SCHEDULER_CHANGE, "namespace_deleted", name);
  return absl::OkStatus();
}

absl::Status Change::PutPool(const NodePool& row) {
  if (row.name() == kDefaultPool || row.name() == kAllPools) {
    return Refused("modifying node pool \"", row.name(), "\" is not allowed");
  }
  absl::Status status = PutNamedRow("node pool", row, tables_.pools(), command_,
                                    index(), tables_);
  if (status.ok()) {
    context_.Audit(fsm::AUDIT_TYPE_SCHEDULER_CHANGE, "node_pool", row.name());
  }
  return status;
}

absl::Status Change::DeletePool(const std::string& name) {
  const NodePool* row = tables_.FindPool(name);
  if (row == nullptr) {
    return tables_.HasPool(name)
               ? Refused("deleting node pool \"", name, "\" is not allowed")
               : MakeError(ErrorCode::kNotFound, "node pool not found");
  }
  if (absl::Status use = CheckPoolUnused(tables_, name); !use.ok()) return use;
  tables_.Remove(*row);
  context_.Audit(fsm::AUDIT_TYPE_SCHEDULER_CHANGE, "node_pool_deleted", name);
  return absl::OkStatus();
}

}  // namespace jaco::jobs
