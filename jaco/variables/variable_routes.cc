#include "jaco/variables/variable_routes.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/nomad_pages.h"
#include "jaco/net/filter/filter.h"
#include "jaco/server/access_settings.h"
#include "jaco/server/permissions.h"
#include "jaco/variables/identity_routes.h"
#include "jaco/variables/variable_json.h"

namespace jaco::net {
namespace {

using server::Caller;
using server::VariableRequest;
using server::Variables;
using Verb = VariableRequest::Verb;

// Returns the variable service. If the server has none, fails `call` and
// returns null.
Variables* VariablesOf(RouteCall& call) {
  auto* const variables = call.services().Find<Variables>();
  if (variables == nullptr) call.answer.Fail(NoService());
  return variables;
}

absl::Status Invalid(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed, why);
}

absl::Status CheckUse(const Caller& caller, server::VariableUse use,
                      const std::string& qualified) {
  const fsm::VariableName name(qualified);
  if (MayIn(caller, name.name_space, use, name.path)) return absl::OkStatus();
  return MakeError(
      ErrorCode::kPermissionDenied,
      "this token does not permit that operation on this variable");
}

// Returns the lock only to operators with write access, because its id is
// enough to act as the holder.
const fsm::VariableLock* LockFor(const Caller& caller,
                                 const Variables& variables,
                                 const std::string& path) {
  const bool manages = caller.rights == nullptr && !caller.read_only;
  return manages ? variables.state().locks().Find(path) : nullptr;
}

// Serves a read. `show` builds the response from the service and the caller.
template <typename Show>
void Read(RouteCall call, const std::string& path, bool is_prefix, Show show) {
  Variables* const variables = VariablesOf(call);
  if (variables == nullptr) return;
  const auto wait = WaitOf(call);
  if (!wait.ok()) return call.answer.Fail(wait.status());
  variables->Await(
      path, is_prefix, *wait,
      AfterWait(std::move(call),
                [variables, show = std::move(show)](const Caller& caller) {
                  return show(*variables, caller);
                }));
}

// ---- Reads.

void List(RouteCall call) {
  auto page = PageOf(call);
  if (!page.ok()) return call.answer.Fail(page.status());
  const std::string name_space = RequestedNamespace(call.query);
  const bool in_all = name_space == server::kAllNamespaces;
  const auto is_listed = [name_space, in_all, prefix = page->range.prefix](
                             const Caller& caller, const fsm::Variable& one) {
    const fsm::VariableName name(one.path());
    return (in_all || name.name_space == name_space) &&
           absl::StartsWith(name.path, prefix) &&
           MayIn(caller, name.name_space, server::kListVariable, name.path);
  };
  page->range.prefix =
      in_all ? "" : fsm::QualifiedPath(name_space, page->range.prefix);
  const RowFilter filter = RowFilter::Take(call);
  Read(std::move(call), page->range.prefix, /*is_prefix=*/true,
       [page = *page, filter, is_listed](const Variables& variables,
                                         const Caller& caller) -> Shown {
         return FilteredPage(variables.state().variables().rows(), page, filter,
                             [&](const fsm::Variable& one) -> std::string {
                               if (!is_listed(caller, one)) return "";
                               return EncodeVariable(
                                   one, LockFor(caller, variables, one.path()),
                                   nullptr);
                             });
       });
}

void Get(RouteCall call) {
  if (call.argument.empty())
    return call.answer.Fail(Invalid("missing variable path"));
  const std::string path =
      fsm::QualifiedPath(SingleNamespace(call.query), call.argument);
  if (fsm::VariableName(path).path != call.argument)
    return call.answer.Fail(fsm::CheckVariablePath(call.argument));
  absl::Status may = CheckUse(call.caller, server::kReadVariable, path);
  may.Update(server::CheckReadsSecrets(call.services(), call.caller));
  if (!may.ok()) return call.answer.Fail(may);
  Read(std::move(call), path, /*is_prefix=*/false,
       [path](const Variables& variables, const Caller& caller) -> Shown {
         const absl::Status still =
             CheckUse(caller, server::kReadVariable, path);
         if (!still.ok()) return still;
         const fsm::Variable* variable =
             variables.state().variables().Find(path);
         if (variable == nullptr) return NotFound("variable not found");
         const auto items = variables.Open(*variable);
         if (!items.ok()) return items.status();
         return HttpResponse{
             .body = EncodeVariable(*variable, LockFor(caller, variables, path),
                                    &*items)};
       });
}

// ---- Changes.

absl::StatusOr<VariableRequest> MakeRequest(const RouteCall& call, Verb verb) {
  const auto cas = call.query.Number("cas");
  if (!cas.ok()) return cas.status();
  VariableRequest request{.verb = verb,
                          .path = call.argument,
                          .if_index = *cas,
                          .name_space = SingleNamespace(call.query)};
  const std::pair<const char*, Verb> locking[] = {
      {"lock-acquire", Verb::kAcquire},
      {"lock-renew", Verb::kRenew},
      {"lock-release", Verb::kRelease}};
  for (const auto& [name, other] : locking) {
    if (verb != Verb::kPut || !call.query.First(name)) continue;
    if (request.verb != verb) return Invalid("multiple lock operations");
    if (request.if_index)
      return Invalid("CAS can't be used with lock operations");
    request.verb = other;
  }
  absl::Status status = request.path.empty() ? Invalid("missing variable path")
                                             : absl::OkStatus();
  const absl::Status decoded = DecodeVariableRequest(call.body, &request);
  status.Update(CheckUse(
      call.caller,
      verb == Verb::kRemove ? server::kDestroyVariable : server::kWriteVariable,
      fsm::QualifiedPath(request.name_space, request.path)));
  status.Update(decoded);
  if (!status.ok()) return status;
  return request;
}

// The response includes the items only if the caller sent them or may read
// them, and the lock only if the caller has proved that it holds it.
HttpResponse ResponseTo(const VariableRequest& request, bool may_read,
                        const Variables& variables,
                        const server::VariableChange& change) {
  const fsm::VariableOutcome& outcome = change.outcome;
  const bool done = outcome.verdict() == fsm::VariableOutcome::DONE;
  HttpResponse response = Changed(change.index, "");
  response.status = !done ? 409 : request.verb == Verb::kRemove ? 204 : 200;
  if (response.status == 204) return response;
  fsm::Variable variable;
  if (outcome.verdict() != fsm::VariableOutcome::OTHER_LOCK)
    variable = outcome.variable();
  variable.set_path(fsm::QualifiedPath(request.name_space, request.path));
  absl::StatusOr<server::Items> items;
  if (done && request.items) {
    items = *request.items;
  } else if (may_read && request.verb != Verb::kRenew) {
    items = variables.Open(variable);
  }
  response.body = EncodeVariable(
      variable, done && outcome.has_lock() ? &outcome.lock() : nullptr,
      items.ok() && !items->empty() ? &*items : nullptr);
  return response;
}

template <Verb kVerb>
void Change(RouteCall call) {
  Variables* const variables = VariablesOf(call);
  if (variables == nullptr) return;
  const auto request = MakeRequest(call, kVerb);
  if (!request.ok()) return call.answer.Fail(request.status());
  variables->Change(
      call.caller, *request,
      [variables, request = *request,
       may_read = MayIn(call.caller, request->name_space, server::kReadVariable,
                        request->path),
       answer = std::move(call.answer)](
          const absl::StatusOr<server::VariableChange>& change) mutable {
        if (change.ok())
          return answer.Send(
              ResponseTo(request, may_read, *variables, *change));
        answer.Fail(change.status(),
                    CodeOf(change.status()) == ErrorCode::kConflict ? 409 : 0);
      });
}

// ---- Encryption keys.

void ListKeys(RouteCall call) {
  Read(std::move(call), "", /*is_prefix=*/false,
       [](const Variables& variables, const Caller&) -> Shown {
         std::vector<std::string> keys;
         for (const auto& [index, key] : variables.state().keys()) {
           keys.push_back(
               EncodeVariableKey(key, &key == variables.state().newest_key()));
         }
         return HttpResponse{
             .body = absl::StrCat("[", absl::StrJoin(keys, ","), "]")};
       });
}

void Rotate(RouteCall call) {
  Variables* const variables = VariablesOf(call);
  if (variables == nullptr) return;
  if (call.query.First("publish_time").value_or("0") != "0") {
    return call.answer.Fail(NotSupportedYet("publishing a key before its use"));
  }
  variables->Rotate(
      call.caller,
      std::move(call.answer)
          .Then<fsm::VariableKey>([](const fsm::VariableKey& key) {
            return Changed(
                key.create_index(),
                absl::StrCat(R"({"Key":)",
                             EncodeVariableKey(key, /*is_newest=*/true), "}"));
          }));
}

// Keys are removed automatically, so this only reports why a key cannot be
// deleted.
void DeleteKey(RouteCall call) {
  const std::string id = call.argument;
  Read(std::move(call), "", /*is_prefix=*/false,
       [id](const Variables& variables, const Caller&) -> Shown {
         for (const auto& [index, key] : variables.state().keys()) {
           if (!key.id().starts_with(id)) continue;
           return Invalid(
               &key == variables.state().newest_key()
                   ? "active root key cannot be deleted - call rotate first"
                   : "root key in use, cannot delete; it is removed "
                     "automatically when the rotation is complete");
         }
         return NotFound(
             "root key not found; keys are removed automatically after a "
             "rotation");
       });
}

constexpr RouteTraits kAsNomad = {.wrong_method = 400};

constexpr Route kRoutes[] = {
    ReadRoute("/v1/vars", List, Access::kByPermissions),
    ReadRoute("/v1/var/{path...}", Get, Access::kByPermissions),
    {"PUT", "/v1/var/{path...}", Access::kByPermissions, ReadFrom::kNothing,
     Change<Verb::kPut>, kAsNomad},
    {"DELETE", "/v1/var/{path...}", Access::kByPermissions, ReadFrom::kNothing,
     Change<Verb::kRemove>, kAsNomad},
    {"GET",
     "/v1/operator/keyring/keys",
     Access::kReadCluster,
     ReadFrom::kLeaderUnlessStale,
     ListKeys,
     {.waits = true}},
    PutRoute("/v1/operator/keyring/rotate", Rotate, Access::kWriteCluster),
    {"DELETE", "/v1/operator/keyring/key/{id}", Access::kWriteCluster,
     ReadFrom::kNothing, DeleteKey},
};

}  // namespace

RouteList VariableRoutes() {
  static const absl::Span<const Route> kAll =
      WithPosts({kRoutes, IdentityRoutes()});
  return {&kJobPaths, kAll};
}

}  // namespace jaco::net
