// Arithmetic without floating point, which replayed code must not use.

#ifndef JACO_HCL_EVAL_DECIMAL_H_
#define JACO_HCL_EVAL_DECIMAL_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/hcl/tree.h"

struct bignum_st;  // NOLINT(readability-identifier-naming): OpenSSL's name

namespace jaco::hcl {

// The maximum length of an operand's text.
inline constexpr size_t kNumberBytesMax = 512;

// A fixed-point number with 200 decimal places.
class Decimal {
 public:
  // `plain` must be a result of PlainNumber.
  explicit Decimal(absl::string_view plain);

  // Returns the number in the form of PlainNumber. Rounding errors in the last
  // places are removed, so that 1 / 3 * 3 is 1.
  std::string Text() const;
  int Sign() const;

  Decimal operator+(const Decimal& other) const;
  Decimal operator-(const Decimal& other) const;
  Decimal operator*(const Decimal& other) const;
  // For these two, `other` must not be zero.
  Decimal operator/(const Decimal& other) const;
  Decimal operator%(const Decimal& other) const;
  bool operator<(const Decimal& other) const;

  // Returns the natural logarithm. The number must be positive.
  Decimal Log() const;
  // Returns e to the power of the number, which the caller must keep small.
  Decimal Exp() const;

 private:
  Decimal();
  static const Decimal& One();
  Decimal Scaled(const Decimal& factor, const Decimal& divisor) const;

  std::shared_ptr<bignum_st> scaled_;  // Never changed once it is shared.
};

// Converts an operand and charges the steps of one operation. Returns zero
// after an error.
Decimal DecimalOf(Source& source, Value value);

// Rounds a plain number to `places` decimal places, which may be negative. Ties
// go to the even digit.
std::string Rounded(absl::string_view plain, int places);
// Returns the power of ten of the first significant digit, or 0 for zero.
int ExponentOf(absl::string_view plain);

}  // namespace jaco::hcl

#endif  // JACO_HCL_EVAL_DECIMAL_H_
