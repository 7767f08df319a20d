#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/hcl/syntax/parser.h"

namespace jaco::hcl {

Syntax Parser::QuotedText(int depth) {
  Syntax text{.kind = Syntax::kTemplate, .line = line_};
  Advance(1);
  while (source_.ok() && !Take("\"")) {
    if (rest_.empty() || At("\n")) {
      Fail(line_, "the string has no closing quote on its line");
    } else if (At("\\")) {
      Literal(text, Escape());
    } else {
      Piece(text, /*heredoc=*/false, depth);
    }
  }
  return Finish(std::move(text), depth);
}

std::string Parser::Escape() {
  const size_t size = Peek(1) == 'u' ? 6 : Peek(1) == 'U' ? 10 : 2;
  const absl::string_view escape = rest_.substr(0, size);
  std::string character;
  if (!absl::StrContains("nrt\"\\uU", Peek(1)) ||
      !absl::CUnescape(escape, &character)) {
    Fail(line_, Quoted(escape),
         " is not a valid escape sequence; write \\\\ for a backslash");
  }
  Advance(size);
  return character;
}

Syntax Parser::Heredoc(int depth) {
  Syntax text{.kind = Syntax::kTemplate, .line = line_};
  Advance(2);
  const bool flush = Take("-");
  const std::string marker = Name();
  Advance(IndentOf(rest_));
  if (!Take("\n")) Unexpected("a new line after the heredoc's name");
  const size_t behind = BytesFromMarker(marker, text.line);
  // The indexes of the parts that start a non-blank line.
  std::vector<size_t> lines;
  for (bool line_begins = true; rest_.size() > behind;) {
    if (flush && line_begins && Peek(IndentOf(rest_)) != '\n') {
      if (!Enter(depth)) break;
      lines.push_back(text.parts.size());
      text.parts.push_back({.kind = Syntax::kText, .line = line_});
    }
    line_begins = At("\n") && !stripping_;
    Piece(text, /*heredoc=*/true, depth);
    if (At("${~") || At("%{~")) line_begins = false;
  }
  if (rest_.size() < behind) Fail(text.line, "a \"${\" has no \"}\"");
  Advance(rest_.find('\n'));
  Unindent(text, lines);
  return Finish(std::move(text), depth);
}

size_t Parser::BytesFromMarker(absl::string_view marker, int from) {
  size_t size = rest_.size();
  for (const absl::string_view line : absl::StrSplit(rest_, '\n')) {
    if (absl::StripAsciiWhitespace(line) == marker) return size;
    size -= line.size() + 1;
  }
  Fail(from, "the heredoc has no line ", Quoted(marker), " that ends it");
  return 0;
}

void Parser::Unindent(Syntax& text, const std::vector<size_t>& lines) {
  size_t indent = SIZE_MAX;
  for (const size_t i : lines) {
    indent = std::min(indent, IndentOf(text.parts[i].text));
  }
  for (const size_t i : lines) text.parts[i].text.erase(0, indent);
}

void Parser::Piece(Syntax& text, bool heredoc, int depth) {
  if (At("$${") || At("%%{")) return Literal(text, Advance(3).substr(1));
  if (!At("${") && !At("%{")) {
    const bool line_ends = At("\n");
    Literal(text, Advance(1));
    if (line_ends) stripping_ = false;
    return;
  }
  if (Peek(2) == '~') StripEnd(text, heredoc);
  stripping_ = false;
  text.parts.push_back(At("$") ? Interpolation(depth) : Directive(depth));
}

void Parser::Literal(Syntax& text, absl::string_view characters) {
  if (stripping_) characters = absl::StripLeadingAsciiWhitespace(characters);
  if (!characters.empty()) stripping_ = false;
  Append(text, characters);
}

void Parser::Append(Syntax& text, absl::string_view characters) {
  if (text.parts.empty() || text.parts.back().kind != Syntax::kText) {
    text.parts.push_back({.kind = Syntax::kText, .line = text.line});
  }
  text.parts.back().text.append(characters.data(), characters.size());
}

void Parser::StripEnd(Syntax& text, bool heredoc) {
  if (text.parts.empty() || text.parts.back().kind != Syntax::kText) return;
  std::string& last = text.parts.back().text;
  while (!last.empty() && absl::ascii_isspace(last.back())) {
    last.pop_back();
    if (heredoc && absl::EndsWith(last, "\n")) break;
  }
}

void Parser::CloseMarker() {
  SkipLines();
  stripping_ = Take("~");
  Expect("}");
}

Syntax Parser::Interpolation(int depth) {
  const absl::string_view start = rest_;
  Advance(2);
  const bool strips = Take("~");
  ++interpolations_;
  Syntax value = Inner(depth);
  CloseMarker();
  --interpolations_;
  if (value.kind == Syntax::kReference && !strips && !stripping_) {
    value.label = std::string(start.substr(0, start.size() - rest_.size()));
  }
  // The wrapper keeps "${"a"}" from being merged with the surrounding text.
  return Wrapped(Syntax::kTemplate, std::move(value));
}

Syntax Parser::Directive(int depth) {
  if (!Enter(depth)) return {};
  Advance(Peek(2) == '~' ? 3 : 2);
  SkipLines();
  const std::string word(Advance(NameSize()));
  Syntax directive{.kind = Syntax::kDirective, .line = line_, .text = word};
  if (word == "if") {
    directive.parts.push_back(Inner(depth));
  } else if (word == "for") {
    directive.parts.push_back(ForHead(depth));
  } else if (word != "else" && word != "endif" && word != "endfor") {
    Fail(line_, "unknown directive ", Quoted(word),
         "; a plain \"%{\" is written \"%%{\"");
  }
  CloseMarker();
  return directive;
}

Syntax Parser::Finish(Syntax text, int depth) {
  stripping_ = false;
  if (text.parts.size() == 1 && text.parts[0].kind != Syntax::kDirective) {
    return std::move(text.parts[0]);
  }
  if (text.parts.empty()) return {.kind = Syntax::kText, .line = text.line};
  absl::Span<Syntax> rest(text.parts);
  Syntax whole = Section(rest, text.line, depth);
  if (!rest.empty()) Fail(rest[0].line, "unexpected %{", rest[0].text, "}");
  return whole;
}

Syntax Parser::Section(absl::Span<Syntax>& rest, int line, int depth) {
  Syntax section{.kind = Syntax::kTemplate, .line = line};
  while (!rest.empty() && source_.ok()) {
    Syntax& part = rest[0];
    const bool directive = part.kind == Syntax::kDirective;
    if (directive && part.parts.empty()) break;
    rest.remove_prefix(1);
    if (directive) Nest(part, rest, depth + 1);
    section.parts.push_back(std::move(part));
  }
  // A template of only one part would keep the type of that part.
  if (section.parts.size() == 1) Append(section, "");
  return section;
}

void Parser::Nest(Syntax& directive, absl::Span<Syntax>& rest, int depth) {
  if (!Enter(depth)) return;
  const auto take = [&rest](absl::string_view word) {
    if (rest.empty() || rest[0].text != word) return false;
    rest.remove_prefix(1);
    return true;
  };
  const int line = directive.line;
  if (directive.text == "for") {
    directive.kind = Syntax::kRepetition;
    directive.parts[0].parts.push_back(Section(rest, line, depth));
  } else {
    directive.kind = Syntax::kCondition;
    directive.parts.push_back(Section(rest, line, depth));
    directive.parts.push_back(
        take("else") ? Section(rest, line, depth)
                     : Syntax{.kind = Syntax::kText, .line = line});
  }
  if (take("end" + directive.text)) return;
  Fail(line, "%{", directive.text, "} has no %{end", directive.text, "}");
}

}  // namespace jaco::hcl
