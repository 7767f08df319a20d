#include "jaco/agent/host/host_tool.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

constexpr size_t kToolOutputBytesMax = 4 << 20;

// Runs a program to completion and returns whether it succeeded.
absl::StatusOr<bool> RunToEnd(const std::vector<std::string>& arguments,
                              const std::vector<int>& streams) {
  for (const absl::string_view place : absl::StrSplit(kSystemPath, ':')) {
    const std::string program = absl::StrCat(place, "/", arguments[0]);
    if (access(program.c_str(), X_OK) != 0) continue;
    const auto pid = env::Spawn(
        program, arguments,
        env::WithFetchVariables({absl::StrCat("PATH=", kSystemPath)}), streams);
    if (!pid.ok()) return absl::UnknownError(pid.status().message());
    int status = 0;
    return waitpid(*pid, &status, 0) == *pid && status == 0;
  }
  return absl::NotFoundError(
      absl::StrCat(arguments[0], " is not installed on this host"));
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

std::string TextOf(const env::Descriptor& file) {
  lseek(file.get(), 0, SEEK_SET);
  return env::ReadRest(file.get(), kToolOutputBytesMax);
}

std::string TakeFile(const std::string& path) {
  std::string text =
      env::ReadAt(AT_FDCWD, path, kToolOutputBytesMax).value_or("");
  unlink(path.c_str());
  return text;
}

}  // namespace

absl::StatusOr<std::string> RunTool(const std::vector<std::string>& arguments) {
  const env::Descriptor out(memfd_create("out", MFD_CLOEXEC));
  const env::Descriptor err(memfd_create("err", MFD_CLOEXEC));
  const auto succeeded = RunToEnd(arguments, {-1, out.get(), err.get()});
  if (!succeeded.ok()) return succeeded.status();
  if (*succeeded) return TextOf(out);
  return LastErrorOf(arguments[0], TextOf(err));
}

absl::StatusOr<pid_t> RunDetached(const std::string& bundle,
                                  const std::string& verb,
                                  const std::vector<std::string>& command,
                                  const std::vector<int>& streams,
                                  const std::vector<std::string>& options) {
  const std::string own = absl::StrCat(bundle, "/runc/", getpid());
  std::vector<std::string> arguments = {
      "runc", "--root",   bundle + "/runc", "--log",     own + ".log",
      verb,   "--detach", "--pid-file",     own + ".pid"};
  if (verb == "run") arguments.insert(arguments.end(), {"--bundle", bundle});
  arguments.insert(arguments.end(), options.begin(), options.end());
  arguments.emplace_back("task");
  arguments.insert(arguments.end(), command.begin(), command.end());
  const auto succeeded = RunToEnd(arguments, streams);
  const std::string log = TakeFile(own + ".log");
  pid_t pid = 0;
  if (absl::SimpleAtoi(TakeFile(own + ".pid"), &pid) && pid > 0) return pid;
  return succeeded.ok() ? LastErrorOf("runc", log) : succeeded.status();
}

}  // namespace jaco::agent
