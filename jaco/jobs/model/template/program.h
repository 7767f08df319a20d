// Checks a template and finds the keys and services that it reads.

#ifndef JACO_JOBS_MODEL_TEMPLATE_PROGRAM_H_
#define JACO_JOBS_MODEL_TEMPLATE_PROGRAM_H_

#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/template.h"
#include "jaco/jobs/model/template/syntax.h"

namespace jaco::jobs::tmpl {

struct Program {
  SyntaxTree tree;
  InputNames inputs;
  // The services whose health affects the output.
  std::set<std::string> health_watched;
};

// Returns the program, or the first error with its line number.
absl::StatusOr<Program> Compile(absl::string_view text, Dialect dialect);

// Accepts a template that is valid in either dialect, because stored jobs may
// have mistakes that only the basic dialect tolerates. A template that is valid
// in both has the same inputs in both.
absl::StatusOr<Program> Compile(absl::string_view text);

// Returns the argument that names the input of a call.
const Term& QueryOf(const Term& call);
// Returns the input that a call reads, if any.
std::optional<InputName> InputOf(const Term& call);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_MODEL_TEMPLATE_PROGRAM_H_
