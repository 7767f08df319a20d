#include "jaco/jobs/service/images/image_hosts.h"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/service/images/image_relay.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

constexpr size_t kImageHostsMax = 32;
constexpr size_t kPullingHostsMax = 3;

// Maps the ID of each user to the `allocation_id` of its entry.
std::map<std::string, std::string> ImageUsersOf(const JobTables& tables,
                                                const Job& job,
                                                const Group& group,
                                                const Task& task) {
  std::vector<const Allocation*> all = tables.AllocationsOf(job.id());
  std::erase_if(all, [&](const Allocation* one) {
    return FindTask(tables.GroupOf(*one), task.name()) == nullptr;
  });
  const bool has_live =
      absl::c_any_of(all, [](const Allocation* one) { return IsLive(*one); });
  uint64_t latest = 0;
  for (const Allocation* one : all)
    latest = std::max(latest, one->version_index());
  std::map<std::string, std::string> users;
  for (const Allocation* one : all) {
    if (has_live ? !IsLive(*one) : one->version_index() != latest) continue;
    const Task& old = *FindTask(tables.GroupOf(*one), task.name());
    const bool is_unpinned =
        old.image() == task.image() && old.container().image_digest().empty() &&
        old.container().load().empty() &&
        absl::c_none_of(old.uploads(), [](const Upload& upload) {
          return upload.kind() == Upload::KIND_IMAGE;
        });
    std::string& allocation_id = users[one->host_id()];
    if (is_unpinned) allocation_id = one->id();
  }
  const uint32_t slots = VolumesDependOnSlot(group) ? group.count() : 1;
  for (uint32_t slot = 0; slot < slots; ++slot) {
    for (const VolumeBinding& wanted : WantedVolumes(group, slot)) {
      for (const auto& [id, volume] :
           tables.VolumesNamed(NamespaceOf(job.id()), wanted.name()))
        users[id];
    }
  }
  return users;
}

}  // namespace

ImageHosts ChooseImageHosts(const JobTables& tables, const Job& job,
                            const Group& group, const Task& task,
                            const images::Request& request) {
  const images::Request::Step step = request.step();
  const bool has_login = !request.target().user().empty();
  const auto users = ImageUsersOf(tables, job, group, task);
  const bool is_everywhere =
      group.every_node() || job.type() == JOB_TYPE_SYSTEM;
  bool wants_spare = request.spare();
  ImageHosts hosts;
  // The hash spreads the pulls of different images over the nodes.
  std::multimap<std::tuple<bool, bool, uint64_t>, ImageHosts::Entry> ranked;
  for (const auto& [id, host] : tables.hosts()) {
    const bool is_user = users.contains(id);
    hosts.is_partial |= is_user && !ServesImages(host);
    if (!ServesImages(host)) continue;
    const bool fits =
        IsInDatacenters(job, host) && FirstUnmet(job, group, host).empty();
    if (step == images::Request::STEP_FETCH) {
      if (!fits || (!is_user && host.ineligible())) continue;
      if (!is_user && !is_everywhere && !std::exchange(wants_spare, false))
        continue;
    }
    // A login must not reach a node that the job's constraints exclude.
    if (!fits && !is_user && has_login) continue;
    ranked.insert(
        {{!is_user, !fits, Murmur3(id + task.image()).low},
         {id, host.facts().name(), is_user, is_user ? users.at(id) : ""}});
  }
  const size_t limit =
      step == images::Request::STEP_PULL && !images::IsLocalFile(task.image())
          ? kPullingHostsMax
          : kImageHostsMax;
  for (const auto& [rank, entry] : ranked) {
    if (hosts.entries.size() < limit) hosts.entries.push_back(entry);
  }
  return hosts;
}

}  // namespace jaco::jobs
