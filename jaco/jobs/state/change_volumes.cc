// Creates and deletes volumes and their claims.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/copies/copy_change.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

absl::Status CheckUnused(const JobTables& tables, const Volume& volume) {
  const std::vector<const Allocation*> users = tables.UsersOf(volume);
  if (users.empty()) return absl::OkStatus();
  return VolumeConflict(
      volume,
      absl::StrCat("is in use by allocation ", users.front()->id(), " (",
                   NameOf(*users.front()), "); stop its job first"));
}

absl::Status CheckNewVolume(const JobTables& tables, const Volume& volume) {
  const Host* host = tables.FindHost(volume.host_id());
  if (host == nullptr) return MakeError(ErrorCode::kNotFound, "node not found");
  if (!tables.HasNamespace(volume.name_space())) {
    return Refused("nonexistent namespace \"", volume.name_space(), "\"");
  }
  if (tables.VolumesNamed(volume.name_space(), volume.name())
          .contains(host->id()) ||
      FindStaticVolume(host->facts(), volume.name()) != nullptr) {
    return VolumeConflict(volume,
                          "already exists on node " + host->facts().name());
  }
  if (const std::string why = WhyNotEmpty(tables, volume); !why.empty())
    return VolumeConflict(volume, why);
  if (tables.volumes().size() < kVolumeRowsMax) return absl::OkStatus();
  return MakeError(ErrorCode::kTooLarge,
                   absl::StrCat("the cluster has reached the limit of ",
                                kVolumeRowsMax, " volumes"));
}

absl::Status CheckVolumeUpdate(const JobTables& tables, const Volume& wanted) {
  const Volume* known = tables.FindVolume(wanted.id());
  if (known == nullptr || !IsCurrent(*known) ||
      known->name_space() != wanted.name_space()) {
    return NoSuchVolume();
  }
  if (known->deleting()) return VolumeConflict(*known, "is being deleted");
  if (wanted.name() != known->name() ||
      (!wanted.host_id().empty() && wanted.host_id() != known->host_id()) ||
      wanted.owner().SerializeAsString() !=
          known->owner().SerializeAsString()) {
    return Refused("the name, node and parameters of a volume cannot change");
  }
  return absl::c_is_permutation(wanted.access_modes(), known->access_modes())
             ? absl::OkStatus()
             : CheckUnused(tables, *known);
}

}  // namespace

absl::Status NoSuchVolume() {
  return MakeError(ErrorCode::kNotFound, "volume not found");
}

absl::Status VolumeConflict(const Volume& volume, absl::string_view text) {
  return MakeError(ErrorCode::kConflict,
                   absl::StrCat("volume \"", volume.name(), "\" ", text));
}

absl::Status CheckVolumeSettings(const Volume& volume) {
  constexpr int kAccessModes = 4;
  constexpr uint32_t kModeBits = 07777;
  if (volume.name().empty() || volume.name().size() > kNameBytesMax ||
      HasControl(volume.name())) {
    return Refused("a volume needs a name of at most ", kNameBytesMax,
                   " bytes without control characters");
  }
  if (volume.access_modes_size() > kAccessModes ||
      !absl::c_all_of(volume.access_modes(), IsVolumeAccessMode)) {
    return Refused(
        "the access modes of a volume are single-node-reader-only, "
        "single-node-writer, single-node-single-writer and "
        "single-node-multi-writer");
  }
  if (volume.capacity_max_bytes() != 0 &&
      volume.capacity_max_bytes() < volume.capacity_min_bytes()) {
    return Refused("capacity_max must not be less than capacity_min");
  }
  return volume.owner().mode() > kModeBits
             ? Refused("the mode of a volume must be at most 7777")
             : absl::OkStatus();
}

std::string Change::Save(Volume volume) {
  if (volume.id().empty()) {
    volume.set_id(NewId());
    volume.set_create_index(index());
    volume.set_create_unix_ms(now());
  }
  volume.set_modify_index(index());
  volume.set_modify_unix_ms(now());
  std::string id = volume.id();
  tables_.Put(std::move(volume));
  return id;
}

