#include "jaco/ops/overview/volume_problems.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/health/health_sweep.h"
#include "jaco/jobs/health/volume_health.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/volume_disk.h"
#include "jaco/jobs/model/zone.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/teams.h"
#include "jaco/ops/overview/drain_problems.h"

namespace jaco::server {
namespace {

constexpr int64_t kCopyGraceMs = 300'000;
// Repositories are checked at this interval, and copies without a schedule are
// judged as if they had it.
constexpr Duration kDailyInterval = Seconds(24 * 3600);
constexpr int64_t kErasingStuckAfterMs = 3'600'000;
constexpr size_t kUnprotectedNamesMax = 20;

// The state of something that should be repeated.
struct CopyRoutine {
  std::string noun;         // For example, "backup of volume db".
  int64_t interval_ns = 0;  // 0 if it only happens on request.
  int64_t success_ms = 0;
  int64_t expected_since_ms = 0;  // Counts until the first success.
  std::string error;
};

// Leaves out the errors that operators cause, unless they have replaced the
// report of damage.
std::string FailureOfCopy(const jobs::CopyStatus& status) {
  const std::string& error = status.error();
  if (error != "cancelled" && !error.starts_with("interrupted by"))
    return error;
  return status.is_damaged()
             ? error + "; the repository still has missing or corrupt data"
             : "";
}

// Returns true if a backup may need data that is known to be missing or
// corrupt. Agents read in full the backups that begin after such a finding.
bool IsSuspect(const jobs::BackupRepository& repository, int64_t backup_ms) {
  const jobs::CopyStatus& check =
      jobs::StatusOf(repository.statuses(), jobs::COPY_KIND_PRUNE);
  return check.is_damaged() && backup_ms <= check.failure_unix_ms();
}

std::string SubjectOf(const jobs::JobTables& tables, const jobs::Volume& copy) {
  return absl::StrCat(copy.name().empty() ? "the unnamed volume " + copy.id()
                                          : "volume " + jobs::FullNameOf(copy),
                      " on ", jobs::HostNameOf(tables, copy.host_id()));
}

class VolumeAssessor {
 public:
  VolumeAssessor(const jobs::JobTables& tables, int64_t now_ms)
      : tables_(tables), now_ms_(now_ms) {}

  VolumeSafety Run() && {
    for (const auto& [id, copy] : tables_.volumes()) {
      hosts_with_volumes_.insert(copy.host_id());
      if (jobs::IsStrayCopy(tables_, copy)) ReportFound(copy);
      if (copy.deleting()) WarnIfNotErased(copy);
      // A stack's .host-paths only ties services to a node, and holds no data.
      if (jobs::IsCurrent(copy) && !copy.deleting() &&
          !copy.name().ends_with(".host-paths"))
        AssessCurrent(copy);
    }
    for (const auto& [name, one] : tables_.repositories())
      AssessRepository(one);
    for (const auto& [id, host] : tables_.hosts()) {
      for (Problem& one : DrainProblems(tables_, host, now_ms_))
        Add(std::move(one));
      WarnIfDiskIsAbsent(host);
      if (hosts_with_volumes_.contains(id)) NoteIfInDataDirectory(host);
    }
    NoteIncompleteBackups();
    for (const auto& [name_space, names] : unprotected_)
      NoteUnprotected(name_space, names);
    for (const auto& [key, record] : tables_.jobs())
      NoteIfOutdated(key, *tables_.FindCurrent(key));
    return std::move(result_);
  }

 private:
  using Level = Problem::Severity;

  void Add(Problem problem) {
    if (++seen_[{problem.code, problem.severity}] >
        jobs::HealthSummary::kOfOneKindMax) {
      result_.omitted_problems += problem.severity == Level::kNote ? 0 : 1;
    } else {
      result_.problems.push_back(std::move(problem));
    }
  }

  Problem About(const jobs::Volume& copy, const char* code,
                absl::string_view verb,
                absl::string_view predicate = "") const {
    return VolumeProblem(tables_, copy, code, verb, predicate);
  }

