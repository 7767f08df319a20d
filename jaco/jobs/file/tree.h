// The values that all three forms of a job file are first read into.

#ifndef JACO_JOBS_FILE_TREE_H_
#define JACO_JOBS_FILE_TREE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs::file {

inline constexpr int kDepthMax = 32;
// Variables, locals and aliases may make so much of a file. Each value counts
// as its text and kValueBytes.
inline constexpr size_t kExpandedBytesMax = 8 << 20;
inline constexpr size_t kValueBytes = 32;

struct Value {
  enum Kind { kNull, kBool, kNumber, kText, kList, kObject };

  bool IsScalar() const {
    return kind == kBool || kind == kNumber || kind == kText;
  }

  Kind kind = kNull;
  int line = 0;      // 0: there is no text
  std::string text;  // of a scalar, as "true" or "1.5"
  std::vector<Value> items;
  std::string name;  // of an item of an object; blocks may share one
  bool block = false;
  std::optional<std::string> label;  // of a block
};

// One text that is being read: its first error, and its room to expand. After
// an error, readers return whatever they have, and callers look at status().
class Source {
 public:
  // `text` outlives the object.
  Source(absl::string_view name, absl::string_view text);

  absl::string_view text() const { return text_; }
  bool ok() const { return status_.ok(); }
  const absl::Status& status() const { return status_; }

  // The name with the line, as "web.nomad:12"; without it for line 0.
  std::string Place(int line) const;

  // Records parse_failed, unless there is an error already.
  template <typename... Words>
  void Fail(int line, const Words&... words) {
    if (ok()) FailAt(Place(line), line, absl::StrCat(words...));
  }
  void FailAt(absl::string_view place, int line, absl::string_view message);
  // Takes over the error of another text, if that has one.
  void Adopt(const Source& other) { status_.Update(other.status_); }

  // These record too_large when a limit is passed, and return ok().
  bool Spend(int line, size_t bytes);
  bool Allows(int line, int depth);

  // A copy that is paid for, and all of which is on `line` unless that is 0.
  Value Copy(const Value& value, int line, int depth = 0);

 private:
  std::string name_;
  absl::string_view text_;
  absl::Status status_;
  size_t room_ = kExpandedBytesMax;
};

// The text in UTF-8, with lines that end in "\n"; parse_failed with the name.
absl::StatusOr<std::string> TextOfFile(absl::string_view name,
                                       absl::string_view bytes);

// Whether `value` is null, false, 0 or empty, as Go writes what nobody has set.
bool IsZero(const Value& value);

// A user's text for a message: in quotes, cut short, and safe on a terminal.
std::string Quoted(absl::string_view text);
// A value for a message: a scalar itself, else its kind, as "a list".
std::string Shown(const Value& value);

// The plain form of a decimal number, as "1500" for "1.50e3"; nullopt for other
// texts, and for exponents of more than two digits.
std::optional<std::string> PlainNumber(absl::string_view text);

// The words `; did you mean "x"?` with the one of `known` that `word` is a
// misspelling of; empty when there is none.
std::string DidYouMean(absl::string_view word,
                       const std::vector<std::string>& known);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_TREE_H_
