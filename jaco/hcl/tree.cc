#include "jaco/hcl/tree.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"

namespace jaco::hcl {
namespace {

constexpr size_t kQuotedBytesMax = 80;
constexpr size_t kFileNameBytesMax = 256;

bool IsInvisible(char32_t c) {
  return c < 0x20 || (c >= 0x7f && c <= 0xa0) || (c >= 0x200b && c <= 0x200f) ||
         (c >= 0x2028 && c <= 0x202f) || (c >= 0x2060 && c <= 0x2069) ||
         c == 0xfeff;
}

// Returns a hint if `line` has a typographic quote or a no-break space. Word
// processors and web pages insert these, and they are hard to spot.
absl::string_view LookalikeIn(absl::string_view line) {
  for (const char* quote : {"\u201c", "\u201d", "\u201e", "\u2018", "\u2019"}) {
    if (absl::StrContains(line, quote)) {
      return " (the line has a typographic quote: write \" instead)";
    }
  }
  for (const char* space : {"\u00a0", "\u202f", "\u2007"}) {
    if (absl::StrContains(line, space)) {
      return " (the line has a no-break space: write a plain space instead)";
    }
  }
  return "";
}

absl::string_view LineOf(absl::string_view text, int number) {
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (--number == 0) return line;
  }
  return "";
}

absl::string_view TakeDigits(absl::string_view* text) {
  const absl::string_view digits =
      text->substr(0, text->find_first_not_of("0123456789"));
  text->remove_prefix(digits.size());
  return digits;
}

// Inserts a decimal point after `point` digits and removes needless zeros.
std::string WithPoint(std::string digits, int64_t point) {
  if (point < 1) digits.insert(0, 1 - point, '0');
  const size_t whole = std::max<int64_t>(point, 1);
  if (digits.size() < whole) digits.resize(whole, '0');
  digits.insert(whole, ".");
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.back() == '.') digits.pop_back();
  digits.erase(0, std::min(digits.find_first_not_of('0'), whole - 1));
  return digits;
}

// Returns the edit distance. Swapping two adjacent letters counts as one edit.
size_t EditsBetween(absl::string_view a, absl::string_view b) {
  const size_t width = b.size() + 1;
  std::vector<size_t> edits((a.size() + 1) * width);
  for (size_t i = 0; i <= a.size(); ++i) {
    for (size_t j = 0; j <= b.size(); ++j) {
      size_t* here = &edits[i * width + j];
      *here = i + j;
      if (i == 0 || j == 0) continue;
      *here = std::min({*(here - width) + 1, *(here - 1) + 1,
                        *(here - width - 1) + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        *here = std::min(*here, *(here - 2 * width - 2) + 1);
      }
    }
  }
  return edits.back();
}

}  // namespace

Source::Source(absl::string_view name, absl::string_view text)
    : name_(Escaped(name, kFileNameBytesMax)), text_(text) {}

std::string Source::Place(int line) const {
  return line == 0 ? name_ : absl::StrCat(name_, ":", line);
}

void Source::FailAt(absl::string_view place, int line,
                    absl::string_view message) {
  if (!ok()) return;
  tentative_ = attempting();
  status_ = MakeError(
      ErrorCode::kParseFailed,
      absl::StrCat(place, ": ", message,
                   tentative_ ? "" : LookalikeIn(LineOf(text_, line))));
}

bool Source::EndAttempt() {
  --attempts_;
  if (!tentative_) return ok();
  tentative_ = false;
  status_ = absl::OkStatus();
  return false;
}

void Source::Refuse(int line, absl::string_view message) {
  if (!ok()) return;
  Fail(line, message);
  tentative_ = false;
}

bool Source::Work(int line, size_t steps) {
  steps_ += steps;
  if (ok() && steps_ > kStepsMax) {
    status_ =
        MakeError(ErrorCode::kTooLarge,
                  absl::StrCat(Place(line), ": the expressions take more ",
                               "than ", kStepsMax, " steps"));
  }
  return ok();
}

bool Source::Spend(int line, size_t bytes) {
  if (ok() && bytes > room_) {
    status_ = MakeError(ErrorCode::kTooLarge,
                        absl::StrCat(Place(line), ": the values grow to more ",
                                     "than ", kExpandedBytesMax, " bytes"));
  }
  room_ -= std::min(room_, bytes);
  return ok();
}

