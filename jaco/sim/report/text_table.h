// Deduplicates texts that differ only in their numbers.

#ifndef JACO_SIM_REPORT_TEXT_TABLE_H_
#define JACO_SIM_REPORT_TEXT_TABLE_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// For example, "Append term=2 prev=1:7" is stored as the pattern "Append
// term=\1 prev=\1:\1" with the numbers 2, 1 and 7.
class TextTable {
 public:
  static constexpr char kNumber = '\1';

  // Returns the index in patterns() of the pattern of `text`, and appends the
  // text's numbers to `numbers`. Numbers with more than 15 digits or leading
  // zeros stay in the pattern, because JavaScript would alter them. Control
  // characters become spaces.
  size_t Add(absl::string_view text, std::vector<absl::string_view>& numbers);

  // Returns all patterns. The result is valid until the next call to `Add`.
  const std::vector<std::string>& patterns() const { return patterns_; }

 private:
  std::map<std::string, size_t, std::less<>> places_;
  std::vector<std::string> patterns_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_REPORT_TEXT_TABLE_H_