  // Such a time came from a wrong clock, so the real age is unknown.
  bool IsFuture(int64_t unix_ms) const {
    return unix_ms > now_ms_ + kCopyGraceMs;
  }

  bool IsRecent(int64_t unix_ms, int64_t interval_ns) const {
    const Duration interval =
        interval_ns > 0 ? Nanoseconds(interval_ns) : kDailyInterval;
    return unix_ms != 0 && !IsFuture(unix_ms) &&
           unix_ms >= now_ms_ - 2 * interval.milliseconds() - kCopyGraceMs;
  }

  // Adds `problem` with its text and severity if the routine fails or is late.
  void Judge(const CopyRoutine& routine, Problem problem) {
    const bool has_succeeded = routine.success_ms != 0;
    const bool is_overdue = routine.interval_ns > 0 &&
                            !IsRecent(has_succeeded ? routine.success_ms
                                                    : routine.expected_since_ms,
                                      routine.interval_ns);
    if (!is_overdue && routine.error.empty()) return;
    problem.severity = is_overdue ? Level::kBroken : Level::kWarning;
    problem.what =
        has_succeeded
            ? absl::StrCat("the last ", routine.noun, " is ",
                           jobs::CopyAgeText(routine.success_ms, now_ms_),
                           " old")
            : "there is no " + routine.noun;
    if (IsFuture(routine.success_ms))
      problem.what = absl::StrCat("the last ", routine.noun,
                                  " is dated in the future; check the clocks");
    if (!routine.error.empty())
      absl::StrAppend(&problem.what,
                      "; the last attempt failed: ", routine.error);
    Add(std::move(problem));
  }

  // Nothing is attempted while a node cannot take part.
  std::string ErrorOf(const jobs::CopyStatus& status,
                      const std::string& host_id) const {
    const std::string why =
        host_id.empty() ? "" : jobs::WhyHostCannotCopy(tables_, host_id);
    return why.empty() ? FailureOfCopy(status) : why;
  }

  void ReportFound(const jobs::Volume& copy) {
    Problem problem =
        About(copy, "volume_found", "status", "was found, but is not in use");
    absl::StrAppend(&problem.next, ", then ",
                    jobs::VolumeCommandText(
                        copy.name().empty() ? "adopt --name NAME" : "adopt",
                        copy.name_space(), copy.id()),
                    " or delete that ID");
    Add(std::move(problem));
  }

  // A node that is down has a problem of its own.
  void WarnIfNotErased(const jobs::Volume& copy) {
    if (now_ms_ - copy.modify_unix_ms() < kErasingStuckAfterMs ||
        !jobs::IsHostReady(tables_, copy.host_id()))
      return;
    Problem problem =
        About(copy, "volume_erasing", "status",
              absl::StrCat("has a copy that is still not erased after ",
                           jobs::CopyAgeText(copy.modify_unix_ms(), now_ms_)));
    problem.next = absl::StrCat(
        "look for ", jobs::DirectoryOf(copy),
        " in the agent's log, and remove the obstacle, such as a mount in "
        "that directory; the agent keeps trying");
    Add(std::move(problem));
  }

  // A directory is on the volume's own node, as far as the servers know.
  bool IsElsewhere(const jobs::BackupRepository& repository,
                   const jobs::Volume& volume) const {
    if (repository.host_id().empty())
      return !repository.location().starts_with("/");
    return repository.host_id() != volume.host_id() &&
           tables_.FindHost(repository.host_id()) != nullptr;
  }

  bool HasUsableSchedule(const jobs::Volume& volume) const {
    for (const auto& [name, repository] : tables_.repositories()) {
      if (jobs::IsScheduledIn(repository, volume) &&
          jobs::WhyHostMayNotOpen(tables_, volume.host_id(), repository)
              .empty())
        return true;
    }
    return false;
  }

