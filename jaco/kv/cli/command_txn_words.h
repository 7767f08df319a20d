// Splits one line of a transaction into words.

#ifndef JACO_KV_CLI_COMMAND_TXN_WORDS_H_
#define JACO_KV_CLI_COMMAND_TXN_WORDS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {

struct TxnWord {
  std::string text;
  bool quoted = false;  // began with a quote, so it is literal text

  bool IsOption() const { return !quoted && text.substr(0, 2) == "--"; }
};

// Splits `line` at spaces. Each character in `single` forms a word by itself.
// Returns validation_failed for an unclosed quote, an invalid escape, or
// typographic quotes, which would otherwise silently become part of the value.
absl::StatusOr<std::vector<TxnWord>> SplitTxnLine(absl::string_view line,
                                                  absl::string_view single);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_COMMAND_TXN_WORDS_H_
