// The routes for the files of allocations and for measured resource usage.

#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/http/client/file_cursor.h"
#include "jaco/jobs/http/client/inspect_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/service/usage_table.h"

namespace jaco::jobs::http {
namespace {

constexpr size_t kAllocPathBytesMax = 4096;

using AgentResult = absl::StatusOr<AgentRequestResult>;
using InspectCall = void (*)(net::RouteCall, const inspect::Request&);

absl::Status BadInspectQuery(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed, why);
}

template <typename Message>
void AnswerInspected(net::Answer& answer, const AgentResult& result) {
  if (!result.ok()) return answer.Fail(result.status());
  Message message;
  if (!message.ParseFromString(result->data()))
    return answer.Fail(absl::InternalError("the agent's response is invalid"));
  net::HttpResponse response{.body = EncodeInspected(message)};
  if constexpr (std::is_same_v<Message, inspect::Listing>) {
    if (message.truncated())
      response.headers.emplace_back("X-Jaco-Truncated", "true");
  }
  answer.Send(std::move(response));
}

template <typename Message>
void InspectAllocation(net::RouteCall call, const inspect::Request& request) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  AgentRequest wrapped;
  wrapped.set_allocation_id(call.argument);
  wrapped.set_inspect(request.SerializeAsString());
  jobs->Send(
      std::move(wrapped),
      [jobs, id = call.argument,
       is_usage = request.has_usage() || request.has_history(),
       answer = std::move(call.answer)](const AgentResult& result) mutable {
        // There are no measurements before the agent knows the allocation,
        // after it has deleted the files, and until the servers and the agent
        // are upgraded.
        const bool is_empty =
            is_usage && !result.ok() &&
            (CodeOf(result.status()) == ErrorCode::kNotFound ||
             CodeOf(result.status()) == ErrorCode::kValidationFailed ||
             CodeOf(result.status()) == ErrorCode::kConfigMismatch);
        if (!is_empty) return AnswerInspected<Message>(answer, result);
        if (jobs->tables().FindAllocation(id) == nullptr)
          return answer.Fail(net::NotFound("alloc not found"));
        AnswerInspected<Message>(answer, AgentRequestResult());
      });
}

// An agent measures every copy, and knows only its directory.
void KeepCurrentVolumes(const JobTables& tables, const std::string& host_id,
                        std::string& report) {
  inspect::NodeUsage usage;
  if (!usage.ParseFromString(report)) return;
  for (auto& volume : std::exchange(*usage.mutable_volumes(), {})) {
    const Volume* row = MeasuredVolume(tables, host_id, volume.id());
    if (row != nullptr) volume.set_id(row->id());
    if (row != nullptr || volume.id().empty()) *usage.add_volumes() = volume;
  }
  report = usage.SerializeAsString();
}

template <typename Message>
void InspectNode(net::RouteCall call, const inspect::Request& request) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  const std::string id = call.query.First("node_id").value_or("");
  if (id.empty())
    return call.answer.Fail(BadInspectQuery("must provide node_id"));
  if (jobs->tables().FindHost(id) == nullptr)
    return call.answer.Fail(net::NotFound("node not found"));
  AuditRead(call, "usage", "");
  AgentRequest wrapped;
  wrapped.set_host_id(id);
  wrapped.set_inspect(request.SerializeAsString());
  jobs->Send(std::move(wrapped), [jobs, id, answer = std::move(call.answer)](
                                     AgentResult result) mutable {
    if (result.ok() && std::is_same_v<Message, inspect::NodeUsage>)
      KeepCurrentVolumes(jobs->tables(), id, *result->mutable_data());
    // An older agent looks for an allocation in every request.
    if (!result.ok() && CodeOf(result.status()) == ErrorCode::kNotFound) {
      return answer.Fail(BadInspectQuery(
          "the agent does not measure usage; upgrade the agent"));
    }
    AnswerInspected<Message>(answer, result);
  });
}

template <InspectCall kInspect>
void ShowCurrentUsage(net::RouteCall call) {
  inspect::Request request;
  request.set_usage(true);
  kInspect(std::move(call), request);
}

