#include "jaco/jobs/http/route_lists.h"

#include <algorithm>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/jobs/http/allocation_json.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/filter/filter.h"

namespace jaco::jobs::http {
namespace {

// The token of a page that begins with a job outside the default namespace is
// NAMESPACE:ID. A colon within an ID is percent-encoded.
constexpr absl::string_view kEncodedSeparator = "%1F";

// A chunk or a page ends early once its filter has done this much work.
constexpr size_t kFilterPieceCost = 256 << 10;
constexpr size_t kFilterPageCost = 4 << 20;

// Selects and encodes the rows of a list.
struct ListedRows {
  // Returns an empty string if the row is not listed.
  std::string Encode(const JobTables& tables, const std::string& id) {
    if (keep && !keep(tables, id)) return "";
    if (!whole || filter.selects_all())
      return filter.Select(show(tables, id).value_or(""));
    if (filter.Select(whole(tables, id).value_or("")).empty()) return "";
    return show(tables, id).value_or("");
  }

  bool Has(const JobTables& tables, const std::string& id) {
    return filter.selects_all() ? !keep || keep(tables, id)
                                : !Encode(tables, id).empty();
  }

  ShowRow show;
  KeepRow keep;
  ShowRow whole;
  net::RowFilter filter;
};

class ListStream final : public net::BodyStream {
 public:
  // `jobs` must outlive this object.
  ListStream(Jobs* jobs, IdCursor ids, ListedRows rows)
      : jobs_(jobs), ids_(std::move(ids)), rows_(std::move(rows)) {
    Fill();
  }

  // Returns true if the next chunk is the last one.
  bool ended() const { return ended_; }
  const absl::Status& status() const { return rows_.filter.status(); }

  std::optional<std::string> Next(Ready /*ready*/) override {
    if (piece_.empty() && ended_) return std::nullopt;
    if (piece_.empty()) Fill();
    return std::exchange(piece_, "");
  }

 private:
  void Fill() {
    const JobTables& tables = jobs_->tables();
    rows_.filter.ResetCost();
    for (size_t rows = 0;
         rows < kListPieceRows && piece_.size() < kListPieceBytes &&
         rows_.filter.cost() < kFilterPieceCost;
         ++rows) {
      const std::optional<std::string> id = ids_(tables);
      if (!id) {
        ended_ = true;
        piece_ += ']';
        return;
      }
      const std::string row = rows_.Encode(tables, *id);
      if (!status().ok()) {
        // The HTTP status may have been sent. Leave the JSON incomplete, so
        // that the client cannot mistake it for the whole list.
        ended_ = true;
        return absl::StrAppend(&piece_, "\n", status().message());
      }
      if (!row.empty())
        absl::StrAppend(&piece_, std::exchange(separator_, ","), row);
    }
    // Send whitespace, because an empty chunk tells the caller to wait.
    if (piece_.empty()) piece_ = " ";
  }

