#include "jaco/agent/supervisor/volume_helper.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/extended_attributes.h"
#include "jaco/agent/host/mounts.h"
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

env::Descriptor OpenPathOnly(const char* path) {
  return env::Descriptor(open(path, O_PATH | O_CLOEXEC));
}

bool BindIntoJail(const env::Descriptor& tree, const char* name) {
  return tree.ok() && mkdir(name, 0755) == 0 &&
         AttachMount(tree, OpenPathOnly(name));
}

bool KeepOnlyFileCapabilities() {
  constexpr uint64_t kKept = 1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE |
                             1U << CAP_FOWNER | 1U << CAP_FSETID |
                             1U << CAP_MKNOD | 1U << CAP_SETFCAP;
  for (int number = 0; prctl(PR_CAPBSET_READ, number) >= 0; ++number) {
    if ((kKept >> number & 1) == 0 && prctl(PR_CAPBSET_DROP, number) != 0)
      return false;
  }
  return true;
}

// Leaves this process only the node's programs and the volume, which becomes
// the working directory. A link in an archive or in the volume leads nowhere.
absl::Status ConfineToVolume(const std::string& path, bool writes) {
  if (geteuid() != 0)
    return absl::FailedPreconditionError("the node's agent must run as root");
  if (absl::Status status = EnterMountNamespace(); !status.ok()) return status;
  constexpr uint32_t kInert = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV;
  const env::Descriptor volume = NewBindMount(
      OpenPathOnly(path.c_str()),
      kInert | MOUNT_ATTR_NOEXEC | (writes ? 0 : MOUNT_ATTR_RDONLY),
      /*follows_host=*/false);
  const env::Descriptor jail = NewTmpfs(4096, 0755, kInert);
  bool ok = jail.ok() && AttachMount(jail, OpenPathOnly(path.c_str())) &&
            fchdir(jail.get()) == 0 && BindIntoJail(volume, "volume");
  for (const char* name : {"/bin", "/lib", "/lib64"}) {
    const env::Descriptor source = OpenPathOnly(name);
    ok = ok && (!source.ok() ||
                BindIntoJail(NewBindMount(source, kInert | MOUNT_ATTR_RDONLY,
                                          /*follows_host=*/false),
                             name + 1));
  }
  ok = ok &&
       mount(nullptr, ".", nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY,
             nullptr) == 0 &&
       chroot(".") == 0 && chdir("/volume") == 0 && KeepOnlyFileCapabilities();
  return ok ? absl::OkStatus()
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

absl::StatusOr<ExecProcess> ForkVolumeAction(const std::string& path,
                                             const std::string& action) {
  env::Descriptor ours[3], theirs[3];
  for (int i = 0; i < 3; ++i) {
    int ends[2];
    if (pipe(ends) != 0) return env::ErrnoStatus("start", action, errno);
    ours[i] = env::Descriptor(ends[i == STDIN_FILENO ? 1 : 0]);
    theirs[i] = env::Descriptor(ends[i == STDIN_FILENO ? 0 : 1]);
  }
  const pid_t pid = fork();
  if (pid < 0) return env::ErrnoStatus("start", action, errno);
  if (pid > 0)
    return ExecProcess{pid, std::move(ours[0]), std::move(ours[1]),
                       std::move(ours[2])};
  for (int i = 0; i < 3; ++i) dup2(theirs[i].get(), i);
  env::KeepOnly({});
  const absl::Status status = RunVolumeAction(path, action);
  env::WriteAll(STDERR_FILENO, status.message());
  _exit(status.ok() ? 0 : 1);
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
  std::vector<std::string> variables;
  if (const char* libraries = getenv("LD_LIBRARY_PATH"))
    variables.push_back(absl::StrCat("LD_LIBRARY_PATH=", libraries));
  const auto pid =
      env::SpawnSelf({"jaco-volume", kVolumeHelperArgument, path, action},
                     variables, {-1, -1, -1, theirs.get()});
  if (!pid.ok()) return nullptr;
  ReapVolumeHelper(context, *pid);
  return stream;
}

void ServeVolumeIfAsked(int argc, char** argv) {
  if (argc != 4 || absl::string_view(argv[1]) != kVolumeHelperArgument) return;
  signal(SIGPIPE, SIG_IGN);
  ForkExec(kVolumeChannelFd, {[argv](const ExecCommand&) {
                                return ForkVolumeAction(argv[2], argv[3]);
                              },
                              [] {}});
  wait(nullptr);
  _exit(0);
}

}  // namespace jaco::agent
