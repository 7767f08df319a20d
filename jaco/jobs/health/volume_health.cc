#include "jaco/jobs/health/volume_health.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/jobs/health/health.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/copies/copy_change.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/volumes.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs {
namespace {

// CopyChange stores these messages in a copy's history.
constexpr char kMoveEventPrefix[] = "Stopped for a move";
constexpr char kWaitingEvent[] = "Waiting for its tasks to exit";

std::string CommandAbout(absl::string_view verb, const Volume& volume) {
  return VolumeCommandText(verb, volume.name_space(), volume.name());
}

// Returns the end of a sentence about the volume, or an empty string if its
// node takes allocations.
std::string WhyOutOfReach(const JobTables& tables, const Volume& volume,
                          int64_t now_ms) {
  const Host* host = tables.FindHost(volume.host_id());
  if (host == nullptr) {
    return absl::StrCat("is on the purged node ", volume.host_id(),
                        "; attach its disk to a node",
                        RecoveryAdvice(tables, volume, now_ms));
  }
  if (IsSchedulable(*host)) return "";
  const std::string& node = host->facts().name();
  if (!IsReady(*host)) {
    return absl::StrCat("is on node ", node, " (", host->id().substr(0, 8),
                        "), which is down; start that node",
                        RecoveryAdvice(tables, volume, now_ms));
  }
  return absl::StrCat("is on node ", node, ", which is ",
                      host->has_drain() ? "draining" : "ineligible",
                      "; make that node eligible, or run ",
                      CommandAbout("move", volume));
}

// Likewise, but for any reason that concerns only the volumes with one name.
std::string WhyNameBlocks(const JobTables& tables, const Volume& wanted,
                          int64_t now_ms) {
  const VolumesByHost& rows =
      tables.VolumesNamed(wanted.name_space(), wanted.name());
  const VolumeOperation* operation =
      tables.copies().OperationOn(wanted.name_space(), wanted.name());
  if (operation != nullptr &&
      (rows.empty() || operation->phase() != VolumeOperation::PHASE_COPYING)) {
    return absl::StrCat("waits for its ", KindName(operation->kind()),
                        " operation on node ",
                        HostNameOf(tables, operation->host_id()), "; ",
                        CommandAbout("status", wanted), " shows the progress");
  }
  if (wanted.per_node() || rows.size() > 1) return "";
  return rows.empty() ? WhyNotEmpty(tables, wanted)
                      : WhyOutOfReach(tables, *rows.begin()->second, now_ms);
}

}  // namespace

std::string VolumeCommandText(absl::string_view verb,
                              absl::string_view name_space,
                              absl::string_view name) {
  return absl::StrCat("`jaco volume ", verb, " ", WordForShell(name),
                      name_space == kDefaultNamespace
                          ? ""
                          : absl::StrCat(" --namespace ", name_space),
                      "`");
}

std::string VolumeLink(const Volume& volume) {
  return absl::StrCat(
      "/ui/volumes/",
      net::PercentEncode(volume.name().empty() ? volume.id() : volume.name()),
      "@", volume.name_space());
}

std::string CopyAgeText(int64_t unix_ms, int64_t now_ms) {
  const absl::Duration age =
      absl::Milliseconds(now_ms) - absl::Milliseconds(unix_ms);
  if (age < absl::Seconds(1)) return "0s";
  return absl::FormatDuration(absl::Trunc(
      age, age < absl::Hours(1) ? absl::Seconds(1) : absl::Minutes(1)));
}

bool IsStrayCopy(const JobTables& tables, const Volume& copy) {
  if (copy.state() != VOLUME_STATE_FOUND || copy.deleting() || copy.missing() ||
      tables.FindHost(copy.host_id()) == nullptr)
    return false;
  return copy.name().empty() ||
         absl::c_none_of(tables.copies().NamedLike(copy), [&](const auto& one) {
           const Volume& other = *one.second;
           return other.state() != VOLUME_STATE_FOUND && !other.missing() &&
                  DirectoryOf(other) == DirectoryOf(copy) &&
                  (!IsCurrent(other) || IsHostReady(tables, other.host_id()));
         });
}

const Volume* RivalOf(const JobTables& tables, const Volume& volume) {
  const Copies& copies = tables.copies().NamedLike(volume);
  // A system job has a current volume of the same name on every node.
  if (copies.size() ==
      tables.VolumesNamed(volume.name_space(), volume.name()).size())
    return nullptr;
  for (const auto& [id, copy] : copies) {
    if (!IsStrayCopy(tables, *copy)) continue;
    const Volume* replaced = ReplacedBy(tables, *copy);
    if (replaced == &volume ||
        (replaced == nullptr && !IsPerNode(tables, volume)))
      return copy;
  }
  return nullptr;
}

const Volume* NewestStandbyOf(const JobTables& tables, const Volume& volume) {
  const Volume* newest = nullptr;
  for (const Volume* copy : CopiesOf(tables, volume, VOLUME_STATE_STANDBY)) {
    if (copy->missing() || copy->host_id() == volume.host_id() ||
        tables.FindHost(copy->host_id()) == nullptr)
      continue;
    if (newest == nullptr || copy->data_unix_ms() > newest->data_unix_ms())
      newest = copy;
  }
  return newest;
}

