#include "jaco/agent/copier/confined_tool.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/agent/copier/child.h"
#include "jaco/agent/copier/snapshots.h"
#include "jaco/agent/copier/tls_tunnel.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/hash.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent::copier {
namespace {

constexpr Duration kToolWatchInterval = Milliseconds(20);
// restic needs this time to remove its lock.
constexpr Duration kToolExitTimeout = Seconds(5);
constexpr size_t kToolErrorsBytesMax = 16 << 10;
constexpr size_t kToolLineBytesMax = 256 << 20;
constexpr size_t kToolReadBytes = 64 << 10;
constexpr const char* kSystemFiles[] = {"/bin",
                                        "/lib",
                                        "/lib64",
                                        "/usr/bin",
                                        "/usr/lib",
                                        "/usr/lib64",
                                        "/usr/local/bin",
                                        "/dev/null",
                                        "/dev/urandom",
                                        "/etc/hosts",
                                        "/etc/ld.so.cache",
                                        "/etc/resolv.conf",
                                        "/etc/ssl/certs/ca-certificates.crt",
                                        "/etc/pki/tls/certs/ca-bundle.crt"};

struct ToolUser {
  uid_t uid = geteuid();
  gid_t gid = getegid();
};

bool WriteText(const char* path, absl::string_view text) {
  const env::Descriptor file(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  return env::WriteAll(file.get(), text);
}

env::Descriptor OpenPath(const std::string& path) {
  return env::Descriptor(open(path.c_str(), O_PATH | O_CLOEXEC));
}

bool PrepareNamespaces(const ToolUser& user) {
  return (user.uid == 0 ||
          (WriteText("/proc/self/setgroups", "deny") &&
           WriteText("/proc/self/uid_map",
                     absl::StrCat(user.uid, " ", user.uid, " 1")) &&
           WriteText("/proc/self/gid_map",
                     absl::StrCat(user.gid, " ", user.gid, " 1")))) &&
         mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0;
}

// The mounts by their paths, so parents come first.
using ToolMounts = std::map<std::string, env::Descriptor>;

bool AddDataMounts(const std::vector<std::string>& paths, uint32_t attributes,
                   ToolMounts& mounts) {
  attributes |= MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NOEXEC;
  for (const std::string& path : paths) {
    const env::Descriptor source = OpenPath(path);
    if (!source.ok()) return false;
    env::Descriptor& tree = mounts[path] =
        NewBindMount(source, attributes | MOUNT_ATTR_NOSYMFOLLOW, false);
    // Before Linux 5.14, a symlink can lead to the other files in the new root.
    if (!tree.ok()) tree = NewBindMount(source, attributes, false);
    if (!tree.ok()) return false;
  }
  return true;
}

ToolMounts SystemMounts(const std::string& program) {
  std::vector<std::string> paths(std::begin(kSystemFiles),
                                 std::end(kSystemFiles));
  paths.push_back(program);
  for (const char* name : {"SSL_CERT_FILE", "SSL_CERT_DIR"}) {
    if (const char* path = getenv(name)) paths.emplace_back(path);
  }
  ToolMounts mounts;
  for (const std::string& path : paths) {
    env::Descriptor tree =
        NewBindMount(OpenPath(path), MOUNT_ATTR_RDONLY, false);
    if (tree.ok()) mounts[path] = std::move(tree);
  }
  return mounts;
}

bool AttachAt(const std::filesystem::path& path, const env::Descriptor& tree) {
  struct stat info = {};
  fstat(tree.get(), &info);
  std::error_code ignored;
  std::filesystem::create_directories(
      S_ISDIR(info.st_mode) ? path : path.parent_path(), ignored);
  if (!S_ISDIR(info.st_mode)) mknod(path.c_str(), S_IFREG | 0600, 0);
  return AttachMount(tree, OpenPath(path));
}

// The new root covers /dev, because every host has that directory.
bool EnterToolRoot(const Tool& tool, const std::string& program,
                   const ToolUser& user) {
  if (!PrepareNamespaces(user)) return false;
  ToolMounts mounts = SystemMounts(program);
  if (!AddDataMounts(tool.readable, MOUNT_ATTR_RDONLY, mounts) ||
      !AddDataMounts(tool.writable, 0, mounts) ||
      mount("tmpfs", "/dev", "tmpfs", MS_NODEV | MS_NOSUID, "mode=700") != 0 ||
      chroot("/dev") != 0 || chdir("/") != 0) {
    return false;
  }
  for (const char* path : {"/etc", "/proc", "/tmp"}) mkdir(path, 0700);
  for (const auto& [path, tree] : mounts) {
    if (!AttachAt(path, tree)) return false;
  }
  if (tool.has_own_pids)
    mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC,
          "subset=pid");
  return WriteText("/etc/nsswitch.conf",
                   "passwd: files\ngroup: files\nhosts: files dns\n") &&
         WriteText("/etc/passwd",
                   absl::StrCat(user.uid == 0 ? "root" : "jaco",
                                ":x:", user.uid, ":", user.gid, "::/:\n")) &&
         (!tool.is_server ||
          mount(nullptr, "/", nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY,
                nullptr) == 0);
}

// If a lock has restic's own host name, restic sends SIGHUP to the lock's PID,
// and removes the lock if that fails. The name must therefore differ between
// nodes and between boots.
bool SetToolHostname(const Worker& worker) {
  const std::string identity = PublicKeyOf(worker.order().private_key()) +
                               ReadOrEmpty("/proc/sys/kernel/random/boot_id");
  const std::string name =
      absl::StrCat("jaco-", absl::Hex(Murmur3(identity).low));
  return sethostname(name.data(), name.size()) == 0;
}

// Returns the namespaces to create, or 0 if the tool runs unconfined.
absl::StatusOr<int> NamespacesFor(const Tool& tool, const ToolUser& user) {
  int flags =
      CLONE_NEWNS | CLONE_NEWUTS | (tool.has_own_pids ? CLONE_NEWPID : 0);
  if (user.uid == 0) return flags;
  flags |= CLONE_NEWUSER;
  Child trial =
      Child::Fork([&] { return PrepareNamespaces(user) ? 0 : 1; }, flags);
  if (trial.Finish(kToolExitTimeout) == 0) return flags;
  // restic would store a symlink to a volume instead of the volume.
  const auto is_directory = [](const std::string& path) {
    return env::OpenDirectoryAt(AT_FDCWD, path).ok();
  };
  if (!tool.needs_confinement && absl::c_all_of(tool.readable, is_directory))
    return 0;
  return absl::FailedPreconditionError(
      absl::StrCat("cannot confine ", tool.arguments[0],
                   "; run the agent as root, or allow user namespaces"));
}

void SetToolStreams(const Tool& tool, int output, int errors) {
  const int input = tool.is_server ? tool.connection
                                   : open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (input < 0) _exit(127);
  dup2(input, STDIN_FILENO);
  dup2(tool.is_server ? tool.connection : output, STDOUT_FILENO);
  dup2(errors, STDERR_FILENO);
  closefrom(!tool.is_server && dup2(tool.connection, 3) == 3 ? 4 : 3);
}

void ExecTool(const Tool& tool, const std::string& program) {
  std::vector<std::string> variables = env::WithFetchVariables(tool.variables);
  variables.push_back(absl::StrCat("PATH=", kSystemPath));
  signal(SIGPIPE, SIG_DFL);
  if (chdir(tool.directory.c_str()) != 0) return;
  execve(program.c_str(), env::PointersTo(tool.arguments).data(),
         env::PointersTo(variables).data());
}

// Appends what has arrived. At the end of the stream, stops polling it.
void ReadAvailable(pollfd& stream, std::string& text) {
  if (stream.revents == 0) return;
  char buffer[kToolReadBytes];
  const ssize_t size = read(stream.fd, buffer, sizeof(buffer));
  if (size > 0) {
    text.append(buffer, static_cast<size_t>(size));
  } else {
    stream.fd = -1;
  }
}

absl::Status FollowTool(const Worker& worker, const Tool& tool, Child& child,
                        int output, int errors, std::string& log) {
  pollfd streams[] = {{output, POLLIN}, {errors, POLLIN}};
  std::string line;
  absl::Status status;
  while (status.ok() && (streams[0].fd >= 0 || streams[1].fd >= 0)) {
    poll(streams, 2, static_cast<int>(kToolWatchInterval.milliseconds()));
    ReadAvailable(streams[1], log);
    if (log.size() > kToolErrorsBytesMax)
      log.erase(kToolErrorsBytesMax / 2, log.size() - kToolErrorsBytesMax);
    std::string text;
    ReadAvailable(streams[0], text);
    if (!tool.on_line) text.clear();
    for (const char c : text) {
      if (c != '\n' && c != '\r') {
        line.push_back(c);
        continue;
      }
      tool.on_line(line);
      if (!line.empty() && line == tool.last_line) child.Signal(SIGKILL);
      line.clear();
    }
    if (line.size() > kToolLineBytesMax)
      return absl::OutOfRangeError(tool.arguments[0] + " printed too much");
    status = worker.Sleep(Duration());
    if (status.ok() && tool.watch) status = tool.watch();
  }
  return status;
}

}  // namespace