template <InspectCall kInspect>
void ShowUsageHistory(net::RouteCall call) {
  const std::string range = call.query.First("range").value_or("hour");
  if (range != "hour" && range != "day")
    return call.answer.Fail(BadInspectQuery("range must be hour or day"));
  inspect::Request request;
  request.set_history(range == "day" ? inspect::TIME_RANGE_DAY
                                     : inspect::TIME_RANGE_HOUR);
  kInspect(std::move(call), request);
}

std::string AllocPathOf(const net::RouteCall& call) {
  return call.query.First("path").value_or("/");
}

void ListAllocDirectory(net::RouteCall call) {
  inspect::Request request;
  request.set_list(AllocPathOf(call));
  InspectAllocation<inspect::Listing>(std::move(call), request);
}

void StatAllocPath(net::RouteCall call) {
  inspect::Request request;
  request.set_stat(AllocPathOf(call));
  InspectAllocation<inspect::FileInfo>(std::move(call), request);
}

template <bool kFramed>
void SendAllocFile(net::RouteCall call) {
  const auto offset = call.query.Number("offset");
  absl::Status status = offset.status();
  const std::string origin = call.query.First("origin").value_or("");
  if (!origin.empty() && origin != "start" && origin != "end")
    status.Update(BadInspectQuery("origin must be start or end"));
  int64_t limit = 0;  // Nomad's CLI sends -1 for no limit.
  if (!absl::SimpleAtoi(call.query.First("limit").value_or("0"), &limit))
    status.Update(BadInspectQuery("limit must be a number"));
  const bool follow = kFramed && (!call.query.First("follow") ||
                                  net::FlagOf(call, "follow", &status));
  if (!status.ok()) return call.answer.Fail(status);
  auto cursor = std::make_unique<AllocFileCursor>(AllocFileCursor::Options{
      .allocation_id = call.argument,
      .path = AllocPathOf(call),
      .offset = offset->value_or(0),
      .from_end = origin == "end",
      .limit = limit > 0 ? static_cast<uint64_t>(limit) : UINT64_MAX,
      .framed = kFramed,
      .follow = follow});
  StreamFromAgent(std::move(call), std::move(cursor));
}

template <net::Handler kHandler>
void OfInspectedAllocation(net::RouteCall call) {
  if (!IsUuid(call.argument))
    return call.answer.Fail(net::NotFound("alloc not found"));
  if (AllocPathOf(call).size() > kAllocPathBytesMax) {
    return call.answer.Fail(BadInspectQuery(
        absl::StrCat("path can be at most ", kAllocPathBytesMax, " bytes")));
  }
  OfRow<Topic::kAllocation, kHandler>(std::move(call));
}

template <net::Handler kHandler>
constexpr net::Route InspectRoute(
    absl::string_view path, net::Access access = net::Access::kReadFiles) {
  return {"GET", path, access, net::ReadFrom::kLeader,
          OfInspectedAllocation<kHandler>};
}

constexpr net::Route kInspectRoutes[] = {
    InspectRoute<ListAllocDirectory>("/v1/client/fs/ls/{id}"),
    InspectRoute<StatAllocPath>("/v1/client/fs/stat/{id}"),
    InspectRoute<SendAllocFile<false>>("/v1/client/fs/cat/{id}"),
    InspectRoute<SendAllocFile<false>>("/v1/client/fs/readat/{id}"),
    InspectRoute<SendAllocFile<true>>("/v1/client/fs/stream/{id}"),
    InspectRoute<ShowCurrentUsage<InspectAllocation<inspect::AllocationUsage>>>(
        "/v1/client/allocation/{id}/stats", net::Access::kReadUsage),
    InspectRoute<ShowUsageHistory<InspectAllocation<inspect::History>>>(
        "/v1/client/allocation/{id}/stats/history", net::Access::kReadUsage),
    {"GET", "/v1/client/stats", net::Access::kReadHosts, net::ReadFrom::kLeader,
     ShowCurrentUsage<InspectNode<inspect::NodeUsage>>},
    {"GET", "/v1/client/stats/history", net::Access::kReadHosts,
     net::ReadFrom::kLeader, ShowUsageHistory<InspectNode<inspect::History>>},
};

}  // namespace

absl::Span<const net::Route> RoutesOfInspection() { return kInspectRoutes; }

}  // namespace jaco::jobs::http
