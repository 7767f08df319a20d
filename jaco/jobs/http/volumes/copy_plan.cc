#include "jaco/jobs/http/volumes/copy_plan.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/health/volume_health.h"
#include "jaco/jobs/http/volumes/copy_planner.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/grants.h"
#include "jaco/jobs/scheduler/volume_moves.h"
#include "jaco/jobs/service/copies/copy_schedule.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs::http {
namespace {

// A shorter prefix could be a mistyped name, such as "db".
constexpr size_t kCopyIdPrefixMin = 8;
constexpr Duration kDefaultStandbyInterval = Seconds(300);

bool IsCopyIdPrefix(const std::string& prefix, const std::string& id) {
  return prefix.size() >= kCopyIdPrefixMin && id.starts_with(prefix);
}

}  // namespace

absl::StatusOr<std::string> ResolveCopyHost(const JobTables& tables,
                                            const std::string& name) {
  std::vector<std::string> all, ready;
  for (const auto& [id, host] : tables.hosts()) {
    if (host.facts().name() != name && !IsCopyIdPrefix(name, id)) continue;
    all.push_back(id);
    if (IsHostReady(tables, id)) ready.push_back(id);
  }
  if (ready.size() == 1) return ready[0];
  if (all.size() == 1) return all[0];
  return MakeError(
      all.empty() ? ErrorCode::kNotFound : ErrorCode::kValidationFailed,
      absl::StrCat(all.empty() ? "no node has" : "several nodes have",
                   " the name or ID \"", name,
                   "\"; `jaco node status` lists them"));
}

absl::Status CheckNamespaceOwns(const JobTables& tables, const Volume& copy) {
  if (IsOfPresentNamespace(tables, copy)) return absl::OkStatus();
  return MakeError(
      ErrorCode::kPermissionDenied,
      absl::StrCat("this data of volume \"", copy.name(),
                   "\" may be from an earlier namespace named ",
                   copy.name_space(), ", so it needs an operator's token"));
}

absl::Status CheckNamespaceOwnsFound(const JobTables& tables,
                                     const Volume& volume) {
  absl::Status status;
  if (!tables.VolumesNamed(volume.name_space(), volume.name()).empty())
    return status;
  for (const auto& [id, copy] : tables.copies().NamedLike(volume)) {
    if (copy->state() == VOLUME_STATE_FOUND)
      status.Update(CheckNamespaceOwns(tables, *copy));
  }
  return status;
}

CopyPlan PlanCopies(const JobTables& tables, const CopyRequest& request,
                    int64_t now_ms) {
  return CopyPlanner(tables, request, now_ms).Run();
}

CopyPlan CopyPlanner::Run() && {
  if (absl::Status status = Dispatch(); !status.ok())
    return {.errors = {status}};
  plan_.continues_after_error = request_.all;
  return std::move(plan_);
}

absl::Status CopyPlanner::Dispatch() {
  struct Verb {
    absl::string_view name;
    CopyKind kind;
    absl::Status (CopyPlanner::*plan)();
  };
  static constexpr Verb kVerbs[] = {
      {"backup", COPY_KIND_BACKUP, &CopyPlanner::Backup},
      {"restore", COPY_KIND_RESTORE, &CopyPlanner::Restore},
      {"list", COPY_KIND_LIST, &CopyPlanner::List},
      {"check", COPY_KIND_PRUNE, &CopyPlanner::Check},
      {"move", COPY_KIND_MOVE, &CopyPlanner::Move},
      {"standby", COPY_KIND_REFRESH, &CopyPlanner::Standby},
      {"promote", COPY_KIND_ADOPT, &CopyPlanner::Promote},
      {"adopt", COPY_KIND_ADOPT, &CopyPlanner::Adopt},
      {"undelete", COPY_KIND_ADOPT, &CopyPlanner::Undelete}};
  const Verb* verb = std::ranges::find(kVerbs, request_.kind, &Verb::name);
  if (verb == std::end(kVerbs))
    return MakeError(ErrorCode::kValidationFailed,
                     "Kind must be backup, restore, list, check, move, "
                     "standby, promote, adopt or undelete");
  if (!request_.node.empty()) {
    const auto host = ResolveCopyHost(tables_, request_.node);
    if (!host.ok()) return host.status();
    host_id_ = *host;
  }
  absl::Status status = FindCopies();
  if (UsesRepository(verb->kind))
    status.Update(verb->kind == COPY_KIND_RESTORE ? FindBackups()
                                                  : FindRepository());
  if (!status.ok()) return status;
  const bool always_plans =
      verb->kind == COPY_KIND_REFRESH || verb->kind == COPY_KIND_LIST;
  return !always_plans && Joins(verb->kind, name_) ? status
                                                   : (this->*verb->plan)();
}

