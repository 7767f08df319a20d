#include "jaco/jobs/state/copies/copy_change.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/grants.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs {
namespace {

constexpr int kVolumeEventsMax = 24;

bool IsCopyInterval(int64_t ns) {
  return ns >= Seconds(1).nanoseconds() && ns <= kDurationMax.nanoseconds();
}

absl::Status CheckRepository(const JobTables& tables,
                             const BackupRepository& repository) {
  constexpr size_t kBytesMax = 32 << 10;
  const std::string& location = repository.location();
  if (!IsPoolOrNamespaceName(repository.name()))
    return Refused(
        "the name of a repository must consist of letters, digits, dashes and "
        "underscores");
  if (repository.ByteSizeLong() > kBytesMax)
    return Refused("the settings of a repository exceed 32 KiB");
  const bool is_valid =
      repository.host_id().empty()
          ? (location.starts_with("s3:") || location.starts_with("/")) &&
                !HasControl(location)
          : location.empty() &&
                tables.FindHost(repository.host_id()) != nullptr;
  if (!is_valid)
    return Refused(
        "a repository must be at s3:URL, at an absolute path, or on a node of "
        "the cluster");
  if (repository.interval_ns() != 0 &&
      !IsCopyInterval(repository.interval_ns()))
    return Refused("the interval of backups is below 1s or too long");
  if (tables.FindRepository(repository.name()) != nullptr)
    return absl::OkStatus();
  if (repository.secrets().empty())
    return Refused("a repository needs a passphrase");
  if (tables.repositories().size() < kRepositoriesMax) return absl::OkStatus();
  return MakeError(ErrorCode::kTooLarge,
                   absl::StrCat("a cluster can have at most ", kRepositoriesMax,
                                " repositories"));
}

}  // namespace

absl::Status CopyChange::Run(const VolumeCommand& command) {
  switch (command.change_case()) {
    case VolumeCommand::kStart:
      return Start(command.start());
    case VolumeCommand::kCancel:
      return EndOnRequest(command.cancel(), /*has_imported=*/false);
    case VolumeCommand::kFinishImport:
      return EndOnRequest(command.finish_import(), /*has_imported=*/true);
    case VolumeCommand::kSetStandby:
      return SetStandby(command.set_standby());
    case VolumeCommand::kRepositoryPut:
      return PutRepository(command.repository_put());
    case VolumeCommand::kRepositoryDelete:
      return DeleteRepository(command.repository_delete());
    case VolumeCommand::kReport: {
      const VolumeReport& report = command.report();
      if (tables_.FindHost(report.host_id()) == nullptr)
        return absl::OkStatus();
      for (const auto& found : report.directories())
        Take(report.host_id(), found);
      for (const auto& result : report.results())
        Take(report.host_id(), result);
      return absl::OkStatus();
    }
    case VolumeCommand::kExpire: {
      const Volume* row = tables_.FindVolume(command.expire());
      if (row != nullptr && HasExpired(tables_, *row, change_.now()))
        Erase(*row);
      return absl::OkStatus();
    }
    case VolumeCommand::CHANGE_NOT_SET:
      break;
  }
  return Refused("the command is empty");
}

void CopyChange::Audit(absl::string_view action, absl::string_view name) const {
  change_.context_.Audit(fsm::AUDIT_TYPE_HOST_CHANGE, action, name);
}

std::string CopyChange::SetState(Volume copy, VolumeState state,
                                 const std::string& message) {
  copy.set_state(state);
  VolumeEvent& event = *copy.add_history();
  event.set_id(Murmur3(change_.NewId()).low | 1);
  event.set_unix_ms(change_.now());
  event.set_message(message);
  if (copy.history_size() > kVolumeEventsMax)
    copy.mutable_history()->DeleteSubrange(0, 1);
  return change_.Save(std::move(copy));
}

// The row stays until the agent reports that the directory is gone.
void CopyChange::Erase(const Volume& row) {
  Volume copy = row;
  copy.set_deleting(true);
  RemoveIfOrphaned(change_.Save(std::move(copy)));
}

