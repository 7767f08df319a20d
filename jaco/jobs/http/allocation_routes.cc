#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/http/allocation_json.h"
#include "jaco/jobs/http/catalog_json.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/catalog.h"

namespace jaco::net {
namespace {

constexpr absl::string_view kNoAllocation = "alloc not found";

void ListAllocations(RouteCall call) {
  absl::Status status;
  ShowRow stubs = AllocationStubs(call, &status);
  if (!status.ok()) return call.answer.Fail(status);
  KeepRow keep =
      RowsIn({call, server::kReadJobs}, &jobs::JobTables::FindAllocation);
  AnswerList(std::move(call), {Topic::kAllocation},
             WholeTable(&jobs::JobTables::allocations), std::move(stubs),
             std::move(keep),
             [](const jobs::JobTables& tables, const std::string& id) {
               return EncodeAllocation(tables, *tables.FindAllocation(id));
             });
}

template <std::string (*kEncode)(const jobs::JobTables&,
                                 const jobs::Allocation&)>
void ShowOfAllocation(RouteCall call) {
  const std::string id = call.argument;
  // The analyzer loses track of the lambda inside absl::AnyInvocable.
  AnswerRead(std::move(call), {Topic::kAllocation, id},
             // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
             [id](server::Jobs& jobs) -> Shown {
               const jobs::Allocation* const row =
                   jobs.tables().FindAllocation(id);
               if (row == nullptr) return NotFound(kNoAllocation);
               return HttpResponse{.body = kEncode(jobs.tables(), *row)};
             });
}

std::string EncodeInstances(const jobs::JobTables& tables,
                            const jobs::Allocation& allocation) {
  std::vector<std::string> rows;
  for (const jobs::Instance& one : jobs::InstancesOf(tables, allocation)) {
    rows.push_back(EncodeInstance(tables, allocation, one));
  }
  return absl::StrCat("[", absl::StrJoin(rows, ","), "]");
}

void StopAllocation(RouteCall call) {
  absl::Status status;
  const bool no_delay = FlagOf(call, "no_shutdown_delay", &status);
  if (!IsUuid(call.argument)) status.Update(NotFound(kNoAllocation));
  if (!status.ok()) return call.answer.Fail(status);
  jobs::Command command;
  command.mutable_allocation_stop()->set_id(call.argument);
  command.mutable_allocation_stop()->set_no_shutdown_delay(no_delay);
  ChangeJob(std::move(call), std::move(command));
}

void SendAgentRequest(RouteCall call,
                      absl::StatusOr<jobs::AgentRequest> agent_request) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  if (!agent_request.ok()) return call.answer.Fail(agent_request.status());
  if (!IsUuid(call.argument)) {
    return call.answer.Fail(NotFound(kNoAllocation));
  }
  agent_request->set_allocation_id(call.argument);
  jobs->Send(
      *std::move(agent_request),
      std::move(call.answer)
          .Then<jobs::AgentRequestResult>([](const jobs::AgentRequestResult&) {
            return HttpResponse{.body = "{}"};
          }));
}

bool HasLifecycleTask(const jobs::JobTables& tables, const std::string& id) {
  const jobs::Allocation* const row = tables.FindAllocation(id);
  return row != nullptr &&
         std::ranges::any_of(
             tables.GroupOf(*row).tasks(), [](const jobs::Task& task) {
               return task.lifecycle().hook() != jobs::Lifecycle::HOOK_NONE;
             });
}

void RestartTasks(RouteCall call) {
  auto agent_request = DecodeRestartRequest(call.body);
  // Without hooks, the tasks need not wait for each other.
  if (agent_request.ok() && RestartsAllTasks(call.body) &&
      HasLifecycleTask(call.Get<server::Jobs>().tables(), call.argument)) {
    if (!agent_request->task().empty()) {
      return call.answer.Fail(
          MakeError(ErrorCode::kValidationFailed,
                    "name a task or restart all tasks, but not both"));
    }
    agent_request->set_all_tasks(true);
  }
  SendAgentRequest(std::move(call), std::move(agent_request));
}

void SignalTasks(RouteCall call) {
  auto agent_request = DecodeSignalRequest(call.body);
  SendAgentRequest(std::move(call), std::move(agent_request));
}

constexpr Route kAllocationRoutes[] = {
    ReadRoute("/v1/allocations", ListAllocations),
    ReadRoute("/v1/allocation/{id}", ShowOfAllocation<EncodeAllocation>),
    PutRoute("/v1/allocation/{id}/stop",
             OfRow<Topic::kAllocation, StopAllocation>, Access::kSteerTasks),
    ReadRoute("/v1/allocation/{id}/checks", ShowOfAllocation<EncodeChecks>),
    ReadRoute("/v1/allocation/{id}/services",
              ShowOfAllocation<EncodeInstances>),
    ReadRoute("/v1/client/allocation/{id}/checks",
              ShowOfAllocation<EncodeChecks>),
    PutRoute("/v1/client/allocation/{id}/restart",
             OfRow<Topic::kAllocation, RestartTasks>, Access::kSteerTasks),
    PutRoute("/v1/client/allocation/{id}/signal",
             OfRow<Topic::kAllocation, SignalTasks>, Access::kSteerTasks),
};

}  // namespace

absl::Span<const Route> RoutesOfAllocations() { return kAllocationRoutes; }

}  // namespace jaco::net
