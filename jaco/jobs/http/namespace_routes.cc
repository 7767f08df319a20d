#include <map>
#include <string>
#include <utility>

#include "jaco/jobs/http/changes_json.h"
#include "jaco/jobs/http/namespace_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/net/api/nomad_pages.h"
#include "jaco/net/filter/filter.h"

namespace jaco::net {
namespace {

// Namespaces and node pools have the same routes. These two types hold the
// differences.
struct NamespaceTable {
  static constexpr absl::string_view kAbsent = "Namespace not found";
  static auto Rows(const jobs::JobTables& tables,
                   const server::Caller& caller) {
    return VisibleNamespaces(tables, caller);
  }
};

struct PoolTable {
  static constexpr absl::string_view kAbsent = "node pool not found";
  static auto Rows(const jobs::JobTables& tables,
                   const server::Caller& /*caller*/) {
    return AllPools(tables);
  }
};

template <typename Table>
void ListNamed(RouteCall call) {
  const auto page = PageOf(call);
  if (!page.ok()) return call.answer.Fail(page.status());
  Show show = [page = *page, filter = RowFilter::Take(call),
               caller = call.caller](server::Jobs& jobs) {
    return FilteredPage(Table::Rows(jobs.tables(), caller), page, filter,
                        [](const auto& row) { return EncodeNamed(row); });
  };
  AnswerRead(std::move(call), {Topic::kJob}, std::move(show));
}

template <typename Table>
void ShowNamed(RouteCall call) {
  Show show = [name = call.argument,
               caller = call.caller](server::Jobs& jobs) -> Shown {
    const auto rows = Table::Rows(jobs.tables(), caller);
    const auto row = rows.find(name);
    if (row == rows.end()) return NotFound(Table::kAbsent);
    return HttpResponse{.body = EncodeNamed(row->second)};
  };
  AnswerRead(std::move(call), {Topic::kJob}, std::move(show));
}

template <DecodeChange kDecode>
void PutNamed(RouteCall call) {
  auto command = kDecode(call.argument, call.body);
  if (!command.ok()) return call.answer.Fail(command.status());
  AnswerPlainChange(std::move(call), *std::move(command));
}

template <std::string* (jobs::Command::*kField)()>
void DeleteNamed(RouteCall call) {
  const absl::Status status = CheckText(call.argument);
  if (!status.ok()) return call.answer.Fail(status);
  jobs::Command command;
  *(command.*kField)() = call.argument;
  AnswerPlainChange(std::move(call), std::move(command));
}

constexpr Route kNamespaceRoutes[] = {
    ReadRoute("/v1/namespaces", ListNamed<NamespaceTable>, Access::kAnyToken),
    ReadRoute("/v1/namespace/{name}", ShowNamed<NamespaceTable>,
              Access::kAnyToken),
    PutRoute("/v1/namespace", PutNamed<DecodeNamespacePut>, Access::kOperator),
    PutRoute("/v1/namespace/{name}", PutNamed<DecodeNamespacePut>,
             Access::kOperator),
    {"DELETE", "/v1/namespace/{name}", Access::kOperator, ReadFrom::kNothing,
     DeleteNamed<&jobs::Command::mutable_namespace_delete>},
    ReadRoute("/v1/node/pools", ListNamed<PoolTable>, Access::kAnyToken),
    ReadRoute("/v1/node/pool/{name}", ShowNamed<PoolTable>, Access::kAnyToken),
    PutRoute("/v1/node/pools", PutNamed<DecodePoolPut>, Access::kOperator),
    PutRoute("/v1/node/pool/{name}", PutNamed<DecodePoolPut>,
             Access::kOperator),
    {"DELETE", "/v1/node/pool/{name}", Access::kOperator, ReadFrom::kNothing,
     DeleteNamed<&jobs::Command::mutable_pool_delete>},
};

}  // namespace

absl::Span<const Route> RoutesOfNamespaces() { return kNamespaceRoutes; }

}  // namespace jaco::net
