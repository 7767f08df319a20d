#include "jaco/sim/cluster/jobs/volumes/replica_rules.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::sim {

void ReplicaRules::Fail(const std::string& allocation, absl::string_view what) {
  findings_.Report("job_replica",
                   absl::StrCat("allocation ", allocation, " ", what));
}

// Returns true if the replica can run nowhere else, and nothing asks it to
// stop.
bool ReplicaRules::MustWait(const jobs::Allocation& one) const {
  const jobs::Group& group = tables_.GroupOf(one);
  const jobs::Host* host = tables_.FindHost(one.host_id());
  const jobs::JobVersion* current = tables_.FindCurrent(one.job_id());
  if (!group.durable() || one.held() || one.canary() || host == nullptr ||
      host->has_drain() || current != &tables_.VersionOf(one) ||
      current->stop())
    return false;
  for (const jobs::VolumeBinding& binding : one.volumes()) {
    const jobs::Volume* row = tables_.FindVolume(binding.id());
    if (row == nullptr || !jobs::IsCurrent(*row)) return false;
  }
  return group.waits_for_node() || !one.volumes().empty();
}

void ReplicaRules::BeforeEntry() {
  waiting_.clear();
  draining_.clear();
  kept_copies_.clear();
  for (const auto& [id, row] : tables_.volumes()) {
    if (!row.deleting() && !jobs::IsCurrent(row) &&
        row.state() != jobs::VOLUME_STATE_DELETED)
      kept_copies_.push_back(id);
  }
  for (const auto& [id, one] : tables_.allocations()) {
    if (jobs::IsLive(one) && MustWait(one)) waiting_.push_back(id);
  }
  for (const auto& [id, host] : tables_.hosts()) {
    if (host.drain().moves_volumes()) draining_.push_back(id);
  }
}

// Only files change in these worlds' groups with canaries.
void ReplicaRules::CheckAdoptions(const jobs::Plan& plan) {
  for (const std::string& id : plan.adoptions()) {
    const jobs::Allocation* one = tables_.FindAllocation(id);
    if (one == nullptr || one->canary()) continue;
    const jobs::Allocation* old = tables_.FindAllocation(one->previous_id());
    const jobs::Host* host =
        old == nullptr ? nullptr : tables_.FindHost(old->host_id());
    if (host != nullptr && jobs::IsSchedulable(*host) &&
        old->version_index() >= tables_.VersionOf(*one).job_create_index())
      Fail(id, "replaces a replica that could have kept its containers");
  }
}

void ReplicaRules::CheckReschedules(const jobs::Plan& plan) {
  for (const jobs::Placement& placement : plan.placements()) {
    const jobs::Allocation* one = tables_.FindAllocation(placement.id());
    const jobs::Allocation* old =
        tables_.FindAllocation(placement.previous_id());
    if (one == nullptr || old == nullptr || old->host_id() == one->host_id() ||
        one->cause() != jobs::CAUSE_RESCHEDULE ||
        !tables_.GroupOf(*old).waits_for_node())
      continue;
    const auto has_run = [](const jobs::TaskState& task) {
      return task.start_unix_ms() != 0;
    };
    if (MustWait(*old) &&
        tables_.FindHost(old->host_id())->last_drain().update_unix_ms() <
            old->create_unix_ms() &&
        absl::c_any_of(old->tasks(), has_run))
      Fail(one->id(), "is rescheduled away from the files of its replica");
  }
}

// Time alone never erases a copy that may be the last usable one.
void ReplicaRules::CheckExpiry(const std::string& id) {
  const jobs::Volume* copy = tables_.FindVolume(id);
  if (copy == nullptr || !copy->deleting() ||
      !absl::c_linear_search(kept_copies_, id))
    return;
  for (const auto& [host_id, row] :
       tables_.VolumesNamed(copy->name_space(), copy->name())) {
    const jobs::Host* host = tables_.FindHost(host_id);
    if (!row->missing() && host != nullptr && jobs::IsReady(*host)) return;
  }
  findings_.Report(
      "volume_erased",
      absl::StrCat("copy ", jobs::DirectoryOf(*copy), " of volume ",
                   copy->name(),
                   " expires while no ready node has the current one"));
}

void ReplicaRules::AfterEntry(const jobs::Command& command) {
  CheckExpiry(command.volume().expire());
  for (const jobs::Plan& plan : command.plans().plans()) {
    CheckAdoptions(plan);
    CheckReschedules(plan);
  }
  if (command.job_stop().purge()) hostnames_.erase(command.job_stop().job_id());
  for (const auto& [id, one] : tables_.allocations()) {
    const jobs::Host* host = tables_.FindHost(one.host_id());
    const bool is_down = host == nullptr || !jobs::IsReady(*host);
    if (one.node_down() != (is_down && !jobs::IsFinished(one)))
      Fail(id, "misstates whether it waits for its node");
    if (one.node_down() && (one.healthy() || !jobs::IsLive(one) ||
                            !tables_.GroupOf(one).durable()))
      Fail(id, "waits for its node, but is healthy, stopped or not durable");
    if (is_down && !jobs::IsLive(one) && !command.has_reports() &&
        absl::c_linear_search(waiting_, id) && MustWait(one))
      Fail(id, "is given up instead of waiting for its node");
  }
  if (draining_.empty() || command.has_host_drain()) return;
  for (const auto& [id, row] : tables_.volumes()) {
    const jobs::Host* host = tables_.FindHost(row.host_id());
    if (jobs::IsCurrent(row) && host != nullptr && !host->has_drain() &&
        absl::c_linear_search(draining_, host->id()))
      findings_.Report(
          "volume_drain",
          absl::StrCat("the drain of node ", host->id(),
                       " ends without moving volume ", row.name()));
  }
}

void ReplicaRules::OnStart(const agent::ProcessId& id,
                           const agent::ProcessSpec& spec) {
  const jobs::Allocation* one = tables_.FindAllocation(id.allocation);
  if (one == nullptr || !jobs::IsLive(*one) ||
      !tables_.GroupOf(*one).durable() ||
      tables_.GroupOf(*one).update().canaries() > 0 ||
      tables_.FindCurrent(one->job_id()) != &tables_.VersionOf(*one))
    return;
  const std::string& name = spec.isolation->hostname;
  const std::string& first =
      hostnames_.emplace(one->job_id(), name).first->second;
  if (name.empty() || name != first)
    Fail(id.allocation, absl::StrCat("has the host name \"", name,
                                     "\" instead of \"", first, "\""));
}

}  // namespace jaco::sim
