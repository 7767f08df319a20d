// Helpers shared by the routes for volumes.

#ifndef JACO_JOBS_HTTP_VOLUMES_VOLUME_ACCESS_H_
#define JACO_JOBS_HTTP_VOLUMES_VOLUME_ACCESS_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/state/teams.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {

// The state machine asks for consent with data_loss, which means corruption to
// clients. That becomes a conflict, with a line for each of `notes`.
inline absl::Status ErrorForClient(const absl::Status& error,
                                   const std::vector<std::string>& notes = {}) {
  if (CodeOf(error) != ErrorCode::kDataLoss) return error;
  std::string text(error.message());
  for (const std::string& note : notes) absl::StrAppend(&text, "\n", note);
  return MakeError(ErrorCode::kConflict, text);
}

// Returns permission_denied unless the caller has one of the three permissions
// for volumes, `right`, in the namespace.
inline absl::Status CheckVolumeAccess(const server::Caller& caller,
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

// Decides which copies and operations a read may show. Data without a name
// could be from any namespace, so only operators see it. The same holds for
// whatever may be from an earlier namespace of the same name.
class CopyFilter {
 public:
  CopyFilter(const net::RouteCall& call, NamespaceFilter namespaces)
      : namespaces_(std::move(namespaces)),
        is_operator_(call.caller.rights == nullptr) {}

  bool Has(const JobTables& tables, const Volume& copy) const {
    if (copy.name().empty()) return is_operator_;
    return namespaces_.Has(copy.name_space()) &&
           (is_operator_ || IsOfPresentNamespace(tables, copy));
  }
  bool Has(const JobTables& tables, const VolumeOperation& operation) const {
    if (operation.name_space().empty()) return is_operator_;
    return namespaces_.Has(operation.name_space()) &&
           (is_operator_ || IsOfPresentNamespace(tables, operation));
  }
  bool is_operator() const { return is_operator_; }

 private:
  NamespaceFilter namespaces_;
  bool is_operator_;
};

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

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_VOLUMES_VOLUME_ACCESS_H_