bool Source::Allows(int line, int depth) {
  if (ok() && depth > kDepthMax) {
    status_ = MakeError(ErrorCode::kTooLarge,
                        absl::StrCat(Place(line), ": values are nested more ",
                                     "than ", kDepthMax, " deep"));
  }
  return ok();
}

Value Source::Copy(const Value& value, int line, int depth) {
  const int at = line == 0 ? value.line : line;
  if (!Allows(at, depth) ||
      !Spend(at, kValueBytes + value.text.size() + value.name.size())) {
    return {};
  }
  Value copy{.kind = value.kind,
             .line = at,
             .text = value.text,
             .name = value.name,
             .typing = value.typing};
  if (!value.block) copy.label = value.label;
  copy.items.reserve(value.items.size());
  for (const Value& item : value.items) {
    copy.items.push_back(Copy(item, line, depth + 1));
  }
  return copy;
}

absl::StatusOr<std::string> TextOfFile(absl::string_view name,
                                       absl::string_view bytes) {
  const absl::StatusOr<std::string> text = DecodeText(bytes);
  if (text.ok()) {
    return absl::StrReplaceAll(*text, {{"\r\n", "\n"}, {"\r", "\n"}});
  }
  Source source(name, "");
  source.Fail(0, text.status().message());
  return source.status();
}

bool IsZero(const Value& value) {
  if (value.kind == Value::kNumber) return PlainNumber(value.text) == "0";
  if (value.kind == Value::kBool) {
    return absl::EqualsIgnoreCase(value.text, "false");
  }
  return value.text.empty() && value.items.empty();
}

std::string Escaped(absl::string_view text, size_t bytes_max) {
  std::string shown;
  while (!text.empty() && shown.size() < bytes_max) {
    const absl::string_view before = text;
    const std::optional<char32_t> c = TakeUtf8(&text);
    if (!c.has_value()) {
      absl::StrAppend(&shown, "\\x", absl::Hex(static_cast<uint8_t>(text[0])));
      text.remove_prefix(1);
    } else if (IsInvisible(*c)) {
      absl::StrAppend(&shown, "\\u", absl::Hex(uint32_t{*c}, absl::kZeroPad4));
    } else {
      absl::StrAppend(&shown, before.substr(0, before.size() - text.size()));
    }
  }
  return text.empty() ? shown : shown + "...";
}

std::string Quoted(absl::string_view text) {
  return absl::StrCat("\"", Escaped(text, kQuotedBytesMax), "\"");
}

std::string Shown(const Value& value) {
  if (value.kind == Value::kNull) return "null";
  if (value.kind == Value::kText) return Quoted(value.text);
  if (value.kind == Value::kList) return "a list";
  if (value.kind == Value::kObject) return value.block ? "a block" : "a map";
  return Escaped(value.text, kQuotedBytesMax);
}

std::optional<std::string> PlainNumber(absl::string_view text) {
  const bool negative = absl::ConsumePrefix(&text, "-");
  std::string digits(TakeDigits(&text));
  const int64_t whole = static_cast<int64_t>(digits.size());
  if (absl::ConsumePrefix(&text, ".")) {
    absl::StrAppend(&digits, TakeDigits(&text));
  }
  int exponent = 0;
  if (absl::ConsumePrefix(&text, "e") || absl::ConsumePrefix(&text, "E")) {
    if (!absl::SimpleAtoi(text, &exponent)) return std::nullopt;
    text = "";
  }
  if (digits.empty() || !text.empty() || exponent > 99 || exponent < -99) {
    return std::nullopt;
  }
  const std::string plain = WithPoint(digits, whole + exponent);
  return negative && plain != "0" ? "-" + plain : plain;
}

std::string DidYouMean(absl::string_view word,
                       const std::vector<std::string>& known) {
  if (word.size() > kQuotedBytesMax) return "";
  const std::string lower = absl::AsciiStrToLower(word);
  const std::string* meant = nullptr;
  size_t least = word.size() < 5 ? 2 : word.size() < 12 ? 3 : 4;
  for (const std::string& other : known) {
    if (other.size() >= word.size() + least) continue;
    const size_t edits = EditsBetween(lower, absl::AsciiStrToLower(other));
    if (edits >= least) continue;
    least = edits;
    meant = &other;
  }
  if (meant == nullptr) return "";
  return absl::StrCat("; did you mean ", Quoted(*meant), "?");
}

}  // namespace jaco::hcl
