#include "jaco/hcl/functions/function.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/hcl/eval/decimal.h"
#include "jaco/hcl/eval/values.h"

namespace jaco::hcl {
namespace {

// Keeps sums of integer arguments from overflowing.
constexpr int64_t kIntegerMax = int64_t{1} << 60;

std::vector<absl::Span<const Function>> Library() {
  return {CollectionFunctions(), StringFunctions(),   NumberFunctions(),
          FormatFunctions(),     EncodingFunctions(), YamlFunctions(),
          NetworkFunctions(),    TimeFunctions(),     FileFunctions()};
}

Value UnknownFunction(const Call& call) {
  if (call.name == "bcrypt") {
    return call.Refuse(
        "not supported, because its result is random; pass the value in a "
        "variable");
  }
  if (call.name == "rsadecrypt") {
    return call.Refuse("not supported; pass the decrypted value in a variable");
  }
  std::vector<std::string> names = {"try", "can", "convert"};
  for (const auto part : Library()) {
    if (call.source.attempting()) break;
    for (const Function& function : part) names.emplace_back(function.name);
  }
  call.source.Fail(call.line, "there is no function ", Quoted(call.name),
                   DidYouMean(call.name, names));
  return {};
}

// Converts an argument. Returns what the argument should have been, or null.
const char* FitArgument(char type, Value& value) {
  int64_t integer = 0;
  switch (type) {
    case 's':
      return Coerce(Value::kText, value) ? nullptr : "a string";
    case 'n':
      return Coerce(Value::kNumber, value) &&
                     value.text.size() <= kNumberBytesMax
                 ? nullptr
                 : "a number";
    case 'i':
      return Coerce(Value::kNumber, value) &&
                     absl::SimpleAtoi(value.text, &integer) &&
                     integer <= kIntegerMax && integer >= -kIntegerMax
                 ? nullptr
                 : "a whole number";
    case 'l':
      return value.kind == Value::kList ? nullptr : "a list";
    case 'u':
      return value.kind == Value::kList && UnifyItems(value)
                 ? nullptr
                 : "a list of one type";
    case 'm':
      return value.kind == Value::kObject ? nullptr : "a map";
    default:
      return nullptr;
  }
}

Value RunFunction(const Function& function, Call& call) {
  absl::string_view types = function.parameters;
  const bool open = absl::ConsumeSuffix(&types, "*");
  const size_t least = types.size() - (open ? 1 : 0);
  const size_t given = call.arguments.size();
  if (given < least || (given > least && !open)) {
    return call.Fail("takes ", open ? "at least " : "", least,
                     least == 1 ? " argument" : " arguments", ", not ", given);
  }
  for (size_t i = 0; i < given; ++i) {
    Value& argument = call.arguments[i];
    if (const char* wanted =
            FitArgument(types[std::min(i, types.size() - 1)], argument)) {
      return call.Fail("argument ", i + 1, " must be ", wanted, ", not ",
                       Shown(argument));
    }
    // The order of maps and sets can reach the job through these two, and must
    // stay as released versions have it.
    if (call.name != "concat" && call.name != "join") Normalize(argument);
  }
  return function.run(call);
}

}  // namespace

Value Call::Refuse(absl::string_view reason) const {
  source.Refuse(line, absl::StrCat(name, ": ", reason));
  return {};
}

int64_t Call::Integer(size_t index) const {
  int64_t integer = 0;
  JACO_CHECK(absl::SimpleAtoi(Text(index), &integer));
  return integer;
}

Value CallFunction(Call& call) {
  if (!call.source.ok()) return {};
  for (const auto part : Library()) {
    for (const Function& function : part) {
      if (function.name == call.name) return RunFunction(function, call);
    }
  }
  return UnknownFunction(call);
}

Value Decoded(Call& call, Value (*parse)(Source&)) {
  if (!call.Work(10 + 2 * call.Text(0).size())) return {};
  Source inner("argument", call.Text(0));
  Value value = parse(inner);
  call.Spend(inner.spent_bytes());
  if (inner.ok()) return value;
  const absl::string_view cause = inner.status().message();
  return CodeOf(inner.status()) == ErrorCode::kTooLarge ? call.Refuse(cause)
                                                        : call.Fail(cause);
}

}  // namespace jaco::hcl
