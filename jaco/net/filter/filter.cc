#include "jaco/net/filter/filter.h"

#include <boost/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/net/filter/expression.h"

namespace jaco::net {
namespace {

// Bounds the time for which a list that is not streamed blocks the event loop.
constexpr size_t kListCostMax = 32 << 20;
constexpr size_t kRowDepthMax = 128;

}  // namespace

RowFilter::RowFilter(absl::string_view text) {
  if (text.empty()) return;
  auto parsed = ParseFilter(text);
  status_ = parsed.status();
  if (parsed.ok())
    expression_ = std::make_shared<FilterExpression>(*std::move(parsed));
}

RowFilter RowFilter::Take(RouteCall& call) {
  if (std::exchange(call.handles_filter, true)) return RowFilter("");
  return RowFilter(call.query.First("filter").value_or(""));
}

std::string RowFilter::Select(std::string rows) {
  if (selects_all()) return rows;
  cost_ += rows.size();
  if (cost_ > kListCostMax && status_.ok()) {
    status_ = MakeError(ErrorCode::kValidationFailed,
                        "the list is too long to filter; add a prefix");
  }
  if (!status_.ok() || rows.empty()) return "";
  boost::json::parse_options options;
  options.max_depth = kRowDepthMax;
  options.allow_invalid_utf8 = true;
  boost::json::error_code error;
  const boost::json::value all =
      boost::json::parse(absl::StrCat("[", rows, "]"), error, {}, options);
  if (error) {
    status_ = MakeError(ErrorCode::kValidationFailed,
                        "cannot filter a row: " + error.message());
    return "";
  }
  std::string selected;
  for (const boost::json::value& row : all.get_array()) {
    const auto matches = EvaluateFilter(*expression_, row, cost_);
    status_.Update(matches.status());
    if (!matches.value_or(false)) continue;
    if (all.get_array().size() == 1) return rows;
    absl::StrAppend(&selected, selected.empty() ? "" : ",",
                    boost::json::serialize(row));
  }
  return selected;
}

}  // namespace jaco::net
