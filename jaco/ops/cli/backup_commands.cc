#include "jaco/ops/cli/backup_commands.h"

#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cli/io/output_file.h"
#include "jaco/cli/secret_input.h"
#include "jaco/env/posix/posix_entropy.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/ops/cli/archive_file.h"
#include "jaco/server/crypto/sealed_file.h"
#include "jaco/server/crypto/token.h"

namespace jaco::cmd {
namespace {

struct BackupOptions {
  // The values of -o, each of which is either the file or the output format.
  std::vector<std::string> outputs;
  PassphraseOptions seal;
  bool force = false;
};

absl::Status Invalid(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

bool IsFormat(const std::string& word) {
  return word == "table" || word == "json" || word == "yaml";
}

struct Destination {
  std::string path;
  std::string format = "table";
};

// Parses `-o FILE` and an optional additional `-o json`.
absl::StatusOr<Destination> DestinationOf(
    const std::vector<std::string>& outputs) {
  Destination result;
  for (const std::string& word : outputs) {
    if (word.empty()) return Invalid("--output is empty: name a file");
    std::string& to = IsFormat(word) ? result.format : result.path;
    if (!IsFormat(word) && !to.empty()) {
      return Invalid(absl::StrCat(to, " and ", word, " are both given"));
    }
    to = word;
  }
  if (!result.path.empty()) return result;
  return Invalid(absl::StrCat(outputs.back(),
                              " is an output format: also name the file with "
                              "--output FILE, or write ./",
                              outputs.back()));
}

// Returns the passphrase to encrypt the backup with, or nullopt to generate a
// new key.
absl::StatusOr<std::optional<std::string>> ChoosePassphrase(
    const PassphraseOptions& options, const CliWorld& world) {
  if (options.prompt && options.passphrase_file.empty()) {
    return PromptNewSecret(kPassphrase, "Passphrase of the backup: ", world);
  }
  const auto given = GivenSecret(kPassphrase, options.passphrase_file, world);
  if (!given.ok()) return given.status();
  if (!given->has_value()) return std::nullopt;
  return CheckNewSecret(kPassphrase, **given, world);
}

// Refuses to overwrite a backup that is encrypted with a different key, because
// the operator may still rely on that backup and its key.
absl::Status CheckReplaces(const OutputFile& file,
                           const std::optional<std::string>& passphrase) {
  if (file.kind() != OutputFile::Kind::kRegular) return absl::OkStatus();
  const auto old = InputFile::Open(file.target(), nullptr);
  if (!old.ok()) return absl::OkStatus();
  const auto begin = (*old)->Read(server::kSealedHeadBytes);
  if (!begin.ok() || !server::IsSealedFile(*begin)) return absl::OkStatus();
  if (passphrase && server::FileOpener::Begin(*begin, *passphrase).ok()) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat(file.target(),
                   " holds a backup that is encrypted with another key: choose "
                   "another name, or replace it with --force"));
}

absl::StatusOr<std::unique_ptr<server::FileSealer>> SealerOf(
    const std::optional<std::string>& passphrase, std::string* new_key) {
  env::PosixEntropy entropy;
  if (!passphrase.has_value()) *new_key = server::NewToken(entropy);
  return server::FileSealer::Begin(entropy, passphrase.value_or(*new_key),
                                   passphrase.has_value());
}

std::string FormatWritten(const Destination& to, uint64_t bytes,
                          const std::string& new_key) {
  if (to.format != "table") {
    boost::json::object object{{"file", to.path}, {"bytes", bytes}};
    if (!new_key.empty()) object["backup_key"] = new_key;
    const std::string json = boost::json::serialize(object);
    return to.format == "json" ? FormatJson(json) : FormatYaml(json);
  }
  std::string text = absl::StrCat("Wrote ", bytes, " bytes to ", to.path, "\n");
  if (!new_key.empty()) {
    absl::StrAppend(&text, "  backup_key: ", new_key,
                    "\n\n"
                    "Save the backup key now — it cannot be recovered, and the "
                    "backup cannot be\n"
                    "decrypted without it.\n");
  }
  return text;
}

// Prints the summary, to standard error if the backup itself goes to standard
// output.
int SayWritten(CliSession& session, const OutputFile& file,
               const std::string& text, bool new_key) {
  if (file.kind() == OutputFile::Kind::kStandardOutput) {
    return session.Tell(text);
  }
  const int code = session.Say(text);
  // If the new key could not be printed, delete the backup, which could never
  // be decrypted.
  if (code != 0 && new_key) file.Remove();
  return code;
}

int Backup(CliSession& session, const BackupOptions& options) {
  const auto to = DestinationOf(options.outputs);
  if (!to.ok()) return session.Fail(to.status());
  const auto file = OutputFile::Find(to->path, session.world().out);
  if (!file.ok()) return session.Fail(file.status());
  const auto passphrase = ChoosePassphrase(options.seal, session.world());
  if (!passphrase.ok()) return session.Fail(passphrase.status());
  absl::Status status =
      options.force ? absl::OkStatus() : CheckReplaces(*file, *passphrase);
  if (!status.ok()) return session.Fail(status);
  std::string new_key;
  const auto sealer = SealerOf(*passphrase, &new_key);
  if (!sealer.ok()) return session.Fail(sealer.status());
  uint64_t size = 0;
  const int code =
      FetchArchive(session, "/v1/cluster/backup", *file, sealer->get(), &size);
  if (code != 0) return code;
  session.IfLost(
      new_key.empty()
          ? "the backup was written and can be decrypted with its passphrase"
          : "the backup was removed because its key could not be printed: "
            "repeat the command");
  return SayWritten(session, *file, FormatWritten(*to, size, new_key),
                    !new_key.empty());
}

}  // namespace

void AddBackupCommands(CommandLine& line) {
  const auto backup = std::make_shared<BackupOptions>();
  Command write = line.Add(
      "backup", "Write an encrypted backup of the whole cluster to a file",
      "backup --output demo.backup --passphrase-file passphrase",
      [backup](CliSession& session) { return Backup(session, *backup); });
  write
      .Repeated("-o,--output", &backup->outputs,
                "Output file; - is standard output. Repeat with json or yaml "
                "to set the format of the summary")
      .Flag("--force", &backup->force,
            "Overwrite an existing backup even if it is encrypted with another "
            "key");
  AddPassphraseFlags(write, &backup->seal);
}

}  // namespace jaco::cmd
