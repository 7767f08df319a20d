#include "jaco/compose/loader/env_file.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/base/unicode.h"
#include "jaco/compose/loader/interpolation.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

void SkipBlanks(absl::string_view& rest) {
  Take(rest, rest.find_first_not_of(" \t"));
}

// Consumes a quoted string and returns its contents, escaped for `Interpolate`.
// Returns nullopt if the quote is not closed.
std::optional<std::string> TakeQuoted(absl::string_view& rest) {
  const char quote = Take(rest, 1)[0];
  const absl::string_view escapes = quote == '"' ? "\"\\$abfnrtv" : "'\\";
  std::string text;
  while (!rest.empty()) {
    char c = Take(rest, 1)[0];
    if (c == quote) return text;
    const bool escaped =
        c == '\\' && !rest.empty() && absl::StrContains(escapes, rest[0]);
    if (escaped) {
      c = Take(rest, 1)[0];
      const size_t control = absl::string_view("abfnrtv").find(c);
      if (control != text.npos) c = "\a\b\f\n\r\t\v"[control];
      if (quote == '\'' && c == '\\') text += c;
    }
    text.append(c == '$' && (escaped || quote == '\'') ? 2 : 1, c);
  }
  return std::nullopt;
}

// Consumes a value, but not the comment that may follow it.
std::optional<std::string> TakeValue(absl::string_view& rest) {
  const absl::string_view line = rest.substr(0, rest.find('\n'));
  const absl::string_view value = absl::StripAsciiWhitespace(line);
  if (absl::StartsWith(value, "\"") || absl::StartsWith(value, "'")) {
    Take(rest, value.data() - line.data());
    return TakeQuoted(rest);
  }
  return std::string(absl::StripAsciiWhitespace(
      Take(rest, std::min({line.size(), line.find(" #"), line.find("\t#")}))));
}

// Consumes the rest of the line. Returns false if it held anything other than a
// comment.
bool TakeLineEnd(absl::string_view& rest) {
  SkipBlanks(rest);
  const absl::string_view end = Take(rest, rest.find('\n'));
  Take(rest, 1);
  return end.empty() || end[0] == '#';
}

std::string TakeEnvName(absl::string_view& rest) {
  SkipBlanks(rest);
  if (absl::ConsumePrefix(&rest, "export ") ||
      absl::ConsumePrefix(&rest, "export\t"))
    SkipBlanks(rest);
  const auto end = std::ranges::find_if_not(rest, [](char c) {
    return absl::ascii_isalnum(c) || !absl::ascii_isascii(c) ||
           absl::StrContains("_.-[]", c);
  });
  std::string name(Take(rest, end - rest.begin()));
  SkipBlanks(rest);
  return name;
}

// Collects the variables of a series of files.
class EnvFiles {
 public:
  // A reference to a variable is looked up in `outer`, then in `given`, and
  // then in the earlier lines. `document` and `outer` must outlive the object.
  EnvFiles(const Document& document, const Environment& outer,
           absl::Span<const Value> given = {})
      : document_(document), outer_(outer) {
    for (const Value& pair : given) {
      if (pair.kind != Value::kNull) given_[pair.name] = pair.text;
    }
  }

  // If `raw` is true, a value is the rest of its line, unchanged.
  void Read(const std::string& path, const Value* named_by, bool raw) {
    const LoadedFile* loaded = document_.reading().Load(path, named_by);
    if (loaded == nullptr) return;
    absl::string_view text = loaded->text;
    for (int line = loaded->start + 1; !text.empty();) {
      const char* const start = text.data();
      TakeVariable(text, line, raw);
      if (!TakeLineEnd(text)) document_.Refuse(line, "expected NAME=VALUE");
      line += static_cast<int>(std::count(start, text.data(), '\n'));
    }
  }

  const Environment& values() const { return values_; }

  // Adds the variables that the map `pairs` lacks.
  void AddTo(Value& pairs) {
    for (const Value& pair : pairs.items) values_.erase(pair.name);
    for (const auto& [name, value] : values_)
      pairs.items.push_back(MakeText(lines_[name], value, name));
  }

 private:
  bool CheckUtf8(absl::string_view text, int line) const {
    if (IsUtf8(text)) return true;
    document_.Refuse(line, "the variable is not UTF-8; save the file as UTF-8");
    return false;
  }

  void TakeVariable(absl::string_view& rest, int line, bool raw) {
    const std::string name = TakeEnvName(rest);
    if (name.empty() || !document_.reading().Spend(hcl::kValueBytes)) return;
    if (!CheckUtf8(name, line)) {
      Take(rest, rest.find('\n'));
      return;
    }
    lines_[name] = line;
    if (!absl::ConsumePrefix(&rest, "=") && !absl::ConsumePrefix(&rest, ":")) {
      if (outer_.contains(name) &&
          document_.reading().Spend(outer_.at(name).size()))
        values_[name] = outer_.at(name);
    } else if (raw) {
      const absl::string_view value = Take(rest, rest.find('\n'));
      if (CheckUtf8(value, line)) values_[name] = std::string(value);
    } else {
      const std::optional<std::string> value = TakeValue(rest);
      if (!value.has_value()) document_.Refuse(line, "the quote is not closed");
      if (value && !CheckUtf8(*value, line)) return;
      values_.insert_or_assign(name,
                               Interpolate(document_, line, value.value_or(""),
                                           {&outer_, &given_, &values_}));
    }
  }

  const Document& document_;
  const Environment& outer_;
  Environment given_;
  Environment values_;
  std::map<std::string, int> lines_;
};

void InlineFiles(const Scope& scope, const char* from, const char* to,
                 Value& service) {
  const Value files = Extract(service, from);
  if (files.items.empty()) return;
  Value& pairs = MapAt(service, to);
  EnvFiles variables(scope.document, scope.variables, pairs.items);
  for (const Value& entry : files.items) {
    const std::string path =
        entry.IsScalar() ? entry.text : TextAt(entry, "path");
    const Value key = MakeText(entry.line, "", from);
    if (TextAt(entry, "required") != "false" ||
        scope.document.reading().Exists(path))
      variables.Read(path, &key, TextAt(entry, "format") == "raw");
  }
  variables.AddTo(pairs);
}

}  // namespace

Environment LoadVariables(const Document& document,
                          std::vector<std::string> paths,
                          const std::string& directory,
                          const Environment& outer, const Value* named_by) {
  const std::string usual = PathIn(directory, ".env");
  if (paths.empty() && document.reading().Exists(usual)) paths.push_back(usual);
  EnvFiles files(document, outer);
  for (const std::string& path : paths)
    files.Read(path, named_by, /*raw=*/false);
  Environment variables = outer;
  variables.insert(files.values().begin(), files.values().end());
  return variables;
}

void InlineEnvFiles(const Scope& scope, Value& service) {
  InlineFiles(scope, "env_file", "environment", service);
  InlineFiles(scope, "label_file", "labels", service);
}

}  // namespace jaco::compose
