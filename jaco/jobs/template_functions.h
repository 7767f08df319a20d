// The values of templates, and the functions that need nothing but their
// arguments. Only the files of template.h include this.

#ifndef JACO_JOBS_TEMPLATE_FUNCTIONS_H_
#define JACO_JOBS_TEMPLATE_FUNCTIONS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::jobs::stencil {

// A copy is cheap, but for its text.
struct Value {
  enum Kind { kText, kNumber, kBool, kList, kRecord, kError };

  static Value Text(std::string text) { return {.text = std::move(text)}; }
  static Value Number(int64_t number);
  static Value Bool(bool truth);
  static Value Of(Kind kind, std::vector<Value> items);

  const std::vector<Value>& Items() const;
  bool IsTrue() const;
  // The text that stands for it in a file.
  std::string Printed() const;

  Kind kind = kText;
  std::string text =
      {};  // also of a number and a bool; the message of an error
  int64_t number = 0;
  std::shared_ptr<const std::vector<Value>> items = nullptr;
  absl::string_view name = {};  // of a field of a record
};

using Arguments = std::vector<Value>;

struct Function {
  absl::string_view name;
  size_t arguments_min = 0;
  size_t arguments_max = 0;
  // This is null for one that reads the environment or an input. A text that
  // would be longer than kRenderedBytesMax is cut somewhere beyond that.
  Value (*call)(const Arguments&) = nullptr;
};

// The result is null for an unknown one.
const Function* FindFunction(absl::string_view name);

}  // namespace jaco::jobs::stencil

#endif  // JACO_JOBS_TEMPLATE_FUNCTIONS_H_
