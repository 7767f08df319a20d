#include "jaco/agent/supervisor/exec_start.h"

#include <fcntl.h>
#include <pty.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <cerrno>
#include <cstddef>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/container/task_bundle.h"
#include "jaco/agent/container/task_hooks.h"
#include "jaco/agent/container/user_namespace.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr char kExecTerminalType[] = "TERM=xterm";
constexpr size_t kExecConfigBytesMax = 32 << 20;

env::Descriptor CopyDescriptor(const env::Descriptor& file) {
  return env::Descriptor(fcntl(file.get(), F_DUPFD_CLOEXEC, 0));
}

bool OpenExecPipe(env::Descriptor& reader, env::Descriptor& writer) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return false;
  reader = env::Descriptor(ends[0]);
  writer = env::Descriptor(ends[1]);
  return true;
}

bool OpenExecPipes(ExecProcess& ours, ExecProcess& theirs) {
  return OpenExecPipe(theirs.in, ours.in) &&
         OpenExecPipe(ours.out, theirs.out) &&
         OpenExecPipe(ours.err, theirs.err);
}

bool OpenExecTerminal(const winsize& size, ExecProcess& ours,
                      ExecProcess& theirs) {
  int ends[2];
  if (openpty(&ends[0], &ends[1], nullptr, nullptr, &size) != 0) return false;
  const env::Descriptor master(ends[0]), slave(ends[1]);
  ours = {.in = CopyDescriptor(master), .out = CopyDescriptor(master)};
  theirs = {0, CopyDescriptor(slave), CopyDescriptor(slave),
            CopyDescriptor(slave)};
  return true;
}

ProcessSpec SpecOfExec(const ExecCommand& command) {
  ProcessSpec spec;
  spec.command = command.words.front();
  spec.args.assign(command.words.begin() + 1, command.words.end());
  return spec;
}

// Returns the task's own process description, so that the capabilities and
// limits cannot differ. Another user gets what a hook with that user would get.
absl::StatusOr<boost::json::object> ReadProcessOf(const LaunchSpec& launch_spec,
                                                  pid_t task,
                                                  const std::string& user) {
  TaskHook hook;
  hook.set_user(user);
  const env::Descriptor file(
      open((BundlePath(launch_spec) + "/config.json").c_str(),
           O_RDONLY | O_CLOEXEC));
  const absl::StatusOr<std::string> text =
      user.empty() ? env::ReadRest(file.get(), kExecConfigBytesMax)
                   : DescribeHook(launch_spec, task, hook);
  if (!text.ok()) return text.status();
  boost::json::error_code error;
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;
  boost::json::value config = boost::json::parse(*text, error, {}, options);
  if (error) return absl::UnknownError("cannot read the task's configuration");
  return (user.empty() ? config.at("process") : config).as_object();
}

std::string DescribeExec(const LaunchSpec& launch_spec,
                         const ExecCommand& command,
                         boost::json::object process) {
  const auto words = CommandWithin(launch_spec, SpecOfExec(command));
  process["args"] = boost::json::array(words.begin(), words.end());
  process["terminal"] = command.terminal;
  if (command.terminal) {
    process["consoleSize"] = boost::json::object{
        {"height", command.size.ws_row}, {"width", command.size.ws_col}};
    process["env"].as_array().emplace_back(kExecTerminalType);
  }
  // runc uses the last value of a variable.
  for (const std::string& variable : command.variables)
    process["env"].as_array().emplace_back(variable);
  if (!command.directory.empty()) process["cwd"] = command.directory;
  return boost::json::serialize(process);
}

