// Parses the subset of Go's template language that jobs may use. Only the files
// that implement template.h include this header.

#ifndef JACO_JOBS_MODEL_TEMPLATE_SYNTAX_H_
#define JACO_JOBS_MODEL_TEMPLATE_SYNTAX_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs::stencil {

struct Term {
  enum Kind { kText, kNumber, kBool, kPath, kCall };

  Kind kind = kText;
  // The literal for kText, the starting variable or "." for kPath, and the
  // function name for kCall.
  std::string text = {};
  int64_t number = 0;
  std::vector<std::string> fields = {};  // Only for kPath.
  std::vector<Term> arguments = {};      // A piped value is the last argument.
};

struct Piece {
  enum Kind { kText, kPrint, kDeclare, kAssign, kIf, kWith, kRange };

  Kind kind = kText;
  int line = 0;
  std::string text = {};
  // The variables that the piece sets.
  std::vector<std::string> variables = {};
  Term term = {};
  std::vector<Piece> body = {};
  std::vector<Piece> otherwise = {};
};

// Parses a template. An error message begins with the line number, such as
// "line 3: ".
absl::StatusOr<std::vector<Piece>> Parse(absl::string_view text);

}  // namespace jaco::jobs::stencil

#endif  // JACO_JOBS_MODEL_TEMPLATE_SYNTAX_H_
