// The routes that import and export the files of volumes. They allow what a job
// of the caller could do by mounting the volume.

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/exec/volume_actions.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/http/exec_routes.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/http/volumes/copy_plan.h"
#include "jaco/jobs/http/volumes/volume_access.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/scheduler/volume_moves.h"
#include "jaco/jobs/service/job_authorizer.h"
#include "jaco/jobs/service/own_volumes.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/generated_volumes.h"

namespace jaco::jobs::http {
namespace {

absl::Status NoVolumeName() {
  return net::FieldError("name", "must provide name");
}

// Returns true for a generated volume of a job that the caller may replace.
bool IsOfCallersStack(const JobTables& tables, const server::Caller& caller,
                      const Volume& volume, bool writes) {
  const auto name = ParseGeneratedName(volume.name());
  if (!name || !MayForJob(caller, volume.name_space(), name->job_id,
                          server::kRegisterJobs))
    return false;
  const std::string key = JobKey(volume.name_space(), name->job_id);
  const JobVersion* current = tables.FindCurrent(key);
  return (current == nullptr ||
          AuthorizeExec(caller, current->job(), /*isolated=*/true).ok()) &&
         OwnVolumes(&tables, key).Allow(caller, volume.name(), !writes);
}

absl::Status CheckMayMount(const JobTables& tables,
                           const server::Caller& caller, const Volume& volume,
                           bool writes) {
  if (volume.name().empty()) return NoVolumeName();
  // A request with per_alloc mounts NAME[0] with the permission for NAME.
  const std::string source = volume.name().substr(0, volume.name().find('['));
  if (!caller.read_only &&
      May(InAnyJob(caller, volume.name_space()), server::kRegisterJobs) &&
      ((MayMount(caller, volume.name(), !writes) &&
        MayMount(caller, source, !writes)) ||
       IsOfCallersStack(tables, caller, volume, writes) ||
       OwnVolumes(&tables, JobKey(volume.name_space(), "*"))
           .AllowNamed(caller, source, !writes)))
    return absl::OkStatus();
  return MakeError(
      ErrorCode::kPermissionDenied,
      absl::StrCat(
          "the token of ", caller.identity, " may not mount the volume ",
          net::QuotedForMessage(volume.name()), writes ? " for writing" : "",
          "; that needs submit-job and a host_volume block in a policy"));
}

absl::Status CheckWritable(const Volume& volume) {
  const auto& modes = volume.access_modes();
  if (modes.empty() ||
      absl::c_count(modes, "single-node-reader-only") < modes.size())
    return absl::OkStatus();
  return MakeError(ErrorCode::kConflict,
                   "the volume's access mode is read-only");
}

Volume VolumeNamedIn(const net::RouteCall& call) {
  Volume volume;
  volume.set_name(call.query.First("name").value_or(""));
  volume.set_name_space(net::SingleNamespace(call.query));
  volume.set_implicit(true);
  return volume;
}

const VolumeOperation* FindImport(const JobTables& tables, const Volume& volume,
                                  const std::string& id) {
  const VolumeOperation* found = tables.FindOperation(id);
  const bool fits = found != nullptr && found->kind() == COPY_KIND_IMPORT &&
                    found->name_space() == volume.name_space() &&
                    found->items_size() == 1 &&
                    found->items(0).name() == volume.name();
  return fits ? found : nullptr;
}

boost::json::object StreamableValue(const JobTables& tables,
                                    const Volume& copy) {
  return {{"ID", copy.id()},
          {"NodeName", HostNameOf(tables, copy.host_id())},
          {"Ready", WhyHostCannotCopy(tables, copy.host_id()).empty() &&
                        IsLabelled(copy) && !copy.missing()},
          {"InUse", !tables.UsersOf(copy).empty()}};
}

// Says why a first import would hide data. An unfinished import does not count.
std::string ObstacleToImport(const JobTables& tables, const Volume& volume) {
  bool was_importing = false;
  for (const auto& [id, copy] : tables.copies().NamedLike(volume)) {
    if (copy->deleting() || copy->state() == VOLUME_STATE_DELETED) continue;
    was_importing = copy->state() == VOLUME_STATE_INCOMING &&
                    !copy->history().empty() &&
                    copy->history().rbegin()->message().ends_with(
                        KindName(COPY_KIND_IMPORT));
    if (!was_importing) break;
  }
  return was_importing ? "" : WhyNotEmpty(tables, volume);
}

void ShowVolumeFiles(net::RouteCall call) {
  if (const absl::Status may = CheckAccessToNamespace(call); !may.ok())
    return call.answer.Fail(may);
  const Volume volume = VolumeNamedIn(call);
  const std::string id = call.query.First("import").value_or("");
  if (volume.name().empty()) return call.answer.Fail(NoVolumeName());
  const server::Caller caller = call.caller;
  AnswerRead(
      std::move(call), {Topic::kJob},
      [volume, id, caller](Jobs& jobs) -> net::Shown {
        const JobTables& tables = jobs.tables();
        const absl::Status may =
            CheckMayMount(tables, caller, volume, /*writes=*/false);
        if (!may.ok()) return may;
        boost::json::array copies;
        for (const auto& [host, row] :
             tables.VolumesNamed(volume.name_space(), volume.name()))
          copies.push_back(StreamableValue(tables, *row));
        boost::json::object body{
            {"Obstacle",
             copies.empty() ? ObstacleToImport(tables, volume) : ""},
            {"Copies", copies}};
        if (const VolumeOperation* operation = FindImport(tables, volume, id)) {
          body["Done"] = operation->phase() == VolumeOperation::PHASE_DONE;
          body["Error"] = operation->result().error();
          if (const Volume* target =
                  tables.FindVolume(operation->items(0).target_id()))
            body["Target"] = StreamableValue(tables, *target);
        } else if (!id.empty()) {
          return net::NotFound("import not found");
        }
        return net::HttpResponse{.body = boost::json::serialize(body)};
      });
}

struct ImportRequest {
  std::string finish, cancel;  // The ID of an import.
  std::string node;
  bool accepts_loss = false;
  std::optional<Job> job = {};
};

absl::StatusOr<ImportRequest> ReadImportRequest(
    const job_body::Members& members) {
  ImportRequest request{members.String("Finish"), members.String("Cancel"),
                        members.String("Node"), members.Bool("AcceptLoss")};
  if (!members.Object("Job").exists()) return request;
  auto read = JobFromJson(*members.Find("Job"));
  if (!read.ok()) return read.status();
  request.job = WithoutPatterns(std::move(read->job));
  const auto problems = ValidationErrorsOf(*request.job);
  if (!problems.empty()) return job_body::Invalid(problems.front());
  return request;
}

absl::StatusOr<std::string> HostOfImport(const JobTables& tables,
                                         const Volume& volume,
                                         ImportRequest& request) {
  if (!request.node.empty()) {
    for (const auto& [id, host] : tables.hosts()) {
      if (IsReady(host) &&
          (id == request.node || host.facts().name() == request.node))
        return id;
    }
    return MakeError(
        ErrorCode::kNodeNotFound,
        "no ready node is named " + net::QuotedForMessage(request.node));
  }
  if (tables.VolumesNamed(volume.name_space(), volume.name()).size() > 1)
    return MakeError(
        ErrorCode::kConflict,
        "several nodes have a volume of this name; choose one with --node");
  if (request.job)
    request.job->set_id(
        JobKey(volume.name_space(), JobIdOf(request.job->id())));
  return ChooseImportHost(tables, volume,
                          request.job ? &*request.job : nullptr);
}

absl::Status PlanImport(const JobTables& tables, const Volume& volume,
                        ImportRequest& request, VolumeCommand& command) {
  if (const std::string id = request.finish + request.cancel; !id.empty()) {
    if (FindImport(tables, volume, id) == nullptr)
      return net::NotFound("import not found");
    request.cancel.empty() ? command.set_finish_import(id)
                           : command.set_cancel(id);
    return absl::OkStatus();
  }
  const auto host = HostOfImport(tables, volume, request);
  if (!host.ok()) return host.status();
  if (FindStaticVolume(tables.FindHost(*host)->facts(), volume.name()) !=
      nullptr)
    return MakeError(ErrorCode::kConflict,
                     "the node has a static volume of this name");
  VolumeStart& start = *command.mutable_start();
  start.set_kind(COPY_KIND_IMPORT);
  start.set_name_space(volume.name_space());
  start.set_host_id(*host);
  start.set_accepts_loss(request.accepts_loss);
  VolumeStart::Item& item = *start.add_items();
  *item.mutable_volume() = volume;
  const VolumesByHost& rows =
      tables.VolumesNamed(volume.name_space(), volume.name());
  if (rows.empty()) return absl::OkStatus();
  const auto row = rows.size() == 1 ? rows.begin() : rows.find(*host);
  if (row == rows.end()) return net::NotFound("the node has no such volume");
  item.set_id(row->second->id());
  return CheckWritable(*row->second);
}

void ChangeImport(net::RouteCall call) {
  if (const absl::Status may = CheckAccessToNamespace(call); !may.ok())
    return call.answer.Fail(may);
  const Volume volume = VolumeNamedIn(call);
  if (volume.name().empty()) return call.answer.Fail(NoVolumeName());
  auto request = job_body::Decode<ImportRequest>(call.body, ReadImportRequest);
  if (!request.ok()) return call.answer.Fail(request.status());
  WithCurrentTables(std::move(call), [volume, request = *std::move(request)](
                                         Jobs& jobs,
                                         const server::Caller& caller,
                                         net::Answer answer) mutable {
    const absl::Status may =
        CheckMayMount(jobs.tables(), caller, volume, /*writes=*/true);
    if (!may.ok()) return answer.Fail(may);
    Command command;
    // Replacing a volume also stops the jobs that use it.
    absl::Status status = request.accepts_loss
                              ? CheckVolumeAccess(caller, volume.name_space(),
                                                  server::kDeleteVolumes)
                              : absl::OkStatus();
    status.Update(
        PlanImport(jobs.tables(), volume, request, *command.mutable_volume()));
    if (caller.rights != nullptr && command.volume().has_start())
      status.Update(CheckNamespaceOwnsFound(jobs.tables(), volume));
    if (!status.ok()) return answer.Fail(status);
    auto respond = std::move(answer).Then<Outcome>([](const Outcome& outcome) {
      return net::Changed(
          outcome.index(),
          absl::StrCat(R"({"ID":")", outcome.operation_id(), "\"}"));
    });
    jobs.Change(caller, std::move(command),
                [respond = std::move(respond)](
                    const absl::StatusOr<Outcome>& outcome) mutable {
                  outcome.ok() ? respond(outcome)
                               : respond(ErrorForClient(outcome.status()));
                });
  });
}

struct VolumeStreamTarget {
  // Returns the copy if the caller's current permissions allow the session.
  absl::StatusOr<const Volume*> Authorize() const {
    const auto now =
        services->Get<server::RequestGate>().Reauthenticate(caller);
    if (!now.ok()) return now.status();
    const JobTables& tables = services->Get<Jobs>().tables();
    const Volume* copy = tables.FindVolume(id);
    const bool imports = action == kImportAction;
    if (copy == nullptr || copy->deleting() ||
        !MaySee(*now, copy->name_space()) ||
        copy->state() !=
            (imports ? VOLUME_STATE_INCOMING : VOLUME_STATE_CURRENT))
      return net::NotFound(imports ? "the import has been cancelled"
                                   : "volume not found");
    const absl::Status may =
        CheckMayMount(tables, *now, *copy, ChangesVolume(action));
    if (!may.ok()) return may;
    const std::string why = WhyHostCannotCopy(tables, copy->host_id());
    if (!why.empty()) return MakeError(ErrorCode::kConflict, why);
    if (copy->has_labelled_event()) return copy;
    return MakeError(ErrorCode::kConflict,
                     "the volume is not ready on its node, or the cluster is "
                     "below feature level 10");
  }

