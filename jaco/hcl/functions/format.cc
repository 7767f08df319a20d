#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/hcl/eval/decimal.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/characters.h"
#include "jaco/hcl/functions/function.h"
#include "re2/re2.h"

namespace jaco::hcl {
namespace {

// A conversion such as "%-8.2f".
struct Verb {
  bool Has(char flag) const { return absl::StrContains(flags, flag); }

  std::string flags;
  int width = 0;
  int precision = -1;
  int argument = -1;  // From 1, if the verb has an index.
  char letter = 0;
};

int NumberOr(const std::string& digits, int fallback) {
  int number = 0;
  return absl::SimpleAtoi(digits, &number) ? number : fallback;
}

std::optional<Verb> TakeVerb(re2::StringPiece* text) {
  static const LazyRE2 kVerb = {R"(%([-+# 0]*)(\d{0,6})(\.\d{0,6})?)"
                                R"((?:\[(\d{1,6})\])?([vtsqdboxXeEfgG]))"};
  Verb verb;
  std::string width;
  std::string precision;
  std::string index;
  if (!RE2::Consume(text, *kVerb, &verb.flags, &width, &precision, &index,
                    &verb.letter)) {
    return std::nullopt;
  }
  verb.width = NumberOr(width, 0);
  if (!precision.empty()) verb.precision = NumberOr(precision.substr(1), 0);
  verb.argument = NumberOr(index, -1);
  return verb;
}

// The next functions take a plain number without a sign.

std::string FixedForm(absl::string_view number, int places) {
  std::string text = Rounded(number, places);
  if (places == 0) return text;
  if (!absl::StrContains(text, '.')) text += '.';
  text.resize(text.find('.') + 1 + places, '0');
  return text;
}

// If `places` is negative, writes as many places as the number has.
std::string ExponentForm(std::string number, int places) {
  if (places >= 0) number = Rounded(number, places - ExponentOf(number));
  const int exponent = ExponentOf(number);
  std::erase(number, '.');
  number.erase(0, number.find_first_not_of('0'));
  number.resize(1 + (places < 0 ? number.find_last_not_of('0') : places), '0');
  if (number.size() > 1) number.insert(1, 1, '.');
  return absl::StrCat(
      number, exponent < 0 ? "e-" : "e+",
      absl::Dec(std::max(exponent, -exponent), absl::kZeroPad2));
}

std::string ShortForm(std::string number, int precision) {
  const int digits = precision < 0 ? 6 : std::max(precision, 1);
  if (precision >= 0) number = Rounded(number, digits - 1 - ExponentOf(number));
  const int exponent = ExponentOf(number);
  return exponent < -4 || exponent >= digits ? ExponentForm(number, -1)
                                             : number;
}

std::string InBase(std::string number, int base) {
  std::string digits;
  do {
    int rest = 0;
    for (char& digit : number) {
      rest = rest * 10 + (digit - '0');
      digit = static_cast<char>('0' + rest / base);
      rest %= base;
    }
    digits.insert(0, 1, "0123456789abcdef"[rest]);
  } while (number.find_first_not_of('0') != number.npos);
  return digits;
}

std::string DigitsFor(const Verb& verb, const std::string& number) {
  const char letter = absl::ascii_tolower(verb.letter);
  const int places = verb.precision < 0 ? 6 : verb.precision;
  if (letter == 'f') return FixedForm(number, places);
  if (letter == 'e') return ExponentForm(number, places);
  if (letter == 'g') return ShortForm(number, verb.precision);
  std::string digits = letter == 'd' ? number
                                     : InBase(number, letter == 'x'   ? 16
                                                      : letter == 'o' ? 8
                                                                      : 2);
  if (std::cmp_less(digits.size(), verb.precision)) {
    digits.insert(0, verb.precision - digits.size(), '0');
  }
  return digits;
}

std::string Padded(const Verb& verb, const std::string& text, char filler) {
  const int missing = verb.width - static_cast<int>(CountGraphemes(text));
  const std::string padding(std::max(missing, 0), filler);
  return verb.Has('-') ? text + padding : padding + text;
}

std::string FormatNumber(const Call& call, Verb verb, const Value& value) {
  std::string number = DecimalOf(call.source, value).Text();
  const bool whole = absl::StrContains("dboxX", verb.letter);
  if (whole && absl::StrContains(number, '.')) {
    call.Fail(Shown(value), " is not a whole number");
  }
  if (!call.Work(whole ? number.size() * number.size() / 32 : 0)) return "";
  std::string prefix = number[0] == '-' ? "-"
                       : verb.Has('+')  ? "+"
                       : verb.Has(' ')  ? " "
                                        : "";
  std::erase(number, '-');
  if (whole && verb.Has('#') && verb.letter != 'd') {
    prefix += '0';
    if (verb.letter != 'o') prefix += verb.letter;
  }
  std::string digits = DigitsFor(verb, number);
  if (absl::ascii_isupper(verb.letter)) absl::AsciiStrToUpper(&digits);
  if (!verb.Has('0') || verb.Has('-') || (whole && verb.precision >= 0)) {
    return Padded(verb, prefix + digits, ' ');
  }
  verb.width -= static_cast<int>(prefix.size());
  return prefix + Padded(verb, digits, '0');
}

std::string DefaultForm(const Value& value) {
  if (value.kind == Value::kText) return value.text;
  if (value.kind != Value::kNumber) return JsonOf(value);
  if (value.text[0] == '-') return "-" + ShortForm(value.text.substr(1), -1);
  return ShortForm(value.text, -1);
}

std::string FormatOne(const Call& call, const Verb& verb, const Value& value) {
  const char filler = verb.Has('0') ? '0' : ' ';
  if (verb.letter == 't') return As(call.source, Value::kBool, value).text;
  if (verb.letter == 'v') {
    return Padded(verb, verb.Has('#') ? JsonOf(value) : DefaultForm(value),
                  filler);
  }
  if (verb.letter != 's' && verb.letter != 'q') {
    return FormatNumber(call, verb, value);
  }
  Value text = As(call.source, Value::kText, value);
  if (verb.precision > 0) {
    text.text.resize(FirstGraphemes(text.text, verb.precision).size());
  }
  return Padded(verb, verb.letter == 'q' ? JsonOf(text) : text.text, filler);
}

// With a `row`, each list among the arguments stands for that item.
Value FormatRow(const Call& call, std::optional<size_t> row) {
  Value result = TextValue("");
  size_t index = 0;
  size_t highest = 0;
  call.Spend(call.Text(0).size());
  for (re2::StringPiece rest = call.Text(0);
       !rest.empty() && call.source.ok();) {
    if (rest[0] != '%' || rest.starts_with("%%")) {
      result.text += rest[0];
      rest.remove_prefix(rest[0] == '%' ? 2 : 1);
      continue;
    }
    const std::optional<Verb> verb = TakeVerb(&rest);
    if (!verb.has_value()) {
      return call.Fail("unknown verb at ", Quoted(std::string(rest)));
    }
    index = verb->argument < 0 ? index + 1 : verb->argument;
    if (index == 0 || index >= call.arguments.size()) {
      return call.Fail("there is no value ", index, " for ",
                       Quoted(call.Text(0)));
    }
    highest = std::max(highest, index);
    const Value& given = call.arguments[index];
    const Value& value =
        row && given.kind == Value::kList ? given.items[*row] : given;
    call.Spend(verb->width + std::max(verb->precision, 0));
    result.text += FormatOne(call, *verb, call.source.Copy(value, call.line));
  }
  if (highest + 1 == call.arguments.size()) return result;
  return call.Fail(Quoted(call.Text(0)), " does not use value ", highest + 1);
}

Value Format(Call& call) { return FormatRow(call, std::nullopt); }

Value Formatlist(Call& call) {
  std::optional<size_t> rows;
  for (const Value& list : call.arguments) {
    if (list.kind != Value::kList) continue;
    if (rows.has_value() && *rows != list.items.size()) {
      return call.Fail("the lists have the different lengths ", *rows, " and ",
                       list.items.size());
    }
    rows = list.items.size();
  }
  Value list = EmptyList(Value::kUniform);
  for (size_t i = 0; i < rows.value_or(1) && call.source.ok(); ++i) {
    list.items.push_back(FormatRow(call, i));
  }
  return list;
}

}  // namespace

absl::Span<const Function> FormatFunctions() {
  static constexpr Function kFunctions[] = {
      {"format", "sa*", Format},
      {"formatlist", "sa*", Formatlist},
  };
  return kFunctions;
}

}  // namespace jaco::hcl
