// Chooses the backups to restore, and their nodes.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/jobs/http/volumes/copy_planner.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/restore_event.h"
#include "jaco/jobs/scheduler/volume_moves.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/generated_volumes.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs::http {
namespace {

bool AreFromOneBackup(const VolumeSnapshot& a, const VolumeSnapshot& b) {
  return a.id() == b.id() || (a.unix_ms() == b.unix_ms() &&
                              a.volume().host_id() == b.volume().host_id());
}

std::string SizeOfBackup(const VolumeSnapshot& backup) {
  constexpr uint64_t kNumberMax = 9999;
  uint64_t size = backup.bytes();
  for (const char* unit : {" B", " KiB", " MiB"}) {
    if (size <= kNumberMax) return absl::StrCat(size, unit);
    size /= 1024;
  }
  return absl::StrCat(size, " GiB");
}

// Returns the stack that deploys its project's files to the volume, or "".
std::string DeployerOf(const JobTables& tables, const Volume& volume) {
  const auto name = ParseGeneratedName(volume.name());
  const JobVersion* current =
      name ? tables.FindCurrent(JobKey(volume.name_space(), name->job_id))
           : nullptr;
  if (current == nullptr) return "";
  for (const Group& group : current->job().groups()) {
    for (const Task& task : group.tasks()) {
      for (const Mount& mount : task.container().mounts()) {
        if (mount.source() == volume.name() && !mount.project().empty())
          return std::string(name->job_id);
      }
    }
  }
  return "";
}

// Returns the origins under which the volumes in use were last backed up. An
// adopted copy has taken over the origin of the volume that it replaced.
std::set<std::string> OriginsInUse(
    const JobTables& tables,
    const std::vector<const VolumeSnapshot*>& newest_first) {
  std::map<const Volume*, std::string> last;
  std::set<const Volume*> volumes;
  for (const VolumeSnapshot* one : newest_first) {
    const Volume& label = one->volume();
    for (const auto& [host_id, row] :
         tables.VolumesNamed(label.name_space(), label.name())) {
      volumes.insert(row);
      if (DirectoryOf(*row) == label.directory())
        last.emplace(row, OriginOf(label));
    }
  }
  std::set<std::string> origins;
  for (const Volume* row : volumes)
    origins.insert(last.contains(row) ? last.at(row) : OriginOf(*row));
  return origins;
}

// Returns the newest backup with writes that `chosen` lacks although it is
// later, because an older backup was restored in between. Returns null if there
// is none.
const VolumeSnapshot* SkippedByRestore(
    const std::vector<const VolumeSnapshot*>& backups,
    const VolumeSnapshot& chosen) {
  const Volume& label = chosen.volume();
  const auto source = RestoreSourceOf(label);
  if (!source.has_value()) return nullptr;
  const VolumeSnapshot* newest = nullptr;
  for (const VolumeSnapshot* one : backups) {
    const Volume& other = one->volume();
    // A restore onto a new cluster gives the volume another origin.
    const bool is_same_volume =
        other.name() == label.name() &&
        (OriginOf(other) == OriginOf(label) || !label.per_node());
    if (is_same_volume && LastEventOf(other) != LastEventOf(label) &&
        one->unix_ms() >= source->unix_ms &&
        one->unix_ms() < chosen.unix_ms() &&
        (newest == nullptr || one->unix_ms() > newest->unix_ms()))
      newest = one;
  }
  return newest == nullptr || newest->id().starts_with(source->backup_id)
             ? nullptr
             : newest;
}

// Returns the backup that was restored before `later` was made, or null.
const VolumeSnapshot* RestoredBefore(
    const std::vector<const VolumeSnapshot*>& backups,
    const VolumeSnapshot& later) {
  const auto source = RestoreSourceOf(later.volume());
  if (!source.has_value()) return nullptr;
  for (const VolumeSnapshot* one : backups) {
    if (one->id().starts_with(source->backup_id) &&
        one->unix_ms() < later.unix_ms())
      return one;
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<const VolumeOperation*> CopyPlanner::FindListing() const {
  const VolumeOperation* listing = tables_.FindOperation(request_.listing);
  if (listing == nullptr || listing->kind() != COPY_KIND_LIST ||
      listing->name_space() != request_.name_space ||
      listing->phase() != VolumeOperation::PHASE_DONE)
    return MakeError(ErrorCode::kValidationFailed,
                     "Listing must be the ID of a recent, finished list "
                     "operation in this namespace");
  return listing;
}

// The settings of a new volume come from the repository, never from the client.
absl::Status CopyPlanner::FindBackups() {
  const auto found = FindListing();
  if (!found.ok()) return found.status();
  const VolumeOperation& listing = **found;
  repository_ = listing.repository();
  page_start_ = listing.page_start();
  for (const VolumeSnapshot& one : listing.result().snapshots()) {
    if (one.volume().name_space() == request_.name_space)
      backups_.push_back(&one);
    is_listing_incomplete_ |= one.id().empty();
  }
  const bool continues =
      request_.paged && listing.result().next_page_start() > page_start_;
  if (request_.all && is_listing_incomplete_ && !continues)
    plan_.errors.push_back(MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("the list of backups is incomplete, because repository ",
                     repository_, " has too many volumes of namespace ",
                     request_.name_space,
                     " for one listing; request it with Paged, or "
                     "restore the rest by name with --alone")));
  // A later volume of the same name, which may be empty, has its own backups.
  const std::set<std::string> origins = OriginsInUse(tables_, backups_);
  absl::c_stable_partition(backups_, [&](const VolumeSnapshot* one) {
    return origins.contains(OriginOf(one->volume()));
  });
  absl::c_stable_partition(backups_, [this](const VolumeSnapshot* one) {
    return !IsFuture(one->unix_ms());
  });
  return absl::OkStatus();
}

absl::Status CopyPlanner::Restore() {
  if (!request_.all) return RestoreOne();
  RestoreAll();
  return absl::OkStatus();
}

absl::StatusOr<CopyPlanner::Restored> CopyPlanner::ChooseBackup() const {
  Volumes current = CopiesIn(VOLUME_STATE_CURRENT);
  if (by_id_ && current.empty()) return Current().status();
  // Volumes that share a name on several nodes have different data.
  const bool shares_name =
      tables_.VolumesNamed(request_.name_space, name_).size() > 1 ||
      (!current.empty() && IsPerNode(tables_, *current[0]));
  if (shares_name && !by_id_ && !host_id_.empty())
    std::erase_if(current, [this](const Volume* one) {
      return one->host_id() != host_id_;
    });
  if (current.size() > 1) return Ambiguous(current);
  Restored chosen{nullptr, current.empty() ? nullptr : current[0]};
  for (const VolumeSnapshot* one : backups_) {
    if (one->volume().name() != name_ ||
        !one->id().starts_with(request_.backup))
      continue;
    if (!request_.backup.empty()) {
      if (chosen.backup != nullptr)
        return Refusal(ErrorCode::kValidationFailed,
                       "has several backups whose ID begins with ",
                       request_.backup);
      chosen.backup = one;
    } else if (!shares_name ||
               (chosen.current != nullptr &&
                OriginOf(one->volume()) == OriginOf(*chosen.current))) {
      return Restored{one, chosen.current};
    }
  }
  if (chosen.backup != nullptr) return chosen;
  if (is_listing_incomplete_)
    return Refusal(ErrorCode::kNotFound, "is not in the listing of repository ",
                   repository_,
                   ", which is incomplete; give --alone to look for this "
                   "volume only, or use --all");
  return Refusal(ErrorCode::kNotFound, "has no backup ", request_.backup,
                 request_.backup.empty() ? "" : " ", "in repository ",
                 repository_,
                 "; `jaco volume backups` lists the IDs for --backup");
}

// Returns the backup of `name` that was made with `first`. Unless `exact`,
// falls back to the one that is nearest in time.
const VolumeSnapshot* CopyPlanner::BackupBeside(const VolumeSnapshot& first,
                                                const std::string& name,
                                                bool exact) const {
  const auto distance = [&](const VolumeSnapshot* one) {
    return absl::AbsDuration(absl::Milliseconds(one->unix_ms()) -
                             absl::Milliseconds(first.unix_ms()));
  };
  const VolumeSnapshot* nearest = nullptr;
  for (const VolumeSnapshot* one : backups_) {
    if (one->volume().name() != name) continue;
    if (AreFromOneBackup(*one, first)) return one;
    if (nearest == nullptr || distance(one) < distance(nearest)) nearest = one;
  }
  return exact || tables_.VolumesNamed(request_.name_space, name).size() > 1
             ? nullptr
             : nearest;
}

// Any other listing may have only some of the volumes of a backup.
absl::Status CopyPlanner::CheckListingIsFor(const Volume* current) const {
  const VolumeOperation& listing = **FindListing();
  const auto has = [&](const std::string& name) {
    return absl::c_any_of(
        listing.items(), [&](const auto& item) { return item.name() == name; });
  };
  if (request_.alone || (listing.lists_connected() && has(name_)) ||
      (current != nullptr &&
       absl::c_all_of(Together(*current),
                      [&](const Volume* one) { return has(one->name()); })))
    return absl::OkStatus();
  return Refusal(ErrorCode::kValidationFailed,
                 "may have connected volumes that the listing lacks; request a "
                 "new listing with the same Volume and Alone");
}

absl::Status CopyPlanner::RestoreOne() {
  const auto first = ChooseBackup();
  if (!first.ok()) return first.status();
  const Volume* const current = first->current;
  if (absl::Status status = CheckListingIsFor(current); !status.ok())
    return status;
  std::vector<Restored> set = {*first};
  if (current == nullptr) {
    for (const VolumeSnapshot* one : backups_) {
      if (!request_.alone && one != first->backup &&
          AreFromOneBackup(*one, *first->backup) &&
          tables_.VolumesNamed(request_.name_space, one->volume().name())
              .empty())
        set.push_back({one, nullptr});
    }
    return AddRestore(set);
  }
  const bool moves = !host_id_.empty() && host_id_ != current->host_id();
  Volumes left;
  for (const Volume* one : Together(*current)) {
    if (one == current) continue;
    const bool can_stay = !moves && !IsLost(one);
    if (const auto* backup =
            BackupBeside(*first->backup, one->name(), can_stay)) {
      set.push_back({backup, one});
    } else if (!can_stay) {
      left.push_back(one);
    }
  }
  absl::Status status = AddRestore(set);
  for (const Volume* one : left) {
    if (status.ok()) status = LeaveBehind(*one, "backup in this repository");
  }
  return status;
}

// Restoring everything must neither replace a working volume nor guess among
// volumes of one name.
bool CopyPlanner::NeedsRestore(const Restored& one) {
  const Volume& label = one.backup->volume();
  if (Joins(COPY_KIND_RESTORE, label.name()) ||
      (one.current == nullptr && SkipsForeign(label)))
    return false;
  const auto skip = [&](absl::string_view why) {
    plan_.notes.push_back(absl::StrCat("Skipped volume \"", label.name(),
                                       "\", which ", why, "."));
    return false;
  };
  if (label.per_node() ||
      tables_.VolumesNamed(request_.name_space, label.name()).size() > 1)
    return skip(
        "exists on several nodes; restore each with --backup and --node");
  if (!IsLost(one.current)) return skip("is in use");
  if (one.current != nullptr) return true;
  for (const auto& [id, copy] : tables_.copies().NamedLike(label)) {
    if (copy->state() == VOLUME_STATE_DELETED) return skip("was deleted");
  }
  if (!label.implicit() &&
      absl::c_any_of(backups_, [&](const VolumeSnapshot* other) {
        return other->volume().name() == label.name() &&
               OriginOf(other->volume()) != OriginOf(label);
      }))
    plan_.notes.push_back(
        absl::StrCat("Several volumes have had the name \"", label.name(),
                     "\". Only the one with the newest backup is restored."));
  return true;
}

void CopyPlanner::RestoreAll() {
  std::set<std::string> seen;
  std::map<std::string, std::vector<Restored>> by_former_host;
  for (const VolumeSnapshot* backup : backups_) {
    const Volume& label = backup->volume();
    if (label.name() <= page_start_ || !seen.insert(label.name()).second)
      continue;
    const VolumesByHost& rows =
        tables_.VolumesNamed(request_.name_space, label.name());
    const Restored one{backup, rows.empty() ? nullptr : rows.begin()->second};
    if (NeedsRestore(one))
      by_former_host[(rows.empty() ? label : *one.current).host_id()].push_back(
          one);
  }
  for (const auto& [host_id, set] : by_former_host) {
    if (absl::Status status = AddRestore(set); !status.ok())
      plan_.errors.push_back(status);
  }
  if (backups_.empty() && page_start_.empty())
    plan_.notes.push_back(absl::StrCat("Repository ", repository_,
                                       " has no backups of namespace ",
                                       request_.name_space, "."));
}

// Returns, best first, the nodes that have the former node's other volumes,
// that have its name, and that this plan does not use yet.
std::vector<std::string> CopyPlanner::PreferredHosts(
    const VolumeSnapshot& backup) const {
  std::vector<std::string> ids;
  for (const VolumeSnapshot* other : backups_) {
    if (request_.all ? other->volume().host_id() != backup.volume().host_id()
                     : !AreFromOneBackup(*other, backup))
      continue;
    for (const auto& [id, row] :
         tables_.VolumesNamed(request_.name_space, other->volume().name())) {
      if (!absl::c_linear_search(ids, row->host_id()))
        ids.push_back(row->host_id());
    }
  }
  if (const auto same = ResolveCopyHost(tables_, backup.host_name()); same.ok())
    ids.push_back(*same);
  if (plan_.steps.empty()) return ids;
  for (const HostRank& rank : tables_.index().by_load) {
    const std::string& id = rank.index->host->id();
    if (absl::c_none_of(plan_.steps, [&](const CopyPlan::Step& step) {
          return step.command.start().host_id() == id;
        }))
      ids.push_back(id);
  }
  return ids;
}

absl::StatusOr<std::string> CopyPlanner::RestoreHost(
    const std::vector<Restored>& set) const {
  Volumes labels;
  for (const auto& [backup, current] : set) {
    if (current != nullptr && IsHostReady(tables_, current->host_id()) &&
        (host_id_.empty() || host_id_ == current->host_id()))
      return current->host_id();
    labels.push_back(&backup->volume());
  }
  if (!host_id_.empty()) return ChooseCopyHost(tables_, labels, host_id_);
  std::vector<std::string> ids = PreferredHosts(*set[0].backup);
  for (const HostRank& rank : tables_.index().by_load)
    ids.push_back(rank.index->host->id());
  const BackupRepository* row = tables_.FindRepository(repository_);
  for (const std::string& id : ids) {
    if (row != nullptr && !WhyHostMayNotOpen(tables_, id, *row).empty())
      continue;
    if (!IsForeignTo(tables_, labels[0]->name_space(), id) &&
        ChooseCopyHost(tables_, labels, id).ok())
      return id;
  }
  return ChooseCopyHost(tables_, labels, "");
}

absl::Status CopyPlanner::AddRestore(const std::vector<Restored>& set) {
  for (const Restored& one : set) {
    absl::Status status = CheckOwner(one.backup->volume());
    if (!request_.by_operator)
      status.Update(CheckNamespaceOwnsFound(tables_, one.backup->volume()));
    if (!status.ok()) return status;
  }
  const auto host = RestoreHost(set);
  if (!host.ok()) return host.status();
  VolumeStart* start = &AddStart(COPY_KIND_RESTORE, *host);
  for (const auto& [backup, current] : set) {
    if (start->items_size() == kOperationItemsMax)
      start = &AddStart(COPY_KIND_RESTORE, *host);
    VolumeStart::Item& item = *start->add_items();
    item.set_snapshot(backup->id());
    if (current != nullptr) {
      item.set_id(current->id());
    } else {
      *item.mutable_volume() = LabelOf(backup->volume());
    }
    Note(absl::StrCat("Backup ", backup->id().substr(0, 8), " of \"",
                      backup->volume().name(), "\" is ",
                      Dated(backup->unix_ms()), " and has ",
                      SizeOfBackup(*backup), "."));
    if (IsFuture(backups_.back()->unix_ms()))
      Note(
          "Some backups are dated in the future, and count as the oldest. "
          "Check the clocks and `jaco volume backups`.");
    const VolumeSnapshot& chosen = *backup;
    for (const VolumeSnapshot* step = backup; step != nullptr;
         step = RestoredBefore(backups_, *step)) {
      const VolumeSnapshot* skipped = SkippedByRestore(backups_, *step);
      if (skipped == nullptr) continue;
      const RestoreSource source =
          RestoreSourceOf(step->volume()).value_or(RestoreSource());
      Note(absl::StrCat("Backup ", chosen.id().substr(0, 8),
                        " was made after a restore of backup ",
                        source.backup_id, ", which is ", Dated(source.unix_ms),
                        ". It lacks the writes in backup ",
                        skipped->id().substr(0, 8), ", which is ",
                        Dated(skipped->unix_ms()),
                        " and which --backup can select."));
      break;
    }
    if (absl::c_any_of(backups_, [&](const VolumeSnapshot* other) {
          return other->volume().name() == chosen.volume().name() &&
                 other->unix_ms() > chosen.unix_ms() &&
                 OriginOf(other->volume()) != OriginOf(chosen.volume());
        }))
      Note(absl::StrCat("Another volume named \"", chosen.volume().name(),
                        "\" has a newer backup, which --backup can select."));
    if (const std::string stack = DeployerOf(tables_, chosen.volume());
        !stack.empty())
      Note(
          absl::StrCat("The files that `jaco apply` has changed or removed "
                       "since then are changed again; `jaco rollback ",
                       stack, "` undoes an apply."));
    NoteReplaced(current);
    NoteNewer(current == nullptr ? backup->volume() : *current,
              backup->unix_ms());
  }
  return absl::OkStatus();
}

}  // namespace jaco::jobs::http
