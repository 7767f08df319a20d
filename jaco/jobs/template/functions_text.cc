// The template functions for strings.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/hcl/go_text.h"
#include "jaco/jobs/template/format.h"
#include "jaco/jobs/template/functions.h"
#include "jaco/jobs/template/literals.h"

namespace jaco::jobs::tmpl {
namespace {

// Splits `text`. An empty separator splits it into characters.
List PartsOf(Heap& heap, absl::string_view text, absl::string_view separator) {
  List parts;
  if (separator.empty()) {
    while (!text.empty() && heap.Step())
      parts.push_back(Value::View(hcl::TakeCodePoint(&text)));
  } else if (heap.SpendOnSearch(text, separator)) {
    for (const absl::string_view part : absl::StrSplit(text, separator)) {
      if (!heap.Step()) break;
      parts.push_back(Value::View(part));
    }
  }
  return parts;
}

// Joins the items other than nil.
Value Joined(Heap& heap, Args items, absl::string_view separator) {
  std::string text;
  absl::string_view before;
  for (const Value& item : items) {
    if (item.kind == Value::kNil || !heap.AllowsText(text.size())) continue;
    absl::StrAppend(&text, std::exchange(before, separator),
                    TextOf(heap, item));
  }
  return heap.NewText(std::move(text));
}

Value Join(Heap& heap, Args args) {
  return Joined(heap,
                args[1].list != nullptr ? Args(*args[1].list) : args.subspan(1),
                args[0].text);
}

// A variable that is to hold a list often starts as "" or false.
Value JoinList(Heap& heap, Args args) {
  if (!args[1].IsTrue()) return Value::View("");
  const Value items = RecordAsList(heap, args[1]);
  if (items.list == nullptr) return heap.Fail("argument 2 must be a list");
  return Joined(heap, *items.list, args[0].text);
}

Value SplitTrimmed(Heap& heap, Args args) {
  const absl::string_view text = absl::StripAsciiWhitespace(args[1].text);
  return heap.NewList(text.empty() ? List()
                                   : PartsOf(heap, text, args[0].text));
}

Value SplitToNumberedFields(Heap& heap, Args args) {
  const Value map = heap.NewMap();
  for (const Value& part : PartsOf(heap, args[1].text, args[0].text)) {
    heap.Put(map, heap.NewText(absl::StrCat("_", map.Size())).text, part);
  }
  return map;
}

Value SplitToMap(Heap& heap, Args args) {
  const Value map = heap.NewMap();
  const Value pairs = SplitTrimmed(heap, {args[0], args[2]});
  for (const Value& pair : *pairs.list) {
    const List parts = PartsOf(heap, pair.text, args[1].text);
    if (parts.size() < 2) continue;
    heap.Put(map, parts[0].text,
             Joined(heap, Args(parts).subspan(1), args[1].text));
  }
  return map;
}

Value ReplaceAll(Heap& heap, Args args) {
  List parts = PartsOf(heap, args[2].text, args[0].text);
  if (args[0].text.empty()) {
    parts.insert(parts.begin(), Value::View(""));
    parts.push_back(Value::View(""));
  }
  return Joined(heap, parts, args[1].text);
}

Value ToLower(Heap& heap, Args args) {
  return heap.NewText(absl::AsciiStrToLower(args[0].text));
}

Value ToUpper(Heap& heap, Args args) {
  return heap.NewText(absl::AsciiStrToUpper(args[0].text));
}

Value ToTitle(Heap& heap, Args args) {
  std::string text(args[0].text);
  bool in_word = false;
  for (char& c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (!in_word) c = absl::ascii_toupper(byte);
    in_word =
        absl::ascii_isalnum(byte) || c == '_' || !absl::ascii_isascii(byte);
  }
  return heap.NewText(std::move(text));
}

Value TrimSpace(Heap&, Args args) {
  return Value::View(absl::StripAsciiWhitespace(args[0].text));
}

Value TrimPrefix(Heap&, Args args) {
  return Value::View(absl::StripPrefix(args[1].text, args[0].text));
}

Value TrimSuffix(Heap&, Args args) {
  return Value::View(absl::StripSuffix(args[1].text, args[0].text));
}

Value TrimCharacters(Heap& heap, Args args) {
  absl::string_view rest = args[1].text;
  absl::string_view kept;
  if (!heap.SpendOnSearch(rest, args[0].text)) return {};
  while (!rest.empty()) {
    const absl::string_view character = hcl::TakeCodePoint(&rest);
    if (absl::StrContains(args[0].text, character)) continue;
    if (kept.empty()) kept = character;
    kept = absl::string_view(kept.begin(), character.end() - kept.begin());
  }
  return Value::View(kept);
}

Value WithoutSpaces(Heap& heap, Args args) {
  std::string text(args[0].text);
  std::erase_if(text, absl::ascii_isspace);
  return heap.NewText(std::move(text));
}

Value Repeated(Heap& heap, Args args) {
  if (args[0].integer < 0) return heap.Fail("the count is negative");
  std::string text;
  const int64_t count = args[1].text.empty() ? 0 : args[0].integer;
  for (int64_t i = 0; i < count && heap.AllowsText(text.size()); ++i)
    absl::StrAppend(&text, args[1].text);
  return heap.NewText(std::move(text));
}

template <bool kAlsoEmptyLines>
Value Indent(Heap& heap, Args args) {
  const Value spaces = Repeated(heap, {args[0], Value::View(" ")});
  List lines = PartsOf(heap, args[1].text, "\n");
  for (Value& line : lines) {
    if (kAlsoEmptyLines || line.IsTrue())
      line = Joined(heap, {spaces, line}, "");
  }
  return Joined(heap, lines, "\n");
}

Value Substring(Heap& heap, Args args) {
  const absl::string_view text =
      args[2].text.substr(0, static_cast<size_t>(args[1].integer));
  const auto begin = static_cast<size_t>(std::max<int64_t>(args[0].integer, 0));
  if (begin > text.size()) return heap.Fail("an index is out of range");
  return Value::View(text.substr(begin));
}

Value Truncate(Heap&, Args args) {
  const absl::string_view text = args[1].text;
  const auto size = static_cast<int64_t>(text.size());
  const int64_t count = args[0].integer;
  return Value::View(count >= 0
                         ? text.substr(0, count)
                         : text.substr(std::max<int64_t>(size + count, 0)));
}

template <char kQuote>
Value QuoteEach(Heap& heap, Args args) {
  List quoted;
  for (const Value& value : args) {
    if (value.kind == Value::kNil) continue;
    const absl::string_view text = TextOf(heap, value);
    quoted.push_back(heap.NewText(
        kQuote == '"' ? Quote(text) : absl::StrCat("'", text, "'")));
  }
  return Joined(heap, quoted, " ");
}

constexpr Function kTextFunctions[] = {
    {"join", "sv", JoinList},
    {"split", "ss", SplitTrimmed},
    {"splitToMap", "sss", SplitToMap},
    {"replaceAll", "sss", ReplaceAll},
    {"toLower", "s", ToLower},
    {"toUpper", "s", ToUpper},
    {"toTitle", "s", ToTitle},
    {"trim", "ss", TrimCharacters},
    {"trimSpace", "s", TrimSpace},
    {"trimPrefix", "ss", TrimPrefix},
    {"trimSuffix", "ss", TrimSuffix},
    {"indent", "is", Indent<false>},
    {"sprig_join", "sv", Join},
    {"sprig_cat", "v*",
     [](Heap& heap, Args in) { return Joined(heap, in, " "); }},
    {"sprig_split", "ss", SplitToNumberedFields},
    {"sprig_splitList", "ss",
     [](Heap& heap, Args in) {
       return heap.NewList(PartsOf(heap, in[1].text, in[0].text));
     }},
    {"sprig_replace", "sss", ReplaceAll},
    {"sprig_lower", "s", ToLower},
    {"sprig_upper", "s", ToUpper},
    {"sprig_title", "s", ToTitle},
    {"sprig_trim", "s", TrimSpace},
    {"sprig_trimAll", "ss", TrimCharacters},
    {"sprig_trimPrefix", "ss", TrimPrefix},
    {"sprig_trimSuffix", "ss", TrimSuffix},
    {"sprig_nospace", "s", WithoutSpaces},
    {"sprig_repeat", "is", Repeated},
    {"sprig_indent", "is", Indent<true>},
    {"sprig_nindent", "is",
     [](Heap& heap, Args in) {
       return heap.NewText(absl::StrCat("\n", Indent<true>(heap, in).text));
     }},
    {"sprig_substr", "iis", Substring},
    {"sprig_trunc", "is", Truncate},
    {"sprig_quote", "v*", QuoteEach<'"'>},
    {"sprig_squote", "v*", QuoteEach<'\''>},
    {"sprig_hasPrefix", "ss",
     [](Heap&, Args in) {
       return Value::Bool(absl::StartsWith(in[1].text, in[0].text));
     }},
    {"sprig_hasSuffix", "ss",
     [](Heap&, Args in) {
       return Value::Bool(absl::EndsWith(in[1].text, in[0].text));
     }},
};

}  // namespace

absl::Span<const Function> TextFunctions() { return kTextFunctions; }

}  // namespace jaco::jobs::tmpl
