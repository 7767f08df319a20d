#include "jaco/jobs/state/volumes.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/hash.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/mounts.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/state/copies/copy_queries.h"

namespace jaco::jobs {
namespace {

constexpr absl::string_view kReaderOnly = "single-node-reader-only";
constexpr absl::string_view kAnyWriter = "single-node-writer";
constexpr absl::string_view kSingleWriter = "single-node-single-writer";
constexpr absl::string_view kMultiWriter = "single-node-multi-writer";

void WantNamedVolume(const Mount& mount, uint32_t slot,
                     std::vector<VolumeBinding>& wanted) {
  for (VolumeBinding& known : wanted) {
    if (known.mount_source() != mount.source()) continue;
    return known.set_read_only(known.read_only() && mount.read_only());
  }
  VolumeBinding& binding = wanted.emplace_back();
  binding.set_mount_source(mount.source());
  binding.set_name(absl::StrReplaceAll(
      mount.source(), {{"${NOMAD_ALLOC_INDEX}", absl::StrCat(slot)}}));
  binding.set_read_only(mount.read_only());
}

std::string AboutVolume(const VolumeBinding& binding, absl::string_view text) {
  return absl::StrCat("volume \"", binding.name(), "\" ", text);
}

// Without a requested `mode`, the binding gets the widest that the volume has.
std::string BindToRow(const Volume& volume, const std::string& mode,
                      VolumeBinding& binding) {
  const auto offers = [&volume](absl::string_view name) {
    return volume.access_modes().empty() ||
           absl::c_linear_search(volume.access_modes(), name);
  };
  if (volume.deleting()) return AboutVolume(binding, "is being deleted");
  if (!mode.empty() && !offers(mode)) {
    return AboutVolume(binding, "lacks the access mode " + mode);
  }
  if (!binding.read_only() && !offers(kAnyWriter) && !offers(kMultiWriter)) {
    if (!offers(kSingleWriter)) return AboutVolume(binding, "is read-only");
    binding.set_exclusive(true);
  }
  binding.set_id(volume.id());
  if (volume.has_owner()) *binding.mutable_owner() = volume.owner();
  return "";
}

// Each method returns why the node is ruled out, or an empty string.
struct VolumeBinder {
  std::string IsElsewhere(const VolumeBinding& binding,
                          const std::string& host_id) const {
    const Host* other = tables.FindHost(host_id);
    for (const auto& [id, copy] :
         tables.copies().Named(NamespaceOf(job.id()), binding.name())) {
      if (IsHostReady(tables, host_id)) break;
      if (copy->state() != VOLUME_STATE_FOUND) continue;
      return AboutVolume(
          binding,
          absl::StrCat("belongs to the former node ", host_id,
                       ", and was found on node ",
                       HostNameOf(tables, copy->host_id()),
                       "; run `jaco volume adopt ", binding.name(), "`"));
    }
    return AboutVolume(binding, other == nullptr
                                    ? "is on the purged node " + host_id
                                    : "is on node " + other->facts().name());
  }

  // Returns how to bring a volume to this node, if it has another of the
  // group's.
  std::string HowToGather(const VolumeBinding& binding) const {
    if (!HasLevel10Agent(host)) return "";
    for (const VolumeBinding& other : WantedVolumes(group, slot)) {
      if (!tables.VolumesNamed(NamespaceOf(job.id()), other.name())
               .contains(host.id()))
        continue;
      return absl::StrCat(", but \"", other.name(), "\" is on node ",
                          host.facts().name(), "; run `jaco volume move ",
                          binding.name(), " --node ", host.facts().name(), "`");
    }
    return "";
  }

  std::string CheckClaim(const VolumeClaim& wanted,
                         const VolumeBinding& binding) const {
    if (const VolumeClaim* claim = tables.FindClaim(wanted.id())) {
      return claim->host_id() == host.id()
                 ? ""
                 : "sticky " + IsElsewhere(binding, claim->host_id());
    }
    return tables.claims().size() < kVolumeRowsMax
               ? ""
               : "the cluster has too many volume claims";
  }

  std::string BindRequest(const VolumeRequest& request,
                          VolumeBinding& binding) const {
    // A row comes first, so that a new setting of the node cannot hide its
    // data.
    const VolumesByHost& rows =
        tables.VolumesNamed(NamespaceOf(job.id()), binding.name());
    if (const auto row = rows.find(host.id()); row != rows.end()) {
      return BindToRow(*row->second, request.access_mode(), binding);
    }
    const StaticVolume* volume = FindStaticVolume(host.facts(), binding.name());
    if (volume == nullptr) {
      return absl::StrCat("missing compatible host volumes: \"", binding.name(),
                          "\"");
    }
    return volume->read_only() && !binding.read_only()
               ? AboutVolume(binding, "is read-only")
               : "";
  }

  // A job that runs on every node gets a volume on each of them.
  std::string BindNamed(VolumeBinding& binding) const {
    const absl::string_view name_space = NamespaceOf(job.id());
    const VolumesByHost& rows = tables.VolumesNamed(name_space, binding.name());
    if (const auto row = rows.find(host.id()); row != rows.end()) {
      return BindToRow(*row->second, "", binding);
    }
    if (!IsOnEveryHost(job, group)) {
      if (!rows.empty()) {
        const std::string& holder = rows.begin()->first;
        return IsElsewhere(binding, holder) +
               (IsHostReady(tables, holder) ? HowToGather(binding) : "");
      }
      const auto plan = planned.find(JobKey(name_space, binding.name()));
      if (plan != planned.end() && plan->second != host.id()) {
        return IsElsewhere(binding, plan->second);
      }
    }
    Volume empty;
    empty.set_name(binding.name());
    empty.set_name_space(std::string(name_space));
    empty.set_host_id(host.id());
    empty.set_implicit(true);
    empty.set_per_node(IsOnEveryHost(job, group));
    if (const std::string why = WhyNotEmpty(tables, empty); !why.empty())
      return AboutVolume(binding, why);
    if (FindStaticVolume(host.facts(), binding.name()) != nullptr) {
      return AboutVolume(binding, "is static: mount it with a volume block");
    }
    return tables.volumes().size() < kVolumeRowsMax
               ? ""
               : "the cluster has too many volumes";
  }

