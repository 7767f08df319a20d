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
#include "absl/time/time.h"
#include "jaco/base/unicode.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/function.h"
#include "jaco/hcl/go_text.h"
#include "re2/re2.h"

namespace jaco::hcl {
namespace {

constexpr size_t kYamlColumns = 80;
constexpr size_t kSimpleKeyBytesMax = 128;

bool IsYamlPrintable(uint32_t c) {
  return (c >= ' ' && c < 0x7f) || (c >= 0xa0 && c <= 0xfffd && c != 0xfeff &&
                                    c != 0x2028 && c != 0x2029);
}

bool FitsLiteralBlock(absl::string_view text) {
  if (!absl::StrContains(text, '\n') || absl::StrContains(text, " \n") ||
      text.back() == ' ') {
    return false;
  }
  while (!text.empty()) {
    const uint32_t code = TakeUtf8(&text).value_or(0);
    if (code != '\n' && !IsYamlPrintable(code)) return false;
  }
  return true;
}

std::string YamlEscaped(absl::string_view character) {
  constexpr char32_t kShort[] = U"\0\a\b\t\n\v\f\r\x1b\"\\\u0085\u2028\u2029";
  absl::string_view copy = character;
  const uint32_t code = TakeUtf8(&copy).value_or(0xfffd);
  for (size_t i = 0; i + 1 < std::size(kShort); ++i) {
    if (code == kShort[i]) return {'\\', "0abtnvfre\"\\NLP"[i]};
  }
  if (IsYamlPrintable(code)) return std::string(character);
  const std::string hex =
      absl::AsciiStrToUpper(absl::StrCat(absl::Hex(code, absl::kZeroPad8)));
  if (code <= 0xff) return "\\x" + hex.substr(6);
  return code <= 0xffff ? "\\u" + hex.substr(4) : "\\U" + hex;
}

// Writes the same bytes as Nomad, whose layout differs from yaml-cpp's. A
// different layout would change the job, and thus restart its tasks.
class YamlWriter {
 public:
  explicit YamlWriter(const Call& call) : call_(call) {}

  std::string Document(const Value& value) {
    Node(value, value.items.empty() ? 2 : 0);
    NewLine(0);
    if (value.kind < Value::kText) Put("...\n");
    return std::move(text_);
  }

 private:
  void Put(absl::string_view text) {
    if (call_.Spend(text.size())) absl::StrAppend(&text_, text);
    column_ = text == "\n" ? 0 : column_ + CountCharacters(text);
  }

  void NewLine(size_t indent) {
    if (column_ > 0) Put("\n");
    Put(std::string(indent, ' '));
  }

  void Node(const Value& value, size_t indent) {
    if (value.kind == Value::kText) return Text(value.text, indent);
    if (value.items.empty()) return Put(JsonOf(value));
    for (const Value& item : value.items) {
      if (&item != value.items.data()) NewLine(indent);
      if (value.kind == Value::kObject) {
        Member(item, indent);
      } else {
        Put("- ");
        Node(item, indent + 2);
      }
    }
  }

  void Member(const Value& item, size_t indent) {
    const bool simple = item.name.size() <= kSimpleKeyBytesMax &&
                        !absl::StrContains(item.name, '\n');
    if (simple) {
      InQuotes(item.name, indent, /*folds=*/false);
    } else {
      Put("? ");
      Text(item.name, indent + 2);
      NewLine(indent);
    }
    if (!simple || item.items.empty()) {
      Put(": ");
      return Node(item, indent + 2);
    }
    Put(":");
    if (item.kind == Value::kObject) indent += 2;
    NewLine(indent);
    Node(item, indent);
  }

  void Text(absl::string_view text, size_t indent) {
    if (!FitsLiteralBlock(text)) return InQuotes(text, indent, /*folds=*/true);
    Put(text[0] == ' ' || text[0] == '\n' ? "|2" : "|");
    if (!absl::ConsumeSuffix(&text, "\n")) Put("-");
    if (text.empty() || text.back() == '\n') Put("+");
    Put("\n");
    for (const absl::string_view line : absl::StrSplit(text, '\n')) {
      if (!call_.source.ok()) return;
      if (!line.empty()) NewLine(indent);
      Put(line);
      Put("\n");
    }
  }

  void InQuotes(absl::string_view text, size_t indent, bool folds) {
    Put("\"");
    for (bool after_word = false; !text.empty() && call_.source.ok();) {
      const absl::string_view character = TakeCodePoint(&text);
      if (folds && after_word && character == " " && column_ > kYamlColumns &&
          !text.empty()) {
        NewLine(indent);
        if (text[0] == ' ') Put("\\");
      } else {
        Put(YamlEscaped(character));
      }
      after_word = character != " ";
    }
    Put("\"");
  }

  const Call& call_;
  std::string text_;
  size_t column_ = 0;
};

Value Yamlencode(Call& call) {
  return TextValue(YamlWriter(call).Document(call.arguments[0]));
}

void ResolveTimestamp(Value& value) {
  static const LazyRE2 kDate = {R"(^\d{4}-\d.*?([-+]\d\d:\d\d)?$)"};
  std::string zone;
  if (!RE2::FullMatch(value.text, *kDate, &zone)) return;
  const bool zoned = !zone.empty() || value.text.back() == 'Z';
  const std::string local = value.text.substr(
      0, value.text.size() - (zoned ? std::max<size_t>(zone.size(), 1) : 0));
  absl::Time time;
  const char* format = zoned                           ? "%Y-%m-%d%ET%H:%M:%E*S"
                       : absl::StrContains(local, ' ') ? "%Y-%m-%d %H:%M:%E*S"
                                                       : "%Y-%m-%d";
  if (!absl::ParseTime(format, local, &time, nullptr)) return;
  if (zone.empty() || absl::EndsWith(zone, "00:00")) zone = "Z";
  value.text =
      absl::FormatTime("%E4Y-%m-%d%ET%H:%M:%S", time, absl::UTCTimeZone()) +
      zone;
}

// Gives an unquoted scalar the type that it has in Nomad.
void ResolveScalar(Value& value) {
  static const LazyRE2 kHex = {"0x([[:xdigit:]]+)"};
  static const LazyRE2 kOctal = {"0o([0-7]+)"};
  const int line = value.line;
  uint64_t number = 0;
  if (const auto truth = YamlTruth(value.text)) {
    value = BoolValue(*truth);
  } else if (RE2::FullMatch(value.text, *kHex, RE2::Hex(&number)) ||
             RE2::FullMatch(value.text, *kOctal, RE2::Octal(&number))) {
    value = CountValue(number);
  } else if (auto plain = PlainNumber(absl::StripPrefix(value.text, "+"))) {
    value = NumberValue(*std::move(plain));
  } else {
    ResolveTimestamp(value);
  }
  value.line = line;
}

Value Yamldecode(Call& call) {
  return Decoded(
      call, [](Source& source) { return ReadYamlWith(source, ResolveScalar); });
}

}  // namespace

absl::Span<const Function> YamlFunctions() {
  static constexpr Function kFunctions[] = {
      {"yamldecode", "s", Yamldecode},
      {"yamlencode", "a", Yamlencode},
  };
  return kFunctions;
}

}  // namespace jaco::hcl