  CopyRoutine BackupsOf(const jobs::Volume& volume,
                        const jobs::BackupRepository& repository) const {
    const jobs::CopyStatus& status = jobs::StatusOf(
        volume.statuses(), jobs::COPY_KIND_BACKUP, repository.name());
    const int64_t opened_ms =
        jobs::StatusOf(repository.statuses(), jobs::COPY_KIND_OPEN)
            .success_unix_ms();
    const std::string refusal =
        jobs::WhyHostMayNotOpen(tables_, volume.host_id(), repository);
    const bool is_scheduled = opened_ms != 0 &&
                              jobs::IsScheduledIn(repository, volume) &&
                              (refusal.empty() || !HasUsableSchedule(volume));
    const int64_t in_use_ms = volume.history().empty()
                                  ? volume.create_unix_ms()
                                  : volume.history().rbegin()->unix_ms();
    return {absl::StrCat("backup of ", SubjectOf(tables_, volume),
                         " in repository ", repository.name()),
            is_scheduled ? repository.interval_ns() : 0,
            status.success_unix_ms(), std::max(opened_ms, in_use_ms),
            is_scheduled && !refusal.empty()
                ? refusal
                : ErrorOf(status, is_scheduled ? repository.host_id() : "")};
  }

  CopyRoutine RefreshesOf(const jobs::Volume& volume,
                          const jobs::Volume* standby) const {
    return {"standby copy of " + SubjectOf(tables_, volume),
            volume.standby().interval_ns(),
            standby == nullptr ? 0 : standby->data_unix_ms(),
            volume.modify_unix_ms(),
            ErrorOf(jobs::StatusOf(volume.statuses(), jobs::COPY_KIND_REFRESH),
                    volume.standby().host_id())};
  }

  // One warning stands for all such volumes of a namespace on a node.
  void WarnIfCopiedInParts(const jobs::Volume& volume) {
    const auto is_partial = [](const jobs::CopyStatus& status) {
      return status.is_partial();
    };
    if (absl::c_none_of(volume.statuses(), is_partial) ||
        !copied_in_parts_.emplace(volume.name_space(), volume.host_id()).second)
      return;
    Problem problem = About(
        volume, "volume_backup", "status",
        absl::StrCat("is one of more than ", jobs::kOperationItemsMax,
                     " connected volumes, so their copies are not from one "
                     "instant"));
    problem.next =
        "mount fewer volumes together, or restore them one by one with --alone";
    Add(std::move(problem));
  }

  // The servers do not know which backups need the faulty data.
  void WarnOfDamage(const jobs::Volume& volume, const std::string& repository) {
    Problem problem =
        About(volume, "volume_backup",
              "backup --repository " + jobs::WordForShell(repository),
              absl::StrCat("has backups that may be lost, because repository ",
                           repository, " has missing or corrupt data"));
    problem.next +=
        " makes a backup that is read in full; an operator must repair the "
        "repository";
    Add(std::move(problem));
  }

  void NoteStandbyInSameZone(const jobs::Volume& volume) {
    const absl::string_view zone =
        jobs::ZoneOf(tables_.FindHost(volume.host_id()));
    if (zone.empty() ||
        zone != jobs::ZoneOf(tables_.FindHost(volume.standby().host_id())))
      return;
    Problem problem =
        About(volume, "volume_standby", "standby --node NODE",
              absl::StrCat("shares zone ", zone, " with its standby copy"));
    problem.severity = Level::kNote;
    Add(std::move(problem));
  }

  void AssessCurrent(const jobs::Volume& volume) {
    WarnIfCopiedInParts(volume);
    // A job reports the volumes that it uses.
    if (jobs::HasLostDirectory(volume) && tables_.UsersOf(volume).empty()) {
      Problem problem = About(volume, "volume_missing", "status",
                              "is missing from the node's disk");
      problem.next =
          "mount that disk" + jobs::RecoveryAdvice(tables_, volume, now_ms_);
      Add(std::move(problem));
    }
    int64_t newest_ms = 0;
    bool is_protected = false;
    const auto count = [&](int64_t unix_ms, int64_t interval_ns) {
      if (!IsFuture(unix_ms)) newest_ms = std::max(newest_ms, unix_ms);
      is_protected |= IsRecent(unix_ms, interval_ns);
    };
    for (const auto& [name, repository] : tables_.repositories()) {
      const CopyRoutine backups = BackupsOf(volume, repository);
      Judge(backups, About(volume, "volume_backup",
                           "backup --repository " + jobs::WordForShell(name)));
      if (backups.success_ms != 0 && jobs::IsDamaged(repository))
        WarnOfDamage(volume, name);
      if (IsElsewhere(repository, volume) &&
          !IsSuspect(repository, backups.success_ms))
        count(backups.success_ms, backups.interval_ns);
    }
    if (volume.has_standby()) {
      const CopyRoutine refreshes =
          RefreshesOf(volume, jobs::NewestStandbyOf(tables_, volume));
      Judge(refreshes, About(volume, "volume_standby", "status"));
      count(refreshes.success_ms, refreshes.interval_ns);
      NoteStandbyInSameZone(volume);
    }
    if (newest_ms != 0 &&
        result_.copied.size() < jobs::HealthSummary::kOfOneKindMax)
      result_.copied.emplace_back(&volume, newest_ms);
    if (is_protected) return;
    ++result_.unprotected;
    unprotected_[volume.name_space()].insert(volume.name());
  }