bool CopyPlanner::IsInScope(const Volume& copy) const {
  return !copy.deleting() &&
         (copy.name().empty() ? request_.by_operator
                              : copy.name_space() == request_.name_space);
}

absl::Status CopyPlanner::CheckOwner(const Volume& copy) const {
  return request_.by_operator ? absl::OkStatus()
                              : CheckNamespaceOwns(tables_, copy);
}

// The caller has not named the volume, and must not learn its name.
bool CopyPlanner::SkipsForeign(const Volume& copy) {
  if (CheckOwner(copy).ok()) return false;
  const absl::Status error = MakeError(
      ErrorCode::kPermissionDenied,
      absl::StrCat("some data may be from an earlier namespace named ",
                   request_.name_space, ", so it needs an operator's token"));
  if (!absl::c_linear_search(plan_.errors, error))
    plan_.errors.push_back(error);
  return true;
}

absl::Status CopyPlanner::FindCopies() {
  name_ = request_.volume;
  if (name_.empty()) return absl::OkStatus();
  for (const auto& [id, copy] :
       tables_.copies().Named(request_.name_space, name_)) {
    if (IsInScope(*copy)) copies_.push_back(copy);
  }
  if (!copies_.empty()) return absl::OkStatus();
  for (auto it = tables_.volumes().lower_bound(name_);
       it != tables_.volumes().end() && IsCopyIdPrefix(name_, it->first);
       ++it) {
    if (IsInScope(it->second)) copies_.push_back(&it->second);
  }
  if (copies_.size() > 1) return Ambiguous(copies_);
  by_id_ = !copies_.empty();
  if (by_id_) name_ = copies_[0]->name();
  return absl::OkStatus();
}

absl::Status CopyPlanner::FindRepository() {
  std::vector<std::string> names;
  for (const auto& [name, row] : tables_.repositories()) {
    if (request_.repository.empty() || request_.repository == name)
      names.push_back(name);
  }
  if (names.size() > 1)
    return MakeError(
        ErrorCode::kValidationFailed,
        "there are several repositories; select one with --repository: " +
            absl::StrJoin(names, ", "));
  // A team's nodes cannot use a repository that was added for all volumes.
  const bool has_own_nodes =
      ReservesPool(GrantsOf(tables_, request_.name_space), kAllPools);
  if (names.empty())
    return MakeError(
        ErrorCode::kNotFound,
        absl::StrCat(
            "there is no repository ",
            request_.repository.empty() ? "for backups" : request_.repository,
            "; `jaco volume repository add",
            has_own_nodes ? " " + VolumesOptionsFor({request_.name_space}) : "",
            "` adds one"));
  repository_ = names[0];
  const std::string why =
      WhyRepositoryIsOrphaned(tables_, *tables_.FindRepository(repository_));
  return why.empty() ? absl::OkStatus() : MakeError(ErrorCode::kConflict, why);
}

// Lets a repeated request wait for the operation that already does its work. A
// backup that began before the request would lack the latest writes, and a
// scheduled check may read only a part.
bool CopyPlanner::Joins(CopyKind kind, const std::string& name) {
  const auto is_meant = [&](const VolumeOperation::Item& item) {
    return item.name() == name &&
           item.snapshot().starts_with(request_.backup) &&
           (!by_id_ ||
            copies_[0]->id() == (request_.kind == "adopt" ? item.target_id()
                                                          : item.source_id()));
  };
  for (const auto& [id, one] : tables_.operations()) {
    if (!request_.by_operator && !IsOfPresentNamespace(tables_, one)) continue;
    const bool is_retry =
        !one.scheduled() &&
        one.create_index() > request_.after.value_or(UINT64_MAX);
    if (one.kind() != kind || one.repository() != repository_ ||
        (!host_id_.empty() && one.host_id() != host_id_) ||
        (!is_retry && (!IsActive(one) || kind == COPY_KIND_BACKUP)))
      continue;
    if (kind == COPY_KIND_PRUNE ? one.scheduled()
                                : (one.name_space() != request_.name_space ||
                                   absl::c_none_of(one.items(), is_meant)))
      continue;
    plan_.operation_ids.insert(id);
    return true;
  }
  return false;
}

