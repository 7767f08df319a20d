// Parses Go's template language.

#ifndef JACO_JOBS_TEMPLATE_SYNTAX_H_
#define JACO_JOBS_TEMPLATE_SYNTAX_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/template/value.h"

namespace jaco::jobs::tmpl {

// kBasic is the subset that servers of feature level 7 accept. The state
// machine depends on it, so the set of its valid templates must never change.
enum class Dialect { kBasic, kFull };

struct Delimiters {
  absl::string_view left = "{{";
  absl::string_view right = "}}";
};

struct Function;

struct Term {
  // kDeclare and kAssign occur in parentheses, and have one argument.
  enum Kind { kText, kConstant, kVariable, kCall, kDeclare, kAssign };

  Kind kind = kText;
  // The literal for kText, or the name of the function or variable. The name of
  // the current value is ".".
  std::string text = {};
  Value constant = {};
  std::vector<std::string> fields = {};  // These are read from the result.
  std::vector<Term> arguments = {};      // A piped value is the last argument.
  const Function* function = nullptr;    // `Compile` sets this for kCall.
};

struct Piece {
  // kAction prints its term, unless it sets a variable.
  enum Kind {
    kText,
    kAction,
    kIf,
    kWith,
    kRange,
    kTemplate,
    kBreak,
    kContinue
  };

  Kind kind = kText;
  int line = 0;
  std::string text = {};  // The text, or the name for kTemplate.
  // The variables that the piece sets, and whether it declares them.
  std::vector<std::string> variables = {};
  bool declares = false;
  Term term = {};
  std::vector<Piece> body = {};
  std::vector<Piece> otherwise = {};
};

struct SyntaxTree {
  std::vector<Piece> pieces;
  // The templates from `define` and `block`.
  std::map<std::string, std::vector<Piece>> named;
};

// Parses a template. An error message begins with the line number, such as
// "line 3: ".
absl::StatusOr<SyntaxTree> Parse(absl::string_view text, Dialect dialect,
                                 const Delimiters& delimiters);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_SYNTAX_H_
