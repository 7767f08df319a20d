#include "jaco/cluster/cli/ssh/ssh_host.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "absl/memory/memory.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_text.h"
#include "jaco/cluster/cli/ssh/host_scripts.h"
#include "jaco/env/posix/program/run_program.h"

namespace jaco::cmd {
namespace {

constexpr absl::Duration kSshTimeout = absl::Minutes(30);
constexpr size_t kSshOutputBytesMax = 64 << 20;
constexpr size_t kSshErrorLinesMax = 20;
constexpr size_t kSshDestinationBytesMax = 300;

// Reads a size and a script of that size, and leaves the rest of the input to
// the script. Every login shell, including csh and fish, reads this alike.
constexpr absl::string_view kRemoteShell =
    R"sh(sh -c 'read -r size && eval "$(head -c "$size")"')sh";
// Separates a script's output from whatever the login shell prints.
constexpr absl::string_view kOutputMark = "jaco: output follows";

bool IsSshName(absl::string_view name, absl::string_view punctuation) {
  return !name.empty() && name[0] != '-' &&
         std::all_of(name.begin(), name.end(), [&](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains(punctuation, c);
         });
}

std::string QuoteLastLines(absl::string_view text) {
  const std::vector<absl::string_view> lines =
      absl::StrSplit(text, absl::ByAnyChar("\r\n"), absl::SkipWhitespace());
  std::string quoted;
  for (size_t i = lines.size() - std::min(lines.size(), kSshErrorLinesMax);
       i < lines.size(); ++i) {
    absl::StrAppend(&quoted, "\n  ", ShowText(lines[i]));
  }
  return quoted;
}

absl::StatusOr<env::ProgramResult> RunSsh(std::vector<std::string> arguments,
                                          std::string input = "",
                                          bool shows_errors = false) {
  const absl::Time give_up = absl::Now() + kSshTimeout;
  const auto watch = [give_up] {
    if (absl::Now() < give_up) return absl::OkStatus();
    return MakeError(
        ErrorCode::kTimeout,
        absl::StrCat("a command on the host has not finished within ",
                     absl::FormatDuration(kSshTimeout),
                     ", and may still be running"));
  };
  auto result = env::RunProgram(
      {.path = "ssh",
       .arguments = std::move(arguments),
       .input = std::move(input),
       .streams = {env::Program::kInMemory, env::Program::kInMemory,
                   shows_errors ? STDERR_FILENO : env::Program::kInMemory},
       .output_bytes_max = kSshOutputBytesMax,
       .watch = watch,
       .in_foreground = true});
  if (!absl::IsNotFound(result.status())) return result;
  return MakeError(ErrorCode::kNotFound,
                   "ssh is not installed; install OpenSSH's client, such as "
                   "the package openssh-client");
}

std::string InputOfScript(const HostScript& script) {
  std::string text = absl::StrCat("# ", script.action, "\n");
  for (const auto& [name, value] : script.variables) {
    absl::StrAppend(&text, name, "=", QuoteForShell(value), "\n");
  }
  absl::StrAppend(&text, "echo '", kOutputMark, "'\n", kScriptPrelude,
                  script.text);
  // The braces keep a script that was cut off from running in part.
  text = absl::StrCat("{\n", text, "\n}");
  return absl::StrCat(text.size(), "\n", text, script.input);
}

}  // namespace

absl::StatusOr<std::string> ParseSshDestination(absl::string_view text) {
  absl::string_view host = text;
  const bool is_uri = absl::ConsumePrefix(&host, "ssh://");
  bool is_valid = text.size() <= kSshDestinationBytesMax;
  if (const size_t at = host.rfind('@'); at != absl::string_view::npos) {
    is_valid = is_valid && IsSshName(host.substr(0, at), "._-@");
    host.remove_prefix(at + 1);
  }
  const bool has_brackets = absl::ConsumePrefix(&host, "[");
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(host, absl::MaxSplits(has_brackets ? ']' : ':', 1));
  is_valid =
      is_valid &&
      (has_brackets ? IsSshName(parts.first, ".:") &&
                          (parts.second.empty() || IsSshName(parts.second, ":"))
                    : IsSshName(host, "._-:"));
  if (!is_valid) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("\"", ShowBytes(text),
                     "\" is not an SSH destination; write USER@HOST, "
                     "USER@HOST:PORT or a Host from your ssh configuration"));
  }
  // ssh accepts a port only in a URI. An IPv6 address has several colons.
  const bool needs_uri =
      has_brackets || std::count(host.begin(), host.end(), ':') == 1;
  return absl::StrCat(needs_uri && !is_uri ? "ssh://" : "", text);
}