// Lets runc open a terminal inside the container, where programs can find it by
// name. runc sends the master over a socket.
absl::StatusOr<ExecProcess> RunWithConsole(const std::string& bundle,
                                           const std::string& description) {
  // The bundle's own path may be too long for a socket address.
  const env::Descriptor directory =
      env::OpenDirectoryAt(AT_FDCWD, bundle + "/runc");
  const std::string path =
      absl::StrCat(SharedPathOf(directory), "/", getpid(), ".console");
  sockaddr_un address = {.sun_family = AF_UNIX};
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  unlink(path.c_str());
  const absl::Cleanup remove = [&path] { unlink(path.c_str()); };
  const env::Descriptor listener(
      socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (bind(listener.get(), reinterpret_cast<const sockaddr*>(&address),
           sizeof(address)) != 0 ||
      listen(listener.get(), 1) != 0) {
    return env::ErrnoStatus("make", "a socket for the terminal", errno);
  }
  const auto pid =
      RunDetached(bundle, "exec", {}, {-1, -1, -1},
                  {"--process", description, "--console-socket", path});
  if (!pid.ok()) return pid.status();
  const env::Descriptor connection(
      accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  const auto message = ReceiveTaskMessage(connection.get());
  if (!message || !message->file.ok())
    return absl::UnknownError("runc did not provide a terminal");
  return ExecProcess{*pid, CopyDescriptor(message->file),
                     CopyDescriptor(message->file)};
}

void ReplaceVariable(const std::string& variable,
                     std::vector<std::string>& variables) {
  const std::string name = variable.substr(0, variable.find('=') + 1);
  std::erase_if(variables, [&name](const std::string& other) {
    return other.starts_with(name);
  });
  variables.push_back(variable);
}

absl::Status RefuseOtherUser() {
  return absl::PermissionDeniedError(
      "only a container can have commands of another user");
}

}  // namespace

absl::StatusOr<ExecProcess> ForkWithPipes(absl::FunctionRef<absl::Status()> run,
                                          int failure_code) {
  ExecProcess ours, theirs;
  ours.pid = OpenExecPipes(ours, theirs) ? fork() : -1;
  if (ours.pid < 0) return env::ErrnoStatus("start", "a process", errno);
  if (ours.pid > 0) return ours;
  dup2(theirs.in.get(), STDIN_FILENO);
  dup2(theirs.out.get(), STDOUT_FILENO);
  dup2(theirs.err.get(), STDERR_FILENO);
  env::KeepOnly({});
  const absl::Status status = run();
  env::WriteAll(STDERR_FILENO, status.message());
  _exit(status.ok() ? 0 : failure_code);
}

absl::StatusOr<ExecProcess> StartExecOnHost(LaunchSpec launch_spec,
                                            const TaskUser& user,
                                            uint64_t brand,
                                            const ExecCommand& command) {
  if (!command.user.empty() || !command.copy.empty()) return RefuseOtherUser();
  ExecProcess ours, theirs;
  if (!(command.terminal ? OpenExecTerminal(command.size, ours, theirs)
                         : OpenExecPipes(ours, theirs))) {
    return env::ErrnoStatus("open", "the command's streams", errno);
  }
  ProcessSpec& spec = launch_spec.spec;
  if (command.terminal) ReplaceVariable(kExecTerminalType, spec.env);
  for (const std::string& variable : command.variables)
    ReplaceVariable(variable, spec.env);
  if (!command.directory.empty()) spec.work_dir = command.directory;
  const auto pid =
      StartLikeTask(std::move(launch_spec), user, brand, SpecOfExec(command),
                    {theirs.in.get(), theirs.out.get(), theirs.err.get()});
  if (!pid.ok()) return pid.status();
  ours.pid = *pid;
  return ours;
}

absl::StatusOr<ExecProcess> StartExecInSandbox(const LaunchSpec& launch_spec,
                                               pid_t task,
                                               const ExecCommand& command) {
  const auto& docker = launch_spec.spec.isolation->docker;
  if (!command.user.empty() && !docker) return RefuseOtherUser();
  const auto process = ReadProcessOf(launch_spec, task, command.user);
  if (!process.ok()) return process.status();
  // The description is a file in memory, because it has the environment.
  const env::Descriptor file(memfd_create("exec", MFD_CLOEXEC));
  if (!env::WriteAll(file.get(), DescribeExec(launch_spec, command, *process)))
    return env::ErrnoStatus("copy", "the task's configuration", errno);
  const std::string bundle = BundlePath(launch_spec);
  if (command.terminal) return RunWithConsole(bundle, SharedPathOf(file));
  ExecProcess ours, theirs;
  if (!OpenExecPipes(ours, theirs))
    return env::ErrnoStatus("open", "the command's streams", errno);
  // runc passes the pipes on to the container's user if its root owns them.
  for (const env::Descriptor* end : {&theirs.in, &theirs.out, &theirs.err}) {
    if (docker && docker->user_namespace())
      std::ignore = fchown(end->get(), kMappedIdsFirst, kMappedIdsFirst);
  }
  const auto pid = RunDetached(
      bundle, "exec", {}, {theirs.in.get(), theirs.out.get(), theirs.err.get()},
      {"--process", SharedPathOf(file)});
  if (!pid.ok()) return pid.status();
  ours.pid = *pid;
  return ours;
}

}  // namespace jaco::agent