  // A scheduled backup has no other way to show its warning.
  void NoteIncompleteBackups() {
    for (const auto& [id, operation] : tables_.operations()) {
      if (operation.kind() != jobs::COPY_KIND_BACKUP ||
          operation.result().warning().empty())
        continue;
      const jobs::Volume* volume =
          tables_.FindVolume(operation.items(0).source_id());
      if (volume == nullptr ||
          jobs::StatusOf(volume->statuses(), jobs::COPY_KIND_BACKUP,
                         operation.repository())
                  .success_unix_ms() != operation.create_unix_ms())
        continue;
      Problem problem =
          About(*volume, "volume_backup", "status",
                "has a backup with a warning: " + operation.result().warning());
      problem.severity = Level::kNote;
      Add(std::move(problem));
    }
  }

  // This is only a note, because the operator may have other backups.
  void NoteUnprotected(const std::string& name_space,
                       const std::set<absl::string_view>& names) {
    std::string what = absl::StrCat(
        "volumes in namespace ", name_space,
        " without a recent backup or standby copy outside their node");
    size_t listed = 0;
    for (const absl::string_view name : names) {
      if (listed == kUnprotectedNamesMax) break;
      absl::StrAppend(&what, listed++ == 0 ? ": " : ", ", name);
    }
    if (listed < names.size())
      absl::StrAppend(&what, " and ", names.size() - listed, " more");
    Add({Level::kNote, "volume_unprotected", what,
         "`jaco volume repository add`, `jaco volume backup` or `jaco volume "
         "standby`",
         "/ui/volumes", "", name_space});
  }

  void WarnIfDiskIsAbsent(const jobs::Host& host) {
    const std::string error = jobs::VolumeDiskErrorOf(host);
    if (error.empty() || !jobs::IsReady(host)) return;
    const std::string& name = host.facts().name();
    Add({Level::kWarning, "volume_disk",
         absl::StrCat("node ", name,
                      " lacks its volume disk, so it gets no new volumes"),
         error, jobs::NodeLink(host.id()), name});
  }

  void NoteIfInDataDirectory(const jobs::Host& host) {
    if (jobs::FindValue(host.facts().attributes(),
                        "unique.storage.volumes_in_data_dir") == nullptr)
      return;
    const std::string& name = host.facts().name();
    Add({Level::kNote, "volumes_in_data_dir",
         absl::StrCat("the volumes of node ", name,
                      " are inside its data_dir, so emptying that directory "
                      "destroys them"),
         "keep them when you wipe the server, or move them to another node "
         "and set agent_volume_dir",
         jobs::NodeLink(host.id()), name});
  }

  // The servers cannot tell whether such a stack has data outside its volumes.
  void NoteIfOutdated(const std::string& key, const jobs::JobVersion& version) {
    const jobs::Job& job = version.job();
    const auto is_outdated = [](const jobs::Group& group) {
      return !group.durable() &&
             absl::c_any_of(group.tasks(), jobs::IsContainer);
    };
    if (version.stop() ||
        jobs::FindValue(job.meta(), jobs::kComposeMeta) == nullptr ||
        absl::c_none_of(job.groups(), is_outdated))
      return;
    const std::string id(jobs::JobIdOf(key));
    Add({Level::kNote, "stack_outdated",
         absl::StrCat("stack ", id,
                      " was applied below feature level 10, so a reboot or a "
                      "drain can discard the data outside its volumes"),
         "`jaco apply` in its project, once all servers and agents are "
         "upgraded",
         jobs::JobLink(key), "", std::string(jobs::NamespaceOf(key)), id});
  }

