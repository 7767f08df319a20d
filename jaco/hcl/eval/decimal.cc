#include "jaco/hcl/eval/decimal.h"

#include <openssl/bn.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"
#include "jaco/hcl/eval/values.h"

namespace jaco::hcl {
namespace {

constexpr size_t kPlaces = 200;
// A result is taken as exact if it has no digits between these two places.
constexpr size_t kExactPlaces = 150;
constexpr int kReliablePlaces = 180;
constexpr size_t kOperandSteps = 10;

auto NewScratch() {
  std::unique_ptr<BN_CTX, decltype(&BN_CTX_free)> scratch(BN_CTX_new(),
                                                          BN_CTX_free);
  JACO_CHECK(scratch != nullptr);
  return scratch;
}

size_t PointOf(absl::string_view plain) {
  return std::min(plain.find('.'), plain.size());
}

// Returns log(x) = 2 atanh((x - 1) / (x + 1)) for x from 1 to 2.
Decimal LogSeries(const Decimal& x) {
  const Decimal two("2");
  Decimal divisor("1");
  Decimal power = (x - divisor) / (x + divisor);
  const Decimal square = power * power;
  Decimal sum("0");
  for (; power.Sign() != 0; divisor = divisor + two) {
    sum = sum + power / divisor;
    power = power * square;
  }
  return sum * two;
}

}  // namespace

Decimal::Decimal() : scaled_(BN_new(), BN_free) {
  JACO_CHECK(scaled_ != nullptr);
}

Decimal::Decimal(absl::string_view plain) : Decimal() {
  std::string digits(plain);
  digits.erase(PointOf(plain), 1);
  digits.resize(PointOf(plain) + kPlaces, '0');
  BIGNUM* target = scaled_.get();
  JACO_CHECK(BN_dec2bn(&target, digits.c_str()) != 0);
}

const Decimal& Decimal::One() {
  static const Decimal* const kOne = new Decimal("1");
  return *kOne;
}

std::string Decimal::Text() const {
  char* digits = BN_bn2dec(scaled_.get());
  JACO_CHECK(digits != nullptr);
  std::string text = digits;
  OPENSSL_free(digits);
  text.insert(Sign() < 0 ? 1 : 0, kPlaces, '0');
  text.insert(text.size() - kPlaces, 1, '.');
  std::string rounded = Rounded(text, kReliablePlaces);
  if (rounded.size() - PointOf(rounded) <= kExactPlaces) return rounded;
  return *PlainNumber(text);
}

int Decimal::Sign() const {
  if (BN_is_zero(scaled_.get()) != 0) return 0;
  return BN_is_negative(scaled_.get()) != 0 ? -1 : 1;
}

Decimal Decimal::operator+(const Decimal& other) const {
  Decimal sum;
  JACO_CHECK(BN_add(sum.scaled_.get(), scaled_.get(), other.scaled_.get()) ==
             1);
  return sum;
}

Decimal Decimal::operator-(const Decimal& other) const {
  Decimal rest;
  JACO_CHECK(BN_sub(rest.scaled_.get(), scaled_.get(), other.scaled_.get()) ==
             1);
  return rest;
}

Decimal Decimal::operator*(const Decimal& other) const {
  return Scaled(other, One());
}

Decimal Decimal::operator/(const Decimal& other) const {
  return Scaled(One(), other);
}

Decimal Decimal::Scaled(const Decimal& factor, const Decimal& divisor) const {
  const auto scratch = NewScratch();
  const Decimal product;
  Decimal result;
  JACO_CHECK(BN_mul(product.scaled_.get(), scaled_.get(), factor.scaled_.get(),
                    scratch.get()) == 1);
  JACO_CHECK(BN_div(result.scaled_.get(), nullptr, product.scaled_.get(),
                    divisor.scaled_.get(), scratch.get()) == 1);
  return result;
}

Decimal Decimal::operator%(const Decimal& other) const {
  Decimal rest;
  JACO_CHECK(BN_div(nullptr, rest.scaled_.get(), scaled_.get(),
                    other.scaled_.get(), NewScratch().get()) == 1);
  return rest;
}

bool Decimal::operator<(const Decimal& other) const {
  return BN_cmp(scaled_.get(), other.scaled_.get()) < 0;
}

Decimal Decimal::Log() const {
  const Decimal two("2");
  Decimal rest = *this;
  int halvings = 0;
  for (; two < rest; ++halvings) rest = rest / two;
  for (; rest < One(); --halvings) rest = rest * two;
  return LogSeries(rest) + LogSeries(two) * Decimal(absl::StrCat(halvings));
}

Decimal Decimal::Exp() const {
  if (One() < *this * *this) {
    const Decimal root = (*this / Decimal("2")).Exp();
    return root * root;
  }
  Decimal sum;
  Decimal term = One();
  for (Decimal n = One(); term.Sign() != 0; n = n + One()) {
    sum = sum + term;
    term = term.Scaled(*this, n);
  }
  return sum;
}

Decimal DecimalOf(Source& source, Value value) {
  const Value number = As(source, Value::kNumber, std::move(value));
  if (number.text.size() > kNumberBytesMax) {
    source.Refuse(number.line, absl::StrCat("a number has more than ",
                                            kNumberBytesMax, " digits"));
  }
  return Decimal(source.Work(number.line, kOperandSteps) ? number.text : "0");
}

std::string Rounded(absl::string_view plain, int places) {
  const bool negative = absl::ConsumePrefix(&plain, "-");
  std::string digits = absl::StrCat("0", plain);  // The zero takes a carry.
  const size_t point = PointOf(digits);
  digits.erase(point, 1);
  const int64_t wanted = static_cast<int64_t>(point) + places;
  if (wanted < 1) return "0";
  if (size_t end = wanted; end < digits.size()) {
    const bool tie = digits[end] == '5' &&
                     digits.find_first_not_of('0', end + 1) == digits.npos;
    const bool up = tie ? (digits[end - 1] - '0') % 2 == 1 : digits[end] >= '5';
    while (up && digits[end - 1] == '9') --end;
    if (up) ++digits[end - 1];
    digits.resize(end);
    digits.resize(std::max(end, point), '0');
  }
  digits.insert(point, 1, '.');
  return *PlainNumber(absl::StrCat(negative ? "-" : "", digits));
}

int ExponentOf(absl::string_view plain) {
  const size_t first = plain.find_first_of("123456789");
  if (first == plain.npos) return 0;
  const int distance =
      static_cast<int>(PointOf(plain)) - static_cast<int>(first);
  return distance > 0 ? distance - 1 : distance;
}

}  // namespace jaco::hcl
