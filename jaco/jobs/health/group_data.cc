#include "jaco/jobs/health/group_data.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/health/volume_health.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

// A new volume is also missing for a moment while the nodes report theirs.
std::string WhyWithoutDirectory(const JobTables& tables, const Volume& volume,
                                int64_t now_ms) {
  if (!HasLostDirectory(volume))
    return volume.missing() ? WhyNotEmpty(tables, volume) : "";
  return absl::StrCat("is missing from the disk of node ",
                      HostNameOf(tables, volume.host_id()), "; mount that disk",
                      RecoveryAdvice(tables, volume, now_ms));
}

void AssessBoundVolume(const JobTables& tables, const Volume& volume,
                       int64_t now_ms, GroupData& data) {
  if (!IsCurrent(volume) || !IsHostReady(tables, volume.host_id()) ||
      !data.missing.empty())
    return;
  if (const std::string why = WhyWithoutDirectory(tables, volume, now_ms);
      !why.empty()) {
    data.missing = absl::StrCat("volume \"", volume.name(), "\" ", why);
    return;
  }
  const Volume* rival = data.rival.empty() ? RivalOf(tables, volume) : nullptr;
  if (rival == nullptr) return;
  data.rival = absl::StrCat(
      "volume \"", volume.name(),
      "\" may have the wrong data, because other data of that name was found "
      "on node ",
      HostNameOf(tables, rival->host_id()), "; run ",
      VolumeCommandText("status", volume.name_space(), volume.name()),
      ", then adopt or delete the found copy");
}

std::string DescribeNodeWait(const JobTables& tables, const Allocation& one,
                             int64_t now_ms) {
  const Group& group = tables.GroupOf(one);
  const std::string why = WhyVolumesBlock(tables, tables.VersionOf(one).job(),
                                          group, one.slot(), now_ms);
  if (!why.empty()) return absl::StrCat(NameOf(one), " waits, because ", why);
  return absl::StrCat(
      NameOf(one), " waits for node ", HostNameOf(tables, one.host_id()),
      ", which is down; start that node",
      group.waits_for_node()
          ? absl::StrCat(", or run `jaco alloc stop ", one.id(),
                         "` to replace the replica without its files")
          : "");
}

}  // namespace

GroupData AssessGroupData(const JobTables& tables, const Job& job,
                          const Group& group,
                          const std::vector<const Allocation*>& replicas,
                          bool is_unplaced, int64_t now_ms) {
  GroupData data;
  for (const Allocation* one : replicas) {
    if (one->node_down() && data.node_wait.empty())
      data.node_wait = DescribeNodeWait(tables, *one, now_ms);
    if (one->succeeded() || (IsBatch(job.type()) && IsFinished(*one))) continue;
    for (const VolumeBinding& binding : one->volumes()) {
      if (const Volume* volume = tables.FindVolume(binding.id()))
        AssessBoundVolume(tables, *volume, now_ms, data);
    }
  }
  if (!is_unplaced) return data;
  const uint32_t slots = VolumesDependOnSlot(group) ? group.count() : 1;
  for (uint32_t slot = 0; slot < slots && data.blocked.empty(); ++slot)
    data.blocked = WhyVolumesBlock(tables, job, group, slot, now_ms);
  return data;
}

bool HealthDependsOnVolumes(const Job& job) {
  return absl::c_any_of(job.groups(), [](const Group& group) {
    return !WantedVolumes(group, 0).empty();
  });
}

}  // namespace jaco::jobs