  const JobTables& tables;
  const Job& job;
  const Group& group;
  uint32_t slot;
  const Host& host;
  const PlannedVolumes& planned;
};

}  // namespace

bool IsVolumeAccessMode(absl::string_view name) {
  return name == kReaderOnly || name == kAnyWriter || name == kSingleWriter ||
         name == kMultiWriter;
}

std::vector<VolumeBinding> WantedVolumes(const Group& group, uint32_t slot) {
  std::vector<VolumeBinding> wanted;
  for (const VolumeRequest& request : group.volumes()) {
    VolumeBinding& binding = wanted.emplace_back();
    binding.set_request(request.name());
    binding.set_name(request.per_alloc()
                         ? absl::StrCat(request.source(), "[", slot, "]")
                         : request.source());
    binding.set_read_only(request.read_only() ||
                          request.access_mode() == kReaderOnly);
    binding.set_exclusive(!binding.read_only() &&
                          request.access_mode() == kSingleWriter);
  }
  for (const Task& task : group.tasks()) {
    for (const Mount& mount : task.container().mounts()) {
      if (mount.kind() == Mount::KIND_VOLUME && !mount.source().empty()) {
        WantNamedVolume(mount, slot, wanted);
      }
    }
  }
  return wanted;
}

bool VolumesDependOnSlot(const Group& group) {
  for (const VolumeRequest& request : group.volumes()) {
    if (request.per_alloc() || request.sticky()) return true;
  }
  return absl::c_any_of(WantedVolumes(group, 0), [](const VolumeBinding& one) {
    return one.request().empty() && one.name() != one.mount_source();
  });
}

bool HandsOverVolume(const Job& before, const Job& after,
                     const std::string& group) {
  // The access mode of a `volume` block decides who may write.
  const auto written = [](const Group* one) {
    if (one == nullptr || one->count() == 0) return std::set<std::string>();
    std::set<std::string> places = WrittenDataPaths(*one);
    for (const VolumeBinding& binding : WantedVolumes(*one, 0)) {
      if (binding.request().empty() && !binding.read_only())
        places.insert(binding.name());
    }
    return places;
  };
  const std::set<std::string> kept = written(FindGroup(after, group));
  std::set<std::string> given_up = written(FindGroup(before, group));
  std::erase_if(given_up, [&](const std::string& place) {
    return HasOverlap(kept, place);
  });
  if (given_up.empty()) return false;
  std::set<std::string> taken;
  for (const Group& other : after.groups()) {
    const auto earlier = written(FindGroup(before, other.name()));
    for (const std::string& place : written(&other)) {
      // A group that mounts a parent, such as one for backups, shares nothing.
      if (earlier.contains(place)) {
        given_up.erase(place);
      } else {
        taken.insert(place);
      }
    }
  }
  return absl::c_any_of(given_up, [&](const std::string& place) {
    return HasOverlap(taken, place);
  });
}

bool KeepsData(const Group& group) {
  return HasStickyDisk(group) || !WrittenHostPaths(group).empty() ||
         absl::c_any_of(WantedVolumes(group, 0), [](const VolumeBinding& one) {
           return !one.read_only();
         });
}

bool WritersConflict(const VolumeBinding& a, const VolumeBinding& b) {
  return (a.exclusive() || b.exclusive()) && !a.read_only() && !b.read_only() &&
         a.id() == b.id() && a.name() == b.name();
}

VolumeClaim ClaimFor(const Job& job, const Group& group, uint32_t slot,
                     const std::string& volume_name) {
  VolumeClaim claim;
  claim.set_job_id(job.parent_id().empty() ? job.id() : job.parent_id());
  claim.set_group(group.name());
  claim.set_slot(slot);
  claim.set_volume_name(volume_name);
  const Hash128 bits = Murmur3(claim.SerializeAsString(), {0, 0});
  claim.set_id(UuidOf(bits.high, bits.low));
  return claim;
}

VolumeFit BindVolumes(const JobTables& tables, const Job& job,
                      const Group& group, uint32_t slot, const Host& host,
                      const PlannedVolumes& planned) {
  const VolumeBinder binder{tables, job, group, slot, host, planned};
  VolumeFit fit{.bindings = WantedVolumes(group, slot)};
  for (const VolumeBinding& one : fit.bindings) {
    const std::string why =
        WhyVolumeIsPaused(tables, NamespaceOf(job.id()), one.name());
    if (why.empty()) continue;
    fit.unmet = AboutVolume(one, why);
    return fit;
  }
  auto binding = fit.bindings.begin();
  for (const VolumeRequest& request : group.volumes()) {
    if (request.sticky() && !IsOnEveryHost(job, group)) {
      fit.unmet = binder.CheckClaim(ClaimFor(job, group, slot, binding->name()),
                                    *binding);
    }
    if (fit.unmet.empty()) fit.unmet = binder.BindRequest(request, *binding++);
    if (!fit.unmet.empty()) return fit;
  }
  while (fit.unmet.empty() && binding != fit.bindings.end()) {
    fit.unmet = binder.BindNamed(*binding++);
  }
  return fit;
}

}  // namespace jaco::jobs
