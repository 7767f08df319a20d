#include "jaco/cli/secret_input.h"

#include <ostream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/secret_text.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/io/input_file.h"

namespace jaco::cmd {
namespace {

constexpr size_t kCharactersMin = 8;

absl::Status InvalidSecret(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

// Builds a `Secret` from `bytes`. `source` is used in error messages.
absl::StatusOr<Secret> SecretIn(const SecretKind& kind,
                                absl::string_view source,
                                absl::string_view bytes) {
  const auto text =
      kind.keeps_whitespace ? ReadText(bytes) : CleanSecret(bytes);
  if (!text.ok()) {
    return Secret{
        std::string(bytes), std::string(bytes),
        InvalidSecret(absl::StrCat(source, ": ", text.status().message()))};
  }
  if (!text->empty()) return Secret{*text, std::string(bytes), {}};
  return InvalidSecret(absl::StrCat("the ", kind.name, " is empty"));
}

absl::StatusOr<std::string> TextOf(const Secret& secret) {
  if (!secret.readable.ok()) return secret.readable;
  return secret.text;
}

}  // namespace

absl::StatusOr<std::optional<Secret>> GivenSecret(const SecretKind& kind,
                                                  const std::string& file,
                                                  const CliWorld& world) {
  if (file.empty()) {
    const auto variable = world.environment(kind.variable);
    if (!variable) return std::nullopt;
    auto secret = SecretIn(kind, absl::StrCat("$", kind.variable), *variable);
    if (!secret.ok()) return secret.status();
    secret->from_variable = true;
    return *std::move(secret);
  }
  const auto bytes = ReadInput(file, kSecretBytesMax, world.in);
  if (!bytes.ok()) return bytes.status();
  auto secret = SecretIn(kind, file, *bytes);
  if (!secret.ok()) return secret.status();
  absl::StripTrailingAsciiWhitespace(&secret->text);
  if (!secret->text.empty()) return *std::move(secret);
  return InvalidSecret(absl::StrCat("the ", kind.name, " is empty"));
}

absl::StatusOr<Secret> PromptSecret(const SecretKind& kind,
                                    absl::string_view question,
                                    const CliWorld& world) {
  const auto typed = world.prompt(question);
  if (typed.ok()) return SecretIn(kind, "the terminal", *typed);
  return InvalidSecret(
      absl::StrCat(kind.flag, " or ", kind.variable,
                   " env is required where there is no terminal"));
}

absl::StatusOr<std::string> FindSecret(const SecretKind& kind,
                                       const std::string& file,
                                       absl::string_view question,
                                       const CliWorld& world) {
  const auto given = GivenSecret(kind, file, world);
  if (!given.ok()) return given.status();
  if (given->has_value()) return TextOf(**given);
  const auto asked = PromptSecret(kind, question, world);
  return asked.ok() ? TextOf(*asked) : asked.status();
}

absl::StatusOr<std::string> NewSecret(const SecretKind& kind,
                                      const std::string& file,
                                      absl::string_view question,
                                      const CliWorld& world) {
  const auto given = GivenSecret(kind, file, world);
  if (!given.ok()) return given.status();
  return given->has_value() ? CheckNewSecret(kind, **given, world)
                            : PromptNewSecret(kind, question, world);
}

absl::StatusOr<std::string> PromptNewSecret(const SecretKind& kind,
                                            absl::string_view question,
                                            const CliWorld& world) {
  const auto secret = PromptSecret(kind, question, world);
  if (!secret.ok()) return secret.status();
  auto text = CheckNewSecret(kind, *secret, world);
  if (!text.ok()) return text;
  const auto again = PromptSecret(kind, "Enter it again: ", world);
  if (!again.ok()) return again.status();
  if (again->text == *text) return text;
  return InvalidSecret(absl::StrCat("the two ", kind.name, "s do not match"));
}

absl::StatusOr<std::string> CheckNewSecret(const SecretKind& kind,
                                           const Secret& secret,
                                           const CliWorld& world) {
  if (!secret.readable.ok()) return secret.readable;
  if (CountCharacters(secret.text) >= kCharactersMin) return secret.text;
  const std::string message =
      absl::StrCat("the ", kind.name, " is too short: it needs at least ",
                   kCharactersMin, " characters");
  if (!secret.from_variable) return InvalidSecret(message);
  *world.err << "Warning: " << message << "\n";
  return secret.text;
}

}  // namespace jaco::cmd