absl::Status Change::PutVolume(Volume volume) {
  if (volume.name_space().empty()) {
    volume.set_name_space(std::string(kDefaultNamespace));
  }
  absl::Status status = CheckVolumeSettings(volume);
  status.Update(volume.id().empty() ? CheckNewVolume(tables_, volume)
                                    : CheckVolumeUpdate(tables_, volume));
  if (!status.ok()) return status;
  volume.clear_deleting();
  volume.clear_implicit();
  if (const Volume* known = tables_.FindVolume(volume.id())) {
    const Volume wanted = std::exchange(volume, *known);
    *volume.mutable_access_modes() = wanted.access_modes();
    volume.set_capacity_min_bytes(wanted.capacity_min_bytes());
    volume.set_capacity_max_bytes(wanted.capacity_max_bytes());
    // Older servers keep an empty owner only if the request has one.
    volume.clear_owner();
    if (wanted.has_owner()) *volume.mutable_owner() = wanted.owner();
  }
  CopyChange(*this).MarkRestored(volume);
  context_.Audit(fsm::AUDIT_TYPE_HOST_CHANGE, "volume", volume.name());
  WakeSystemJobs(volume.host_id());
  outcome_.set_volume_id(Save(std::move(volume)));
  return absl::OkStatus();
}

absl::Status Change::DeleteVolume(const VolumeDelete& request) {
  const Volume* known = tables_.FindVolume(request.id());
  if (known == nullptr) return NoSuchVolume();
  // A forced deletion gives up the replicas that wait for the node.
  if (absl::Status status = CheckUnused(tables_, *known);
      !status.ok() && !tables_.UsersOf(*known).front()->node_down()) {
    return status;
  }
  const Host* host = tables_.FindHost(known->host_id());
  const bool is_reachable = host != nullptr && IsReady(*host);
  const bool has_label = context_.feature_level >= kDataSafetyLevel &&
                         (host == nullptr || HasLevel10Agent(*host));
  if (!IsCurrent(*known) ||
      (has_label && !known->deleting() && (is_reachable || request.forget()))) {
    return CopyChange(*this).Delete(*known, request);
  }
  if (request.forget()) {
    context_.Audit(fsm::AUDIT_TYPE_HOST_CHANGE, "volume_deleted",
                   known->name());
    RemoveClaims(&VolumeClaim::volume_id, request.id());
    WakeSystemJobs(known->host_id());
    tables_.Remove(*known);
    return absl::OkStatus();
  }
  // Lost allocations may still be writing on a node that is down.
  if (!is_reachable) {
    return VolumeConflict(
        *known,
        "is on a node that is down or purged; --force removes the volume from "
        "the cluster and leaves its data on the node");
  }
  context_.Audit(fsm::AUDIT_TYPE_HOST_CHANGE, "volume_deleting", known->name());
  Volume volume = *known;
  volume.set_deleting(true);
  Save(std::move(volume));
  return absl::OkStatus();
}

absl::Status Change::DeleteClaim(const std::string& id) {
  const VolumeClaim* claim = tables_.FindClaim(id);
  if (claim == nullptr) {
    return MakeError(ErrorCode::kNotFound, "volume claim not found");
  }
  context_.Audit(fsm::AUDIT_TYPE_HOST_CHANGE, "claim_deleted",
                 claim->volume_name());
  tables_.Remove(*claim);
  return absl::OkStatus();
}

void Change::RemoveClaims(const std::string& (VolumeClaim::*field)() const,
                          const std::string& value) {
  for (auto it = tables_.claims().begin(); it != tables_.claims().end();) {
    const VolumeClaim& claim = (it++)->second;
    if ((claim.*field)() == value) tables_.Remove(claim);
  }
}

void Change::CreateNamedVolumes(Allocation& allocation) {
  for (VolumeBinding& binding : *allocation.mutable_volumes()) {
    if (!IsNewVolume(binding)) continue;
    Volume volume;
    volume.set_name(binding.name());
    volume.set_name_space(std::string(NamespaceOf(allocation.job_id())));
    volume.set_host_id(allocation.host_id());
    volume.set_implicit(true);
    volume.set_per_node(context_.feature_level >= kDataSafetyLevel &&
                        allocation.host_seat() != 0);
    // Two mounts can spell the same name differently.
    const VolumesByHost& rows =
        tables_.VolumesNamed(volume.name_space(), volume.name());
    const auto row = rows.find(allocation.host_id());
    binding.set_id(row != rows.end() ? row->second->id()
                                     : Save(std::move(volume)));
    WakeSystemJobs(allocation.host_id());
  }
}

void Change::ClaimStickyVolumes(const Job& job, const Group& group,
                                const Allocation& allocation) {
  if (IsOnEveryHost(job, group)) return;
  for (int i = 0; i < group.volumes_size(); ++i) {
    if (!group.volumes(i).sticky()) continue;
    const VolumeBinding& binding = allocation.volumes(i);
    VolumeClaim claim = ClaimFor(job, group, allocation.slot(), binding.name());
    if (tables_.FindClaim(claim.id()) != nullptr) continue;
    claim.set_volume_id(binding.id());
    claim.set_host_id(allocation.host_id());
    claim.set_allocation_id(allocation.id());
    claim.set_create_index(index());
    tables_.Put(std::move(claim));
  }
}

}  // namespace jaco::jobs
