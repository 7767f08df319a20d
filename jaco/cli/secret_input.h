// Reads passwords and passphrases from a file, an environment variable or the
// terminal.

#ifndef JACO_CLI_SECRET_INPUT_H_
#define JACO_CLI_SECRET_INPUT_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/cli_world.h"

namespace jaco::cmd {

struct SecretKind {
  const char* name;      // What messages call the secret, such as "password".
  const char* flag;      // The flag that names a file with the secret.
  const char* variable;  // The environment variable with the secret.
  // Whether surrounding whitespace is part of the secret. Whitespace at the end
  // of a file never is.
  bool keeps_whitespace;
};
inline constexpr SecretKind kPassword = {"password", "--password-file",
                                         "JACO_PASSWORD", true};
inline constexpr SecretKind kPassphrase = {"passphrase", "--passphrase-file",
                                           "JACO_BACKUP_PASSPHRASE", false};

struct Secret {
  std::string text;      // Normalized as in secret_text.h.
  std::string as_given;  // The raw bytes.
  // An error if the bytes are not valid text. `text` then holds the raw bytes,
  // because a file may have been encrypted with them.
  absl::Status readable;
  bool from_variable = false;
};

// Returns the secret from `file` or, if `file` is empty, from the environment
// variable. Returns nullopt if neither is set, validation_failed if the secret
// is empty, or a file system error.
absl::StatusOr<std::optional<Secret>> GivenSecret(const SecretKind& kind,
                                                  const std::string& file,
                                                  const CliWorld& world);

// Prompts for the secret at the terminal.
absl::StatusOr<Secret> PromptSecret(const SecretKind& kind,
                                    absl::string_view question,
                                    const CliWorld& world);

// Returns an existing secret from the file or variable, or else prompts for it.
absl::StatusOr<std::string> FindSecret(const SecretKind& kind,
                                       const std::string& file,
                                       absl::string_view question,
                                       const CliWorld& world);

// Returns a new secret from the file or variable, or else prompts for it twice.
// Returns validation_failed if the secret is too short or not valid text. For
// compatibility with scripts, a short secret in the variable causes only a
// warning.
absl::StatusOr<std::string> NewSecret(const SecretKind& kind,
                                      const std::string& file,
                                      absl::string_view question,
                                      const CliWorld& world);
absl::StatusOr<std::string> PromptNewSecret(const SecretKind& kind,
                                            absl::string_view question,
                                            const CliWorld& world);
absl::StatusOr<std::string> CheckNewSecret(const SecretKind& kind,
                                           const Secret& secret,
                                           const CliWorld& world);

}  // namespace jaco::cmd

#endif  // JACO_CLI_SECRET_INPUT_H_
