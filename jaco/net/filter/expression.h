// Parses and evaluates Nomad's filter expressions.

#ifndef JACO_NET_FILTER_EXPRESSION_H_
#define JACO_NET_FILTER_EXPRESSION_H_

#include <boost/json/value.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "re2/re2.h"

namespace jaco::net {

inline constexpr size_t kFilterBytesMax = 4 << 10;
inline constexpr int kFilterDepthMax = 32;
// The work that one row may cause, in units of about one byte examined.
inline constexpr size_t kFilterRowCostMax = 4 << 20;

struct FilterExpression {
  enum Kind {
    kOr,
    kAnd,
    kAny,
    kAll,
    kEquals,
    kContains,
    kMatches,
    kEmpty,
    kNil
  };

  Kind kind = kEquals;
  bool negated = false;
  std::vector<FilterExpression> operands = {};
  std::vector<std::string> selector = {};
  std::string literal = {};
  std::unique_ptr<RE2> pattern = {};
  // The one or two names that `any` or `all` binds.
  std::vector<std::string> names = {};
};

// Fails with validation_failed if `text` is invalid or exceeds a limit.
absl::StatusOr<FilterExpression> ParseFilter(absl::string_view text);

// Returns true if `row` matches, and adds the work done to `cost`. Fails with
// validation_failed if a field is unknown or does not suit its operator.
absl::StatusOr<bool> EvaluateFilter(const FilterExpression& expression,
                                    const boost::json::value& row,
                                    size_t& cost);

}  // namespace jaco::net

#endif  // JACO_NET_FILTER_EXPRESSION_H_
