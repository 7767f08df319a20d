// The functions of Go's text/template, and Sprig's functions for conditions.

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/hcl/go_text.h"
#include "jaco/jobs/template/format.h"
#include "jaco/jobs/template/functions.h"

namespace jaco::jobs::tmpl {
namespace {

std::partial_ordering OrderOf(Heap& heap, const Value& a, const Value& b) {
  if (a.kind != b.kind || !a.IsScalar()) {
    heap.Fail(
        "the arguments must have the same type; use parseInt to convert a "
        "string to a number");
  }
  if (a.kind == Value::kText) return a.text.compare(b.text) <=> 0;
  if (a.kind == Value::kFloat) return a.real <=> b.real;
  return a.integer <=> b.integer;
}

template <bool (*kTest)(std::partial_ordering)>
Value Compare(Heap& heap, Args args) {
  return Value::Bool(kTest(OrderOf(heap, args[0], args[1])));
}

Value EqualsAny(Heap& heap, Args args) {
  for (const Value& other : args.subspan(1)) {
    const bool has_nil =
        args[0].kind == Value::kNil || other.kind == Value::kNil;
    if (has_nil ? args[0].kind == other.kind
                : std::is_eq(OrderOf(heap, args[0], other))) {
      return Value::Bool(true);
    }
  }
  return Value::Bool(false);
}

// Implements `and` and `or`. The renderer stops evaluating arguments at the one
// that decides the result.
Value LastArgument(Heap&, Args args) { return args.back(); }

Value Not(Heap&, Args args) { return Value::Bool(!args[0].IsTrue()); }

Value Length(Heap& heap, Args args) {
  if (args[0].kind == Value::kNil)
    return heap.Fail("the argument has no value");
  return Value::Unsigned(args[0].IsScalar() ? TextOf(heap, args[0]).size()
                                            : args[0].Size());
}

Value ItemAt(Heap& heap, const Value& from, const Value& index) {
  if (from.kind == Value::kRecord)
    return ItemAt(heap, RecordAsList(heap, from), index);
  if (from.kind == Value::kMap) return from.ItemOrZero(TextOf(heap, index));
  const auto position = static_cast<size_t>(index.integer);
  if (index.kind != Value::kInteger || position >= from.Size()) {
    return heap.Fail("the index is not a valid position in the list");
  }
  if (from.list != nullptr) return (*from.list)[position];
  return Value::Integer(static_cast<unsigned char>(from.text[position]));
}

Value NestedItem(Heap& heap, Args args) {
  Value value = args[0];
  for (const Value& index : args.subspan(1)) value = ItemAt(heap, value, index);
  return value;
}

Value Slice(Heap& heap, Args args) {
  const Value& from = args[0];
  const auto size = static_cast<int64_t>(from.Size());
  const int64_t begin = args.size() > 1 ? args[1].integer : 0;
  const int64_t end = args.size() > 2 ? args[2].integer : size;
  if (begin < 0 || begin > end || end > size)
    return heap.Fail("an index is out of range");
  if (from.kind == Value::kText)
    return Value::View(from.text.substr(begin, end - begin));
  if (from.list == nullptr)
    return heap.Fail("the value is not a string or a list");
  return heap.NewList(
      List(from.list->begin() + begin, from.list->begin() + end));
}

template <bool kAsLine>
Value Print(Heap& heap, Args args) {
  std::string text;
  for (size_t i = 0; i < args.size() && heap.AllowsText(text.size()); ++i) {
    const bool spaced =
        i > 0 && (kAsLine || (args[i - 1].kind != Value::kText &&
                              args[i].kind != Value::kText));
    absl::StrAppend(&text, spaced ? " " : "", TextOf(heap, args[i]));
  }
  if (kAsLine) text += '\n';
  return heap.NewText(std::move(text));
}

std::string ForHtml(char c) {
  if (c == '"' || c == '\'') return absl::StrFormat("&#%d;", c);
  if (c == '<') return "&lt;";
  if (c == '>') return "&gt;";
  if (c == '&') return "&amp;";
  return c == '\0' ? "\ufffd" : std::string(1, c);
}

std::string ForJavaScript(char c) {
  if (absl::StrContains("\\'\"", c)) return {'\\', c};
  const auto byte = static_cast<unsigned char>(c);
  if (byte >= ' ' && !absl::StrContains("<>&=", c)) return {c};
  return absl::StrFormat("\\u%04X", byte);
}

template <std::string (*kEscape)(char)>
Value PrintEscaped(Heap& heap, Args args) {
  const absl::string_view plain = Print<false>(heap, args).text;
  std::string text;
  for (const char c : plain) text += kEscape(c);
  return heap.NewText(std::move(text));
}

Value FirstTrue(Heap&, Args args) {
  for (const Value& value : args) {
    if (value.IsTrue()) return value;
  }
  return {};
}

Value AllTrue(Heap&, Args args) {
  return Value::Bool(std::all_of(
      args.begin(), args.end(), [](const Value& one) { return one.IsTrue(); }));
}

absl::string_view GoKindOf(const Value& value) {
  if (value.kind == Value::kNil) return "invalid";
  if (value.kind == Value::kList) return "slice";
  return value.kind == Value::kMap ? "map" : TypeOf(value);
}

constexpr Function kBuiltInFunctions[] = {
    {"eq", "vvv*", EqualsAny},
    {"ne", "vv",
     [](Heap& heap, Args in) {
       return Value::Bool(!EqualsAny(heap, in).IsTrue());
     }},
    {"lt", "vv", Compare<std::is_lt>},
    {"le", "vv", Compare<std::is_lteq>},
    {"gt", "vv", Compare<std::is_gt>},
    {"ge", "vv", Compare<std::is_gteq>},
    {"not", "v", Not},
    {"and", "vv*", LastArgument},
    {"or", "vv*", LastArgument},
    {"len", "v", Length},
    {"index", "vv*", NestedItem},
    {"slice", "vi*", Slice},
    {"print", "v*", Print<false>},
    {"println", "v*", Print<true>},
    {"printf", "sv*", Printf},
    {"html", "v*", PrintEscaped<ForHtml>},
    {"js", "v*", PrintEscaped<ForJavaScript>},
    {"urlquery", "v*", PrintEscaped<hcl::QueryByte>},
    {"sprig_slice", "li*", Slice},
    {"sprig_toString", "v", Print<false>},
    {"sprig_empty", "v", Not},
    {"sprig_coalesce", "v*", FirstTrue},
    {"sprig_all", "v*", AllTrue},
    {"sprig_any", "v*",
     [](Heap& heap, Args in) {
       return Value::Bool(FirstTrue(heap, in).IsTrue());
     }},
    {"sprig_default", "vv?",
     [](Heap&, Args in) { return in.back().IsTrue() ? in.back() : in[0]; }},
    {"sprig_ternary", "vvv",
     [](Heap&, Args in) { return in[2].IsTrue() ? in[0] : in[1]; }},
    {"sprig_deepEqual", "vv",
     [](Heap& heap, Args in) {
       return Value::Bool(AreEqual(heap, in[0], in[1]));
     }},
    {"sprig_kindOf", "v",
     [](Heap&, Args in) { return Value::View(GoKindOf(in[0])); }},
    {"sprig_kindIs", "sv",
     [](Heap&, Args in) { return Value::Bool(GoKindOf(in[1]) == in[0].text); }},
};

}  // namespace

absl::Span<const Function> BuiltInFunctions() { return kBuiltInFunctions; }

}  // namespace jaco::jobs::tmpl