absl::StatusOr<std::string> FindProgram(const Worker& worker,
                                        const std::string& name) {
  std::string path = FindTool(
      name,
      absl::StrCat(kSystemPath, ":/usr/lib/openssh:/usr/libexec/openssh"));
  if (!path.empty()) return path;
  return absl::FailedPreconditionError(absl::StrCat(
      name, " is not installed on node ", worker.order().node_name(),
      "; install the package ", name == "sftp-server" ? "openssh-" : "", name));
}

absl::StatusOr<ToolExit> RunConfined(const Worker& worker, const Tool& tool) {
  const auto program = FindProgram(worker, tool.arguments[0]);
  const ToolUser user;
  const auto namespaces = NamespacesFor(tool, user);
  absl::Status status = program.status();
  status.Update(namespaces.status());
  if (!status.ok()) return status;
  auto output = NewSocketPair();
  auto errors = NewSocketPair();
  if (!output[0].ok() || !errors[0].ok())
    return env::ErrnoStatus("start", *program, errno);
  Child child = Child::Fork(
      [&] {
        SetToolStreams(tool, output[1].get(), errors[1].get());
        if (*namespaces == 0 ||
            (SetToolHostname(worker) && EnterToolRoot(tool, *program, user)))
          ExecTool(tool, *program);
        env::WriteAll(STDERR_FILENO,
                      "cannot start in its sandbox: " + env::ErrnoText(errno));
        return 127;
      },
      *namespaces);
  if (!child.ok())
    return env::ErrnoStatus("create a mount namespace for", *program, errno);
  output[1] = env::Descriptor();
  errors[1] = env::Descriptor();
  ToolExit exit;
  status = FollowTool(worker, tool, child, output[0].get(), errors[0].get(),
                      exit.errors);
  if (!status.ok()) child.Signal(tool.has_own_pids ? SIGKILL : SIGINT);
  exit.code = child.Finish(kToolExitTimeout);
  if (!status.ok()) return status;
  return exit;
}

