// The routes for the copies of volumes, their operations and repositories. The
// state machine checks no permissions, so every check is here.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/http/volumes/copy_json.h"
#include "jaco/jobs/http/volumes/volume_access.h"
#include "jaco/jobs/service/copies/copy_schedule.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs::http {
namespace {

constexpr absl::string_view kNoOperation = "operation not found";

// ---- Reads.

void ListCopies(net::RouteCall call) {
  KeepRow keep = [filter = CopyFilter(call, {call, server::kReadVolumes}),
                  name = call.query.First("name"),
                  host = call.query.First("node_id")](const JobTables& tables,
                                                      const std::string& id) {
    const Volume* const row = tables.FindVolume(id);
    return row != nullptr && filter.Has(tables, *row) &&
           (!name || name == row->name()) && (!host || host == row->host_id());
  };
  AnswerList(
      std::move(call), {Topic::kJob}, WholeTable(&JobTables::volumes),
      [](const JobTables& tables, const std::string& id) {
        return EncodeCopy(tables, *tables.FindVolume(id));
      },
      std::move(keep));
}

void ListOperations(net::RouteCall call) {
  KeepRow keep = [filter = CopyFilter(call, {call, server::kReadVolumes})](
                     const JobTables& tables, const std::string& id) {
    const VolumeOperation* const row = tables.FindOperation(id);
    return row != nullptr && filter.Has(tables, *row);
  };
  AnswerList(
      std::move(call), {Topic::kJob}, WholeTable(&JobTables::operations),
      [](const JobTables& tables, const std::string& id) {
        return EncodeOperation(tables, *tables.FindOperation(id),
                               ShownBackups::kNone);
      },
      std::move(keep));
}

void ShowOperation(net::RouteCall call) {
  Show show = [id = call.argument,
               filter = CopyFilter(
                   call, NamespaceFilter::All(call, server::kReadVolumes))](
                  Jobs& jobs) -> net::Shown {
    const VolumeOperation* const row = jobs.tables().FindOperation(id);
    if (row == nullptr || !filter.Has(jobs.tables(), *row))
      return net::NotFound(kNoOperation);
    return net::HttpResponse{.body = EncodeOperation(jobs.tables(), *row,
                                                     filter.is_operator()
                                                         ? ShownBackups::kAll
                                                         : ShownBackups::kOwn)};
  };
  AnswerRead(std::move(call), {Topic::kJob}, std::move(show));
}

void ListRepositories(net::RouteCall call) {
  AnswerList(std::move(call), {Topic::kJob},
             WholeTable(&JobTables::repositories),
             [](const JobTables& tables,
                const std::string& name) -> std::optional<std::string> {
               const BackupRepository* const row = tables.FindRepository(name);
               if (row == nullptr) return std::nullopt;
               return EncodeRepository(tables, *row);
             });
}

// ---- Changes.

// Proposes the steps of a plan one after the other, and then responds.
struct CopyPlanRun {
  static void Continue(CopyPlanRun run) {
    Jobs& service = *run.jobs;
    if (run.next == run.plan.steps.size()) {
      if (run.plan.operation_ids.empty()) return run.Respond(absl::OkStatus());
      // A follower may not have applied the commands yet.
      return service.Await(
          {Topic::kJob}, 0, Duration(), /*stale=*/false,
          [run = std::move(run)](const absl::StatusOr<uint64_t>& read) mutable {
            run.Respond(read.status());
          });
    }
    Command command;
    *command.mutable_volume() = run.plan.steps[run.next].command;
    const server::Caller proposer = run.caller;
    service.Change(
        proposer, std::move(command),
        [run = std::move(run)](const absl::StatusOr<Outcome>& outcome) mutable {
          const ErrorCode code =
              outcome.ok() ? ErrorCode::kInternal : CodeOf(outcome.status());
          // The client repeats the whole request after these.
          if (code == ErrorCode::kTimeout || code == ErrorCode::kNoLeader ||
              code == ErrorCode::kQuorumLost)
            return run.index == 0 ? run.answer.Fail(outcome.status())
                                  : run.Respond(outcome.status());
          run.Take(outcome);
          Continue(std::move(run));
        });
  }

  void Take(const absl::StatusOr<Outcome>& outcome) {
    const std::vector<std::string>& notes = plan.steps[next++].notes;
    if (outcome.ok()) {
      index = outcome->index();
      if (!outcome->operation_id().empty())
        plan.operation_ids.insert(outcome->operation_id());
      plan.notes.insert(plan.notes.end(), notes.begin(), notes.end());
      return;
    }
    plan.errors.push_back(ErrorForClient(outcome.status(), notes));
    if (!plan.continues_after_error) next = plan.steps.size();
  }

