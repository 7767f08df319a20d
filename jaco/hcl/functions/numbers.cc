#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/hcl/eval/decimal.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/function.h"

namespace jaco::hcl {
namespace {

constexpr size_t kRangeItemsMax = 1024;  // As in Nomad.
// Nomad computes pow and log in double precision.
constexpr int kSeriesDigits = 17;
constexpr size_t kSeriesSteps = 10'000;

Decimal OperandOf(const Call& call, size_t index) {
  return DecimalOf(call.source, call.arguments[index]);
}

// A logarithm first halves or doubles its operand a few times for each digit.
bool ChargeSeries(const Call& call) {
  return call.Work(kSeriesSteps +
                   10 * (call.Text(0).size() + call.Text(1).size()));
}

Value Approximate(const Decimal& number) {
  const std::string text = number.Text();
  return NumberValue(Rounded(text, kSeriesDigits - 1 - ExponentOf(text)));
}

Value Abs(Call& call) {
  return NumberValue(std::string(absl::StripPrefix(call.Text(0), "-")));
}

Value CeilOrFloor(Call& call) {
  const Decimal away(call.name == "ceil" ? "1" : "-1");
  const Decimal number = OperandOf(call, 0);
  const Decimal fraction = number % away;
  const Decimal whole = number - fraction;
  return NumberValue(
      (fraction.Sign() == away.Sign() ? whole + away : whole).Text());
}

Value Max(Call& call) {
  return *std::max_element(call.arguments.begin(), call.arguments.end(),
                           Precedes);
}

Value Min(Call& call) {
  return *std::min_element(call.arguments.begin(), call.arguments.end(),
                           Precedes);
}

Value Signum(Call& call) {
  return NumberValue(absl::StrCat(std::clamp<int64_t>(call.Integer(0), -1, 1)));
}

Value Log(Call& call) {
  const Decimal number = OperandOf(call, 0);
  const Decimal base = OperandOf(call, 1);
  if (number.Sign() > 0 && base.Sign() > 0 && ChargeSeries(call)) {
    const Decimal divisor = base.Log();
    if (divisor.Sign() != 0) return Approximate(number.Log() / divisor);
  }
  return call.Fail("takes a positive number and a positive base other than 1");
}

Value Pow(Call& call) {
  const Decimal base = OperandOf(call, 0);
  const Decimal power = OperandOf(call, 1);
  if (!ChargeSeries(call)) return {};
  if (power.Sign() == 0) return CountValue(1);
  if (base.Sign() == 0 && power.Sign() > 0) return CountValue(0);
  if (base.Sign() == 0 ||
      (base.Sign() < 0 && absl::StrContains(call.Text(1), '.'))) {
    return call.Fail("the result is not a finite real number");
  }
  const Decimal sign(base.Sign() < 0 ? "-1" : "1");
  const Decimal exponent = (base * sign).Log() * power;
  if (exponent < Decimal("-345.4") || Decimal("345.4") < exponent) {
    return call.Refuse("the result is not between 1e-150 and 1e150");
  }
  const bool odd = (power % Decimal("2")).Sign() != 0;
  return Approximate(odd ? exponent.Exp() * sign : exponent.Exp());
}

Value Parseint(Call& call) {
  constexpr absl::string_view kDigits =
      "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  const int64_t base = call.Integer(1);
  if (base < 2 || base > 62) return call.Fail("the base must be from 2 to 62");
  const std::string text =
      base > 36 ? call.Text(0) : absl::AsciiStrToLower(call.Text(0));
  absl::string_view digits = text;
  const bool negative =
      !absl::ConsumePrefix(&digits, "+") && absl::ConsumePrefix(&digits, "-");
  if (digits.empty() || digits.size() > kNumberBytesMax ||
      digits.find_first_not_of(kDigits.substr(0, base)) != digits.npos) {
    return call.Fail(Quoted(call.Text(0)), " is not a number in base ", base);
  }
  Decimal sum("0");
  for (const char digit : digits) {
    sum = sum * OperandOf(call, 1) + Decimal(absl::StrCat(kDigits.find(digit)));
  }
  return NumberValue((negative ? Decimal("0") - sum : sum).Text());
}

Value Range(Call& call) {
  const size_t given = call.arguments.size();
  if (given > 3) return call.Fail("takes at most 3 arguments, not ", given);
  Decimal next = given == 1 ? Decimal("0") : OperandOf(call, 0);
  const Decimal end = OperandOf(call, given == 1 ? 0 : 1);
  const Decimal step =
      given == 3 ? OperandOf(call, 2) : Decimal(end < next ? "-1" : "1");
  if (step.Sign() == 0 || (end - next).Sign() == -step.Sign()) {
    return call.Fail("the step does not lead from the start to the end");
  }
  Value list = EmptyList(Value::kUniform);
  for (; (end - next).Sign() == step.Sign() && call.Work(10);
       next = next + step) {
    if (list.items.size() == kRangeItemsMax) {
      return call.Fail("the result has more than ", kRangeItemsMax, " items");
    }
    list.items.push_back(NumberValue(next.Text()));
  }
  return list;
}

}  // namespace

absl::Span<const Function> NumberFunctions() {
  static constexpr Function kFunctions[] = {
      {"abs", "n", Abs},
      {"ceil", "n", CeilOrFloor},
      {"floor", "n", CeilOrFloor},
      {"log", "nn", Log},
      {"max", "nn*", Max},
      {"min", "nn*", Min},
      {"parseint", "si", Parseint},
      {"pow", "nn", Pow},
      {"range", "nn*", Range},
      {"signum", "i", Signum},
  };
  return kFunctions;
}

}  // namespace jaco::hcl
