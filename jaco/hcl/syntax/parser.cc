#include "jaco/hcl/syntax/parser.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/unicode.h"

namespace jaco::hcl {
namespace {

constexpr absl::string_view kShellHint =
    "; a \"${\" that is meant for a shell is written \"$${\"";

}  // namespace

Syntax Parser::WholeBody() {
  Syntax body{.kind = Syntax::kBlock, .line = 1};
  Members(body, 0);
  if (!rest_.empty()) Unexpected("a name");
  return body;
}

Syntax Parser::WholeHcl1Body() {
  hcl1_ = true;
  return WholeBody();
}

Syntax Parser::WholeValue() {
  SkipLines();
  Syntax value = Expression(0);
  SkipLines();
  if (!rest_.empty()) Unexpected("the end of the value");
  return value;
}

absl::string_view Parser::Advance(size_t bytes) {
  const absl::string_view taken = rest_.substr(0, bytes);
  line_ += static_cast<int>(std::count(taken.begin(), taken.end(), '\n'));
  rest_.remove_prefix(taken.size());
  return taken;
}

void Parser::Abort(int line, absl::string_view message) {
  source_.Fail(line, message, interpolations_ > 0 ? kShellHint : "");
  rest_.remove_prefix(rest_.size());
}

bool Parser::Enter(int depth) {
  if (source_.Allows(line_, depth) && source_.Spend(line_, kValueBytes)) {
    return true;
  }
  rest_.remove_prefix(rest_.size());
  return false;
}

void Parser::Unexpected(absl::string_view wanted) {
  if (rest_.empty() || At("\n")) {
    return Fail(line_, "expected ", wanted, ", found the end of the ",
                rest_.empty() ? "text" : "line");
  }
  absl::string_view after = rest_;
  TakeUtf8(&after);
  const size_t size = std::max(NameSize(), rest_.size() - after.size());
  Fail(line_, "expected ", wanted, ", found ",
       At("\"") ? "a quote" : Quoted(rest_.substr(0, size)));
}

void Parser::Expect(absl::string_view sign) {
  if (!Take(sign)) Unexpected(Quoted(sign));
}

void Parser::SkipSpace() {
  for (;;) {
    Advance(IndentOf(rest_));
    if (At("#") || At("//")) Advance(rest_.find('\n'));
    if (!At("/*")) return;
    const size_t end = rest_.find("*/", 2);
    if (end == rest_.npos) return Fail(line_, "the comment has no \"*/\"");
    Advance(end + 2);
  }
}

void Parser::SkipLines() {
  do {
    SkipSpace();
  } while (Take("\n"));
}

void Parser::SkipGap() {
  if (multiline_) return SkipLines();
  SkipSpace();
}

bool Parser::SkipTo(absl::string_view signs) {
  const absl::string_view rest = rest_;
  const int line = line_;
  SkipGap();
  if (!source_.ok()) return false;
  if (absl::StrContains(signs, Peek()) && !At("...")) return true;
  rest_ = rest;
  line_ = line;
  return false;
}

size_t Parser::NameSize() const {
  size_t size = 0;
  while (size == 0 ? BeginsName(Peek()) : ContinuesName(Peek(size))) ++size;
  return size;
}

std::string Parser::Name() {
  if (!BeginsName(Peek())) Unexpected("a name");
  return std::string(Advance(NameSize()));
}

Syntax Parser::NameAsText() {
  return {.kind = Syntax::kText, .line = line_, .text = Name()};
}

bool Parser::TakeWord(absl::string_view word) {
  return NameSize() == word.size() && Take(word);
}

void Parser::Members(Syntax& block, int depth) {
  for (SkipLines(); !rest_.empty() && !At("}"); SkipLines()) {
    block.parts.push_back(Member(depth));
    SkipSpace();
    if (hcl1_) {
      Take(",");
    } else if (!rest_.empty() && !At("\n") && !At("}")) {
      Unexpected("a new line");
    }
  }
}

Syntax Parser::Member(int depth) {
  if (!Enter(depth)) return {};
  Syntax member{.kind = Syntax::kAttribute,
                .line = line_,
                .text = hcl1_ ? Label(depth) : Name()};
  SkipSpace();
  if (Take("=")) {
    SkipSpace();
    member.parts.push_back(Expression(depth + 1));
    return member;
  }
  member.kind = Syntax::kBlock;
  if (At("\"") || BeginsName(Peek())) member.label = Label(depth);
  SkipSpace();
  if (hcl1_) SkipLines();
  if (!Take("{")) Unexpected(member.label ? "\"{\"" : "\"=\" or \"{\"");
  Members(member, depth + 1);
  if (!Take("}")) {
    Fail(member.line, "the block ", Quoted(member.text), " has no \"}\"");
  }
  return member;
}

std::string Parser::Label(int depth) {
  if (!At("\"")) return Name();
  const Syntax label = QuotedText(depth);
  if (label.kind != Syntax::kText) {
    Fail(label.line, "a label cannot have \"${\"");
  }
  return label.text;
}

}  // namespace jaco::hcl

namespace jaco::hcl {

Syntax ParseHclBody(Source& source) { return Parser(source).WholeBody(); }

Syntax ParseHcl1Body(Source& source) { return Parser(source).WholeHcl1Body(); }

Syntax ParseHclValue(Source& source) { return Parser(source).WholeValue(); }

}  // namespace jaco::hcl