  Jobs* const jobs_;
  IdCursor ids_;
  ListedRows rows_;
  std::string piece_ = "[";
  absl::string_view separator_;
  bool ended_ = false;
};

// Limits `ids` to one page. Returns the first ID of the next page, if any.
std::optional<std::string> CutPage(const JobTables& tables, uint64_t rows,
                                   ListedRows& listed, IdCursor& ids) {
  std::vector<std::string> page;
  std::optional<std::string> id = ids(tables);
  for (size_t looks = 0; id && looks < kListPageLooksMax &&
                         listed.filter.cost() < kFilterPageCost;
       ++looks, id = ids(tables)) {
    if (!listed.Has(tables, *id)) continue;
    if (page.size() == rows) break;
    page.push_back(*std::move(id));
  }
  ids = CursorOver(std::move(page), {});
  return id;
}

net::Shown ListResponse(Jobs& jobs, IdCursor ids, ListedRows rows,
                        uint64_t per_page) {
  net::HttpResponse response;
  if (per_page > 0) {
    if (const auto next = CutPage(jobs.tables(), per_page, rows, ids)) {
      // An ID may contain bytes that are not allowed in a header.
      response.headers.emplace_back(
          "X-Nomad-NextToken", absl::StrReplaceAll(net::PercentEncode(*next),
                                                   {{kEncodedSeparator, ":"}}));
    }
  }
  auto stream =
      std::make_unique<ListStream>(&jobs, std::move(ids), std::move(rows));
  if (!stream->status().ok()) return stream->status();
  if (stream->ended()) {
    response.body = stream->Next(nullptr).value_or("");
  } else {
    response.stream = std::move(stream);
  }
  return response;
}

}  // namespace

void AnswerList(net::RouteCall call, JobTopic topic, OpenList open,
                ShowRow show, KeepRow keep, ShowRow whole) {
  ListedRows rows{std::move(show), std::move(keep), std::move(whole),
                  net::RowFilter::Take(call)};
  if (!rows.filter.status().ok()) return call.answer.Fail(rows.filter.status());
  auto page = net::PageOf(call);
  if (!page.ok()) return call.answer.Fail(page.status());
  if (net::RequestedNamespace(call.query) != kDefaultNamespace) {
    const std::string token = call.query.First("next_token").value_or("");
    page->range.from =
        net::PercentDecode(
            absl::StrReplaceAll(token, {{":", kEncodedSeparator}}))
            .value_or("");
  }
  AnswerRead(std::move(call), std::move(topic),
             [open = std::move(open), rows = std::move(rows),
              range = std::move(page->range), per_page = page->rows](
                 Jobs& jobs) mutable -> absl::StatusOr<net::HttpResponse> {
               auto ids = open(jobs.tables(), std::move(range));
               if (!ids.ok()) return ids.status();
               return ListResponse(jobs, *std::move(ids), std::move(rows),
                                   per_page);
             });
}

IdCursor CursorOver(std::vector<std::string> ids, const net::ListRange& range) {
  std::erase_if(ids, [&range](const std::string& id) {
    return !id.starts_with(range.prefix);
  });
  if (range.reverse) std::reverse(ids.begin(), ids.end());
  // If the row that next_token names was deleted, start over. Rows are then
  // repeated, but none is skipped.
  const auto from = std::find(ids.begin(), ids.end(), range.from);
  const auto first = static_cast<size_t>(
      from == ids.end() ? 0 : std::distance(ids.begin(), from));
  return [ids = std::move(ids), next = first](
             const JobTables&) mutable -> std::optional<std::string> {
    if (next == ids.size()) return std::nullopt;
    return std::move(ids[next++]);
  };
}

OpenList JobsIn(NamespaceFilter filter) {
  return [filter = std::move(filter)](const JobTables&,
                                      net::ListRange range) -> IdCursor {
    const std::string prefix = range.prefix;
    range.prefix = filter.requested() == server::kAllNamespaces
                       ? ""
                       : JobKey(filter.requested(), prefix);
    return [filter, prefix, range = std::move(range),
            begun = false](const JobTables& tables) mutable {
      while (true) {
        auto key = net::NextId(tables.jobs(), range, begun);
        if (!key ||
            (absl::StartsWith(JobIdOf(*key), prefix) && filter.HasJob(*key))) {
          return key;
        }
      }
    };
  };
}

ShowRow AllocationStubs(const net::RouteCall& call, absl::Status* status) {
  const StubParts parts{
      .resources = net::FlagOf(call, "resources", status),
      .task_states = !call.query.First("task_states") ||
                     net::FlagOf(call, "task_states", status)};
  return [parts](const JobTables& tables,
                 const std::string& id) -> std::optional<std::string> {
    const Allocation* const allocation = tables.FindAllocation(id);
    if (allocation == nullptr) return std::nullopt;
    return EncodeAllocationStub(tables, *allocation, parts);
  };
}

}  // namespace jaco::jobs::http
