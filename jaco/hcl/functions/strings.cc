#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/characters.h"
#include "jaco/hcl/functions/function.h"
#include "jaco/hcl/go_text.h"
#include "re2/re2.h"

namespace jaco::hcl {
namespace {

constexpr absl::string_view kWhiteSpace =
    " \t\n\v\f\r\u0085\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005"
    "\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000";
constexpr int64_t kPatternMemoryMax = 1 << 20;
// The number of compared bytes that count as one step of a search.
constexpr size_t kSearchBytesPerStep = 4096;

bool ChargeSearch(const Call& call, absl::string_view text,
                  absl::string_view wanted) {
  return call.Work(text.size() * wanted.size() / kSearchBytesPerStep);
}

Value Chomp(Call& call) {
  const std::string& text = call.Text(0);
  return TextValue(text.substr(0, text.find_last_not_of("\r\n") + 1));
}

Value Replaced(const Call& call, absl::string_view text, absl::string_view from,
               absl::string_view to) {
  if (!ChargeSearch(call, text, from)) return {};
  std::string result;
  for (size_t at = text.find(from); at != text.npos && call.Spend(to.size());
       at = text.find(from)) {
    absl::StrAppend(&result, text.substr(0, at), to);
    text.remove_prefix(at + from.size());
    if (text.empty()) break;
    if (from.empty()) absl::StrAppend(&result, TakeCodePoint(&text));
  }
  return TextValue(absl::StrCat(result, text));
}

Value Replace(Call& call) {
  return Replaced(call, call.Text(0), call.Text(1), call.Text(2));
}

Value Indent(Call& call) {
  const int64_t width = call.Integer(0);
  if (width < 0) return call.Fail("the width ", width, " is negative");
  if (!call.Spend(width)) return {};
  return Replaced(call, call.Text(1), "\n", "\n" + std::string(width, ' '));
}

Value Join(Call& call) {
  Value text = TextValue("");
  std::string separator;
  for (size_t i = 1; i < call.arguments.size(); ++i) {
    for (Value& item : call.arguments[i].items) {
      if (!call.Spend(separator.size())) return {};
      absl::StrAppend(&text.text, separator,
                      As(call.source, Value::kText, std::move(item)).text);
      separator = As(call.source, Value::kText, call.arguments[0]).text;
    }
  }
  return text;
}

Value Split(Call& call) {
  const std::string& separator = call.Text(0);
  absl::string_view text = call.Text(1);
  if (!ChargeSearch(call, text, separator)) return {};
  Value list = EmptyList(Value::kUniform);
  if (separator.empty()) {
    while (!text.empty() && call.Spend(kValueBytes)) {
      list.items.push_back(TextValue(TakeCodePoint(&text)));
    }
    return list;
  }
  for (const absl::string_view part : absl::StrSplit(text, separator)) {
    if (!call.Spend(kValueBytes)) break;
    list.items.push_back(TextValue(part));
  }
  return list;
}

bool SeparatesWords(absl::string_view character) {
  if (character.size() > 1) return absl::StrContains(kWhiteSpace, character);
  return !absl::ascii_isalnum(character[0]) && character != "_";
}

Value ChangeCase(Call& call) {
  Value result = TextValue("");
  bool changes = true;
  for (absl::string_view rest = call.Text(0); !rest.empty();) {
    const absl::string_view character = TakeCodePoint(&rest);
    const std::optional<std::string> changed =
        changes ? InCase(character, call.name != "lower")
                : std::string(character);
    if (!changed.has_value()) {
      return call.Refuse(
          absl::StrCat("the letter ", Quoted(character), " is not supported"));
    }
    result.text += *changed;
    if (call.name == "title") changes = SeparatesWords(character);
  }
  return result;
}

Value Strlen(Call& call) { return CountValue(CountGraphemes(call.Text(0))); }

Value Strrev(Call& call) {
  Value result = call.arguments[0];
  for (absl::string_view rest = call.Text(0); !rest.empty();) {
    const absl::string_view grapheme = TakeGrapheme(&rest);
    grapheme.copy(&result.text[rest.size()], grapheme.size());
  }
  return result;
}

Value Substr(Call& call) {
  absl::string_view text = call.Text(0);
  int64_t offset = call.Integer(1);
  const int64_t length = call.Integer(2);
  // In Nomad, a length of 0 after a negative offset also means the rest.
  const bool to_end = length < 0 || (length == 0 && offset < 0);
  if (offset < 0) offset += static_cast<int64_t>(CountGraphemes(text));
  if (offset > 0) text.remove_prefix(FirstGraphemes(text, offset).size());
  return TextValue(to_end ? text : FirstGraphemes(text, length));
}

Value Trimmed(const Call& call, absl::string_view characters) {
  const absl::string_view text = call.Text(0);
  if (!call.Work(text.size() * characters.size() / 256)) return {};
  size_t begin = text.size();
  size_t size = 0;
  for (absl::string_view rest = text; !rest.empty();) {
    const size_t at = text.size() - rest.size();
    if (absl::StrContains(characters, TakeCodePoint(&rest))) continue;
    begin = std::min(begin, at);
    size = text.size() - rest.size() - begin;
  }
  return TextValue(text.substr(begin, size));
}

Value Trim(Call& call) { return Trimmed(call, call.Text(1)); }

Value Trimspace(Call& call) { return Trimmed(call, kWhiteSpace); }

Value Trimprefix(Call& call) {
  return TextValue(absl::StripPrefix(call.Text(0), call.Text(1)));
}

Value Trimsuffix(Call& call) {
  return TextValue(absl::StripSuffix(call.Text(0), call.Text(1)));
}

// Appends the replacement, in which $1, $name and ${name} stand for groups.
void AppendReplacement(const Call& call, const RE2& pattern,
                       const std::vector<re2::StringPiece>& groups,
                       std::string& result) {
  const auto group = [&](absl::string_view name) -> absl::string_view {
    size_t index = 0;
    if (!absl::SimpleAtoi(name, &index)) {
      const auto& named = pattern.NamedCapturingGroups();
      const auto found = named.find(std::string(name));
      index = found == named.end() ? groups.size() : found->second;
    }
    if (index >= groups.size()) return "";
    return {groups[index].data(), groups[index].size()};
  };
  call.Work(call.Text(2).size());
  for (absl::string_view rest = call.Text(2);
       !rest.empty() && call.source.ok();) {
    const absl::string_view part = TakeReplacement(&rest, group);
    if (call.Spend(part.size())) absl::StrAppend(&result, part);
  }
}

Value RegexReplace(Call& call) {
  const size_t steps = PatternSteps(call.Text(1));
  if (steps > kPatternStepsMax) return call.Refuse("the pattern is too large");
  if (!call.Work(steps)) return {};
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kPatternMemoryMax);
  const RE2 pattern(call.Text(1), options);
  if (pattern.error_code() == RE2::ErrorPatternTooLarge) {
    return call.Refuse("the pattern is too large");
  }
  if (!pattern.ok()) return call.Fail("bad pattern: ", Quoted(pattern.error()));
  const std::string& text = call.Text(0);
  const int count = 1 + pattern.NumberOfCapturingGroups();
  std::vector<re2::StringPiece> groups(count);
  const size_t cost = groups.size() * pattern.ProgramSize();
  call.Work(cost);
  std::string result;
  size_t copied = 0;
  // Each search may read the whole rest of the text.
  for (size_t at = 0; call.Work(1 + cost * (text.size() - at) / 512) &&
                      pattern.Match(text, at, text.size(), RE2::UNANCHORED,
                                    groups.data(), count);) {
    const size_t begin = groups[0].data() - text.data();
    const size_t end = begin + groups[0].size();
    result.append(text, copied, begin - copied);
    // An empty match directly after another match does not count.
    if (end > copied || at == 0) {
      AppendReplacement(call, pattern, groups, result);
    }
    copied = end;
    absl::string_view rest = absl::string_view(text).substr(end);
    if (rest.empty()) break;
    at = end + (begin == end ? TakeCodePoint(&rest).size() : 0);
  }
  return TextValue(result.append(text, copied));
}

}  // namespace

absl::Span<const Function> StringFunctions() {
  static constexpr Function kFunctions[] = {
      {"chomp", "s", Chomp},
      {"indent", "is", Indent},
      {"join", "all*", Join},
      {"lower", "s", ChangeCase},
      {"regex_replace", "sss", RegexReplace},
      {"replace", "sss", Replace},
      {"reverse", "s", Strrev},
      {"split", "ss", Split},
      {"strlen", "s", Strlen},
      {"strrev", "s", Strrev},
      {"substr", "sii", Substr},
      {"title", "s", ChangeCase},
      {"trim", "ss", Trim},
      {"trimprefix", "ss", Trimprefix},
      {"trimspace", "s", Trimspace},
      {"trimsuffix", "ss", Trimsuffix},
      {"upper", "s", ChangeCase},
  };
  return kFunctions;
}

}  // namespace jaco::hcl
