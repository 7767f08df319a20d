#include "jaco/jobs/service/copies/copy_schedule.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/scheduler/volume_moves.h"
#include "jaco/jobs/state/copies/copy_queries.h"

namespace jaco::jobs {
namespace {

constexpr Duration kCopyLookPause = Milliseconds(250);
constexpr Duration kCopyRetryPause = Seconds(60);
constexpr Duration kPruneInterval = Seconds(24 * 3600);
constexpr Duration kCopyRetryPauseMax = Seconds(3600);
// A check reads gigabytes, and no scheduled backup starts meanwhile.
constexpr Duration kPruneRetryPause = Seconds(6 * 3600);
// A pruning holds back new backups only while the running ones are this young.
constexpr Duration kPruneWaitMax = Seconds(600);
constexpr Duration kPlacementWaitMax = Seconds(600);
constexpr Duration kHarmlessClockStep = Seconds(3600);
constexpr int kVolumesPerLook = 1'000;
constexpr int kScheduledPerHostMax = 2;

// Each attempt runs hooks and may freeze tasks, so the pause grows with the
// time for which the copy has been due. The first copy was due at `first_ms`.
Duration CopyRetryPause(const CopyStatus& status, Duration interval,
                        int64_t first_ms) {
  if (status.kind() == COPY_KIND_PRUNE) return kPruneRetryPause;
  // Another server can take over, as after a restore onto new hosts.
  if (status.kind() == COPY_KIND_CLUSTER_BACKUP &&
      status.error().ends_with(" is down"))
    return std::min(interval, kCopyRetryPause);
  const int64_t due_ms =
      status.success_unix_ms() == 0
          ? first_ms
          : status.success_unix_ms() + interval.milliseconds();
  const Duration late = Milliseconds(std::clamp(
      status.failure_unix_ms() - due_ms, kCopyRetryPause.milliseconds(),
      kCopyRetryPauseMax.milliseconds()));
  // This failure has frozen the tasks for as long as is allowed.
  if (absl::StrContains(status.error(), "agent_pause_limit"))
    return std::clamp(interval, late, kCopyRetryPauseMax);
  return std::min(interval, late);
}

// A time in the future came from a wrong clock, and must not stop the copies.
bool IsCopyDue(const CopyStatus& status, Duration interval, int64_t wall_ms,
               int64_t first_ms = 0) {
  const auto has_passed = [&](int64_t since_ms, Duration wait) {
    return since_ms == 0 || std::max(wall_ms - since_ms, since_ms - wall_ms) >=
                                wait.milliseconds();
  };
  return has_passed(status.success_unix_ms(), interval) &&
         has_passed(status.failure_unix_ms(),
                    CopyRetryPause(status, interval, first_ms));
}

struct DueCopies {
  bool CanWork(const std::string& host_id) const {
    return WhyHostCannotCopy(tables, host_id).empty() &&
           absl::c_count_if(tables.copies().active, [&](const auto& one) {
             return one.second->host_id() == host_id && one.second->scheduled();
           }) < kScheduledPerHostMax;
  }

  bool CanRead(const Volume& volume) const {
    return IsCurrent(volume) && !volume.deleting() && !volume.missing() &&
           volume.has_labelled_event() &&
           WhyHostCannotCopy(tables, volume.host_id()).empty() &&
           tables.copies().OperationOn(volume.name_space(), volume.name()) ==
               nullptr;
  }

  // Agents know the hooks only of allocations that have been placed.
  bool AwaitsHookedService(const Volume& volume) const {
    return !volume.history().empty() &&
           std::abs(wall_ms - volume.history().rbegin()->unix_ms()) <
               kPlacementWaitMax.milliseconds() &&
           tables.UsersOf(volume).empty() && HasPreBackupAction(tables, volume);
  }

  bool IsPruneDue(const BackupRepository& repository) const {
    const CopyStatuses& all = repository.statuses();
    return IsCopyDue(StatusOf(all, COPY_KIND_OPEN), kPruneInterval, wall_ms) &&
           IsCopyDue(StatusOf(all, COPY_KIND_PRUNE), kPruneInterval, wall_ms);
  }

  // Overlapping backups of many volumes would never leave a gap for pruning.
  bool YieldsToPrune(const BackupRepository& repository) const {
    if (!IsPruneDue(repository)) return false;
    bool is_in_use = false;
    for (const auto& [id, one] : tables.copies().active) {
      if (one->repository() != repository.name()) continue;
      // Requests do not yield, so they could hold back the backups forever.
      if (!one->scheduled() || std::abs(wall_ms - one->create_unix_ms()) >
                                   kPruneWaitMax.milliseconds())
        return false;
      is_in_use = true;
    }
    return is_in_use;
  }

