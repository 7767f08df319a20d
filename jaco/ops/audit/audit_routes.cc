#include "jaco/ops/audit/audit_routes.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/base/go_duration.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/ops/audit/audit_api.h"
#include "jaco/ops/audit/audit_json.h"

namespace jaco::net {
namespace {

bool IsFinite(absl::Time time) {
  return time != absl::InfiniteFuture() && time != absl::InfinitePast();
}

// A time, or how long ago.
absl::Status ReadSince(const std::string& text,
                       server::ListAuditRequest* request) {
  absl::Time time;
  std::string error;
  if (absl::ParseTime(absl::RFC3339_full, text, &time, &error) &&
      IsFinite(time)) {
    request->since = time;
    return absl::OkStatus();
  }
  const auto age = ParseGoDuration(text);
  if (age.ok() && *age >= absl::ZeroDuration()) {
    request->age_max = *age;
    return absl::OkStatus();
  }
  return FieldError(
      "since",
      absl::StrCat("since: \"", absl::CHexEscape(text.substr(0, 64)),
                   "\" is neither a time, such as 2026-01-02T15:04:05Z, nor a "
                   "duration, such as 1h30m"));
}

absl::StatusOr<server::ListAuditRequest> ReadRequest(const Query& query) {
  server::ListAuditRequest request;
  const auto after = query.Number("after");
  const auto limit = query.Number("limit");
  const auto stale = query.Flag("stale");
  absl::Status status = after.status();
  status.Update(limit.status());
  status.Update(stale.status());
  if (const auto since = query.First("since"); since && status.ok()) {
    status = ReadSince(*since, &request);
  }
  if (!status.ok()) return status;
  request.after = after->value_or(0);
  request.limit = limit->value_or(server::kAuditPageDefault);
  request.stale = *stale;
  for (const std::string& types : query.All("type")) {
    for (const absl::string_view type : absl::StrSplit(types, ',')) {
      request.types.emplace_back(type);
    }
  }
  return request;
}

// ?since=&type=&after=&limit=&stale
void List(RouteCall call) {
  auto request = ReadRequest(call.query);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::AuditApi>().ListEvents(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeAudit));
}

// `stale` spares the read, but not the judgement of the token by a leader.
constexpr Route kAuditRoutes[] = {
    {"GET", "/v1/audit", Access::kOperator, ReadFrom::kLeader, List},
};

}  // namespace

RouteList AuditRoutes() { return {&kJacoPaths, kAuditRoutes}; }

}  // namespace jaco::net
