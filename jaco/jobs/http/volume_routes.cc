#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/http/volume_json.h"
#include "jaco/jobs/http/volumes/copy_plan.h"
#include "jaco/jobs/http/volumes/volume_access.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/scheduler/volume_host.h"
#include "jaco/jobs/service/volume_changes.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

constexpr absl::string_view kNoVolume = "volume not found";

bool IsEmptyOr(const std::string& wanted, absl::string_view value) {
  return wanted.empty() || wanted == value;
}

// ---- Reads.

void ListVolumes(net::RouteCall call) {
  const auto parameter = [&call](const char* name) {
    return call.query.First(name).value_or("");
  };
  if (!IsEmptyOr(parameter("type"), "host")) {
    return AnswerConstant(std::move(call), {Topic::kJob}, "[]");
  }
  KeepRow keep = [filter = NamespaceFilter(call, server::kReadVolumes),
                  prefix = parameter("prefix"), host = parameter("node_id"),
                  pool = parameter("node_pool")](const JobTables& tables,
                                                 const std::string& id) {
    const Volume* const row = tables.FindVolume(id);
    return row != nullptr && IsCurrent(*row) && filter.Has(row->name_space()) &&
           (id.starts_with(prefix) || row->name().starts_with(prefix)) &&
           IsEmptyOr(host, row->host_id()) &&
           (pool == kAllPools || IsEmptyOr(pool, PoolOfVolume(tables, *row)));
  };
  AnswerList(
      std::move(call), {Topic::kJob},
      [](const JobTables& tables, net::ListRange range) {
        range.prefix.clear();  // The prefix also matches names.
        return WholeTable(&JobTables::volumes)(tables, std::move(range));
      },
      [](const JobTables& tables, const std::string& id) {
        return EncodeVolume(tables, *tables.FindVolume(id),
                            /*with_allocations=*/false);
      },
      std::move(keep));
}

void ShowVolume(net::RouteCall call) {
  Show show = [id = call.argument,
               volumes = NamespaceFilter::All(call, server::kReadVolumes),
               users = NamespaceFilter::All(call, server::kReadJobs)](
                  Jobs& jobs) -> net::Shown {
    const Volume* const row = jobs.tables().FindVolume(id);
    if (row == nullptr || !IsCurrent(*row) || !volumes.Has(row->name_space())) {
      return net::NotFound(kNoVolume);
    }
    return net::HttpResponse{
        .body =
            EncodeVolume(jobs.tables(), *row, users.Has(row->name_space()))};
  };
  AnswerRead(std::move(call), {Topic::kJob}, std::move(show));
}

void ListClaims(net::RouteCall call) {
  const auto parameter = [&call](const char* name) {
    return call.query.First(name).value_or("");
  };
  KeepRow keep = [filter = NamespaceFilter(call, server::kReadVolumes),
                  job = parameter("job_id"), group = parameter("task_group"),
                  volume = parameter("volume_name")](const JobTables& tables,
                                                     const std::string& id) {
    const VolumeClaim* const row = tables.FindClaim(id);
    return row != nullptr && filter.HasJob(row->job_id()) &&
           IsEmptyOr(job, JobIdOf(row->job_id())) &&
           IsEmptyOr(group, row->group()) &&
           IsEmptyOr(volume, row->volume_name());
  };
  AnswerList(
      std::move(call), {Topic::kJob}, WholeTable(&JobTables::claims),
      [](const JobTables& tables, const std::string& id) {
        return EncodeClaim(*tables.FindClaim(id));
      },
      std::move(keep));
}

// ---- Changes.

absl::StatusOr<std::string> HostForVolume(const JobTables& tables,
                                          const VolumeSpec& spec) {
  const Volume& volume = spec.volume;
  if (volume.id().empty()) {
    return ChooseVolumeHost(tables, volume, spec.pool, spec.constraints);
  }
  const Volume* const known = tables.FindVolume(volume.id());
  if (known == nullptr || !IsCurrent(*known) ||
      known->name_space() != volume.name_space()) {
    return net::NotFound(kNoVolume);
  }
  return volume.host_id().empty() ? known->host_id() : volume.host_id();
}

// As in Nomad, submitting a specification twice creates two volumes. The result
// needs no escapes in JSON.
const char* SameNameWarning(const JobTables& tables, const Volume& volume) {
  if (volume.create_index() != volume.modify_index() ||
      tables.VolumesNamed(volume.name_space(), volume.name()).size() < 2) {
    return "";
  }
  return "another node already has a volume of this name. The new volume is "
         "empty, and a job can be placed on either. To update a volume "
         "instead, set its id in the specification";
}

