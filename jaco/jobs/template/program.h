// Checks a template and finds the inputs that it reads.

#ifndef JACO_JOBS_TEMPLATE_PROGRAM_H_
#define JACO_JOBS_TEMPLATE_PROGRAM_H_

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/template/syntax.h"
#include "jaco/jobs/template/template.h"

namespace jaco::jobs::tmpl {

struct Program {
  SyntaxTree tree;
  InputAccess access;
  // The services whose health affects the output.
  std::set<std::string> health_watched;
};

// Returns the program, or the first error with its line number.
absl::StatusOr<Program> Compile(absl::string_view text, Dialect dialect,
                                const Delimiters& delimiters = {});

// Compiles `text` with the delimiters of `one`. Accepts a template that is
// valid in either dialect, because stored jobs may have mistakes that only the
// basic dialect tolerates. A template that is valid in both has the same inputs
// in both.
absl::StatusOr<Program> Compile(const Template& one, absl::string_view text);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_PROGRAM_H_
