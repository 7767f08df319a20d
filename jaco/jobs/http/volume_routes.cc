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
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/scheduler/volume_host.h"
#include "jaco/jobs/service/volume_changes.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

constexpr absl::string_view kNoVolume = "volume not found";

absl::Status CheckVolumeAccess(const server::Caller& caller,
                               absl::string_view name_space,
                               server::TokenPermission right) {
  if (MayIn(caller, name_space, right)) return absl::OkStatus();
  const char* const verb = right == server::kReadVolumes     ? "read"
                           : right == server::kCreateVolumes ? "create"
                                                             : "delete";
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat("the token of ", caller.identity, " may not ",
                                verb, " volumes in the namespace ",
                                net::QuotedForMessage(name_space)));
}

// Checks the permission in the request's namespace before calling the handler.
template <server::TokenPermission kRight, net::Handler kHandler>
void Needing(net::RouteCall call) {
  const absl::Status may = CheckVolumeAccess(
      call.caller, net::RequestedNamespace(call.query), kRight);
  may.ok() ? kHandler(std::move(call)) : call.answer.Fail(may);
}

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
    return row != nullptr && filter.Has(row->name_space()) &&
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
    if (row == nullptr || !volumes.Has(row->name_space())) {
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

// Calls `then` once this server's tables include every acknowledged change.
template <typename Then>
void WithCurrentTables(net::RouteCall call, Then then) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  jobs->Await(
      {Topic::kJob}, 0, Duration(), /*stale=*/false,
      [jobs, caller = call.caller, answer = std::move(call.answer),
       then = std::move(then)](const absl::StatusOr<uint64_t>& read) mutable {
        read.ok() ? then(*jobs, caller, std::move(answer))
                  : answer.Fail(read.status());
      });
}

absl::StatusOr<std::string> HostForVolume(const JobTables& tables,
                                          const VolumeSpec& spec) {
  const Volume& volume = spec.volume;
  if (volume.id().empty()) {
    return ChooseVolumeHost(tables, volume, spec.pool, spec.constraints);
  }
  const Volume* const known = tables.FindVolume(volume.id());
  if (known == nullptr || known->name_space() != volume.name_space()) {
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

void DeleteVolume(net::RouteCall call) {
  const auto force = call.query.Flag("force");
  if (!force.ok()) return call.answer.Fail(force.status());
  const std::string id = call.argument;
  WithCurrentTables(std::move(call), [id, force = *force](
                                         Jobs& jobs,
                                         const server::Caller& caller,
                                         net::Answer answer) {
    const Volume* const row = jobs.tables().FindVolume(id);
    if (row == nullptr) return answer.Fail(net::NotFound(kNoVolume));
    const absl::Status may =
        CheckVolumeAccess(caller, row->name_space(), server::kDeleteVolumes);
    if (!may.ok()) return answer.Fail(may);
    RemoveVolume(jobs, caller, *row, force, EmptyResponse(std::move(answer)));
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
     net::ReadFrom::kNothing, Needing<server::kDeleteVolumes, DeleteVolume>},
    net::ReadRoute("/v1/volumes/claims",
                   Needing<server::kReadVolumes, ListClaims>,
                   net::Access::kByPermissions),
    {"DELETE", "/v1/volumes/claim/{id}", net::Access::kByPermissions,
     net::ReadFrom::kNothing, Needing<server::kDeleteVolumes, DeleteClaim>},
};

}  // namespace

absl::Span<const net::Route> RoutesOfVolumes() { return kVolumeRoutes; }

}  // namespace jaco::jobs::http