bool WasRetiredByMove(const Volume& copy) {
  return copy.history_size() >= 2 &&
         absl::StartsWith(copy.history(copy.history_size() - 2).message(),
                          kMoveEventPrefix);
}

const Volume* RetiredAfter(const JobTables& tables, const Volume& volume,
                           int64_t unix_ms) {
  const Volume* newest = nullptr;
  for (const Volume* copy : CopiesOf(tables, volume, VOLUME_STATE_RETIRED)) {
    if (copy->missing() || !IsHostReady(tables, copy->host_id()) ||
        copy->data_unix_ms() <= unix_ms || !WasRetiredByMove(*copy))
      continue;
    newest = copy;
    unix_ms = copy->data_unix_ms();
  }
  return newest;
}

int64_t UseTimeOf(const Volume& copy) {
  if (copy.state() != VOLUME_STATE_FOUND || copy.data_unix_ms() != 0 ||
      copy.name().empty())
    return 0;
  int64_t unix_ms = copy.create_unix_ms();
  for (const VolumeEvent& event : copy.history()) {
    if (event.message() != kDeletedEvent && event.message() != kWaitingEvent)
      unix_ms = event.unix_ms();
  }
  return unix_ms;
}

std::string RecoveryAdvice(const JobTables& tables, const Volume& volume,
                           int64_t now_ms) {
  std::string text;
  const auto offer = [&](absl::string_view verb, const auto&... copy) {
    absl::StrAppend(&text, ", or run ", CommandAbout(verb, volume), " for ",
                    copy...);
  };
  if (const Volume* found = RivalOf(tables, volume))
    offer("adopt", "the data that was found on node ",
          HostNameOf(tables, found->host_id()));
  if (const Volume* standby = NewestStandbyOf(tables, volume))
    offer("promote", "a standby copy that is ",
          CopyAgeText(standby->data_unix_ms(), now_ms), " old");
  int64_t backup_ms = 0;
  for (const auto& [name, repository] : tables.repositories()) {
    if (!repository.host_id().empty() &&
        !IsHostReady(tables, repository.host_id()))
      continue;
    backup_ms = std::max(
        backup_ms,
        StatusOf(volume.statuses(), COPY_KIND_BACKUP, name).success_unix_ms());
  }
  if (const Volume* retired = RetiredAfter(tables, volume, backup_ms))
    absl::StrAppend(&text, ", or run ",
                    VolumeCommandText("adopt", volume.name_space(),
                                      retired->id().substr(0, 8)),
                    " for a retired copy that is ",
                    CopyAgeText(retired->data_unix_ms(), now_ms), " old");
  if (backup_ms != 0)
    offer("restore", "a backup that is ", CopyAgeText(backup_ms, now_ms),
          " old");
  if (backup_ms == 0 && !tables.repositories().empty())
    offer("backups", "any backups of its earlier copies");
  return text;
}

std::string WhyRepositoryIsOrphaned(const JobTables& tables,
                                    const BackupRepository& repository) {
  const std::string& id = repository.host_id();
  if (id.empty() || IsHostReady(tables, id)) return "";
  const Host* host = tables.FindHost(id);
  const auto is_successor = [host](const auto& entry) {
    return IsReady(entry.second) &&
           entry.second.facts().name() == host->facts().name();
  };
  if (host != nullptr && absl::c_none_of(tables.hosts(), is_successor))
    return "";
  return absl::StrCat("node ", HostNameOf(tables, id),
                      host == nullptr
                          ? " is not in the cluster"
                          : " is down, and another node has its name",
                      "; if it was reinstalled with its disk, run `jaco volume "
                      "repository remove ",
                      WordForShell(repository.name()),
                      "`, which keeps the backups, and add the repository "
                      "again with the same name and passphrase");
}

std::string WhyVolumesBlock(const JobTables& tables, const Job& job,
                            const Group& group, uint32_t slot, int64_t now_ms) {
  Volume wanted;
  wanted.set_name_space(std::string(NamespaceOf(job.id())));
  wanted.set_per_node(IsOnEveryHost(job, group));
  const Volume* first = nullptr;
  for (const VolumeBinding& binding : WantedVolumes(group, slot)) {
    wanted.set_name(binding.name());
    wanted.set_implicit(binding.request().empty());
    if (const std::string why = WhyNameBlocks(tables, wanted, now_ms);
        !why.empty())
      return absl::StrCat("volume \"", wanted.name(), "\" ", why);
    const VolumesByHost& rows =
        tables.VolumesNamed(wanted.name_space(), wanted.name());
    if (rows.size() != 1 || wanted.per_node()) continue;
    const Volume& row = *rows.begin()->second;
    if (first == nullptr) first = &row;
    if (first->host_id() == row.host_id()) continue;
    return absl::StrCat(
        "volumes \"", first->name(), "\" and \"", row.name(),
        "\" are on different nodes; run ",
        CommandAbout(
            "move --node " + WordForShell(HostNameOf(tables, first->host_id())),
            row));
  }
  return "";
}

}  // namespace jaco::jobs
