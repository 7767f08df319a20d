#include "jaco/jobs/template/format.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/hcl/go_text.h"
#include "jaco/jobs/template/literals.h"

namespace jaco::jobs::tmpl {
namespace {

// One directive of a format, such as %-8.3f.
struct Directive {
  bool Has(char flag) const { return absl::StrContains(flags, flag); }
  bool Is(absl::string_view verbs) const {
    return absl::StrContains(verbs, verb);
  }

  char verb = 'v';
  std::string flags = {};
  size_t width = 0;
  int precision = -1;
};

// Pads to the directive's width. Zeros go between `sign` and `text`.
std::string Padded(const Directive& how, absl::string_view text,
                   absl::string_view sign = "") {
  size_t length = sign.size();
  for (absl::string_view rest = text; !rest.empty() && length < how.width;
       ++length)
    hcl::TakeCodePoint(&rest);
  const size_t missing = how.width - std::min(length, how.width);
  if (how.Has('-')) return absl::StrCat(sign, text, std::string(missing, ' '));
  if (how.Has('0')) return absl::StrCat(sign, std::string(missing, '0'), text);
  return absl::StrCat(std::string(missing, ' '), sign, text);
}

absl::string_view SignFor(const Directive& how, bool negative) {
  if (negative) return "-";
  if (how.Has('+') && how.verb != 'v') return "+";
  return how.Has(' ') ? " " : "";
}

std::string FormatInteger(Directive how, int64_t number) {
  if (how.verb == 'c') return Padded(how, CharacterOf(number));
  if (how.verb == 'q')
    return Padded(how, Quote(CharacterOf(number), '\'', how.Has('+')));
  if (how.verb == 'U') return Padded(how, absl::StrFormat("U+%04X", number));
  const int base = how.Is("xX") ? 16 : how.Is("oO") ? 8 : how.Is("b") ? 2 : 10;
  const auto bits = static_cast<uint64_t>(number);
  char buffer[64];
  std::string digits(buffer, std::to_chars(buffer, buffer + sizeof(buffer),
                                           number < 0 ? -bits : bits, base)
                                 .ptr);
  if (how.verb == 'X') absl::AsciiStrToUpper(&digits);
  if (how.precision >= 0) {
    digits = Padded({.flags = "0", .width = static_cast<size_t>(how.precision)},
                    digits);
    std::erase(how.flags, '0');
  }
  std::string prefix = how.verb == 'O' ? "0o" : "";
  if (how.Has('#') && how.Is("xXb")) prefix = {'0', how.verb};
  if (how.Has('#') && how.verb == 'o' && digits[0] != '0') prefix = "0";
  if (how.Has('0') && !how.Has('-')) how.width += prefix.size();
  return Padded(how, digits, absl::StrCat(SignFor(how, number < 0), prefix));
}

std::string FormatFloat(const Directive& how, double number) {
  if (!std::isfinite(number)) return Padded(how, FloatText(number));
  const double size = std::fabs(number);
  const int precision = how.precision < 0 ? 6 : how.precision;
  std::string digits;
  if (how.Is("fF")) {
    digits = absl::StrFormat("%.*f", precision, size);
  } else if (how.Is("eE")) {
    digits = absl::StrFormat("%.*e", precision, size);
  } else {
    digits = how.precision < 0 ? FloatText(size)
                               : absl::StrFormat("%.*g", precision, size);
  }
  if (how.Is("EG")) absl::AsciiStrToUpper(&digits);
  return Padded(how, digits, SignFor(how, std::signbit(number)));
}

std::string FormatHex(const Directive& how, absl::string_view text) {
  std::string hex;
  for (size_t i = 0; i < text.size(); ++i) {
    if (i > 0 && how.Has(' ')) hex += ' ';
    if (how.Has('#') && (i == 0 || how.Has(' '))) hex += "0x";
    hex += absl::BytesToHexString(text.substr(i, 1));
  }
  return Padded(how, how.verb == 'X' ? absl::AsciiStrToUpper(hex) : hex);
}

std::string FormatText(const Directive& how, absl::string_view text) {
  if (how.Is("xX"))
    return FormatHex(how,
                     how.precision < 0 ? text : text.substr(0, how.precision));
  if (how.precision >= 0) {
    absl::string_view rest = text;
    for (int i = 0; i < how.precision && !rest.empty(); ++i)
      hcl::TakeCodePoint(&rest);
    text.remove_suffix(rest.size());
  }
  if (how.verb == 'q' && how.Has('#') &&
      text.find_first_of("`\r\n") == text.npos) {
    return Padded(how, absl::StrCat("`", text, "`"));
  }
  if (how.verb == 'q' || (how.verb == 'v' && how.Has('#')))
    return Padded(how, Quote(text, '"', how.Has('+')));
  return Padded(how, text);
}

std::string FormatScalar(const Directive& how, const Value& value) {
  const Value::Kind kind = value.kind;
  if (kind == Value::kText && how.Is("vsqxX"))
    return FormatText(how, value.text);
  if (kind == Value::kInteger && how.Is("vdbcoOqxXU"))
    return FormatInteger(how, value.integer);
  if (kind == Value::kFloat && how.Is("veEfFgG"))
    return FormatFloat(how, value.real);
  if (kind == Value::kBool && how.Is("vt"))
    return Padded(how, value.IsTrue() ? "true" : "false");
  if (how.verb == 'v') return Padded(how, "<nil>");
  const std::string start = {'%', '!', how.verb, '('};
  if (kind == Value::kNil) return start + "<nil>)";
  return absl::StrCat(start, TypeOf(value), "=", FormatScalar({}, value), ")");
}

void AppendFormatted(Heap& heap, const Directive& how, const Value& value,
                     std::string& out, int depth = 0) {
  if (!heap.Enter(depth, out.size())) return;
  const char* separator = "";
  if (how.verb == 'T') {
    out += Padded(how, TypeOf(value));
  } else if (value.kind == Value::kRecord) {
    AppendFormatted(heap, how, RecordAsList(heap, value), out, depth);
  } else if (value.list != nullptr) {
    out += '[';
    for (const Value& item : *value.list) {
      out += std::exchange(separator, " ");
      AppendFormatted(heap, how, item, out, depth + 1);
    }
    out += ']';
  } else if (value.map != nullptr) {
    out += "map[";
    for (const auto& [name, field] : *value.map) {
      if (!heap.ok()) return;
      absl::StrAppend(&out, std::exchange(separator, " "),
                      FormatScalar(how, Value::View(name)), ":");
      AppendFormatted(heap, how, field, out, depth + 1);
    }
    out += ']';
  } else {
    out += FormatScalar(how, value);
  }
}

// As in Go, a mistake in the format is reported in the output.
class FormatReader {
 public:
  FormatReader(Heap& heap, Args args)
      : heap_(heap), rest_(args[0].text), args_(args.subspan(1)) {}