  const server::Services* services = nullptr;
  server::Caller caller;
  std::string id, action;
};

void StreamVolumeFiles(net::RouteCall call) {
  if (const absl::Status may = CheckAccessToNamespace(call); !may.ok())
    return call.answer.Fail(may);
  const VolumeStreamTarget target{&call.services(), call.caller, call.argument,
                                  call.query.First("action").value_or("")};
  if (!IsVolumeAction(target.action))
    return call.answer.Fail(net::FieldError("action", "unknown action"));
  WithCurrentTables(std::move(call), [target](Jobs&, const server::Caller&,
                                              net::Answer answer) {
    const auto found = target.Authorize();
    if (!found.ok()) return answer.Fail(found.status());
    auto* const service = target.services->Find<ExecService>();
    if (service == nullptr) return answer.Fail(net::NoService());
    const Volume& copy = **found;
    ExecRequest request{
        .caller = target.caller,
        .command = {target.action},
        .details = {{"namespace", copy.name_space()},
                    {"volume", copy.name()},
                    {"action", target.action}},
        .authorize = [target] { return target.Authorize().status(); },
        .host_id = copy.host_id(),
        .volume_directory = DirectoryOf(copy)};
    answer.Send({.status = net::kSwitchingProtocols,
                 .stream = NewExecSocket(service, std::move(request))});
  });
}

constexpr net::Route kImportRoutes[] = {
    net::ReadRoute("/v1/volumes/files", ShowVolumeFiles,
                   net::Access::kRegisterJobs),
    net::PutRoute("/v1/volumes/files", ChangeImport,
                  net::Access::kRegisterJobs),
    {"GET",
     "/v1/volumes/stream/{id}",
     net::Access::kRegisterJobs,
     net::ReadFrom::kLeader,
     StreamVolumeFiles,
     {.websocket = true}},
};

}  // namespace

absl::Span<const net::Route> RoutesOfImports() { return kImportRoutes; }

}  // namespace jaco::jobs::http
