#include "jaco/sim/cluster/jobs/volumes/volume_goals.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::sim {
namespace {

bool HasWriteAfter(const VolumeData& data, uint32_t write) {
  return data.is_whole && !data.writes.empty() && data.writes.back() > write;
}

bool LacksFreshStandby(const VolumeSite& site, const jobs::Volume& volume,
                       uint32_t write) {
  const std::string& host_id = volume.standby().host_id();
  if (site.FindNode(host_id) == nullptr) return false;
  return absl::c_none_of(
      site.tables.copies().On(host_id), [&](const auto& one) {
        return one.second->name() == volume.name() &&
               one.second->state() == jobs::VOLUME_STATE_STANDBY &&
               HasWriteAfter(site.ledger.At(one.first).data, write);
      });
}

bool LacksFreshBackup(const VolumeSite& site, const jobs::Volume& volume,
                      uint32_t write) {
  if (site.tables.repositories().empty()) return false;
  const auto& repository = site.tables.repositories().begin()->second;
  if (repository.interval_ns() == 0 ||
      jobs::StatusOf(repository.statuses(), jobs::COPY_KIND_OPEN)
              .success_unix_ms() == 0 ||
      (repository.location().empty() &&
       site.FindNode(repository.host_id()) == nullptr))
    return false;
  return absl::c_none_of(site.backups, [&](const VolumeBackup& one) {
    return one.snapshot.volume().name() == volume.name() &&
           HasWriteAfter(one.data, write);
  });
}

}  // namespace

std::string UnmetNodeGoal(const VolumeSite& site) {
  for (const auto& node : site.nodes) {
    const std::string id = node->host().host_id();
    if (site.tables.FindHost(id) == nullptr)
      return node->host().facts().name() + " is not registered";
    for (const std::string& directory : node->directories()) {
      if (!site.tables.copies().On(id).contains(directory))
        return "the servers do not know copy " + directory;
    }
  }
  for (const auto& [id, host] : site.tables.hosts()) {
    if (jobs::IsReady(host) != (site.FindNode(id) != nullptr))
      return "node " + id + " has the wrong status";
  }
  return "";
}

std::string UnfinishedVolumeOperation(const jobs::JobTables& tables,
                                      uint64_t healed) {
  for (const auto& [id, one] : tables.operations()) {
    if (jobs::IsActive(one) && one.create_index() <= healed)
      return absl::StrCat("the ", jobs::KindName(one.kind()), " ", id,
                          " does not end");
  }
  return "";
}

std::string UnmetServiceGoal(const VolumeSite& site,
                             const std::vector<VolumeService>& services) {
  std::multiset<std::string> running;
  for (const auto& node : site.nodes) {
    for (const auto& [id, mounted] : node->processes()) {
      const jobs::Allocation* one = site.tables.FindAllocation(id.allocation);
      if (one == nullptr || !jobs::IsLive(*one) || !one->healthy())
        return id.allocation + " runs, but is not live and healthy";
      running.insert(one->job_id());
    }
  }
  for (const VolumeService& service : services) {
    const size_t count = running.count(service.job.id());
    if (count != 1)
      return absl::StrCat(service.job.id(), " has ", count, " processes");
  }
  return "";
}

std::string StaleVolumeCopy(const VolumeSite& site, uint32_t last_write) {
  for (const auto& [id, row] : site.tables.volumes()) {
    if (!jobs::IsCurrent(row)) continue;
    if (LacksFreshStandby(site, row, last_write))
      return "the standby of volume " + row.name() + " is not refreshed";
    if (LacksFreshBackup(site, row, last_write))
      return "volume " + row.name() + " is not backed up";
  }
  return "";
}

}  // namespace jaco::sim
