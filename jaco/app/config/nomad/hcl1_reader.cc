#include "jaco/app/config/nomad/hcl1_reader.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {
namespace {

// After an error, the reader skips to the end of the text, which terminates
// every loop. Its messages quote no values, because they may be secret.
class Hcl1Reader {
 public:
  explicit Hcl1Reader(hcl::Source& source)
      : source_(source), rest_(source.text()) {}

  hcl::Value WholeFile() {
    hcl::Value file = Members(0);
    if (!rest_.empty()) Fail(line_, "this \"}\" closes no block");
    return file;
  }

 private:
  bool At(absl::string_view text) const {
    return absl::StartsWith(rest_, text);
  }

  absl::string_view Advance(size_t bytes) {
    const absl::string_view taken = rest_.substr(0, bytes);
    line_ += static_cast<int>(std::ranges::count(taken, '\n'));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  bool Take(absl::string_view text) {
    return At(text) && !Advance(text.size()).empty();
  }

  void Fail(int line, absl::string_view message) {
    source_.Fail(line, message);
    rest_ = {};
  }

  bool Enter(int depth) {
    if (!source_.Allows(line_, depth)) rest_ = {};
    return source_.ok();
  }

  void SkipBlanks() {
    for (;;) {
      Advance(rest_.find_first_not_of(" \t\n"));
      if (At("#") || At("//")) {
        Advance(rest_.find('\n'));
      } else if (!At("/*")) {
        return;
      } else if (const size_t end = rest_.find("*/", 2); end != rest_.npos) {
        Advance(end + 2);
      } else {
        Fail(line_, "the comment has no \"*/\"");
      }
    }
  }

  std::string Word() {
    const auto* const end = std::ranges::find_if_not(rest_, [](char c) {
      return absl::ascii_isalnum(c) || c == '_' || c == '-' || c == '.';
    });
    return std::string(Advance(end - rest_.begin()));
  }

  hcl::Value Members(int depth) {
    hcl::Value object{.kind = hcl::Value::kObject, .line = line_};
    for (SkipBlanks(); !rest_.empty() && !At("}"); SkipBlanks()) {
      object.items.push_back(Member(depth + 1, /*is_label=*/false));
      SkipBlanks();
      Take(",");
    }
    return object;
  }

  hcl::Value Member(int depth, bool is_label) {
    if (!Enter(depth)) return {};
    const int line = line_;
    const bool quoted = At("\"");
    std::string name = quoted ? QuotedText() : Word();
    if (!quoted && !rest_.empty() && !absl::ascii_isascii(rest_[0])) {
      Fail(line, "a name with other than ASCII characters needs double quotes");
    } else if (name.empty() && !quoted) {
      Fail(line, is_label ? "expected \"=\" or \"{\" after the key"
                          : "expected a key");
    }
    SkipBlanks();
    hcl::Value value{.kind = hcl::Value::kObject};
    if (At("{") || (!is_label && Take("="))) {
      value = AnyValue(depth);
    } else if (line_ != line || rest_.empty()) {
      Fail(line, "expected \"=\" or \"{\" after the key");
    } else {
      value.items.push_back(Member(depth + 1, /*is_label=*/true));
    }
    value.name = std::move(name);
    value.line = line;
    return value;
  }

  hcl::Value AnyValue(int depth) {
    SkipBlanks();
    if (!Enter(depth)) return {};
    const int line = line_;
    if (At("\"")) return {hcl::Value::kText, line, QuotedText()};
    if (Take("<<")) return {hcl::Value::kText, line, Heredoc()};
    if (Take("[")) return List(depth);
    if (Take("{")) {
      hcl::Value object = Members(depth);
      if (!Take("}")) Fail(line, "the block has no \"}\"");
      return object;
    }
    const std::string word = Word();
    if (word == "true" || word == "false")
      return {hcl::Value::kBool, line, word};
    const auto number = hcl::PlainNumber(word);
    if (!number) Fail(line, "expected a value; strings need double quotes");
    return {hcl::Value::kNumber, line, number.value_or("")};
  }

  hcl::Value List(int depth) {
    hcl::Value list{.kind = hcl::Value::kList, .line = line_};
    for (SkipBlanks(); source_.ok() && !Take("]"); SkipBlanks()) {
      list.items.push_back(AnyValue(depth + 1));
      SkipBlanks();
      if (!Take(",") && !At("]")) Fail(line_, "expected \",\" or \"]\"");
    }
    return list;
  }

  std::string QuotedText() {
    size_t end = 1;
    while (end < rest_.size() && rest_[end] != '"' && rest_[end] != '\n')
      end += rest_[end] == '\\' ? 2 : 1;
    std::string text;
    if (end >= rest_.size() || rest_[end] != '"') {
      Fail(line_, "the string has no closing quote on its line");
    } else if (!absl::CUnescape(Advance(end + 1).substr(1, end - 1), &text)) {
      Fail(line_, "invalid escape sequence; write \\\\ for a backslash");
    }
    return text;
  }

  std::string Heredoc() {
    const int line = line_;
    const bool indented = Take("-");
    const std::string marker = Word();
    std::string text;
    while (Take("\n")) {
      const absl::string_view next = Advance(rest_.find('\n'));
      if (absl::StripAsciiWhitespace(next) == marker) return text;
      absl::StrAppend(&text,
                      indented ? absl::StripLeadingAsciiWhitespace(next) : next,
                      "\n");
    }
    Fail(line, "the heredoc has no line that ends it");
    return "";
  }

  hcl::Source& source_;
  absl::string_view rest_;
  int line_ = 1;
};

}  // namespace

hcl::Value ReadHcl1(hcl::Source& source) {
  return Hcl1Reader(source).WholeFile();
}

}  // namespace jaco::cmd