  void Respond(const absl::Status& status) {
    // Clients take no_leader to mean that nothing has happened.
    if (!status.ok())
      return answer.Fail(
          MakeError(ErrorCode::kTimeout,
                    absl::StrCat("the request may have been carried out: ",
                                 status.message())));
    const ShownBackups shown =
        caller.rights == nullptr ? ShownBackups::kAll : ShownBackups::kOwn;
    if (plan.errors.empty() || !plan.operation_ids.empty())
      return answer.Send(
          net::Changed(index, EncodeCopyPlan(jobs->tables(), plan, shown)));
    const ErrorCode code = CodeOf(plan.errors[0]);
    const auto append = [](std::string* text, const absl::Status& error) {
      absl::StrAppend(text, error.message());
    };
    answer.Fail(MakeError(code, absl::StrJoin(plan.errors, "\n", append)),
                code == ErrorCode::kConflict ? 409 : 0);
  }

  Jobs* jobs;
  server::Caller caller;
  net::Answer answer;
  CopyPlan plan;
  size_t next = 0;
  uint64_t index = 0;  // Of the last step that has succeeded.
};

absl::Status CheckCopyRequest(const server::Caller& caller,
                              const CopyRequest& request) {
  if (request.kind == "check")
    return net::CheckAccess(net::Access::kOperator, caller);
  absl::Status status = CheckVolumeAccess(
      caller, request.name_space,
      request.kind == "list" ? server::kReadVolumes : server::kCreateVolumes);
  if (request.accepts_loss || request.off)
    status.Update(
        CheckVolumeAccess(caller, request.name_space, server::kDeleteVolumes));
  return status;
}

void StartOperations(net::RouteCall call) {
  const auto decoded = DecodeCopyRequest(call.body);
  CopyRequest request = decoded.value_or(CopyRequest());
  if (request.name_space.empty() ||
      request.name_space == server::kAllNamespaces)
    request.name_space = net::SingleNamespace(call.query);
  request.by_operator = call.caller.rights == nullptr;
  request.may_delete =
      MayIn(call.caller, request.name_space, server::kDeleteVolumes);
  // The caller must not choose who receives the repository's secrets.
  if (request.kind == "list" || request.kind == "check") request.node.clear();
  absl::Status status = CheckCopyRequest(call.caller, request);
  status.Update(decoded.status());
  if (!status.ok()) return call.answer.Fail(status);
  WithCurrentTables(
      std::move(call),
      [request = std::move(request)](Jobs& jobs, const server::Caller& caller,
                                     net::Answer answer) {
        CopyPlanRun::Continue(
            {&jobs, caller, std::move(answer),
             PlanCopies(jobs.tables(), request, jobs.NowUnixMs())});
      });
}

absl::Status CheckCancellation(const server::Caller& caller,
                               const VolumeOperation* operation) {
  if (operation == nullptr) return net::NotFound(kNoOperation);
  if (caller.rights == nullptr) return absl::OkStatus();
  if (operation->name_space().empty() ||
      !MayIn(caller, operation->name_space(), server::kReadVolumes))
    return net::NotFound(kNoOperation);
  // Schedules and drains are the operators' decisions.
  if (operation->scheduled())
    return net::CheckAccess(net::Access::kOperator, caller);
  return CheckVolumeAccess(caller, operation->name_space(),
                           server::kCreateVolumes);
}

void CancelOperation(net::RouteCall call) {
  const std::string id = call.argument;
  WithCurrentTables(std::move(call), [id](Jobs& jobs,
                                          const server::Caller& caller,
                                          net::Answer answer) {
    const absl::Status may =
        CheckCancellation(caller, jobs.tables().FindOperation(id));
    if (!may.ok()) return answer.Fail(may);
    CopyPlan plan;
    plan.steps.emplace_back().command.set_cancel(id);
    CopyPlanRun::Continue({&jobs, caller, std::move(answer), std::move(plan)});
  });
}

// Only opening a repository shows whether it has a cluster's keys, so a server
// is the first to get its passphrase. A node that only stores it gets none.
absl::StatusOr<std::string> HostToOpen(const JobTables& tables,
                                       BackupRepository repository,
                                       bool on_any_node) {
  const auto is_server = [&](const std::string& id) {
    const Host* const host = tables.FindHost(id);
    return host != nullptr && !host->server_address().empty();
  };
  const std::string worker =
      repository.host_id().empty()
          ? HostForRepository(tables, repository, COPY_KIND_OPEN)
          : repository.host_id();
  std::string why =
      worker.empty() ? "no ready node has an agent that can open a repository; "
                       "a team's own node cannot be the first to open one"
                     : WhyHostCannotCopy(tables, worker);
  if (why.empty()) why = WhyHostMayNotOpen(tables, worker, repository);
  if (!why.empty()) return MakeError(ErrorCode::kConflict, why);
  if (on_any_node || is_server(worker) ||
      StatusOf(repository.statuses(), COPY_KIND_OPEN).success_unix_ms() != 0)
    return worker;
  repository.clear_host_id();
  const std::string server =
      HostForRepository(tables, repository, COPY_KIND_OPEN);
  if (is_server(server)) return server;
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("no server has a ready agent that can check whether "
                   "repository ",
                   repository.name(),
                   " has a cluster's keys; start one, or give "
                   "--open-on-any-node if it has no backups of a cluster"));
}

