// The template functions for numbers. Floats only take part in operations whose
// results IEEE 754 defines exactly, so every machine gives the same result.

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/jobs/template/functions.h"
#include "jaco/jobs/template/literals.h"

namespace jaco::jobs::tmpl {
namespace {

enum Operation { kAdd, kSubtract, kMultiply, kDivide, kModulo, kMin, kMax };

// These convert as Sprig does. A value that is not a number gives 0.
double AsFloat(const Value& value) {
  if (value.kind == Value::kText) return ParseFloat(value.text).value_or(0);
  return value.kind == Value::kFloat ? value.real
                                     : static_cast<double>(value.integer);
}

int64_t AsInteger(const Value& value) {
  if (value.kind == Value::kText)
    return ParseInteger(absl::StripSuffix(value.text, ".0")).value_or(0);
  if (value.kind != Value::kFloat) return value.integer;
  return std::fabs(value.real) < 0x1p63 ? static_cast<int64_t>(value.real)
                                        : INT64_MIN;
}

// As in Go, integers wrap around.
Value OnIntegers(Heap& heap, Operation operation, int64_t a, int64_t b) {
  const auto x = static_cast<uint64_t>(a);
  const auto y = static_cast<uint64_t>(b);
  if (operation == kAdd) return Value::Unsigned(x + y);
  if (operation == kSubtract) return Value::Unsigned(x - y);
  if (operation == kMultiply) return Value::Unsigned(x * y);
  if (operation == kMin) return Value::Integer(std::min(a, b));
  if (operation == kMax) return Value::Integer(std::max(a, b));
  if (b == 0) return heap.Fail("division by zero");
  if (b == -1) return Value::Unsigned(operation == kDivide ? -x : 0);
  return Value::Integer(operation == kDivide ? a / b : a % b);
}

double OnFloats(Operation operation, double a, double b) {
  if (operation == kAdd) return a + b;
  if (operation == kSubtract) return a - b;
  if (operation == kMultiply) return a * b;
  if (operation == kDivide) return a / b;
  return operation == kMin ? std::min(a, b) : std::max(a, b);
}

// In consul-template, the left operand comes last so that it can be piped.
template <Operation kOperation>
Value Calculate(Heap& heap, Args args) {
  if (args[0].kind == Value::kInteger && args[1].kind == Value::kInteger) {
    return OnIntegers(heap, kOperation, args[1].integer, args[0].integer);
  }
  return Value::Float(OnFloats(kOperation, AsFloat(args[1]), AsFloat(args[0])));
}

Value ToInteger(Heap&, Args args) { return Value::Integer(AsInteger(args[0])); }

template <Operation kOperation>
Value Fold(Heap& heap, Args args) {
  Value result = ToInteger(heap, args);
  for (const Value& next : args.subspan(1))
    result = OnIntegers(heap, kOperation, result.integer, AsInteger(next));
  return result;
}

Value ParsedInteger(Heap& heap, Args args) {
  int64_t number = 0;
  if (args[0].text.empty() || absl::SimpleAtoi(args[0].text, &number))
    return Value::Integer(number);
  return heap.Fail("the string is not a number");
}

Value ParsedUnsigned(Heap& heap, Args args) {
  const Value number = ParsedInteger(heap, args);
  return number.integer < 0 ? heap.Fail("the number is negative") : number;
}

Value ParsedIntegerOrZero(Heap&, Args args) {
  int64_t number = 0;
  return Value::Integer(absl::SimpleAtoi(args[0].text, &number) ? number : 0);
}

Value ParsedFloat(Heap& heap, Args args) {
  const std::optional<double> number = ParseFloat(args[0].text);
  if (number.has_value() || args[0].text.empty())
    return Value::Float(number.value_or(0));
  return heap.Fail("the string is not a number");
}

Value ParsedBool(Heap& heap, Args args) {
  const absl::string_view text = args[0].text;
  if (IsAmong(text, " 1 t T true True TRUE ")) return Value::Bool(true);
  if (text.empty() || IsAmong(text, " 0 f F false False FALSE "))
    return Value::Bool(false);
  return heap.Fail("the string is not true or false");
}

Value Sequence(Heap& heap, int64_t next, int64_t end, int64_t step) {
  List items;
  while (step != 0 && (step > 0 ? next < end : next > end) && heap.Step()) {
    items.push_back(Value::Integer(next));
    if (__builtin_add_overflow(next, step, &next)) break;
  }
  return heap.NewList(std::move(items));
}

Value Loop(Heap& heap, Args args) {
  const int64_t begin =
      args.size() == 2 ? ParsedInteger(heap, args).integer : 0;
  return Sequence(heap, begin, ParsedInteger(heap, args.last(1)).integer, 1);
}

constexpr Function kNumberFunctions[] = {
    {"add", "nn", Calculate<kAdd>},
    {"subtract", "nn", Calculate<kSubtract>},
    {"multiply", "nn", Calculate<kMultiply>},
    {"divide", "nn", Calculate<kDivide>},
    {"modulo", "ii", Calculate<kModulo>},
    {"minimum", "nn", Calculate<kMin>},
    {"maximum", "nn", Calculate<kMax>},
    {"parseInt", "s", ParsedInteger},
    {"parseUint", "s", ParsedUnsigned},
    {"parseFloat", "s", ParsedFloat},
    {"parseBool", "s", ParsedBool},
    {"loop", "ss?", Loop},
    {"sprig_add", "vv*", Fold<kAdd>},
    {"sprig_add1", "v",
     [](Heap& heap, Args in) {
       return OnIntegers(heap, kAdd, AsInteger(in[0]), 1);
     }},
    {"sprig_sub", "vv", Fold<kSubtract>},
    {"sprig_mul", "vv*", Fold<kMultiply>},
    {"sprig_div", "vv", Fold<kDivide>},
    {"sprig_mod", "vv", Fold<kModulo>},
    {"sprig_min", "vv*", Fold<kMin>},
    {"sprig_max", "vv*", Fold<kMax>},
    {"sprig_int", "v", ToInteger},
    {"sprig_int64", "v", ToInteger},
    {"sprig_atoi", "s", ParsedIntegerOrZero},
    {"sprig_float64", "v",
     [](Heap&, Args in) { return Value::Float(AsFloat(in[0])); }},
    {"sprig_floor", "v",
     [](Heap&, Args in) { return Value::Float(std::floor(AsFloat(in[0]))); }},
    {"sprig_ceil", "v",
     [](Heap&, Args in) { return Value::Float(std::ceil(AsFloat(in[0]))); }},
    {"sprig_until", "i",
     [](Heap& heap, Args in) {
       return Sequence(heap, 0, in[0].integer, in[0].integer < 0 ? -1 : 1);
     }},
    {"sprig_untilStep", "iii",
     [](Heap& heap, Args in) {
       return Sequence(heap, in[0].integer, in[1].integer, in[2].integer);
     }},
};

}  // namespace

absl::Span<const Function> NumberFunctions() { return kNumberFunctions; }

}  // namespace jaco::jobs::tmpl
