#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/jobs/cli/exec_commands.h"

namespace jaco::cmd {
namespace {

int ExecInService(JobClient& client, const ExecOptions& options) {
  const std::pair<std::string, std::string> name =
      absl::StrSplit(options.id, absl::MaxSplits('/', 1));
  if (name.second.empty())
    return client.Fail(ErrorCode::kValidationFailed,
                       "name the service as STACK/SERVICE");
  const auto job = FindComposed(client, name.first);
  ExecOptions of_service = options;
  of_service.task = name.second;
  return job ? ExecInJob(client, *job, of_service) : 1;
}

}  // namespace

void AddComposeExecCommand(CommandLine& line) {
  const auto options = std::make_shared<ExecOptions>();
  WithStreamFlags(
      line.Add("exec", "Open a shell or run a command in a compose service",
               "exec shop/db psql -U postgres",
               WithClient(options, ExecInService)),
      options.get())
      .Required("service", &options->id, "STACK/SERVICE")
      .Option("--index", &options->index, "Replica number, counted from 0")
      .Program("command", &options->command, kExecCommandHelp);
}

}  // namespace jaco::cmd