  // Pruning needs the repository for itself.
  bool IsFree(const BackupRepository& repository, CopyKind kind) const {
    if (!repository.host_id().empty() &&
        !WhyHostCannotCopy(tables, repository.host_id()).empty())
      return false;
    if (kind != COPY_KIND_OPEN &&
        StatusOf(repository.statuses(), COPY_KIND_OPEN).success_unix_ms() == 0)
      return false;
    if (kind == COPY_KIND_BACKUP && YieldsToPrune(repository)) return false;
    return absl::c_none_of(tables.copies().active, [&](const auto& one) {
      return one.second->repository() == repository.name() &&
             (kind == COPY_KIND_PRUNE ||
              one.second->kind() == COPY_KIND_PRUNE ||
              (kind != COPY_KIND_BACKUP && one.second->kind() == kind));
    });
  }

  std::optional<VolumeStart> Of(const BackupRepository& repository) const {
    const CopyStatuses& statuses = repository.statuses();
    const Duration interval = Nanoseconds(repository.interval_ns());
    const CopyStatus& opened = StatusOf(statuses, COPY_KIND_OPEN);
    CopyKind kind = COPY_KIND_PRUNE;
    if (interval == Duration()) return std::nullopt;
    if (opened.success_unix_ms() == 0) {
      kind = COPY_KIND_OPEN;
      // The client that adds a repository makes the first attempt.
      if (opened.failure_unix_ms() == 0 ||
          !IsCopyDue(opened, kCopyRetryPause, wall_ms))
        return std::nullopt;
    } else if (repository.backs_up_cluster() &&
               IsCopyDue(StatusOf(statuses, COPY_KIND_CLUSTER_BACKUP), interval,
                         wall_ms, opened.success_unix_ms())) {
      kind = COPY_KIND_CLUSTER_BACKUP;
    } else if (!IsPruneDue(repository)) {
      return std::nullopt;
    }
    VolumeStart start;
    start.set_kind(kind);
    start.set_repository(repository.name());
    start.set_host_id(HostForRepository(tables, repository, kind));
    if (!IsFree(repository, kind) || !CanWork(start.host_id()))
      return std::nullopt;
    return start;
  }

  // The volumes of one service are copied as of the same instant.
  template <typename Belongs>
  std::optional<VolumeStart> Together(CopyKind kind, const Volume& volume,
                                      Belongs belongs) const {
    VolumeStart start;
    start.set_kind(kind);
    start.set_name_space(volume.name_space());
    for (const Volume* one : ConnectedVolumes(tables, volume)) {
      if (!belongs(*one) || one->missing() || one->deleting()) continue;
      start.set_is_partial(start.items_size() == kOperationItemsMax);
      if (start.is_partial()) break;
      if (!CanRead(*one) ||
          (kind == COPY_KIND_BACKUP && AwaitsHookedService(*one)))
        return std::nullopt;
      start.add_items()->set_id(one->id());
    }
    return start;
  }

  std::optional<VolumeStart> MoveOf(const Volume& volume) const {
    if (!tables.FindHost(volume.host_id())->drain().moves_volumes() ||
        IsPerNode(tables, volume))
      return std::nullopt;
    CopyStatus status = StatusOf(volume.statuses(), COPY_KIND_MOVE);
    status.clear_success_unix_ms();
    // One move at a time limits the outage, and sees the capacity that is left.
    const bool is_moving =
        absl::c_any_of(tables.copies().active, [](const auto& one) {
          return one.second->kind() == COPY_KIND_MOVE &&
                 one.second->scheduled();
        });
    if (is_moving || !IsCopyDue(status, kCopyRetryPause, wall_ms))
      return std::nullopt;
    auto start = PlanMove(tables, volume, "");
    if (!start.ok() || start->items_size() > kOperationItemsMax)
      return std::nullopt;
    for (const VolumeStart::Item& item : start->items()) {
      if (!CanRead(*tables.FindVolume(item.id()))) return std::nullopt;
    }
    return *std::move(start);
  }

  std::optional<VolumeStart> Of(const Volume& volume) const {
    if (!CanRead(volume)) return std::nullopt;
    std::optional<VolumeStart> start = MoveOf(volume);
    if (start.has_value()) return start;
    // Of the copies that are due, the one that was tried longest ago is next.
    int64_t oldest_ms = INT64_MAX;
    const auto is_next = [&](const CopyStatus& status, int64_t interval_ns,
                             int64_t opened_ms = 0) {
      const int64_t tried_ms =
          std::max(status.success_unix_ms(), status.failure_unix_ms());
      if (tried_ms >= oldest_ms ||
          !IsCopyDue(status, Nanoseconds(interval_ns), wall_ms,
                     std::max(opened_ms, volume.create_unix_ms())))
        return false;
      oldest_ms = tried_ms;
      return true;
    };
    for (const auto& entry : tables.repositories()) {
      const BackupRepository& repository = entry.second;
      if (!IsScheduledIn(repository, volume) ||
          !WhyHostMayNotOpen(tables, volume.host_id(), repository).empty() ||
          !IsFree(repository, COPY_KIND_BACKUP) || !CanWork(volume.host_id()) ||
          !is_next(StatusOf(volume.statuses(), COPY_KIND_BACKUP, entry.first),
                   repository.interval_ns(),
                   StatusOf(repository.statuses(), COPY_KIND_OPEN)
                       .success_unix_ms()))
        continue;
      start = Together(COPY_KIND_BACKUP, volume, [&](const Volume& one) {
        return IsScheduledIn(repository, one);
      });
      if (start.has_value()) start->set_repository(entry.first);
    }
    const std::string& standby = volume.standby().host_id();
    if (volume.has_standby() && CanWork(standby) &&
        !tables.VolumesNamed(volume.name_space(), volume.name())
             .contains(standby) &&
        is_next(StatusOf(volume.statuses(), COPY_KIND_REFRESH),
                volume.standby().interval_ns())) {
      start = Together(COPY_KIND_REFRESH, volume, [&](const Volume& one) {
        return one.standby().host_id() == standby;
      });
      if (start.has_value()) start->set_host_id(standby);
    }
    return start;
  }

