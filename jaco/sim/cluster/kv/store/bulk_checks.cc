#include "jaco/sim/cluster/kv/store/bulk_checks.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

std::string FirstDifferentRow(const etcdserverpb::RangeResponse& page,
                              const etcdserverpb::RangeResponse& model) {
  constexpr size_t kRowBytesMax = 200;
  const auto row = [](const etcdserverpb::RangeResponse& rows, int index) {
    return index < rows.kvs_size() ? rows.kvs(index).ShortDebugString() : "";
  };
  for (int i = 0; i < std::max(page.kvs_size(), model.kvs_size()); ++i) {
    if (row(page, i) == row(model, i)) continue;
    return absl::StrCat("; row ", i, " is {",
                        row(page, i).substr(0, kRowBytesMax), "} instead of {",
                        row(model, i).substr(0, kRowBytesMax), "}");
  }
  return "";
}

}  // namespace

void CheckBulkPage(const BulkModel& model,
                   const etcdserverpb::RangeRequest& request,
                   etcdserverpb::RangeResponse response, int64_t acknowledged,
                   Findings& findings) {
  const int64_t current = response.header().revision();
  if (current > model.revision() ||
      (!request.serializable() && current < acknowledged)) {
    return findings.Report(
        "bulk_page", absl::StrCat("a page has revision ", current,
                                  ", but the store was between ", acknowledged,
                                  " and ", model.revision()));
  }
  const int64_t revision =
      request.revision() > 0 ? request.revision() : current;
  const etcdserverpb::RangeResponse expected = model.Range(request, revision);
  response.clear_header();
  if (response.SerializeAsString() == expected.SerializeAsString()) return;
  findings.Report(
      "bulk_page",
      absl::StrCat("the page {", request.ShortDebugString(), "} at revision ",
                   revision, " differs from the model: it has ",
                   response.kvs_size(), " of ", response.count(),
                   " keys, and the model has ", expected.kvs_size(), " of ",
                   expected.count(), FirstDifferentRow(response, expected)));
}

void CheckBulkEvents(const BulkModel& model,
                     const etcdserverpb::WatchResponse& response,
                     etcdserverpb::WatchCreateRequest& watch,
                     Findings& findings) {
  if (response.created() || response.canceled()) return;
  // A response without events is a progress notification.
  const int64_t last = response.events().empty()
                           ? response.header().revision()
                           : response.events().rbegin()->kv().mod_revision();
  const std::vector<mvccpb::Event> expected = model.Events(
      watch.key(), watch.range_end(), watch.start_revision(), last);
  const auto same = [](const mvccpb::Event& a, const mvccpb::Event& b) {
    return a.SerializeAsString() == b.SerializeAsString();
  };
  if (!std::equal(expected.begin(), expected.end(), response.events().begin(),
                  response.events().end(), same)) {
    findings.Report(
        "bulk_watch",
        absl::StrCat("the watch {", watch.ShortDebugString(), "} got ",
                     response.events_size(), " events up to revision ", last,
                     ", which differ from the model's ", expected.size()));
  }
  watch.set_start_revision(std::max(watch.start_revision(), last + 1));
}

}  // namespace jaco::sim