// The state machine undoes the change if the repository cannot be opened.
CopyPlan PlanRepository(const JobTables& tables,
                        const RepositoryRequest& request) {
  BackupRepository repository = request.repository;
  if (!repository.host_id().empty()) {
    const auto host = ResolveCopyHost(tables, repository.host_id());
    if (!host.ok()) return {.errors = {host.status()}};
    repository.set_host_id(*host);
  }
  if (const BackupRepository* known = tables.FindRepository(repository.name()))
    *repository.mutable_statuses() = known->statuses();
  if (absl::Status status = SetTeamPools(tables, repository); !status.ok())
    return {.errors = {std::move(status)}};
  const auto worker = HostToOpen(tables, repository, request.opens_on_any_node);
  if (!worker.ok()) return {.errors = {worker.status()}};
  CopyPlan plan;
  repository.set_undo("");
  *plan.steps.emplace_back().command.mutable_repository_put() = repository;
  VolumeStart& start = *plan.steps.emplace_back().command.mutable_start();
  start.set_kind(COPY_KIND_OPEN);
  start.set_repository(repository.name());
  start.set_host_id(*worker);
  return plan;
}

void PutRepository(net::RouteCall call) {
  auto request = DecodeRepository(call.body);
  absl::Status status = request.status();
  status.Update(net::CheckText(call.argument));
  // Paths of the nodes and backups of the cluster need privileges everywhere.
  if (status.ok() && (request->repository.backs_up_cluster() ||
                      request->repository.location().starts_with("/")))
    status = net::CheckAccess(net::Access::kPrivileged, call.caller);
  if (!status.ok()) return call.answer.Fail(status);
  request->repository.set_name(call.argument);
  WithCurrentTables(
      std::move(call),
      [request = *std::move(request)](Jobs& jobs, const server::Caller& caller,
                                      net::Answer answer) {
        CopyPlanRun::Continue({&jobs, caller, std::move(answer),
                               PlanRepository(jobs.tables(), request)});
      });
}

void DeleteRepository(net::RouteCall call) {
  const std::string name = call.argument;
  WithCurrentTables(std::move(call), [name](Jobs& jobs,
                                            const server::Caller& caller,
                                            net::Answer answer) {
    if (jobs.tables().FindRepository(name) == nullptr)
      return answer.Fail(net::NotFound("repository not found"));
    CopyPlan plan;
    plan.steps.emplace_back().command.set_repository_delete(name);
    CopyPlanRun::Continue({&jobs, caller, std::move(answer), std::move(plan)});
  });
}

constexpr net::Route kCopyRoutes[] = {
    net::ReadRoute("/v1/volumes/copies",
                   Needing<server::kReadVolumes, ListCopies>,
                   net::Access::kByPermissions),
    net::ReadRoute("/v1/volumes/operations",
                   Needing<server::kReadVolumes, ListOperations>,
                   net::Access::kByPermissions),
    net::PutRoute("/v1/volumes/operations", StartOperations,
                  net::Access::kByPermissions),
    net::ReadRoute("/v1/volumes/operation/{id}",
                   Needing<server::kReadVolumes, ShowOperation>,
                   net::Access::kByPermissions),
    {"DELETE", "/v1/volumes/operation/{id}", net::Access::kByPermissions,
     net::ReadFrom::kNothing, Needing<server::kCreateVolumes, CancelOperation>},
    net::ReadRoute("/v1/volumes/repositories", ListRepositories,
                   net::Access::kOperator),
    net::PutRoute("/v1/volumes/repository/{name}", PutRepository,
                  net::Access::kOperator),
    {"DELETE", "/v1/volumes/repository/{name}", net::Access::kOperator,
     net::ReadFrom::kNothing, DeleteRepository},
};

}  // namespace

absl::Span<const net::Route> RoutesOfCopies() { return kCopyRoutes; }

}  // namespace jaco::jobs::http