absl::Status StatusOfExit(absl::string_view name,
                          const absl::StatusOr<ToolExit>& exit) {
  if (!exit.ok() || exit->code == 0) return exit.status();
  // That is also the error for an extended attribute that is too large.
  if (absl::StrContains(exit->errors, "o space left on device") &&
      !absl::StrContains(exit->errors, "setxattr"))
    return absl::ResourceExhaustedError(
        absl::StrCat(name, ": no space left on the disk that it writes to"));
  // The first line has the cause, and restic's "Fatal" line has the effect.
  std::string cause;
  for (const absl::string_view raw :
       absl::StrSplit(exit->errors, '\n', absl::SkipWhitespace())) {
    const std::string line = MessageOfLine(raw);
    if (cause.empty() || absl::StartsWith(line, "Fatal: ")) {
      cause = absl::StrCat(absl::StripPrefix(line, "Fatal: "),
                           cause.empty() ? "" : ": ", cause);
    } else if (cause.ends_with(':')) {  // It is only a heading so far.
      absl::StrAppend(&cause, " ", absl::StripAsciiWhitespace(line));
    }
  }
  return absl::UnknownError(absl::StrCat(name, " failed with exit code ",
                                         exit->code, cause.empty() ? "" : ": ",
                                         cause));
}

}  // namespace jaco::agent::copier
