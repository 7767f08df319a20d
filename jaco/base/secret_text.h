#ifndef JACO_BASE_SECRET_TEXT_H_
#define JACO_BASE_SECRET_TEXT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {

// Returns `bytes` as normalized text: UTF-8 without a byte-order mark, in
// Unicode's composed form. The result does not depend on the editor or system
// that produced the bytes. Returns kInvalidArgument if they are not text.
absl::StatusOr<std::string> ReadText(absl::string_view bytes);

// Like ReadText, but also strips surrounding whitespace. Used for every file
// that holds a token, key or passphrase.
absl::StatusOr<std::string> CleanSecret(absl::string_view bytes);

}  // namespace jaco::cmd

#endif  // JACO_BASE_SECRET_TEXT_H_
