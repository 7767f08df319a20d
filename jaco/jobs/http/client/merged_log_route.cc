#include "jaco/jobs/http/client/merged_log_route.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/inspect/inspect.pb.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::jobs::http {
namespace {

absl::Status ReadLogCursor(const std::string& text, inspect::LogQuery& query) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits('.', 1));
  uint64_t out = 0, err = 0;
  if (!absl::SimpleAtoi(parts.first, &out) ||
      !absl::SimpleAtoi(parts.second, &err)) {
    return net::FieldError("cursor",
                           "cursor must be the Cursor of an earlier response");
  }
  query.set_stdout_offset(out);
  query.set_stderr_offset(err);
  return absl::OkStatus();
}

absl::StatusOr<inspect::LogQuery> LogQueryOf(const net::Query& parameters) {
  inspect::LogQuery query;
  query.set_task(parameters.First("task").value_or(""));
  if (query.task().empty())
    return net::FieldError("task", "must provide task name");
  const std::string only = parameters.First("only").value_or("");
  if (!only.empty() && only != "stdout" && only != "stderr")
    return net::FieldError("only", "only must be stdout or stderr");
  query.set_omits_stdout(only == "stderr");
  query.set_omits_stderr(only == "stdout");
  const auto tail = parameters.Number("tail");
  const auto since = parameters.Number("since");
  absl::Status status =
      ReadLogCursor(parameters.First("cursor").value_or("0.0"), query);
  status.Update(tail.status());
  status.Update(since.status());
  if (!status.ok()) return status;
  if (tail->has_value()) query.set_tail_lines(**tail);
  query.set_since_unix_ns(
      static_cast<int64_t>(std::min<uint64_t>(since->value_or(0), INT64_MAX)));
  return query;
}

absl::Status CheckLoggedTask(const JobTables& tables, const std::string& id,
                             const std::string& name) {
  const Allocation* const allocation = tables.FindAllocation(id);
  if (allocation == nullptr) {
    return net::NotFound(
        absl::StrCat("Unknown allocation ", net::QuotedForMessage(id)));
  }
  for (const Task& task : tables.GroupOf(*allocation).tasks()) {
    if (task.name() == name) return absl::OkStatus();
  }
  return net::NotFound(
      absl::StrCat("unknown task name ", net::QuotedForMessage(name)));
}

std::string EncodeLogPage(const inspect::LogPage& page) {
  std::string text = absl::StrCat(
      R"({"Cursor":")", page.stdout_offset(), ".", page.stderr_offset(),
      R"(","Remaining":)", page.remaining_bytes(), R"(,"Skipped":)",
      page.skipped_bytes(), R"(,"Now":)", page.unix_ns(), R"(,"Chunks":[)");
  for (const inspect::LogChunk& chunk : page.chunks()) {
    absl::StrAppend(&text, text.back() == '[' ? "" : ",", R"({"Time":)",
                    chunk.unix_ns(), R"(,"Stream":")",
                    chunk.is_stderr() ? "stderr" : "stdout", R"(","Data":")",
                    absl::Base64Escape(chunk.data()), "\"}");
  }
  return text + "]}";
}

void AnswerLogPage(net::Answer& answer,
                   const absl::StatusOr<AgentRequestResult>& result) {
  if (!result.ok() && CodeOf(result.status()) == ErrorCode::kValidationFailed) {
    return answer.Fail(
        MakeError(ErrorCode::kConfigMismatch,
                  "the node's agent cannot merge logs; upgrade the agent"));
  }
  if (!result.ok()) return answer.Fail(result.status());
  inspect::LogPage page;
  if (!page.ParseFromString(result->data()))
    return answer.Fail(absl::InternalError("the agent's response is invalid"));
  answer.Send({.body = EncodeLogPage(page)});
}

}  // namespace

void ServeMergedLog(net::RouteCall call) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  const auto query = LogQueryOf(call.query);
  if (!query.ok()) return call.answer.Fail(query.status());
  const absl::Status known =
      CheckLoggedTask(jobs->tables(), call.argument, query->task());
  if (!known.ok()) return call.answer.Fail(known);
  inspect::Request request;
  *request.mutable_log() = *query;
  AgentRequest wrapped;
  wrapped.set_allocation_id(call.argument);
  wrapped.set_inspect(request.SerializeAsString());
  jobs->Send(std::move(wrapped),
             [answer = std::move(call.answer)](
                 const absl::StatusOr<AgentRequestResult>& result) mutable {
               AnswerLogPage(answer, result);
             });
}

}  // namespace jaco::jobs::http
