// The template functions that read keys, services, variables and secrets.

#ifndef JACO_JOBS_TEMPLATE_FUNCTIONS_INPUT_H_
#define JACO_JOBS_TEMPLATE_FUNCTIONS_INPUT_H_

#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/template/functions.h"
#include "jaco/jobs/template/template.h"
#include "jaco/jobs/template/value.h"

namespace jaco::jobs::tmpl {

inline Input::Kind KindOf(const Function& function) {
  return static_cast<Input::Kind>(*function.input_kind);
}

// Returns the arguments of a call that select its input.
template <typename T>
absl::Span<const T> NamingArguments(const Function& function,
                                    absl::Span<const T> arguments) {
  if (function.name == "nomadService") return arguments.last(1);
  return function.name == "keyOrDefault" ? arguments.first(1) : arguments;
}

// Combines those arguments into one string.
std::string QueryOf(Input::Kind kind, Args naming);

// Returns the input of a query, or an error that says what the function takes.
absl::StatusOr<InputName> InputOf(Input::Kind kind, const std::string& query);

// Runs these functions during one rendering.
class InputReader {
 public:
  // Both arguments must outlive this object.
  InputReader(Heap& heap, const RenderContext& context)
      : heap_(heap), context_(context) {}

  Value Call(const Function& function, Args args);

  // Returns an error if an input is unfetched, missing or refused. It takes
  // precedence over the output and over the heap's error.
  const absl::Status& status() const { return status_; }

 private:
  Value Read(const Function& function, const std::string& query);
  Value Convert(const Function& function, const std::string& query,
                const Input& input);
  Value Miss(const std::string& what);

  Heap& heap_;
  const RenderContext& context_;
  InputNames names_;
  // Lets a call in a loop convert its input only once. The key is the function
  // and the query.
  std::map<std::pair<absl::string_view, std::string>, Value> results_;
  absl::Status status_;
};

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_FUNCTIONS_INPUT_H_
