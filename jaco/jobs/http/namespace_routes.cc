#include <map>
#include <string>
#include <utility>

#include "jaco/auth/shared_writes.h"
#include "jaco/jobs/http/changes_json.h"
#include "jaco/jobs/http/namespace_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/net/api/nomad_pages.h"
#include "jaco/net/filter/filter.h"

namespace jaco::jobs::http {
namespace {

// Namespaces and node pools have the same routes. These two types hold the
// differences.
struct NamespaceTable {
  static constexpr absl::string_view kAbsent = "Namespace not found";
  static auto Rows(const JobTables& tables, const server::Caller& caller) {
    return VisibleNamespaces(tables, caller);
  }
};

struct PoolTable {
  static constexpr absl::string_view kAbsent = "node pool not found";
  static auto Rows(const JobTables& tables, const server::Caller& /*caller*/) {
    return AllPools(tables);
  }
};

template <typename Table>
void ListNamed(net::RouteCall call) {
  const auto page = net::PageOf(call);
  if (!page.ok()) return call.answer.Fail(page.status());
  Show show = [page = *page, filter = net::RowFilter::Take(call),
               caller = call.caller](Jobs& jobs) {
    return net::FilteredPage(Table::Rows(jobs.tables(), caller), page, filter,
                             [](const auto& row) { return EncodeNamed(row); });
  };
  AnswerRead(std::move(call), {Topic::kJob}, std::move(show));
}

template <typename Table>
void ShowNamed(net::RouteCall call) {
  Show show = [name = call.argument,
               caller = call.caller](Jobs& jobs) -> net::Shown {
    const auto rows = Table::Rows(jobs.tables(), caller);
    const auto row = rows.find(name);
    if (row == rows.end()) return net::NotFound(Table::kAbsent);
    return net::HttpResponse{.body = EncodeNamed(row->second)};
  };
  AnswerRead(std::move(call), {Topic::kJob}, std::move(show));
}

template <DecodeChange kDecode>
void PutNamed(net::RouteCall call) {
  auto command = kDecode(call.argument, call.body);
  if (!command.ok()) return call.answer.Fail(command.status());
  const auto cas = call.query.Number("cas");
  if (!cas.ok()) return call.answer.Fail(cas.status());
  if (cas->has_value()) command->set_expected_index(**cas);
  AnswerPlainChange(std::move(call), *std::move(command));
}

void DeleteIfUnusedElsewhere(net::RouteCall call, server::SharedWrites& writes,
                             const Command& command) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  server::Reply<Outcome> reply =
      std::move(call.answer).Then<Outcome>([](const Outcome& outcome) {
        return net::Changed(outcome.index(), "{}");
      });
  writes.CheckUnused(
      command.namespace_delete(), command.pool_delete(),
      [jobs, caller = call.caller, command,
       reply = std::move(reply)](const absl::Status& unused) mutable {
        if (!unused.ok()) return reply(unused);
        jobs->Change(caller, command, std::move(reply));
      });
}

template <std::string* (Command::*kField)()>
void DeleteNamed(net::RouteCall call) {
  const absl::Status status = net::CheckText(call.argument);
  if (!status.ok()) return call.answer.Fail(status);
  if (call.query.First("cas").has_value())
    return call.answer.Fail(net::NotSupportedYet("`cas` on this deletion"));
  Command command;
  *(command.*kField)() = call.argument;
  if (server::SharedWrites* const writes = net::SharedWritesOf(call))
    return DeleteIfUnusedElsewhere(std::move(call), *writes, command);
  AnswerPlainChange(std::move(call), std::move(command));
}

constexpr net::Route kNamespaceRoutes[] = {
    net::ReadRoute("/v1/namespaces", ListNamed<NamespaceTable>,
                   net::Access::kAnyToken),
    net::ReadRoute("/v1/namespace/{name}", ShowNamed<NamespaceTable>,
                   net::Access::kAnyToken),
    net::SharedWriteRoute<PutNamed<DecodeNamespacePut>>("PUT", "/v1/namespace"),
    net::SharedWriteRoute<PutNamed<DecodeNamespacePut>>("PUT",
                                                        "/v1/namespace/{name}"),
    net::SharedWriteRoute<DeleteNamed<&Command::mutable_namespace_delete>>(
        "DELETE", "/v1/namespace/{name}"),
    net::ReadRoute("/v1/node/pools", ListNamed<PoolTable>,
                   net::Access::kAnyToken),
    net::ReadRoute("/v1/node/pool/{name}", ShowNamed<PoolTable>,
                   net::Access::kAnyToken),
    net::SharedWriteRoute<PutNamed<DecodePoolPut>>("PUT", "/v1/node/pools"),
    net::SharedWriteRoute<PutNamed<DecodePoolPut>>("PUT",
                                                   "/v1/node/pool/{name}"),
    net::SharedWriteRoute<DeleteNamed<&Command::mutable_pool_delete>>(
        "DELETE", "/v1/node/pool/{name}"),
};

}  // namespace

absl::Span<const net::Route> RoutesOfNamespaces() { return kNamespaceRoutes; }

}  // namespace jaco::jobs::http
