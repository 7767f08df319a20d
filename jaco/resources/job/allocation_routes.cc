#include <string>
#include <utility>

#include "jaco/jobs/facts.h"
#include "jaco/resources/job/allocation_json.h"
#include "jaco/resources/job/job_json.h"
#include "jaco/resources/job/requests_json.h"
#include "jaco/resources/job/route_calls.h"
#include "jaco/resources/job/route_lists.h"
#include "jaco/resources/job/route_parts.h"

namespace jaco::net {
namespace {

constexpr absl::string_view kNoAllocation = "alloc not found";

void ListAllocations(RouteCall call) {
  absl::Status status;
  ShowRow stubs = AllocationStubs(call, &status);
  if (!status.ok()) return call.answer.Fail(status);
  AnswerList(std::move(call), {Topic::kAllocation},
             WholeTable(&jobs::JobTables::allocations), std::move(stubs));
}

// Answers with `constant` about the allocation of the path, or with the
// allocation itself if that is empty.
void ShowOfAllocation(RouteCall call, absl::string_view constant) {
  const std::string id = call.argument;
  AnswerRead(
      std::move(call), {Topic::kAllocation, id},
      [id, constant](server::Jobs& jobs) -> absl::StatusOr<HttpResponse> {
        const jobs::Allocation* const row = jobs.tables().FindAllocation(id);
        if (row == nullptr) return NotFound(kNoAllocation);
        return HttpResponse{.body = constant.empty()
                                        ? EncodeAllocation(jobs.tables(), *row)
                                        : std::string(constant)};
      });
}

void ShowAllocation(RouteCall call) { ShowOfAllocation(std::move(call), ""); }
void ShowChecks(RouteCall call) { ShowOfAllocation(std::move(call), "{}"); }
void ShowServices(RouteCall call) { ShowOfAllocation(std::move(call), "[]"); }

// Agents measure nothing, which the empty lists of measures say.
void ShowUsage(RouteCall call) {
  ShowOfAllocation(std::move(call),
                   R"({"ResourceUsage":{"CpuStats":{"Measured":[]},)"
                   R"("MemoryStats":{"Measured":[]}},"Tasks":{},)"
                   R"("Timestamp":0})");
}

void StopAllocation(RouteCall call) {
  absl::Status status = RefuseFlag(call, "no_shutdown_delay");
  if (!jobs::IsUuid(call.argument)) status.Update(NotFound(kNoAllocation));
  if (!status.ok()) return call.answer.Fail(status);
  jobs::Command command;
  command.mutable_allocation_stop()->set_id(call.argument);
  AnswerChange(std::move(call), std::move(command),
               [](const jobs::Outcome& outcome) {
                 return EncodeJobOutcome(outcome, {});
               });
}

void SendErrand(RouteCall call, absl::StatusOr<jobs::Errand> errand) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  if (!errand.ok()) return call.answer.Fail(errand.status());
  if (!jobs::IsUuid(call.argument)) {
    return call.answer.Fail(NotFound(kNoAllocation));
  }
  errand->set_allocation_id(call.argument);
  jobs->Send(*std::move(errand),
             std::move(call.answer)
                 .Then<jobs::ErrandResult>([](const jobs::ErrandResult&) {
                   return HttpResponse{.body = "{}"};
                 }));
}

void RestartTasks(RouteCall call) {
  auto errand = DecodeRestartRequest(call.body);
  SendErrand(std::move(call), std::move(errand));
}

void SignalTasks(RouteCall call) {
  auto errand = DecodeSignalRequest(call.body);
  SendErrand(std::move(call), std::move(errand));
}

constexpr Route kAllocationRoutes[] = {
    ReadRoute("/v1/allocations", ListAllocations),
    ReadRoute("/v1/allocation/{id}", ShowAllocation),
    PutRoute("/v1/allocation/{id}/stop", StopAllocation, Access::kSteerTasks),
    ReadRoute("/v1/allocation/{id}/checks", ShowChecks),
    ReadRoute("/v1/allocation/{id}/services", ShowServices),
    ReadRoute("/v1/client/allocation/{id}/checks", ShowChecks),
    ReadRoute("/v1/client/allocation/{id}/stats", ShowUsage),
    PutRoute("/v1/client/allocation/{id}/restart", RestartTasks,
             Access::kSteerTasks),
    PutRoute("/v1/client/allocation/{id}/signal", SignalTasks,
             Access::kSteerTasks),
};

}  // namespace

absl::Span<const Route> RoutesOfAllocations() { return kAllocationRoutes; }

}  // namespace jaco::net