  const JobTables& tables;
  const int64_t wall_ms;
};

VolumeCommand ScheduledCopy(VolumeStart start) {
  start.set_scheduled(true);
  VolumeCommand command;
  *command.mutable_start() = std::move(start);
  return command;
}

}  // namespace

std::string HostForRepository(const JobTables& tables,
                              const BackupRepository& repository,
                              CopyKind kind) {
  // Only opening a repository shows whether it has the cluster's keys.
  const auto rank = [kind](const Host& host) {
    return std::tuple(kind == COPY_KIND_OPEN && host.server_address().empty(),
                      host.create_index());
  };
  const Host* best = nullptr;
  for (const auto& [id, host] : tables.hosts()) {
    if (!IsReady(host) || !HasLevel10Agent(host) ||
        !WhyHostMayNotOpen(tables, id, repository).empty() ||
        (kind == COPY_KIND_CLUSTER_BACKUP && host.server_address().empty()))
      continue;
    if (id == repository.host_id()) return id;
    if (best == nullptr || rank(host) < rank(*best)) best = &host;
  }
  return best == nullptr ? "" : best->id();
}

// After a step forward, any copy that seems expired may just have been deleted.
void CopySchedule::WatchClock(Instant now, int64_t wall_ms) {
  const int64_t offset_ms = wall_ms - (now - Instant()).milliseconds();
  if (offset_ms - clock_offset_ms_.value_or(offset_ms) >
      kHarmlessClockStep.milliseconds())
    next_expiry_ = now + kDeletedVolumeTime;
  clock_offset_ms_ = offset_ms;
  if (!first_look_.has_value()) first_look_ = now;
}

// A leader's clock may have been wrong from its start, so most nodes must agree
// with it. A single node may share that clock. Then only the time that this
// leader has measured is certain to have passed.
bool CopySchedule::IsDateCertain(const JobTables& tables, Instant now,
                                 int64_t wall_ms) const {
  // A wiped machine is ready under two IDs until the old one is declared down.
  std::set<std::string> agreeing;
  size_t others = 0;
  for (const auto& [id, host] : tables.hosts()) {
    if (!IsReady(host) || !HasLevel10Agent(host)) continue;
    const auto clock = clocks_.find(id);
    if (clock != clocks_.end() &&
        clock->second >= wall_ms - kHarmlessClockStep.milliseconds())
      agreeing.insert(host.facts().name());
    else
      ++others;
  }
  return agreeing.size() > others &&
         (agreeing.size() > 1 ||
          now - first_look_.value_or(now) >= kDeletedVolumeTime);
}

std::optional<VolumeCommand> CopySchedule::Next(const JobTables& tables,
                                                Instant now, int64_t wall_ms) {
  if (now < next_look_) return std::nullopt;
  next_look_ = now + kCopyLookPause;
  WatchClock(now, wall_ms);
  if (clocks_.size() > tables.hosts().size()) {
    std::erase_if(clocks_, [&](const auto& one) {
      return tables.FindHost(one.first) == nullptr;
    });
  }
  const auto& active = tables.copies().active;
  const size_t scheduled = absl::c_count_if(
      active, [](const auto& one) { return one.second->scheduled(); });
  // The other half is left for requests.
  const bool may_start = scheduled < kActiveOperationsMax / 2 &&
                         active.size() < kActiveOperationsMax;
  const DueCopies due{tables, wall_ms};
  for (const auto& [name, repository] : tables.repositories()) {
    if (auto start = may_start ? due.Of(repository) : std::nullopt)
      return ScheduledCopy(*std::move(start));
  }
  bool may_expire = now >= next_expiry_;
  auto it = tables.volumes().upper_bound(cursor_);
  for (int i = 0; i < kVolumesPerLook && i < std::ssize(tables.volumes());
       ++i, ++it) {
    if (it == tables.volumes().end()) it = tables.volumes().begin();
    cursor_ = it->first;
    const bool has_expired =
        may_expire && HasExpired(tables, it->second, wall_ms);
    if (has_expired) may_expire = IsDateCertain(tables, now, wall_ms);
    if (has_expired && may_expire) {
      VolumeCommand command;
      command.set_expire(it->first);
      return command;
    }
    if (auto start = may_start ? due.Of(it->second) : std::nullopt)
      return ScheduledCopy(*std::move(start));
  }
  return std::nullopt;
}

}  // namespace jaco::jobs
