#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/filter/expression.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

constexpr size_t kStepCost = 32;

// The fields that the API omits if they have no value. Any other field that a
// row lacks is reported, because it is probably misspelled.
constexpr absl::string_view kOptionalStrings[] = {
    "BlockedEval", "DeploymentID", "MeshAddress",      "NextEval",
    "NodeID",      "PreviousEval", "StatusDescription"};
constexpr absl::string_view kOptionalObjects[] = {
    "FailedTGAllocs", "Lock", "Mesh", "NetworkStatus", "Volumes", "WaitUntil"};

class FilterEvaluator {
 public:
  explicit FilterEvaluator(const json::value& row) : row_(row) {}

  const absl::Status& status() const { return status_; }
  size_t cost() const { return cost_; }

  bool Holds(const FilterExpression& term) {
    return Spend(term, kStepCost) && Test(term) != term.negated;
  }

 private:
  using enum FilterExpression::Kind;

  bool Fail(const FilterExpression& term, absl::string_view why) {
    if (!status_.ok()) return false;
    status_ = MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("cannot filter by ",
                     QuotedForMessage(absl::StrJoin(term.selector, ".")), ": ",
                     why));
    return false;
  }

  bool Spend(const FilterExpression& term, size_t cost) {
    cost_ += cost;
    return cost_ <= kFilterRowCostMax
               ? status_.ok()
               : Fail(term, "the filter takes too much work; simplify it");
  }

  const json::value* Root(const FilterExpression& term) {
    const std::string& name = term.selector.front();
    for (size_t i = bound_.size(); i-- > 0;) {
      if (bound_[i].first == name) return bound_[i].second;
    }
    if (const json::value* field = Child(row_, name)) return field;
    // Nomad requires this prefix for the fields of a variable.
    if (name == "VariableMetadata") return &row_;
    if (absl::c_linear_search(kOptionalStrings, name)) return &empty_;
    if (!absl::c_linear_search(kOptionalObjects, name))
      Fail(term, "there is no such field");
    return nullptr;
  }

  static const json::value* Child(const json::value& parent,
                                  const std::string& name) {
    if (parent.is_object()) return parent.get_object().if_contains(name);
    size_t index = 0;
    if (!parent.is_array() || !absl::SimpleAtoi(name, &index)) return nullptr;
    return parent.get_array().if_contains(index);
  }

  // Returns null if the value is null or absent.
  const json::value* Select(const FilterExpression& term) {
    const json::value* value = Root(term);
    for (size_t i = 1; i < term.selector.size() && value != nullptr; ++i) {
      value = Child(*value, term.selector[i]);
    }
    return value == nullptr || value->is_null() ? nullptr : value;
  }

  bool Test(const FilterExpression& term) {
    const auto holds = [this](const FilterExpression& one) {
      return Holds(one);
    };
    if (term.kind == kOr) return std::ranges::any_of(term.operands, holds);
    if (term.kind == kAnd) return std::ranges::all_of(term.operands, holds);
    const json::value* const value = Select(term);
    if (value == nullptr)
      return term.kind == kNil || term.kind == kEmpty || term.kind == kAll;
    switch (term.kind) {
      case kAny:
        return HasElement(term, *value, /*result=*/true);
      case kAll:
        return !HasElement(term, *value, /*result=*/false);
      case kEquals:
        return Equals(term, *value);
      case kContains:
        return Contains(term, *value);
      case kMatches:
        return Matches(term, *value);
      case kEmpty:
        return IsEmpty(term, *value);
      default:
        return false;
    }
  }

  bool Equals(const FilterExpression& term, const json::value& value) {
    const std::string& literal = term.literal;
    if (value.is_string()) return View(value.get_string()) == literal;
    if (bool flag = false; value.is_bool() && absl::SimpleAtob(literal, &flag))
      return value.get_bool() == flag;
    if (int64_t whole = 0;
        value.is_int64() && absl::SimpleAtoi(literal, &whole))
      return value.get_int64() == whole;
    if (double real = 0; value.is_number() && absl::SimpleAtod(literal, &real))
      return value.to_number<double>() == real;
    return Fail(term,
                "it cannot be compared with " + QuotedForMessage(literal));
  }

  bool Contains(const FilterExpression& term, const json::value& value) {
    if (value.is_object()) return value.get_object().contains(term.literal);
    if (const json::string* text = value.if_string()) {
      return Spend(term, text->size()) &&
             absl::StrContains(View(*text), term.literal);
    }
    if (!value.is_array()) return Fail(term, "it is not a string, list or map");
    return absl::c_any_of(value.get_array(), [&](const json::value& one) {
      return Spend(term, kStepCost) && Equals(term, one);
    });
  }

  bool Matches(const FilterExpression& term, const json::value& value) {
    const json::string* const text = value.if_string();
    if (text == nullptr) return Fail(term, "it is not a string");
    return Spend(term, text->size() *
                           static_cast<size_t>(term.pattern->ProgramSize())) &&
           RE2::PartialMatch({text->data(), text->size()}, *term.pattern);
  }

  bool IsEmpty(const FilterExpression& term, const json::value& value) {
    if (value.is_object()) return value.get_object().empty();
    if (value.is_array()) return value.get_array().empty();
    if (value.is_string()) return value.get_string().empty();
    return Fail(term, "it is not a string, list or map");
  }

  // Returns true if the body of `any` or `all` has this result for an element.
  bool HasElement(const FilterExpression& term, const json::value& value,
                  bool result) {
    if (value.is_object()) {
      return absl::c_any_of(value.get_object(), [&](const auto& entry) {
        return HoldsFor(term, json::value(entry.key()), entry.value()) ==
               result;
      });
    }
    if (!value.is_array()) return Fail(term, "it is not a list or map");
    int64_t index = 0;
    return absl::c_any_of(value.get_array(), [&](const json::value& one) {
      return HoldsFor(term, json::value(index++), one) == result;
    });
  }

  // A single name stands for the key of a map, but for the element of a list.
  bool HoldsFor(const FilterExpression& term, const json::value& key,
                const json::value& element) {
    const bool both = term.names.size() == 2;
    bound_.emplace_back(term.names[0],
                        both || key.is_string() ? &key : &element);
    if (both) bound_.emplace_back(term.names[1], &element);
    const bool holds = Holds(term.operands.front());
    bound_.resize(bound_.size() - term.names.size());
    return holds;
  }

  const json::value& row_;
  const json::value empty_ = "";
  std::vector<std::pair<absl::string_view, const json::value*>> bound_;
  size_t cost_ = 0;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<bool> EvaluateFilter(const FilterExpression& expression,
                                    const json::value& row, size_t& cost) {
  FilterEvaluator evaluator(row);
  const bool holds = evaluator.Holds(expression);
  cost += evaluator.cost();
  if (!evaluator.status().ok()) return evaluator.status();
  return holds;
}

}  // namespace jaco::net
