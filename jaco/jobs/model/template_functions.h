// Template values, and the template functions that depend only on their
// arguments. Only the files that implement template.h include this header.

#ifndef JACO_JOBS_MODEL_TEMPLATE_FUNCTIONS_H_
#define JACO_JOBS_MODEL_TEMPLATE_FUNCTIONS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::jobs::stencil {

// A value in a template. Copies share `items`, so only `text` is costly to
// copy.
struct Value {
  enum Kind { kText, kNumber, kBool, kList, kRecord, kError };

  static Value Text(std::string text) { return {.text = std::move(text)}; }
  static Value Number(int64_t number);
  static Value Bool(bool truth);
  static Value Of(Kind kind, std::vector<Value> items);

  const std::vector<Value>& Items() const;
  bool IsTrue() const;
  // Returns the text that the value renders as.
  std::string Printed() const;

  Kind kind = kText;
  // The value as text, which is also set for numbers and bools. For an error,
  // this is the message.
  std::string text = {};
  int64_t number = 0;
  std::shared_ptr<const std::vector<Value>> items = nullptr;
  // The name, if the value is a field of a record.
  absl::string_view name = {};
};

using Arguments = std::vector<Value>;

struct Function {
  absl::string_view name;
  size_t arguments_min = 0;
  size_t arguments_max = 0;
  // The implementation, or null for functions that read the environment or an
  // input. A result longer than kRenderedBytesMax is truncated at some point
  // past that limit.
  Value (*call)(const Arguments&) = nullptr;
};

// Returns the function with this name, or null if there is none.
const Function* FindFunction(absl::string_view name);

}  // namespace jaco::jobs::stencil

#endif  // JACO_JOBS_MODEL_TEMPLATE_FUNCTIONS_H_
