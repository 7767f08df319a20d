// The implementation of hcl_syntax.h.

#ifndef JACO_HCL_SYNTAX_PARSER_H_
#define JACO_HCL_SYNTAX_PARSER_H_

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/hcl/hcl_syntax.h"
#include "jaco/hcl/tree.h"

namespace jaco::hcl {

// A recursive descent parser that works directly on characters. After an error
// it skips to the end of the text, which terminates every loop.
class Parser {
 public:
  explicit Parser(Source& source) : source_(source), rest_(source.text()) {}

  Syntax WholeBody();
  Syntax WholeHcl1Body();
  Syntax WholeValue();

 private:
  static bool BeginsName(char c) { return absl::ascii_isalpha(c) || c == '_'; }
  static bool ContinuesName(char c) {
    return absl::ascii_isalnum(c) || c == '_' || c == '-';
  }

  static size_t IndentOf(absl::string_view line) {
    return std::min(line.find_first_not_of(" \t"), line.size());
  }

  char Peek(size_t ahead = 0) const {
    return ahead < rest_.size() ? rest_[ahead] : '\0';
  }

  bool At(absl::string_view text) const {
    return absl::StartsWith(rest_, text);
  }

  bool Take(absl::string_view text) {
    if (!At(text)) return false;
    Advance(text.size());
    return true;
  }

  template <typename... Words>
  void Fail(int line, const Words&... words) {
    Abort(line, absl::StrCat(words...));
  }

  // Tokens and blocks, in parser.cc.

  absl::string_view Advance(size_t bytes);
  void Abort(int line, absl::string_view message);
  bool Enter(int depth);
  void Unexpected(absl::string_view wanted);
  void Expect(absl::string_view sign);
  void SkipSpace();
  void SkipLines();
  // Skips what may separate the tokens of an expression.
  void SkipGap();
  // Skips a gap only if one of the characters in `signs` follows it.
  bool SkipTo(absl::string_view signs);
  size_t NameSize() const;
  std::string Name();
  Syntax NameAsText();
  bool TakeWord(absl::string_view word);
  void Members(Syntax& block, int depth);
  Syntax Member(int depth);
  std::string Label(int depth);

  // Expressions, in expressions.cc.

  static Syntax Wrapped(Syntax::Kind kind, Syntax part);
  Syntax Expression(int depth);
  // Parses the operators after `first` that have at least this precedence. They
  // form a flat list, so a long sum is not nested deeply.
  Syntax Operations(Syntax first, int precedence, int depth);
  Syntax Operand(int depth);
  Syntax Primary(int depth);
  // Parses an expression within brackets, where it may span lines.
  Syntax Inner(int depth);
  Syntax Enclosed(absl::string_view end, int depth);
  Syntax Number();
  bool AtFor() const;
  // Parses "k, v in c". Returns a kFor without its result.
  Syntax ForHead(int depth);
  Syntax For(absl::string_view end, int depth);
  void Items(Syntax& list, absl::string_view end, int depth);
  Syntax Object(int depth);
  // Parses a key, in which a name that stands alone is a string.
  Syntax ObjectKey(int depth);
  // Parses a keyword, a function call or a reference.
  Syntax Named(int depth);
  // Appends the keys and splats that begin with a character in `signs`.
  void Steps(Syntax& value, absl::string_view signs, int depth);
  Syntax Step(int depth);

  // Strings and heredocs, in templates.cc.

  Syntax QuotedText(int depth);
  std::string Escape();
  Syntax Heredoc(int depth);
  // Returns the number of bytes from the heredoc's closing line to the end of
  // the text.
  size_t BytesFromMarker(absl::string_view marker, int from);
  static void Unindent(Syntax& text, const std::vector<size_t>& lines);
  // Parses one character, escape sequence, interpolation or directive.
  void Piece(Syntax& text, bool heredoc, int depth);
  void Literal(Syntax& text, absl::string_view characters);
  static void Append(Syntax& text, absl::string_view characters);
  // Removes the white space before a "~". In a heredoc, HCL strips only one
  // line.
  static void StripEnd(Syntax& text, bool heredoc);
  void CloseMarker();
  Syntax Interpolation(int depth);
  Syntax Directive(int depth);
  // Turns the flat parts of a template into a tree.
  Syntax Finish(Syntax text, int depth);
  // Takes the parts up to an unmatched else, endif or endfor.
  Syntax Section(absl::Span<Syntax>& rest, int line, int depth);
  // Moves the sections of an if or for directive into the directive.
  void Nest(Syntax& directive, absl::Span<Syntax>& rest, int depth);

  Source& source_;
  absl::string_view rest_;
  int line_ = 1;
  int interpolations_ = 0;  // The number of open "${".
  bool hcl1_ = false;       // Whether members may have the layout of HCL 1.
  bool multiline_ = false;  // Whether an expression continues after "\n".
  bool stripping_ = false;  // Whether only white space has followed a "~}".
};

}  // namespace jaco::hcl

#endif  // JACO_HCL_SYNTAX_PARSER_H_