void CopyChange::KeepEarlierCopies(const Volume& volume) {
  for (const VolumeState state : {VOLUME_STATE_STANDBY, VOLUME_STATE_RETIRED}) {
    for (const Volume* row : CopiesOf(tables_, volume, state)) {
      Volume kept = *row;
      if (state == VOLUME_STATE_STANDBY) kept.set_state(VOLUME_STATE_FOUND);
      kept.clear_expire_unix_ms();
      change_.Save(std::move(kept));
    }
  }
}

void CopyChange::RemoveIfOrphaned(const std::string& id) {
  const Volume* row = tables_.FindVolume(id);
  if (row != nullptr && !IsCurrent(*row) &&
      tables_.FindHost(row->host_id()) == nullptr)
    tables_.Remove(*row);
}

void CopyChange::ForgetCopiesOn(const std::string& host_id) {
  AdvanceAll();
  for (const auto& [directory, copy] : Copies(tables_.copies().On(host_id))) {
    if (WhyVolumeIsPaused(tables_, copy->name_space(), copy->name()).empty())
      RemoveIfOrphaned(copy->id());
  }
}

// Newer allocations go first, so that none is released to the agent.
void CopyChange::StopUsersOf(const Volume& copy) {
  std::vector<const Allocation*> users = tables_.UsersOf(copy);
  absl::c_reverse(users);
  for (const Allocation* user : users) {
    if (IsFinished(*user)) continue;
    change_.Wake(user->job_id(), "node-update", copy.host_id());
    if (!IsHostReady(tables_, copy.host_id())) {
      change_.Lose(AllocationEdit(*user));
    } else if (IsLive(*user)) {
      change_.Halt(AllocationEdit(*user), STOP_REASON_MIGRATION);
    }
  }
}

absl::Status CopyChange::Delete(const Volume& row,
                                const VolumeDelete& request) {
  // Saving the row destroys the argument.
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization)
  const Volume volume = row;
  if (const auto* busy =
          tables_.copies().OperationOn(volume.name_space(), volume.name())) {
    if (!busy->scheduled() || busy->kind() == COPY_KIND_MOVE) {
      return VolumeConflict(
          volume,
          absl::StrCat("is in the ", KindName(busy->kind()), " operation ",
                       busy->id(), "; wait for it, or cancel it"));
    }
    Fail(*busy, "a copy of the volume was deleted");
  }
  for (const auto& [id, one] : Copies(tables_.copies().NamedLike(volume))) {
    const bool follows = IsCurrent(volume) && !IsCurrent(*one) &&
                         one->state() != VOLUME_STATE_FOUND &&
                         OriginOf(*one) == OriginOf(volume);
    if (one->deleting() && !IsCurrent(*one)) continue;
    if (id != volume.id() && !follows) continue;
    Volume copy = *one;
    copy.set_deleting(request.purge() || copy.state() == VOLUME_STATE_INCOMING);
    copy.clear_standby();
    // The data on a node that is down stays until the operator deletes it
    // again.
    copy.set_expire_unix_ms(IsHostReady(tables_, copy.host_id())
                                ? change_.now() +
                                      kDeletedVolumeTime.milliseconds()
                                : 0);
    SetState(std::move(copy), VOLUME_STATE_DELETED, kDeletedEvent);
    RemoveIfOrphaned(id);
  }
  StopUsersOf(volume);
  Audit("volume_deleted", volume.name());
  change_.RemoveClaims(&VolumeClaim::volume_id, volume.id());
  change_.WakeSystemJobs(volume.host_id());
  change_.EndDrainIfEmpty(volume.host_id());
  change_.outcome_.set_volume_id(volume.id());
  return absl::OkStatus();
}

