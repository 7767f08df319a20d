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

namespace jaco::jobs::http {
namespace {

constexpr absl::string_view kNoAllocation = "alloc not found";

void ListAllocations(net::RouteCall call) {
  absl::Status status;
  ShowRow stubs = AllocationStubs(call, &status);
  if (!status.ok()) return call.answer.Fail(status);
  KeepRow keep = RowsIn({call, server::kReadJobs}, &JobTables::FindAllocation);
  AnswerList(std::move(call), {Topic::kAllocation},
             WholeTable(&JobTables::allocations), std::move(stubs),
             std::move(keep),
             [](const JobTables& tables, const std::string& id) {
               return EncodeAllocation(tables, *tables.FindAllocation(id));
             });
}

template <std::string (*kEncode)(const JobTables&, const Allocation&)>
void ShowOfAllocation(net::RouteCall call) {
  const std::string id = call.argument;
  // The analyzer loses track of the lambda inside absl::AnyInvocable.
  AnswerRead(std::move(call), {Topic::kAllocation, id},
             // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
             [id](Jobs& jobs) -> net::Shown {
               const Allocation* const row = jobs.tables().FindAllocation(id);
               if (row == nullptr) return net::NotFound(kNoAllocation);
               return net::HttpResponse{.body = kEncode(jobs.tables(), *row)};
             });
}

std::string EncodeInstances(const JobTables& tables,
                            const Allocation& allocation) {
  std::vector<std::string> rows;
  for (const Instance& one : InstancesOf(tables, allocation)) {
    rows.push_back(EncodeInstance(tables, allocation, one));
  }
  return absl::StrCat("[", absl::StrJoin(rows, ","), "]");
}

void StopAllocation(net::RouteCall call) {
  absl::Status status;
  const bool no_delay = net::FlagOf(call, "no_shutdown_delay", &status);
  if (!IsUuid(call.argument)) status.Update(net::NotFound(kNoAllocation));
  if (!status.ok()) return call.answer.Fail(status);
  Command command;
  command.mutable_allocation_stop()->set_id(call.argument);
  command.mutable_allocation_stop()->set_no_shutdown_delay(no_delay);
  ChangeJob(std::move(call), std::move(command));
}

void SendAgentRequest(net::RouteCall call,
                      absl::StatusOr<AgentRequest> agent_request) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  if (!agent_request.ok()) return call.answer.Fail(agent_request.status());
  if (!IsUuid(call.argument)) {
    return call.answer.Fail(net::NotFound(kNoAllocation));
  }
  agent_request->set_allocation_id(call.argument);
  jobs->Send(*std::move(agent_request),
             std::move(call.answer)
                 .Then<AgentRequestResult>([](const AgentRequestResult&) {
                   return net::HttpResponse{.body = "{}"};
                 }));
}

bool HasLifecycleTask(const JobTables& tables, const std::string& id) {
  const Allocation* const row = tables.FindAllocation(id);
  return row != nullptr &&
         std::ranges::any_of(
             tables.GroupOf(*row).tasks(), [](const Task& task) {
               return task.lifecycle().hook() != Lifecycle::HOOK_NONE;
             });
}

void RestartTasks(net::RouteCall call) {
  auto agent_request = DecodeRestartRequest(call.body);
  // Without hooks, the tasks need not wait for each other.
  if (agent_request.ok() && RestartsAllTasks(call.body) &&
      HasLifecycleTask(call.Get<Jobs>().tables(), call.argument)) {
    if (!agent_request->task().empty()) {
      return call.answer.Fail(
          MakeError(ErrorCode::kValidationFailed,
                    "name a task or restart all tasks, but not both"));
    }
    agent_request->set_all_tasks(true);
  }
  SendAgentRequest(std::move(call), std::move(agent_request));
}

void SignalTasks(net::RouteCall call) {
  auto agent_request = DecodeSignalRequest(call.body);
  SendAgentRequest(std::move(call), std::move(agent_request));
}

constexpr net::Route kAllocationRoutes[] = {
    net::ReadRoute("/v1/allocations", ListAllocations),
    net::ReadRoute("/v1/allocation/{id}",
                   ShowOfAllocation<EncodeAllocationWithRuns>),
    net::PutRoute("/v1/allocation/{id}/stop",
                  OfRow<Topic::kAllocation, StopAllocation>,
                  net::Access::kSteerTasks),
    net::ReadRoute("/v1/allocation/{id}/checks",
                   ShowOfAllocation<EncodeChecks>),
    net::ReadRoute("/v1/allocation/{id}/services",
                   ShowOfAllocation<EncodeInstances>),
    net::ReadRoute("/v1/client/allocation/{id}/checks",
                   ShowOfAllocation<EncodeChecks>),
    net::PutRoute("/v1/client/allocation/{id}/restart",
                  OfRow<Topic::kAllocation, RestartTasks>,
                  net::Access::kSteerTasks),
    net::PutRoute("/v1/client/allocation/{id}/signal",
                  OfRow<Topic::kAllocation, SignalTasks>,
                  net::Access::kSteerTasks),
};

}  // namespace

absl::Span<const net::Route> RoutesOfAllocations() { return kAllocationRoutes; }

}  // namespace jaco::jobs::http
