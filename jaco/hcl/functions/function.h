// The function library, and what its parts share.

#ifndef JACO_HCL_FUNCTIONS_FUNCTION_H_
#define JACO_HCL_FUNCTIONS_FUNCTION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/hcl/local_files.h"
#include "jaco/hcl/tree.h"

namespace jaco::hcl {

// A call of a function, with its evaluated arguments.
struct Call {
  // Records an error that names the function. Returns null.
  template <typename... Words>
  Value Fail(const Words&... words) const {
    source.Fail(line, name, ": ", words...);
    return {};
  }
  // Like Fail, for what Nomad may accept. try() and can() do not hide it.
  Value Refuse(absl::string_view reason) const;

  // The caller charges the result. A function uses these before it does work or
  // builds a result that can be much larger than its arguments.
  bool Spend(size_t bytes) const { return source.Spend(line, bytes); }
  bool Work(size_t steps) const { return source.Work(line, steps); }

  const std::string& Text(size_t index) const { return arguments[index].text; }
  // Returns an argument that is declared as an integer.
  int64_t Integer(size_t index) const;

  Source& source;
  const LocalFiles* files;  // May be null.
  absl::string_view name;
  int line;
  std::vector<Value> arguments;
};

struct Function {
  absl::string_view name;
  // One letter for each parameter: s (string), n (number), i (integer), l
  // (list), u (list of one type), m (map) or a (any value). After a "*", the
  // last parameter may be left out or repeated.
  absl::string_view parameters;
  // Receives arguments that have been converted and normalized.
  Value (*run)(Call& call);
};

// Returns the result, which is meaningless if the source has an error.
Value CallFunction(Call& call);

absl::Span<const Function> CollectionFunctions();
absl::Span<const Function> EncodingFunctions();
absl::Span<const Function> FileFunctions();
absl::Span<const Function> FormatFunctions();
absl::Span<const Function> NetworkFunctions();
absl::Span<const Function> NumberFunctions();
absl::Span<const Function> StringFunctions();
absl::Span<const Function> TimeFunctions();
absl::Span<const Function> YamlFunctions();

// Returns the result of jsonencode for a normalized value.
std::string JsonOf(const Value& value);

// Runs `parse` on the first argument, within the limits of the call.
Value Decoded(Call& call, Value (*parse)(Source&));

}  // namespace jaco::hcl

#endif  // JACO_HCL_FUNCTIONS_FUNCTION_H_