CopyPlanner::Volumes CopyPlanner::CopiesIn(VolumeState state) const {
  Volumes found = copies_;
  std::erase_if(found,
                [state](const Volume* one) { return one->state() != state; });
  return found;
}

absl::Status CopyPlanner::Ambiguous(const Volumes& copies) const {
  std::string text =
      absl::StrCat("volume \"", copies[0]->name(),
                   "\" exists several times; select one by its ID:");
  for (const Volume* one : copies) {
    absl::StrAppend(&text, "\n  ", one->id(), "  ", StateName(one->state()),
                    " on node ", HostNameOf(tables_, one->host_id()));
    if (const int64_t unix_ms = UseTimeOf(*one); unix_ms != 0)
      absl::StrAppend(&text, ", put into use ", CopyAgeText(unix_ms, now_ms_),
                      " ago");
    if (one->state() == VOLUME_STATE_RETIRED && one->data_unix_ms() != 0)
      absl::StrAppend(&text, ", replaced ",
                      CopyAgeText(one->data_unix_ms(), now_ms_), " ago");
  }
  return MakeError(ErrorCode::kValidationFailed, text);
}

absl::StatusOr<const Volume*> CopyPlanner::Current() const {
  const Volumes current = CopiesIn(VOLUME_STATE_CURRENT);
  if (current.size() == 1) return current[0];
  if (!current.empty()) return Ambiguous(current);
  return Refusal(ErrorCode::kNotFound,
                 copies_.empty() ? "does not exist" : "is not in use",
                 "; `jaco volume status` lists the volumes and their copies");
}

CopyPlanner::Volumes CopyPlanner::Together(const Volume& volume) const {
  return request_.alone ? Volumes{&volume} : ConnectedVolumes(tables_, volume);
}

VolumeStart& CopyPlanner::AddStart(CopyKind kind, const std::string& host_id,
                                   const Volumes& volumes) {
  VolumeStart& start = *plan_.steps.emplace_back().command.mutable_start();
  start.set_kind(kind);
  start.set_name_space(request_.name_space);
  start.set_host_id(host_id);
  start.set_repository(repository_);
  start.set_accepts_loss(request_.accepts_loss);
  for (const Volume* one : volumes) start.add_items()->set_id(one->id());
  return start;
}

// Only an operator can put a volume into a repository that does not cover it.
absl::Status CopyPlanner::Backup() {
  const auto volume = Current();
  if (!volume.ok()) return volume.status();
  BackupRepository scope;
  scope.set_interval_ns(1);
  *scope.mutable_volumes() = tables_.FindRepository(repository_)->volumes();
  const auto is_excluded = [&](const Volume* one) {
    return !scope.volumes().empty() && !IsScheduledIn(scope, *one);
  };
  Volumes volumes = Together(**volume);
  if (!is_excluded(*volume)) {
    std::erase_if(volumes, is_excluded);
  } else if (!request_.by_operator) {
    return Refusal(ErrorCode::kPermissionDenied,
                   "is not among the volumes of repository ", repository_);
  }
  AddStart(COPY_KIND_BACKUP, "", volumes);
  return absl::OkStatus();
}

absl::Status CopyPlanner::Move() {
  const auto volume = Current();
  if (!volume.ok()) return volume.status();
  const std::string node = HostNameOf(tables_, (*volume)->host_id());
  if (!IsHostReady(tables_, (*volume)->host_id()))
    return Refusal(ErrorCode::kConflict, "is on node ", node,
                   ", which is down; `jaco volume promote ", name_,
                   "` or `jaco volume restore ", name_,
                   "` brings back an earlier state");
  if ((*volume)->host_id() == host_id_) {
    plan_.notes.push_back(
        absl::StrCat("Volume \"", name_, "\" is already on node ", node, "."));
    return absl::OkStatus();
  }
  const auto start = PlanMove(tables_, **volume, host_id_);
  if (start.ok()) AddStart(COPY_KIND_MOVE, "") = *start;
  return start.status();
}

