// The tables of the functions that templates can call. The state machine checks
// names and argument counts, so changing them requires a new feature level.

#ifndef JACO_JOBS_TEMPLATE_FUNCTIONS_H_
#define JACO_JOBS_TEMPLATE_FUNCTIONS_H_

#include <cstddef>
#include <optional>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/template/value.h"

namespace jaco::jobs::tmpl {

struct Function {
  bool Takes(size_t count) const;
  // Checks the types of `args`, and converts scalars where strings are needed.
  // Returns heap.ok().
  bool Prepare(Heap& heap, List& args) const;

  absl::string_view name;
  // One letter for each parameter: s for a string, i for an integer, n for any
  // number, l for a list, m for a map and v for any value. A final ? makes the
  // last parameter optional, and a final * also lets it repeat.
  absl::string_view parameters;
  // Null if the function needs more than its arguments. See render.cc.
  Value (*call)(Heap& heap, Args args) = nullptr;
  // The Input::Kind of the data that the function reads, if any.
  std::optional<int> input_kind = std::nullopt;
};

// Returns the function with this name, or null if there is none.
const Function* FindFunction(absl::string_view name);

// Parses a response from Vault. Unlike in parseJSON, integers stay integers.
Value ParseVaultJson(Heap& heap, absl::string_view text);

// Each of these is defined in the functions_*.cc file for its topic.
absl::Span<const Function> BuiltInFunctions();
absl::Span<const Function> DataFunctions();
absl::Span<const Function> InputFunctions();
absl::Span<const Function> ListFunctions();
absl::Span<const Function> MapFunctions();
absl::Span<const Function> NumberFunctions();
absl::Span<const Function> RegexFunctions();
absl::Span<const Function> TextFunctions();

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_FUNCTIONS_H_
