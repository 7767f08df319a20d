#include "jaco/jobs/cli/transfer/stream.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_text.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/cli/exec_terminal.h"
#include "jaco/jobs/exec/volume_actions.h"
#include "jaco/jobs/files/manifest.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

class StreamBuffer {
 public:
  int fd() const { return file_.get(); }
  std::string Read(size_t bytes_max) const {
    lseek(fd(), 0, SEEK_SET);
    return env::ReadRest(fd(), bytes_max);
  }
  std::string Message() const {
    return std::string(absl::StripAsciiWhitespace(Read(2048)));
  }

 private:
  env::Descriptor file_{memfd_create("stream", MFD_CLOEXEC)};
};

absl::Status RunOnVolume(JobClient& client, const std::string& id,
                         absl::string_view action, TerminalOptions options) {
  const std::string& name_space = client.name_space();
  auto connection = client.session().client().Upgrade(
      absl::StrCat(PathOf("volumes/stream", id), "?action=", action,
                   name_space.empty() ? "" : "&namespace=",
                   net::PercentEncode(name_space)),
      cmd::CliSession::kTimeout);
  if (!connection.ok()) return connection.status();
  if (connection->answer.status != net::kSwitchingProtocols) {
    const auto error =
        net::DecodeError(connection->answer.body)
            .value_or(net::ApiError{"", "the server refuses the connection"});
    return MakeError(
        ErrorCodeFromName(error.code).value_or(ErrorCode::kInternal),
        error.message);
  }
  const StreamBuffer errors;
  options.err = errors.fd();
  net::WebSocketClient socket(*std::move(connection));
  const auto code = AttachToExec(socket, options);
  if (!code.ok())
    return MakeError(ErrorCode::kConflict, code.status().message());
  const std::string message = errors.Message();
  if (*code == 0) {
    if (!message.empty()) client.session().Tell(cmd::ShowText(message) + "\n");
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kConflict,
                   message.empty() ? "the transfer was interrupted"
                                   : "on the volume's node: " + message);
}

}  // namespace

std::string VolumeFilesUrl(absl::string_view name) {
  return "/v1/volumes/files?name=" + net::PercentEncode(name);
}

absl::StatusOr<std::string> AskVolume(JobClient& client, const std::string& id,
                                      absl::string_view action,
                                      absl::string_view input) {
  const StreamBuffer in, out;
  if (!env::WriteAll(in.fd(), input) || lseek(in.fd(), 0, SEEK_SET) != 0)
    return env::ErrnoStatus("write", "a request", errno);
  const absl::Status status =
      RunOnVolume(client, id, action, {.in = in.fd(), .out = out.fd()});
  if (!status.ok()) return status;
  return out.Read(files::kManifestBytesMax);
}

absl::Status StreamArchive(JobClient& client, const std::string& id,
                           bool imports,
                           const std::vector<std::string>& arguments,
                           TransferBar& bar) {
  const char* const action = imports ? kImportAction : kExportAction;
  TerminalOptions options{.reads_stdin = imports,
                          .on_bytes = [&bar](size_t bytes) { bar.Add(bytes); }};
  if (arguments.empty()) return RunOnVolume(client, id, action, options);
  std::vector<std::string> command = TarCommand(/*creates=*/imports);
  command.emplace_back("--no-unquote");
  command.insert(command.end(), arguments.begin(), arguments.end());
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0)
    return env::ErrnoStatus("start", "tar", errno);
  const int ours = ends[imports ? 0 : 1], theirs = ends[imports ? 1 : 0];
  (imports ? options.in : options.out) = ours;
  const StreamBuffer errors;
  const auto pid =
      env::Spawn(command[0], command, {},
                 {imports ? -1 : theirs, imports ? theirs : -1, errors.fd()});
  close(theirs);
  const auto handler = signal(SIGPIPE, SIG_IGN);
  absl::Status status =
      pid.ok() ? RunOnVolume(client, id, action, options) : pid.status();
  signal(SIGPIPE, handler);
  // Whichever tar fails first makes the other complain about the archive.
  const bool failed_first = !status.ok() && errors.Message().empty();
  close(ours);
  int code = -1;
  if (pid.ok()) waitpid(*pid, &code, 0);
  if (failed_first) return status;
  const std::string message = errors.Message();
  if (code != 0 || (imports && !message.empty()))
    return MakeError(ErrorCode::kValidationFailed,
                     message.empty() ? "tar was interrupted" : message);
  if (!message.empty()) client.session().Tell(cmd::ShowText(message) + "\n");
  return status;
}

absl::StatusOr<std::string> ResolveLocalPath(const std::string& path) {
  char real[PATH_MAX];
  if (realpath(path.c_str(), real) != nullptr) return std::string(real);
  return env::ErrnoStatus("read", path, errno);
}

}  // namespace jaco::jobs::cli
