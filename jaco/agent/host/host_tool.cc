#include "jaco/agent/host/host_tool.h"

#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/program/run_program.h"

namespace jaco::agent {
namespace {

constexpr size_t kToolOutputBytesMax = 4 << 20;
constexpr size_t kNetworkOutputBytesMax = 16 << 20;
constexpr size_t kToolErrorBytesMax = 300;
constexpr Duration kNetworkToolTimeout = Seconds(30);
constexpr char kReachableDirectory[] = "/var/tmp";
constexpr int kInMemory = env::Program::kInMemory;

absl::StatusOr<env::ProgramResult> RunToEnd(
    const std::vector<std::string>& arguments, const std::vector<int>& streams,
    const std::function<absl::Status()>& watch = {}) {
  std::function<bool()> confine;
  if (watch) confine = [] { return prctl(PR_SET_PDEATHSIG, SIGKILL) == 0; };
  const std::string path = FindTool(arguments[0]);
  if (path.empty()) {
    return absl::NotFoundError(arguments[0] + " is not installed on this host");
  }
  auto result =
      env::RunProgram({.path = path,
                       .arguments = arguments,
                       .variables = env::WithFetchVariables(
                           {absl::StrCat("PATH=", kSystemPath)}),
                       .streams = {streams[0], streams[1], streams[2]},
                       .output_bytes_max = kToolOutputBytesMax,
                       .watch = watch,
                       .confine = confine});
  if (!result.ok()) return absl::UnknownError(result.status().message());
  return result;
}

// Returns the last line of a tool's log as an error. The tools log lines that
// end with: level=error msg="TEXT".
absl::Status LastErrorOf(absl::string_view tool, absl::string_view log) {
  constexpr absl::string_view kLabel = " msg=\"";
  log = absl::StripAsciiWhitespace(log);
  absl::string_view line = log.substr(log.rfind('\n') + 1);
  if (const size_t at = line.find(kLabel); at != line.npos) {
    std::string text;
    line.remove_prefix(at + kLabel.size());
    if (absl::CUnescape(absl::StripSuffix(line, "\""), &text)) {
      return absl::UnknownError(text);
    }
  }
  return absl::UnknownError(
      absl::StrCat(tool, ": ",
                   line.empty() ? "failed without an error message"
                                : absl::StripAsciiWhitespace(line)));
}

std::string TakeFile(const std::string& path) {
  std::string text =
      env::ReadAt(AT_FDCWD, path, kToolOutputBytesMax).value_or("");
  unlink(path.c_str());
  return text;
}

std::string OnOneLine(absl::string_view text) {
  return absl::StrJoin(
             absl::StrSplit(text, absl::ByAnyChar(" \t\n"), absl::SkipEmpty()),
             " ")
      .substr(0, kToolErrorBytesMax);
}

// Makes the working directory reachable by an absolute path, which git needs.
// Without the right to mount, that depends on the modes of its parents.
bool MakeDirectoryReachable() {
  const bool is_mounted =
      unshare(CLONE_NEWNS) == 0 &&
      mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
      mount(".", kReachableDirectory, nullptr, MS_BIND, nullptr) == 0;
  return !is_mounted || chdir(kReachableDirectory) == 0;
}

bool DropPrivileges(uid_t user) {
  return MakeDirectoryReachable() && setgroups(0, nullptr) == 0 &&
         setgid(user) == 0 && setuid(user) == 0 &&
         prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

// Runs between fork and exec, so it must not allocate.
bool ConfineTool(const ToolCall& call) {
  umask(022);
  signal(SIGPIPE, SIG_DFL);
  signal(SIGXFSZ, SIG_IGN);
  const rlimit size = {call.file_bytes_max, call.file_bytes_max};
  // This fails only if a lower limit already applies.
  setrlimit(RLIMIT_FSIZE, &size);
  return chdir(call.directory.c_str()) == 0 &&
         (!call.user || DropPrivileges(*call.user)) &&
         prctl(PR_SET_PDEATHSIG, SIGKILL) == 0;
}

// The tools print the cause first. Warnings and advice may surround it.
absl::Status ToolError(const std::string& tool, absl::string_view log) {
  std::string cause = "failed without an error message";
  for (const absl::string_view line :
       absl::StrSplit(log, '\n', absl::SkipWhitespace())) {
    cause = std::string(line.substr(0, kToolErrorBytesMax));
    if (!absl::StartsWithIgnoreCase(line, "warning:") &&
        !absl::StrContains(line, "Removing leading")) {
      break;
    }
  }
  return absl::UnknownError(
      absl::StartsWith(cause, tool) ? cause : absl::StrCat(tool, ": ", cause));
}

}  // namespace

std::string FindTool(absl::string_view name, absl::string_view path) {
  for (const absl::string_view directory : absl::StrSplit(path, ':')) {
    std::string program = absl::StrCat(directory, "/", name);
    if (access(program.c_str(), X_OK) == 0) return program;
  }
  return "";
}

absl::StatusOr<std::string> RunTool(
    const std::vector<std::string>& arguments,
    const std::function<absl::Status()>& watch) {
  const auto result = RunToEnd(
      arguments, {watch ? kInMemory : -1, kInMemory, kInMemory}, watch);
  if (!result.ok()) return result.status();
  if (result->succeeded) return result->output;
  return LastErrorOf(arguments[0], result->errors);
}

absl::Status SetNetworkOfRunc(const std::string& bundle,
                              const std::string& path) {
  const std::string link = bundle + "/network";
  unlink(link.c_str());
  if (path.empty() || symlink(path.c_str(), link.c_str()) == 0)
    return absl::OkStatus();
  return env::ErrnoStatus("create", link, errno);
}

absl::StatusOr<pid_t> RunDetached(const std::string& bundle,
                                  const std::string& verb,
                                  const std::vector<std::string>& command,
                                  const std::vector<int>& streams,
                                  const std::vector<std::string>& options) {
  const std::string own = absl::StrCat(bundle, "/runc/", getpid());
  std::vector<std::string> arguments = {
      "runc",       "--root", bundle + "/runc", "--log",
      own + ".log", verb,     "--pid-file",     own + ".pid"};
  if (verb != "create") arguments.emplace_back("--detach");
  if (verb != "exec") arguments.insert(arguments.end(), {"--bundle", bundle});
  arguments.insert(arguments.end(), options.begin(), options.end());
  arguments.emplace_back("task");
  arguments.insert(arguments.end(), command.begin(), command.end());
  const std::string network = bundle + "/network";
  if (faccessat(AT_FDCWD, network.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
    arguments[0] = FindTool("runc");
    arguments.insert(arguments.begin(), {"nsenter", "--net=" + network});
  }
  const auto result = RunToEnd(arguments, streams);
  const std::string log = TakeFile(own + ".log");
  pid_t pid = 0;
  if (absl::SimpleAtoi(TakeFile(own + ".pid"), &pid) && pid > 0) return pid;
  return result.ok() ? LastErrorOf("runc", log) : result.status();
}

absl::StatusOr<std::string> RunNetworkTool(const NetworkCommand& command) {
  const std::string& name = command.arguments[0];
  const std::string program = FindTool(name, command.path);
  if (program.empty()) return absl::NotFoundError(name + " is not installed");
  const auto result = env::RunProgram(
      {.path = program,
       .arguments = command.arguments,
       .variables = command.variables,
       .input = command.input,
       .output_bytes_max = kNetworkOutputBytesMax,
       .deadline = env::PosixClock().Now() + kNetworkToolTimeout});
  if (!result.ok()) return result.status();
  if (result->succeeded) return result->output;
  const std::string said = OnOneLine(result->errors + result->output);
  return absl::UnknownError(absl::StrCat(
      program, " failed: ", said.empty() ? "it crashed or timed out" : said));
}

absl::StatusOr<std::string> RunWatchedTool(
    const ToolCall& call, absl::FunctionRef<absl::Status()> watch) {
  const std::string& name = call.arguments[0];
  const std::string path = FindTool(name);
  if (path.empty()) {
    return absl::FailedPreconditionError(name +
                                         " is not installed on this node");
  }
  std::vector<std::string> variables = env::WithFetchVariables(call.variables);
  variables.push_back(absl::StrCat("PATH=", kSystemPath));
  // curl and git read this one variable only in lower case.
  const char* const proxy = getenv("HTTP_PROXY");
  if (proxy != nullptr && getenv("http_proxy") == nullptr) {
    variables.push_back(absl::StrCat("http_proxy=", proxy));
  }
  variables.emplace_back("LC_ALL=C.UTF-8");
  const auto result = env::RunProgram(
      {.path = path,
       .arguments = call.arguments,
       .variables = variables,
       .input = call.input,
       .streams = {kInMemory, call.output < 0 ? kInMemory : call.output,
                   kInMemory},
       .watch = watch,
       .confine = [&call] { return ConfineTool(call); }});
  if (!result.ok()) return result.status();
  if (result->succeeded) return result->output;
  return ToolError(name, result->errors);
}

}  // namespace jaco::agent