absl::Status CopyChange::SetStandby(const VolumeCommand::SetStandby& request) {
  const StandbyPolicy& policy = request.standby();
  if (request.ids_size() > kOperationItemsMax)
    return Refused("a request can name at most ", kOperationItemsMax,
                   " volumes");
  if (request.has_standby()) {
    if (!IsCopyInterval(policy.interval_ns()))
      return Refused("the interval of a standby is below 1s or too long");
    const std::string why = WhyHostCannotCopy(tables_, policy.host_id());
    if (!why.empty()) return MakeError(ErrorCode::kConflict, why);
  }
  for (const std::string& id : request.ids()) {
    const Volume* row = tables_.FindVolume(id);
    if (row == nullptr || !IsCurrent(*row)) return NoSuchVolume();
    if (tables_.VolumesNamed(row->name_space(), row->name())
            .contains(policy.host_id()))
      return VolumeConflict(*row, "is already on that node");
  }
  for (const std::string& id : request.ids()) {
    Volume volume = *tables_.FindVolume(id);
    volume.clear_standby();
    if (request.has_standby()) *volume.mutable_standby() = policy;
    for (CopyStatus& status : *volume.mutable_statuses()) {
      if (status.kind() != COPY_KIND_REFRESH) continue;
      status.Clear();
      status.set_kind(COPY_KIND_REFRESH);
    }
    for (const Volume* standby :
         CopiesOf(tables_, volume, VOLUME_STATE_STANDBY)) {
      Volume copy = *standby;
      copy.set_expire_unix_ms(request.has_standby() ? 0 : change_.now());
      change_.Save(std::move(copy));
    }
    Audit("volume_standby", volume.name());
    change_.Save(std::move(volume));
  }
  return absl::OkStatus();
}

absl::Status CopyChange::PutRepository(BackupRepository repository) {
  repository.clear_statuses();
  repository.clear_unrestored();
  repository.clear_backup_ids();
  if (repository.has_undo()) repository.set_undo("");
  if (absl::Status status = CheckRepository(tables_, repository); !status.ok())
    return status;
  if (absl::Status status = SetTeamPools(tables_, repository); !status.ok())
    return status;
  if (const BackupRepository* known =
          tables_.FindRepository(repository.name())) {
    // The volumes would otherwise seem to have backups at the new location.
    if (known->location() != repository.location() ||
        known->host_id() != repository.host_id()) {
      return Refused(
          "the location of a repository cannot change; remove the repository "
          "first, or use another name");
    }
    if (repository.secrets().empty()) repository.set_secrets(known->secrets());
    *repository.mutable_statuses() = known->statuses();
    *repository.mutable_unrestored() = known->unrestored();
    *repository.mutable_backup_ids() = known->backup_ids();
    if (repository.has_undo())
      repository.set_undo(known->has_undo() ? known->undo()
                                            : known->SerializeAsString());
  }
  repository.set_modify_index(change_.index());
  Audit("repository", repository.name());
  tables_.Put(std::move(repository));
  return absl::OkStatus();
}

absl::Status CopyChange::DeleteRepository(const std::string& name) {
  const BackupRepository* known = tables_.FindRepository(name);
  if (known == nullptr)
    return MakeError(ErrorCode::kNotFound, "repository not found");
  Audit("repository_deleted", name);
  tables_.Remove(*known);
  AdvanceAll();
  const auto is_stale = [&](const CopyStatus& one) {
    return one.repository() == name;
  };
  for (auto it = tables_.volumes().begin(); it != tables_.volumes().end();) {
    const Volume& row = (it++)->second;
    if (absl::c_none_of(row.statuses(), is_stale)) continue;
    Volume volume = row;
    volume.mutable_statuses()->erase(
        absl::c_find_if(volume.statuses(), is_stale));
    change_.Save(std::move(volume));
  }
  return absl::OkStatus();
}

void CopyChange::MarkRestored(const Volume& volume) {
  for (auto it = tables_.repositories().begin();
       it != tables_.repositories().end();) {
    BackupRepository repository = (it++)->second;
    const auto name = absl::c_find(repository.unrestored(), FullNameOf(volume));
    if (name == repository.unrestored().end()) continue;
    repository.mutable_unrestored()->erase(name);
    tables_.Put(std::move(repository));
  }
}

}  // namespace jaco::jobs
