#include "jaco/agent/supervisor/volume_helper.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/extended_attributes.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/supervisor/confined_tar.h"
#include "jaco/agent/supervisor/exec_helper.h"
#include "jaco/agent/supervisor/exec_stream.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/program/run_program.h"
#include "jaco/jobs/exec/volume_actions.h"
#include "jaco/jobs/files/project_volume.h"

namespace jaco::agent {
namespace {

constexpr char kVolumeHelperArgument[] = "--serve-volume";
constexpr int kVolumeChannelFd = 3;
constexpr size_t kTarErrorBytesMax = 4096;
constexpr uint64_t kUnwrittenBytesMax = uint64_t{256} << 20;

absl::Status ConfineToVolume(const std::string& path, bool writes) {
  if (geteuid() != 0)
    return absl::FailedPreconditionError("the node's agent must run as root");
  if (absl::Status status = EnterMountNamespace(); !status.ok()) return status;
  const env::Descriptor volume =
      NewInertMount(OpenPathOnly(path.c_str()), writes);
  return EnterTarJail(volume, path) && KeepOnlyFileCapabilities()
             ? absl::OkStatus()
             : env::ErrnoStatus("confine tar to", path, errno);
}

// A project volume for a single file keeps its layout in the archive.
std::vector<std::string> ExportedMembers() {
  using jobs::files::kContent;
  if (!jobs::files::IsProjectVolume(AT_FDCWD)) return {"."};
  if (env::OpenDirectoryAt(AT_FDCWD, kContent).ok())
    return {"-C", kContent, "."};
  return {"--no-recursion", jobs::files::kStateDirectory, kContent};
}

// Without CAP_SYS_ADMIN, tar does not see the trusted.* attributes. This
// process still has that capability.
void WarnOfTrustedAttributes() {
  const auto warn_about = [](const std::string& file) {
    for (const auto& [name, value] : ExtendedAttributesOf(file)) {
      if (!name.starts_with("trusted.")) continue;
      env::WriteAll(
          STDERR_FILENO,
          absl::StrCat("Warning: the export lacks all trusted.* attributes, "
                       "such as ",
                       name, " of ", file, "; backups and moves keep them"));
      return true;
    }
    return false;
  };
  if (warn_about(".")) return;
  std::error_code error;
  std::filesystem::recursive_directory_iterator file(".", error), end;
  while (!error && file != end && !warn_about(file->path()))
    file.increment(error);
}

absl::Status RunTarInVolume(const std::string& path, bool imports) {
  if (absl::Status status = ConfineToVolume(path, imports); !status.ok())
    return status;
  std::vector<std::string> command = jobs::TarCommand(/*creates=*/!imports);
  if (imports) {
    RemoveInheritedAcls(".");
    command.emplace_back("--block-number");
  } else {
    for (const std::string& word : ExportedMembers()) command.push_back(word);
  }
  const auto result = env::RunProgram(
      {.path = command[0],
       .arguments = command,
       .streams = {STDIN_FILENO,
                   imports ? env::Program::kInMemory : STDOUT_FILENO,
                   env::Program::kInMemory},
       .output_bytes_max = kTarErrorBytesMax,
       .confine = [] { return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0; }});
  if (!result.ok()) return result.status();
  // Tar only warns about an attribute that it cannot set.
  if (!result->succeeded || !result->errors.empty())
    return absl::UnknownError(result->errors);
  // Tar succeeds if its input ends between two files.
  if (imports && !result->output.ends_with("** Block of NULs **\n"))
    return absl::DataLossError("tar: the archive is incomplete");
  if (!imports) WarnOfTrustedAttributes();
  if (!imports || syncfs(env::OpenDirectoryAt(AT_FDCWD, ".").get()) == 0)
    return absl::OkStatus();
  return env::ErrnoStatus("sync", path, errno);
}

template <typename T>
absl::StatusOr<std::string> EncodeIfOk(const absl::StatusOr<T>& value) {
  if (!value.ok()) return value.status();
  return jobs::files::Encode(*value);
}

// A slow client must not hold the volume's lock, so the caller does the I/O.
absl::StatusOr<std::string> AskProjectVolume(const std::string& path,
                                             const std::string& action,
                                             const std::string& input) {
  auto volume = jobs::files::ProjectVolume::Open(path);
  if (!volume.ok()) return volume.status();
  if (action == jobs::kDescribeAction)
    return EncodeIfOk(std::move(*volume).Describe());
  if (volume->layout() != jobs::files::VolumeFiles::kTracked)
    return absl::FailedPreconditionError("the volume takes no changes");
  if (action == jobs::kUnwrittenAction)
    return volume->IsUnwritten(kUnwrittenBytesMax) ? "true" : "false";
  if (action == jobs::kRecordAction) {
    const auto later = jobs::files::DecodeLaterEdits(input);
    const absl::Status status =
        later.ok() ? volume->Record(*later) : later.status();
    if (!status.ok()) return status;
    return "";
  }
  const auto entries = jobs::files::DecodeManifest(input);
  if (!entries.ok()) return entries.status();
  return EncodeIfOk(volume->Check(*entries, action == jobs::kAcceptAction));
}

absl::Status RunVolumeAction(const std::string& path,
                             const std::string& action) {
  if (action == jobs::kImportAction || action == jobs::kExportAction)
    return RunTarInVolume(path, action == jobs::kImportAction);
  const auto output = AskProjectVolume(
      path, action,
      env::ReadRest(STDIN_FILENO, jobs::files::kManifestBytesMax));
  if (output.ok()) env::WriteAll(STDOUT_FILENO, *output);
  return output.status();
}

void ReapVolumeHelper(boost::asio::io_context& context, pid_t pid) {
  using Watch = boost::asio::posix::stream_descriptor;
  const auto watch = std::make_shared<Watch>(context);
  boost::system::error_code error;
  watch->assign(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)), error);
  watch->async_wait(Watch::wait_read, [watch, pid](boost::system::error_code) {
    waitpid(pid, nullptr, WNOHANG);
  });
}

}  // namespace

std::unique_ptr<env::ByteStream> StartVolumeHelper(
    boost::asio::io_context& context, const std::string& path,
    const std::string& action) {
  env::Descriptor theirs;
  auto stream = OpenExecStream(context, &theirs);
  if (stream == nullptr) return nullptr;
  const auto pid =
      env::SpawnSelf({"jaco-volume", kVolumeHelperArgument, path, action}, {},
                     {-1, -1, -1, theirs.get()});
  if (!pid.ok()) return nullptr;
  ReapVolumeHelper(context, *pid);
  return stream;
}

void ServeVolumeIfAsked(int argc, char** argv) {
  if (argc != 4 || absl::string_view(argv[1]) != kVolumeHelperArgument) return;
  signal(SIGPIPE, SIG_IGN);
  const auto act = [argv] { return RunVolumeAction(argv[2], argv[3]); };
  const auto start = [&act](const ExecCommand&) {
    return ForkWithPipes(act, /*failure_code=*/1);
  };
  ForkExec(kVolumeChannelFd, {start, [] {}});
  wait(nullptr);
  _exit(0);
}

}  // namespace jaco::agent