absl::Status CopyPlanner::Standby() {
  const auto volume = Current();
  if (!volume.ok()) return volume.status();
  const Volumes volumes = Together(**volume);
  auto& change = *plan_.steps.emplace_back().command.mutable_set_standby();
  for (const Volume* one : volumes) change.add_ids(one->id());
  if (request_.off) {
    for (const Volume* one : volumes)
      Note(absl::StrCat("Volume \"", one->name(),
                        "\" no longer has a standby."));
    return absl::OkStatus();
  }
  StandbyPolicy& policy = *change.mutable_standby() = (*volume)->standby();
  auto host = ChooseCopyHost(tables_, volumes,
                             host_id_.empty() ? policy.host_id() : host_id_,
                             (*volume)->host_id());
  if (!host.ok() && host_id_.empty())
    host = ChooseCopyHost(tables_, volumes, "", (*volume)->host_id());
  if (!host.ok()) return host.status();
  host_id_ = *host;
  policy.set_host_id(host_id_);
  if (request_.interval_ns != 0) policy.set_interval_ns(request_.interval_ns);
  if (policy.interval_ns() == 0)
    policy.set_interval_ns(kDefaultStandbyInterval.nanoseconds());
  // A long enough interval has the effect of turning the standby off.
  for (const Volume* one : volumes) {
    if (!request_.may_delete && one->has_standby() &&
        one->standby().interval_ns() < policy.interval_ns())
      return Refusal(ErrorCode::kPermissionDenied,
                     "has a standby, and only a token that may delete volumes "
                     "can lengthen its interval");
  }
  const auto* busy = tables_.copies().OperationOn(request_.name_space, name_);
  if (busy == nullptr || busy->scheduled() || !Joins(COPY_KIND_REFRESH, name_))
    AddStart(COPY_KIND_REFRESH, host_id_, volumes);
  return absl::OkStatus();
}

absl::Status CopyPlanner::AddRepositoryStart(CopyKind kind) {
  if (host_id_.empty())
    host_id_ =
        HostForRepository(tables_, *tables_.FindRepository(repository_), kind);
  if (host_id_.empty())
    return MakeError(ErrorCode::kConflict,
                     "no ready node has an agent that can read a repository");
  AddStart(kind, host_id_);
  return absl::OkStatus();
}

absl::Status CopyPlanner::Check() {
  return AddRepositoryStart(COPY_KIND_PRUNE);
}

// Without a current volume, only the backups tell which volumes belong
// together.
absl::Status CopyPlanner::List() {
  if (request_.paged && !request_.listing.empty()) return ListNextPage();
  if (absl::Status status = AddRepositoryStart(COPY_KIND_LIST); !status.ok())
    return status;
  VolumeStart& start = *plan_.steps.back().command.mutable_start();
  if (request_.paged) {
    start.set_page_start("");
  } else if (const auto volume = Current(); volume.ok()) {
    for (const Volume* one : Together(**volume))
      start.add_items()->mutable_volume()->set_name(one->name());
  } else if (!name_.empty()) {
    start.add_items()->mutable_volume()->set_name(name_);
    start.set_lists_connected(!request_.alone);
  }
  // A long list would otherwise leave out an old backup that is to be restored.
  for (VolumeStart::Item& item : *start.mutable_items())
    item.set_snapshot(request_.backup);
  return absl::OkStatus();
}

// The cursor stays on the servers, because it may be the name of a volume that
// the caller must not see.
absl::Status CopyPlanner::ListNextPage() {
  const auto previous = FindListing();
  if (!previous.ok()) return previous.status();
  const std::string start = (*previous)->result().next_page_start();
  if (start.empty() || (*previous)->repository() != repository_)
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("listing ", request_.listing,
                     " has no further page in repository ", repository_));
  if (absl::Status status = AddRepositoryStart(COPY_KIND_LIST); !status.ok())
    return status;
  plan_.steps.back().command.mutable_start()->set_page_start(start);
  return absl::OkStatus();
}

}  // namespace jaco::jobs::http
