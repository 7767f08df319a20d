#include "jaco/jobs/template/functions.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/template/format.h"

namespace jaco::jobs::tmpl {
namespace {

constexpr Function kRendererFunctions[] = {
    {"env", "s"}, {"envOrDefault", "ss"},     {"mustEnv", "s"},
    {"node", ""}, {"executeTemplate", "sv?"},
};

// Returns what a parameter requires, or null if `value` satisfies it.
const char* UnmetType(char parameter, const Value& value) {
  if (parameter == 's' && !value.IsScalar()) return "a string";
  if (parameter == 'i' && value.kind != Value::kInteger) return "an integer";
  if (parameter == 'n' && !value.IsNumber()) return "a number";
  if (parameter == 'l' && value.kind != Value::kList) return "a list";
  if (parameter == 'm' && value.kind != Value::kMap) return "a map";
  return nullptr;
}

}  // namespace

bool Function::Takes(size_t count) const {
  const size_t size = parameters.size();
  if (size == 0) return count == 0;
  if (parameters.back() == '*') return count + 2 >= size;
  if (parameters.back() == '?') return count + 2 >= size && count < size;
  return count == size;
}

bool Function::Prepare(Heap& heap, List& args) const {
  const size_t last = parameters.find_last_not_of("*?");
  for (size_t i = 0; i < args.size() && heap.Spend(args[i].Size()); ++i) {
    const char parameter = parameters[std::min(i, last)];
    if (const char* type = UnmetType(parameter, args[i])) {
      heap.Fail(absl::StrCat("argument ", i + 1, " must be ", type, ", not ",
                             TypeOf(args[i])));
    } else if (parameter == 's') {
      args[i] = Value::View(TextOf(heap, args[i]));
    }
  }
  return heap.ok();
}

const Function* FindFunction(absl::string_view name) {
  for (const absl::Span<const Function> table :
       {absl::MakeConstSpan(kRendererFunctions), InputFunctions(),
        BuiltInFunctions(), TextFunctions(), NumberFunctions(), ListFunctions(),
        MapFunctions(), DataFunctions(), RegexFunctions()}) {
    for (const Function& function : table) {
      if (function.name == name) return &function;
    }
  }
  return nullptr;
}

}  // namespace jaco::jobs::tmpl