  void AssessRepository(const jobs::BackupRepository& repository) {
    const std::string subject = "repository " + repository.name();
    if (const auto why = jobs::WhyRepositoryIsOrphaned(tables_, repository);
        !why.empty())
      Add({Level::kWarning, "backup_repository", subject + " has lost its node",
           why, "/ui/volumes", subject});
    const int64_t opened_ms =
        jobs::StatusOf(repository.statuses(), jobs::COPY_KIND_OPEN)
            .success_unix_ms();
    const auto judge = [&](jobs::CopyKind kind, const char* noun,
                           int64_t interval_ns) {
      const jobs::CopyStatus& status =
          jobs::StatusOf(repository.statuses(), kind);
      const bool is_scheduled = opened_ms != 0 && repository.interval_ns() > 0;
      Judge({noun + subject, is_scheduled ? interval_ns : 0,
             status.success_unix_ms(), opened_ms, FailureOfCopy(status)},
            {.code = "backup_repository",
             .next = absl::StrCat("`jaco volume repository check ",
                                  jobs::WordForShell(repository.name()), "`"),
             .link = "/ui/volumes",
             .subject = subject});
    };
    if (opened_ms == 0) judge(jobs::COPY_KIND_OPEN, "connection to ", 0);
    judge(jobs::COPY_KIND_PRUNE, "successful check of ",
          kDailyInterval.nanoseconds());
    if (repository.backs_up_cluster())
      judge(jobs::COPY_KIND_CLUSTER_BACKUP, "backup of the cluster in ",
            repository.interval_ns());
  }

  const jobs::JobTables& tables_;
  const int64_t now_ms_;
  VolumeSafety result_;
  std::map<std::pair<std::string, Level>, size_t> seen_;
  std::map<std::string, std::set<absl::string_view>> unprotected_;
  std::set<std::pair<std::string, std::string>> copied_in_parts_;
  std::set<absl::string_view> hosts_with_volumes_;
};

}  // namespace

Problem VolumeProblem(const jobs::JobTables& tables, const jobs::Volume& copy,
                      const char* code, absl::string_view verb,
                      absl::string_view predicate) {
  const bool has_known_owner =
      !copy.name().empty() && jobs::IsOfPresentNamespace(tables, copy);
  return {
      Problem::Severity::kWarning,
      code,
      absl::StrCat(SubjectOf(tables, copy), " ", predicate),
      jobs::VolumeCommandText(verb, copy.name_space(),
                              copy.name().empty() ? copy.id() : copy.name()),
      jobs::VolumeLink(copy),
      SubjectOf(tables, copy),
      has_known_owner ? copy.name_space() : ""};
}

VolumeSafety AssessVolumeSafety(const jobs::JobTables& tables, int64_t now_ms) {
  return VolumeAssessor(tables, now_ms).Run();
}

void CollectVolumeSafety(const jobs::JobTables& tables,
                         const VolumeSafety& safety, Metrics* metrics) {
  AddGauge(
      "jaco_volumes_unprotected",
      "Volumes without a recent backup or standby copy outside their node.",
      safety.unprotected, metrics);
  AddGauge("jaco_volume_operations",
           "Unfinished backups, moves and other operations on volumes.",
           tables.copies().active.size(), metrics);
  for (const auto& [volume, unix_ms] : safety.copied) {
    AddGauge("jaco_volume_last_copy_timestamp_seconds",
             "Unix time of a volume's newest backup or standby copy outside "
             "its node.",
             unix_ms / 1000, metrics,
             {{"namespace", volume->name_space()},
              {"volume", volume->name()},
              {"node_id", volume->host_id()}});
  }
}

}  // namespace jaco::server