  Value Run() && {
    while (heap_.Step()) {
      absl::StrAppend(&out_, Take(rest_.find('%')));
      if (Take(1).empty()) break;
      Write(ReadDirective());
    }
    if (!has_index_ && next_ < args_.size()) WriteUnused();
    return heap_.NewText(std::move(out_));
  }

 private:
  absl::string_view Take(size_t bytes) {
    const absl::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  void ReadIndex() {
    if (!absl::ConsumePrefix(&rest_, "[")) return;
    has_index_ = true;
    if (!absl::SimpleAtoi(Take(rest_.find(']')), &next_)) next_ = 0;
    next_ = next_ == 0 ? args_.size() : next_ - 1;
    Take(1);
  }

  int ReadWidth() {
    constexpr int64_t kWidthMax = 1'000'000;
    ReadIndex();
    int64_t width = 0;
    if (absl::ConsumePrefix(&rest_, "*")) {
      if (next_ < args_.size()) width = args_[next_++].integer;
    } else if (!absl::SimpleAtoi(Take(rest_.find_first_not_of("0123456789")),
                                 &width)) {
      return 0;
    }
    return static_cast<int>(std::clamp(width, -kWidthMax, kWidthMax));
  }

  Directive ReadDirective() {
    Directive how;
    for (const char flag : Take(rest_.find_first_not_of("+-# 0"))) {
      if (!how.Has(flag)) how.flags += flag;
    }
    const int width = ReadWidth();
    if (width < 0) how.flags += '-';
    how.width = std::max(width, -width);
    if (absl::ConsumePrefix(&rest_, ".")) how.precision = ReadWidth();
    ReadIndex();
    how.verb = rest_.empty() ? '\0' : Take(1)[0];
    return how;
  }

  void Write(const Directive& how) {
    if (how.verb == '%') {
      out_ += '%';
    } else if (how.verb == '\0') {
      out_ += "%!(NOVERB)";
    } else if (next_ < args_.size()) {
      AppendFormatted(heap_, how, args_[next_++], out_);
    } else {
      out_ += {'%', '!', how.verb};
      out_ += has_index_ ? "(BADINDEX)" : "(MISSING)";
    }
  }

  void WriteUnused() {
    const char* separator = "%!(EXTRA ";
    for (const Value& value : args_.subspan(next_)) {
      absl::StrAppend(&out_, std::exchange(separator, ", "), TypeOf(value),
                      "=");
      AppendFormatted(heap_, {}, value, out_);
    }
    out_ += ')';
  }

  Heap& heap_;
  absl::string_view rest_;
  Args args_;
  size_t next_ = 0;
  bool has_index_ = false;
  std::string out_;
};

}  // namespace

absl::string_view TextOf(Heap& heap, const Value& value) {
  if (value.kind == Value::kText) return value.text;
  std::string text;
  AppendFormatted(heap, {}, value, text);
  return heap.NewText(std::move(text)).text;
}

absl::string_view TypeOf(const Value& value) {
  constexpr const char* kTypes[] = {"<nil>",
                                    "bool",
                                    "int",
                                    "float64",
                                    "string",
                                    "[]interface {}",
                                    "map[string]interface {}",
                                    "struct"};
  return kTypes[value.kind];
}

Value Printf(Heap& heap, Args args) { return FormatReader(heap, args).Run(); }

}  // namespace jaco::jobs::tmpl
