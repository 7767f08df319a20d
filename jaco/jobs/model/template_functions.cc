#include "jaco/jobs/model/template_functions.h"

#include <algorithm>
#include <compare>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::stencil {
namespace {

constexpr size_t kArgumentsMax = 64;

std::string Joined(const std::vector<Value>& items, absl::string_view between) {
  std::string text;
  for (size_t i = 0; i < items.size() && text.size() <= kRenderedBytesMax;
       ++i) {
    absl::StrAppend(&text, i == 0 ? "" : between, items[i].Printed());
  }
  return text;
}

std::vector<Value> Parts(absl::string_view text, absl::string_view between) {
  constexpr int kPartsMax = 100'000;
  std::vector<Value> parts;
  for (const absl::string_view part :
       absl::StrSplit(text, absl::MaxSplits(between, kPartsMax))) {
    parts.push_back(Value::Text(std::string(part)));
  }
  return parts;
}

// Returns an error value. Messages never include a value, because values may be
// secret.
Value Wrong(const char* message) {
  return {.kind = Value::kError, .text = message};
}

bool AreAlike(const Arguments& all) {
  return all[0].items == nullptr &&
         std::all_of(all.begin(), all.end(),
                     [&](const Value& one) { return one.kind == all[0].kind; });
}

constexpr char kUnlike[] =
    "the arguments must have the same type; use parseInt to convert a string "
    "to a number";

// Compares two values. The template arguments give the result for when the
// first value is less than, equal to, and greater than the second.
template <bool kLess, bool kEqual, bool kGreater>
Value Compare(const Arguments& two) {
  if (!AreAlike(two)) return Wrong(kUnlike);
  const std::strong_ordering order = two[0].kind == Value::kText
                                         ? two[0].text <=> two[1].text
                                         : two[0].number <=> two[1].number;
  return Value::Bool(std::is_lt(order)   ? kLess
                     : std::is_eq(order) ? kEqual
                                         : kGreater);
}

Value EqualsAny(const Arguments& all) {
  if (!AreAlike(all)) return Wrong(kUnlike);
  return Value::Bool(
      std::any_of(all.begin() + 1, all.end(),
                  [&](const Value& one) { return one.text == all[0].text; }));
}

// Implements `and` and `or`. The caller stops evaluating arguments at the one
// that decides the result.
Value Last(const Arguments& all) { return all.back(); }

Value Split(const Arguments& two) {
  const absl::string_view text = absl::StripAsciiWhitespace(two[1].text);
  return Value::Of(Value::kList, text.empty() ? std::vector<Value>()
                                              : Parts(text, two[0].text));
}

Value Length(const Arguments& one) {
  return Value::Number(static_cast<int64_t>(
      one[0].items == nullptr ? one[0].text.size() : one[0].Items().size()));
}

Value Contains(const Arguments& two) {
  const std::vector<Value>& items = two[1].Items();
  if (two[1].items == nullptr) {
    return Value::Bool(absl::StrContains(two[1].text, two[0].text));
  }
  return Value::Bool(
      std::any_of(items.begin(), items.end(),
                  [&](const Value& one) { return one.text == two[0].text; }));
}

Value ItemAt(const Arguments& two) {
  const auto place = static_cast<uint64_t>(two[1].number);
  if (two[1].kind == Value::kNumber && place < two[0].Items().size())
    return two[0].Items()[place];
  return Wrong("the index is not a valid position in the list");
}

Value Sum(const Arguments& two) {
  if (!AreAlike(two) || two[0].kind != Value::kNumber)
    return Wrong("the arguments must be numbers");
  return Value::Number(
      static_cast<int64_t>(static_cast<uint64_t>(two[0].number) +
                           static_cast<uint64_t>(two[1].number)));
}

Value ParsedNumber(const Arguments& one) {
  int64_t number = 0;
  if (one[0].text.empty() || absl::SimpleAtoi(one[0].text, &number))
    return Value::Number(number);
  return Wrong("the string is not a number");
}

Value FromBase64(const Arguments& one) {
  std::string bytes;
  return absl::Base64Unescape(one[0].text, &bytes)
             ? Value::Text(bytes)
             : Wrong("the string is not valid base64");
}

using In = const Arguments&;

constexpr Function kFunctions[] = {
    {"env", 1, 1},
    {"key", 1, 1},
    {"keyExists", 1, 1},
    {"keyOrDefault", 2, 2},
    {"ls", 1, 1},
    {"tree", 1, 1},
    {"service", 1, 1},
    {"nomadService", 1, 1},
    {"eq", 2, kArgumentsMax, EqualsAny},
    {"ne", 2, 2, Compare<true, false, true>},
    {"lt", 2, 2, Compare<true, false, false>},
    {"le", 2, 2, Compare<true, true, false>},
    {"gt", 2, 2, Compare<false, false, true>},
    {"ge", 2, 2, Compare<false, true, true>},
    {"not", 1, 1, [](In in) { return Value::Bool(!in[0].IsTrue()); }},
    {"and", 1, kArgumentsMax, Last},
    {"or", 1, kArgumentsMax, Last},
    {"len", 1, 1, Length},
    {"index", 2, 2, ItemAt},
    {"contains", 2, 2, Contains},
    {"add", 2, 2, Sum},
    {"parseInt", 1, 1, ParsedNumber},
    {"join", 2, 2,
     [](In in) { return Value::Text(Joined(in[1].Items(), in[0].text)); }},
    {"split", 2, 2, Split},
    {"replaceAll", 3, 3,
     [](In in) {
       return Value::Text(Joined(Parts(in[2].text, in[0].text), in[1].text));
     }},
    {"toLower", 1, 1,
     [](In in) { return Value::Text(absl::AsciiStrToLower(in[0].text)); }},
    {"toUpper", 1, 1,
     [](In in) { return Value::Text(absl::AsciiStrToUpper(in[0].text)); }},
    {"trimSpace", 1, 1,
     [](In in) {
       return Value::Text(std::string(absl::StripAsciiWhitespace(in[0].text)));
     }},
    {"base64Encode", 1, 1,
     [](In in) { return Value::Text(absl::Base64Escape(in[0].text)); }},
    {"base64Decode", 1, 1, FromBase64},
};

}  // namespace

Value Value::Number(int64_t number) {
  return {.kind = kNumber, .text = absl::StrCat(number), .number = number};
}

Value Value::Bool(bool truth) {
  return {
      .kind = kBool, .text = truth ? "true" : "false", .number = truth ? 1 : 0};
}

Value Value::Of(Kind kind, std::vector<Value> items) {
  return {
      .kind = kind,
      .items = std::make_shared<const std::vector<Value>>(std::move(items))};
}

const std::vector<Value>& Value::Items() const {
  static const auto& none = *new std::vector<Value>;
  return items == nullptr ? none : *items;
}

bool Value::IsTrue() const {
  return kind == kText ? !text.empty() : number != 0 || !Items().empty();
}

std::string Value::Printed() const {
  if (items == nullptr) return text;
  return absl::StrCat("[", Joined(*items, " "), "]");
}

const Function* FindFunction(absl::string_view name) {
  for (const Function& function : kFunctions) {
    if (function.name == name) return &function;
  }
  return nullptr;
}

}  // namespace jaco::jobs::stencil
