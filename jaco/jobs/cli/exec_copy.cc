#include "jaco/jobs/cli/exec_copy.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_text.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/cli/exec_terminal.h"
#include "jaco/jobs/exec/exec_spec.h"
#include "jaco/jobs/files/copy_paths.h"
#include "jaco/jobs/files/copy_stage.h"
#include "jaco/jobs/files/staged_archive.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

constexpr size_t kTarMessageBytesMax = 2048;

// The outcome of the tar at one end.
struct TarEnd {
  std::string Message() const {
    lseek(errors.get(), 0, SEEK_SET);
    return std::string(absl::StripAsciiWhitespace(
        env::ReadRest(errors.get(), kTarMessageBytesMax)));
  }
  bool Failed(bool packs) const {
    return code != 0 && (!packs || code != files::kTarFileChanged);
  }

  env::Descriptor errors{memfd_create("errors", MFD_CLOEXEC)};
  int code = 0;
};

// Runs the session with a local tar, or with this process's own standard input
// or output if `command` is empty.
absl::Status RunBothEnds(net::WebSocketClient& socket, bool sends,
                         const std::vector<std::string>& command, TarEnd& local,
                         TarEnd& remote) {
  TerminalOptions options = {.reads_stdin = sends, .err = remote.errors.get()};
  env::Descriptor ours;
  absl::StatusOr<int> pid = 0;
  if (!command.empty()) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
      return env::ErrnoStatus("start", "tar", errno);
    ours = env::Descriptor(ends[sends ? 0 : 1]);
    const env::Descriptor theirs(ends[sends ? 1 : 0]);
    (sends ? options.in : options.out) = ours.get();
    pid = env::Spawn(command[0], command, {},
                     {sends ? -1 : theirs.get(), sends ? theirs.get() : -1,
                      local.errors.get()});
    if (!pid.ok()) return pid.status();
  }
  const auto handler = signal(SIGPIPE, SIG_IGN);
  const auto code = AttachToExec(socket, options);
  signal(SIGPIPE, handler);
  ours = env::Descriptor();
  if (*pid != 0) {
    int status = 0;
    waitpid(*pid, &status, 0);
    local.code =
        WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }
  remote.code = code.value_or(0);
  return code.status();
}

int Transfer(JobClient& client, const RunningTask& task,
             const std::string& query, bool sends,
             const std::vector<std::string>& command) {
  const auto socket = OpenExecSession(client, task, query);
  if (socket == nullptr) return 1;
  TarEnd local, remote;
  const absl::Status status =
      RunBothEnds(*socket, sends, command, local, remote);
  if (!status.ok()) return client.Fail({"", std::string(status.message())});
  // The tar that fails first makes the other one complain about the archive.
  const bool remote_failed = remote.Failed(!sends);
  const std::string remote_message =
      sends ? files::WithoutStageNames(remote.Message()) : remote.Message();
  if (remote_failed && !remote_message.empty())
    return client.Fail({"", "in the container: " + remote_message});
  if (remote_failed && remote.code != 128 + SIGPIPE)
    return client.Fail({"", "the copy was interrupted"});
  if (remote_failed || local.Failed(sends)) {
    const std::string message = local.Message();
    return client.Fail(
        {"", message.empty() ? "the copy was interrupted" : message});
  }
  for (const std::string& message : {local.Message(), remote_message}) {
    if (!message.empty())
      client.session().Tell("Warning: " + cmd::ShowText(message) + "\n");
  }
  return 0;
}

std::string CopyQuery(absl::string_view kind, const CopyRequest& request) {
  return absl::StrCat("&copy=", kind,
                      "&path=", net::PercentEncode(request.container_path),
                      request.keeps_owners ? "&keep_owners=true" : "",
                      request.follows_link ? "&follow_link=true" : "");
}

std::vector<std::string> InDirectory(const std::string& directory,
                                     std::vector<std::string> command) {
  command.insert(command.begin() + 1,
                 {"--no-unquote", "--directory=" + directory});
  return command;
}

}  // namespace

int CopyToContainer(JobClient& client, const RunningTask& task,
                    const CopyRequest& request) {
  if (request.local_path == "-") {
    return Transfer(client, task, CopyQuery(ExecSpec::kCopyArchiveIn, request),
                    /*sends=*/true, {});
  }
  const auto source = client.Take(
      files::FindCopySource(request.local_path, request.follows_link));
  if (!source) return 1;
  const std::string name = files::NameOfCopy(request.local_path);
  const char* const kind =
      source->is_directory ? ExecSpec::kCopyDirectoryIn : ExecSpec::kCopyFileIn;
  return Transfer(
      client, task,
      absl::StrCat(CopyQuery(kind, request),
                   "&source=", net::PercentEncode(name)),
      /*sends=*/true,
      InDirectory(source->directory, files::PackCommand(source->name, name)));
}

int CopyFromContainer(JobClient& client, const RunningTask& task,
                      const CopyRequest& request) {
  const std::string query = CopyQuery(ExecSpec::kCopyOut, request);
  if (request.local_path == "-")
    return Transfer(client, task, query, /*sends=*/false, {});
  // As with `cp -a`, only root can give files away.
  const bool keeps_owners = request.keeps_owners && geteuid() == 0;
  files::CopyStage stage(request.local_path, keeps_owners);
  const auto directory = client.Take(stage.Create());
  if (!directory) return 1;
  const int code = Transfer(
      client, task, query, /*sends=*/false,
      InDirectory(*directory, files::UnpackCommand(".", keeps_owners)));
  if (code != 0) return code;
  const auto skipped =
      client.Take(stage.Install(files::NameOfCopy(request.container_path)));
  if (skipped > 0)
    client.session().Tell("Warning: device files were left out\n");
  return skipped ? 0 : 1;
}

}  // namespace jaco::jobs::cli
