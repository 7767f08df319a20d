// The part of Go's templates that jobs may use, as a tree. Only the files of
// template.h include this.

#ifndef JACO_JOBS_TEMPLATE_SYNTAX_H_
#define JACO_JOBS_TEMPLATE_SYNTAX_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs::stencil {

struct Term {
  enum Kind { kText, kNumber, kBool, kPath, kCall };

  Kind kind = kText;
  // The text; the variable that a path begins at, or "."; the function.
  std::string text = {};
  int64_t number = 0;
  std::vector<std::string> fields = {};  // of a path
  std::vector<Term> arguments = {};      // what a pipe hands on is the last
};

struct Piece {
  enum Kind { kText, kPrint, kDeclare, kAssign, kIf, kWith, kRange };

  Kind kind = kText;
  int line = 0;
  std::string text = {};
  std::vector<std::string> variables = {};  // that it sets
  Term term = {};
  std::vector<Piece> body = {};
  std::vector<Piece> otherwise = {};
};

// The error's message begins with the line, as "line 3: ".
absl::StatusOr<std::vector<Piece>> Parse(absl::string_view text);

}  // namespace jaco::jobs::stencil

#endif  // JACO_JOBS_TEMPLATE_SYNTAX_H_
