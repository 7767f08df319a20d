#include "jaco/jobs/template_functions.h"

#include <algorithm>
#include <compare>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/limits.h"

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

std::strong_ordering Compared(const Arguments& two) {
  if (two[0].kind != Value::kNumber || two[1].kind != Value::kNumber) {
    return two[0].text <=> two[1].text;
  }
  return two[0].number <=> two[1].number;
}

Value EqualsAny(const Arguments& all) {
  return Value::Bool(
      std::any_of(all.begin() + 1, all.end(),
                  [&](const Value& one) { return one.text == all[0].text; }));
}

// The result is the first argument whose truth decides, or else the last.
template <bool kDeciding>
Value FirstThatIs(const Arguments& all) {
  return *std::find_if(all.begin(), all.end() - 1, [](const Value& one) {
    return one.IsTrue() == kDeciding;
  });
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
  return place < two[0].Items().size() ? two[0].Items()[place] : Value();
}

Value Sum(const Arguments& two) {
  return Value::Number(
      static_cast<int64_t>(static_cast<uint64_t>(two[0].number) +
                           static_cast<uint64_t>(two[1].number)));
}

Value ParsedNumber(const Arguments& one) {
  int64_t number = 0;
  return Value::Number(absl::SimpleAtoi(one[0].text, &number) ? number : 0);
}

Value FromBase64(const Arguments& one) {
  std::string bytes;
  return Value::Text(absl::Base64Unescape(one[0].text, &bytes) ? bytes : "");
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
    {"ne", 2, 2, [](In in) { return Value::Bool(std::is_neq(Compared(in))); }},
    {"lt", 2, 2, [](In in) { return Value::Bool(std::is_lt(Compared(in))); }},
    {"le", 2, 2, [](In in) { return Value::Bool(std::is_lteq(Compared(in))); }},
    {"gt", 2, 2, [](In in) { return Value::Bool(std::is_gt(Compared(in))); }},
    {"ge", 2, 2, [](In in) { return Value::Bool(std::is_gteq(Compared(in))); }},
    {"not", 1, 1, [](In in) { return Value::Bool(!in[0].IsTrue()); }},
    {"and", 1, kArgumentsMax, FirstThatIs<false>},
    {"or", 1, kArgumentsMax, FirstThatIs<true>},
    {"len", 1, 1, Length},
    {"index", 2, 2, ItemAt},
    {"contains", 2, 2, Contains},
    {"add", 2, 2, Sum},
    {"parseInt", 1, 1, ParsedNumber},
    {"join", 2, 2,
     [](In in) { return Value::Text(Joined(in[1].Items(), in[0].text)); }},
    {"split", 2, 2,
     [](In in) {
       return Value::Of(Value::kList, Parts(in[1].text, in[0].text));
     }},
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
