// The value tree that HCL, JSON and YAML job files are all parsed into.

#ifndef JACO_HCL_TREE_H_
#define JACO_HCL_TREE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::hcl {

inline constexpr int kDepthMax = 32;
// The maximum size of a file after expanding variables, locals and aliases.
// Each value counts as the size of its text plus kValueBytes.
inline constexpr size_t kExpandedBytesMax = 8 << 20;
inline constexpr size_t kValueBytes = 32;
// The maximum work of evaluating a file. An expression is one step, and costly
// operations count as several.
inline constexpr size_t kStepsMax = 1'000'000;

struct Value {
  enum Kind { kNull, kBool, kNumber, kText, kList, kObject };
  // HCL distinguishes tuples and objects (kMixed) from lists and maps
  // (kUniform), whose items have one type, and from sets.
  enum Typing : uint8_t { kMixed, kUniform, kSet };

  bool IsScalar() const {
    return kind == kBool || kind == kNumber || kind == kText;
  }

  Kind kind = kNull;
  int line = 0;      // 0 if the value has no source text.
  std::string text;  // For a scalar, its text, such as "true" or "1.5".
  std::vector<Value> items;
  // The key, if the value is a member of an object. Several blocks may have the
  // same key.
  std::string name;
  bool block = false;
  Typing typing = kMixed;
  std::optional<std::string> label;  // Only for blocks.
};

// A text that is being parsed, with its first error and its remaining expansion
// budget. After an error, parsers return a partial result, so callers must
// check status().
class Source {
 public:
  // `text` must outlive the object.
  Source(absl::string_view name, absl::string_view text);

  absl::string_view text() const { return text_; }
  bool ok() const { return status_.ok(); }
  const absl::Status& status() const { return status_; }

  // Returns a location such as "web.nomad:12", or only the name if `line` is 0.
  std::string Place(int line) const;

  // Records a parse_failed error, unless there already is an error.
  template <typename... Words>
  void Fail(int line, const Words&... words) {
    if (ok()) FailAt(Place(line), line, absl::StrCat(words...));
  }
  void FailAt(absl::string_view place, int line, absl::string_view message);
  // Takes over the error of `other`, if it has one.
  void Adopt(const Source& other) { status_.Update(other.status_); }

  // Between these calls, errors are tentative. EndAttempt discards them, except
  // for exceeded limits and refusals, and returns true if there was no error.
  // BeginAttempt requires ok().
  void BeginAttempt() { ++attempts_; }
  bool EndAttempt();
  bool attempting() const { return attempts_ > 0; }
  // Records a parse_failed error that EndAttempt does not discard.
  void Refuse(int line, absl::string_view message);

  // These record too_large if the size, step or depth limit is exceeded. They
  // return ok().
  bool Spend(int line, size_t bytes);
  bool Work(int line, size_t steps);
  bool Allows(int line, int depth);
  size_t spent_bytes() const { return kExpandedBytesMax - room_; }

  // Returns a deep copy of `value` and charges it to the budget. Unless `line`
  // is 0, all copied values get that line number.
  Value Copy(const Value& value, int line, int depth = 0);

 private:
  std::string name_;
  absl::string_view text_;
  absl::Status status_;
  size_t room_ = kExpandedBytesMax;
  size_t steps_ = 0;
  int attempts_ = 0;
  bool tentative_ = false;  // Whether EndAttempt discards `status_`.
};

// Returns the text as UTF-8 with "\n" line endings. Fails with parse_failed and
// the file name if it cannot be decoded.
absl::StatusOr<std::string> TextOfFile(absl::string_view name,
                                       absl::string_view bytes);

// Returns true if `value` is null, false, 0 or empty, which is how Go clients
// encode unset fields.
bool IsZero(const Value& value);

// Formats user input for a message: quoted, truncated, and escaped so that it
// is safe on a terminal.
std::string Quoted(absl::string_view text);
// Like Quoted, but without quotes and with a limit of its own.
std::string Escaped(absl::string_view text, size_t bytes_max);
// Formats a value for a message. Returns the text of a scalar, and otherwise
// the kind of value, such as "a list".
std::string Shown(const Value& value);

// Normalizes a decimal number, for example "1.50e3" to "1500". Returns nullopt
// if `text` is not a number or its exponent has more than two digits.
std::optional<std::string> PlainNumber(absl::string_view text);

// Returns `; did you mean "x"?` if `word` looks like a misspelling of an entry
// in `known`, and otherwise an empty string.
std::string DidYouMean(absl::string_view word,
                       const std::vector<std::string>& known);

}  // namespace jaco::hcl

#endif  // JACO_HCL_TREE_H_