std::string QuoteForShell(absl::string_view text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", R"('\'')"}}), "'");
}

absl::StatusOr<std::unique_ptr<SshHost>> SshHost::Connect(
    const std::string& destination) {
  auto argument = ParseSshDestination(destination);
  if (!argument.ok()) return argument.status();
  auto host = absl::WrapUnique(new SshHost(destination, *std::move(argument)));
  absl::Status status = host->ReadConfiguration();
  if (status.ok()) status = host->FindWayToRoot();
  if (!status.ok()) return status;
  return host;
}

SshHost::~SshHost() {
  if (control_directory_.empty()) return;
  RunSsh(Command({"-O", "exit"})).IgnoreError();
  std::error_code ignored;
  std::filesystem::remove_all(control_directory_, ignored);
}

absl::Status SshHost::ReadConfiguration() {
  const auto result = RunSsh({"ssh", "-G", "--", argument_});
  if (!result.ok()) return result.status();
  if (!result->succeeded) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(destination_,
                                  ": ssh rejects this destination or its own "
                                  "configuration",
                                  QuoteLastLines(result->errors)));
  }
  bool shares_connections = false;
  for (absl::string_view line : absl::StrSplit(result->output, '\n')) {
    if (absl::StartsWith(line, "controlpath ")) shares_connections = true;
    // The timeout would include the prompts of a jump host.
    if (absl::StartsWith(line, "proxy") && !absl::StartsWith(line, "proxyuse"))
      limits_connecting_ = false;
    if (absl::StartsWith(line, "connecttimeout ") &&
        line != "connecttimeout none")
      limits_connecting_ = false;
    if (absl::ConsumePrefix(&line, "hostname ") && IsSshName(line, "._-:")) {
      host_name_ = std::string(line);
    }
  }
  // With one connection for all scripts, ssh asks for a password only once.
  std::string directory = "/tmp/jaco-ssh-XXXXXX";
  if (!shares_connections && mkdtemp(directory.data()) != nullptr) {
    control_directory_ = directory;
  }
  return absl::OkStatus();
}

absl::Status SshHost::FindWayToRoot() {
  // A login may ask the user to open a link or to touch a key.
  const auto output = Run({.action = "log in",
                           .text = kLoginScript,
                           .shows_errors = isatty(STDERR_FILENO) == 1});
  if (!output.ok()) return output.status();
  uses_sudo_ = absl::StartsWith(*output, "sudo\n");
  if (uses_sudo_ || absl::StartsWith(*output, "root\n")) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kPermissionDenied,
      absl::StrCat(destination_,
                   ": this user cannot use sudo without a password; log in as "
                   "root, or give the user NOPASSWD in the sudoers file",
                   QuoteLastLines(*output)));
}

// None of these options affects authentication or the check of host keys.
std::vector<std::string> SshHost::Command(
    std::vector<std::string> options) const {
  options.insert(
      options.begin(),
      {"ssh", "-T", "-oRemoteCommand=none", "-oClearAllForwardings=yes",
       "-oServerAliveInterval=15", "-oServerAliveCountMax=4"});
  if (limits_connecting_) options.emplace_back("-oConnectTimeout=20");
  if (!control_directory_.empty()) {
    options.insert(options.end(),
                   {"-oControlMaster=auto", "-oControlPersist=300",
                    absl::StrCat("-oControlPath=", control_directory_, "/s")});
  }
  options.insert(options.end(), {"--", argument_});
  return options;
}

absl::StatusOr<std::string> SshHost::Run(const HostScript& script) const {
  std::vector<std::string> command = Command({});
  command.push_back(absl::StrCat(uses_sudo_ ? "sudo -n " : "", kRemoteShell));
  const auto result =
      RunSsh(std::move(command), InputOfScript(script), script.shows_errors);
  if (!result.ok()) return result.status();
  const std::string mark = absl::StrCat(kOutputMark, "\n");
  const size_t start = result->output.find(mark);
  if (start == std::string::npos) {
    return absl::UnknownError(absl::StrCat(
        destination_, ": cannot connect with ssh; check that `ssh ", argument_,
        "` works", QuoteLastLines(result->output + result->errors)));
  }
  if (result->succeeded) return result->output.substr(start + mark.size());
  return absl::UnknownError(absl::StrCat(destination_, ": cannot ",
                                         script.action,
                                         QuoteLastLines(result->errors)));
}

}  // namespace jaco::cmd