void CreateVolume(net::RouteCall call) {
  auto spec = DecodeVolumeSpec(call.body);
  std::string name_space = spec.ok() ? spec->volume.name_space() : "";
  if (IsEmptyOr(name_space, server::kAllNamespaces)) {
    name_space = net::SingleNamespace(call.query);
  }
  absl::Status status =
      CheckVolumeAccess(call.caller, name_space, server::kCreateVolumes);
  status.Update(spec.status());
  if (!status.ok()) return call.answer.Fail(status);
  spec->volume.set_name_space(name_space);
  WithCurrentTables(
      std::move(call),
      [spec = *std::move(spec)](Jobs& jobs, const server::Caller& caller,
                                net::Answer answer) mutable {
        const auto host = HostForVolume(jobs.tables(), spec);
        if (!host.ok()) return answer.Fail(host.status());
        spec.volume.set_host_id(*host);
        PutVolume(jobs, caller, spec.volume,
                  std::move(answer).Then<Volume>([&jobs](const Volume& row) {
                    return net::Changed(
                        row.modify_index(),
                        absl::StrCat(R"({"Warnings":")",
                                     SameNameWarning(jobs.tables(), row),
                                     R"(","Volume":)",
                                     EncodeVolume(jobs.tables(), row,
                                                  /*with_allocations=*/false),
                                     "}"));
                  }));
      });
}

server::Reply<Outcome> EmptyResponse(net::Answer answer) {
  return std::move(answer).Then<Outcome>([](const Outcome& outcome) {
    return net::Changed(outcome.index(), "{}");
  });
}

absl::Status CheckDeletion(const server::Caller& caller, const Volume* row,
                           bool any_copy) {
  if (row == nullptr || (!any_copy && !IsCurrent(*row)) ||
      (row->name().empty() && caller.rights != nullptr))
    return net::NotFound(kNoVolume);
  return CheckVolumeAccess(caller, row->name_space(), server::kDeleteVolumes);
}

template <bool kAnyCopy>
void DeleteVolume(net::RouteCall call) {
  absl::Status status;
  const VolumeRemoval removal{.force = net::FlagOf(call, "force", &status),
                              .purge = net::FlagOf(call, "purge", &status)};
  if (!status.ok()) return call.answer.Fail(status);
  const std::string id = call.argument;
  WithCurrentTables(
      std::move(call), [id, removal](Jobs& jobs, const server::Caller& caller,
                                     net::Answer answer) {
        const Volume* const row = jobs.tables().FindVolume(id);
        absl::Status may = CheckDeletion(caller, row, kAnyCopy);
        if (may.ok() && caller.rights != nullptr)
          may = CheckNamespaceOwns(jobs.tables(), *row);
        if (!may.ok()) return answer.Fail(may);
        const bool may_keep = !removal.purge &&
                              row->state() != VOLUME_STATE_INCOMING &&
                              jobs.tables().FindHost(row->host_id()) != nullptr;
        RemoveVolume(
            jobs, caller, *row, removal,
            std::move(answer).Then<Outcome>([may_keep](const Outcome& outcome) {
              const bool kept = may_keep && !outcome.volume_id().empty();
              return net::Changed(outcome.index(), kept ? R"({"Kept":true})"
                                                        : R"({"Kept":false})");
            }));
      });
}

void DeleteClaim(net::RouteCall call) {
  const std::string id = call.argument;
  WithCurrentTables(std::move(call), [id](Jobs& jobs,
                                          const server::Caller& caller,
                                          net::Answer answer) {
    const VolumeClaim* const row = jobs.tables().FindClaim(id);
    if (row == nullptr)
      return answer.Fail(net::NotFound("volume claim not found"));
    const absl::Status may = CheckVolumeAccess(
        caller, NamespaceOf(row->job_id()), server::kDeleteVolumes);
    if (!may.ok()) return answer.Fail(may);
    Command command;
    command.set_claim_delete(id);
    jobs.Change(caller, std::move(command), EmptyResponse(std::move(answer)));
  });
}

constexpr net::Route kVolumeRoutes[] = {
    net::ReadRoute("/v1/volumes", Needing<server::kReadVolumes, ListVolumes>,
                   net::Access::kByPermissions),
    net::ReadRoute("/v1/volume/host/{id}",
                   Needing<server::kReadVolumes, ShowVolume>,
                   net::Access::kByPermissions),
    net::PutRoute("/v1/volume/host/create", CreateVolume,
                  net::Access::kByPermissions),
    {"DELETE", "/v1/volume/host/{id}", net::Access::kByPermissions,
     net::ReadFrom::kNothing,
     Needing<server::kDeleteVolumes, DeleteVolume<false>>},
    {"DELETE", "/v1/volumes/copy/{id}", net::Access::kByPermissions,
     net::ReadFrom::kNothing,
     Needing<server::kDeleteVolumes, DeleteVolume<true>>},
    net::ReadRoute("/v1/volumes/claims",
                   Needing<server::kReadVolumes, ListClaims>,
                   net::Access::kByPermissions),
    {"DELETE", "/v1/volumes/claim/{id}", net::Access::kByPermissions,
     net::ReadFrom::kNothing, Needing<server::kDeleteVolumes, DeleteClaim>},
};

}  // namespace

absl::Span<const net::Route> RoutesOfVolumes() { return kVolumeRoutes; }

}  // namespace jaco::jobs::http
