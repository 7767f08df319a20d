#include "jaco/cmd/sim/exec/exec_flags.h"

#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/exec/exec_subject.h"
#include "jaco/cmd/sim/runner/words.h"

namespace jaco::sim {
namespace {

absl::StatusOr<std::unique_ptr<ExecSubject>> MakeExecSubject(
    std::map<std::string, std::string> values) {
  NodeCommand command{.text = values["--exec"]};
  if (command.text.empty() || command.text[0] == '-') {
    return absl::InvalidArgumentError(
        "--exec must name a program, as in --exec ./server");
  }
  const absl::Status timeout =
      ReadTimeoutFlag(values, "--exec-timeout", command.timeout);
  if (!timeout.ok()) return timeout;
  auto subject = ExecSubject::Create(command);
  if (subject.ok()) return subject;
  return absl::InvalidArgumentError(absl::StrCat(
      "--exec ", ShellWord(command.text), ": cannot start the server: it ",
      subject.status().message()));
}

}  // namespace

SubjectFlags ExecFlags() {
  return {{{"--exec",
            "Simulate this program, which speaks the node protocol, instead of "
            "jaco. "
            "Quote it with its arguments. --seconds then defaults to 10"},
           {"--exec-timeout",
            "Report a hang if the program takes longer than this for one input "
            "(default 10s)"}},
          MakeExecSubject};
}

}  // namespace jaco::sim
