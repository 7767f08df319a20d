#include "jaco/agent/task/task_launch.h"

#include <endian.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <poll.h>
#include <pwd.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

constexpr int kGroupsMax = 1024;
constexpr int kExitNoStart = 127;
constexpr size_t kFirstLineBytesMax = 256;  // The kernel's limit for a #! line.
constexpr absl::string_view kUsualPath = "/usr/local/bin:/usr/bin:/bin";

// Returns an error for the system call that has just failed.
absl::Status Cannot(absl::string_view verb, absl::string_view thing) {
  const int error = errno;
  return absl::FailedPreconditionError(
      absl::StrCat("cannot ", verb, " ", thing, ": ", env::ErrnoText(error)));
}

env::Descriptor MakeDirectoryAt(int at, const std::string& name, mode_t mode) {
  if (mkdirat(at, name.c_str(), mode) != 0 && errno != EEXIST) return {};
  return env::OpenDirectoryAt(at, name);
}

// Returns the users of the tasks that have a directory in the allocation `top`.
std::set<uid_t> UsersIn(int top) {
  std::set<uid_t> users;
  struct stat info = {};
  if (fstat(top, &info) == 0 && info.st_uid != geteuid()) {
    users.insert(info.st_uid);
  }
  for (const std::string& name : env::NamesIn(top)) {
    if (name != "alloc" &&
        fstatat(top, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0) {
      users.insert(info.st_uid);
    }
  }
  return users;
}

// Sets an ACL that lets `users` list and traverse `directory`. Only the owner
// can write to it.
bool OpenOnlyTo(int directory, const std::set<uid_t>& users) {
  const posix_acl_xattr_header header = {htole32(POSIX_ACL_XATTR_VERSION)};
  std::string list(reinterpret_cast<const char*>(&header), sizeof(header));
  const auto add = [&list](uint16_t tag, uint16_t rights, uid_t id = 0) {
    const posix_acl_xattr_entry entry = {htole16(tag), htole16(rights),
                                         htole32(id)};
    list.append(reinterpret_cast<const char*>(&entry), sizeof(entry));
  };
  add(ACL_USER_OBJ, ACL_READ | ACL_WRITE | ACL_EXECUTE);
  for (const uid_t user : users) add(ACL_USER, ACL_READ | ACL_EXECUTE, user);
  add(ACL_GROUP_OBJ, 0);
  add(ACL_MASK, ACL_READ | ACL_EXECUTE);
  add(ACL_OTHER, 0);
  return fsetxattr(directory, "system.posix_acl_access", list.data(),
                   list.size(), 0) == 0;
}

// Gives `user` access to the allocation's directory. The directory's owner can
// replace the directories of all tasks, so `user` becomes the owner only if the
// file system has no ACLs and the allocation has no other users.
absl::Status Admit(const TaskUser& user, int top, const std::string& path) {
  std::set<uid_t> users = UsersIn(top);
  users.insert(user.uid);
  if (users == std::set{geteuid()} || OpenOnlyTo(top, users)) {
    return absl::OkStatus();
  }
  if (errno == EOPNOTSUPP && users.size() > 1) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the tasks of this group have different users, and the file system of ",
        path, " has no ACLs: give them one user, or move agent_dir"));
  }
  if (errno == EOPNOTSUPP && fchown(top, user.uid, user.gid) == 0 &&
      fchmod(top, 0500) == 0) {
    return absl::OkStatus();
  }
  return Cannot(absl::StrCat("let the user ", user.name, " into"), path);
}

// Creates the directories in a task's directory `home`, and gives them to
// `user`. Skips those that an earlier attempt has replaced with other files.
void MakeOwnDirectories(int home, const TaskUser& user) {
  const std::pair<const char*, mode_t> directories[] = {
      {"local", 0755}, {"secrets", 0700}, {"tmp", 0755}};
  for (const auto& [name, mode] : directories) {
    const env::Descriptor made = MakeDirectoryAt(home, name, mode);
    if (made.ok() && user.uid != geteuid()) {
      std::ignore = fchown(made.get(), user.uid, user.gid);
    }
  }
}

// Returns an error for an exec that has just failed. The kernel also returns
// ENOENT if the program exists but its interpreter does not.
absl::Status CannotRun(const std::string& program) {
  const int error = errno;
  absl::Status plain = Cannot("run", program);
  if (error != ENOENT || access(program.c_str(), F_OK) != 0) return plain;
  const env::Descriptor file(open(program.c_str(), O_RDONLY | O_CLOEXEC));
  const std::string head = env::ReadRest(file.get(), kFirstLineBytesMax);
  absl::string_view line = absl::string_view(head).substr(0, head.find('\n'));
  std::string cause =
      "its dynamic loader is missing: it was built for another system";
  if (absl::ConsumePrefix(&line, "#!")) {
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    line = line.substr(0, line.find_first_of(" \t"));
    cause = absl::EndsWith(line, "\r")
                ? "its lines end with CRLF, as on Windows: convert them to LF"
                : absl::StrCat("the interpreter \"", absl::CHexEscape(line),
                               "\" of its first line is missing on this host");
  }
  return absl::FailedPreconditionError(
      absl::StrCat("cannot run ", program, ": ", cause));
}

// Returns the ancestors of `path` from the top down, followed by `path` itself.
std::vector<std::string> WayTo(const std::string& path) {
  std::vector<std::string> way;
  for (size_t end = 0; end != std::string::npos;) {
    end = path.find('/', end + 1);
    way.push_back(path.substr(0, end));
  }
  return way;
}

// Returns the first directory on `path` that `user` cannot traverse, or an
// empty string if there is none. The process must already have the user's
// groups.
absl::StatusOr<std::string> FirstClosed(const std::string& path,
                                        const TaskUser& user) {
  if (seteuid(user.uid) != 0) return Cannot("switch to user", user.name);
  std::string closed;
  for (const std::string& step : WayTo(path)) {
    struct stat info = {};
    if (stat((step + "/.").c_str(), &info) == 0 || errno != EACCES) continue;
    closed = step;
    break;
  }
  if (seteuid(0) != 0) return Cannot("switch to user", "root");
  return closed;
}

// Moves the process to a new mount namespace in which `closed` contains only
// the directories that lead to `path`.
absl::Status OpenWay(const std::string& closed, const std::string& path) {
  if (unshare(CLONE_NEWNS) != 0 ||
      mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0) {
    return Cannot("make", "a mount namespace");
  }
  const env::Descriptor real = env::OpenDirectoryAt(AT_FDCWD, path);
  if (!real.ok() || mount("jaco", closed.c_str(), "tmpfs", MS_NOSUID | MS_NODEV,
                          "mode=755,size=64k") != 0) {
    return Cannot("cover", closed);
  }
  for (const std::string& step : WayTo(path)) {
    if (step.size() > closed.size()) mkdir(step.c_str(), 0755);
  }
  if (mount(absl::StrCat("/proc/self/fd/", real.get()).c_str(), path.c_str(),
            nullptr, MS_BIND | MS_REC, nullptr) == 0) {
    return absl::OkStatus();
  }
  absl::Status status = Cannot("mount", path);
  umount2(closed.c_str(), MNT_DETACH);
  return status;
}

// Resets all signals with the raw system call. The C library reserves two
// signals, which posix_spawn leaves ignored.
void ResetSignals() {
  const uint64_t by_default[4] = {};
  for (int number = 1; number < NSIG; ++number) {
    syscall(SYS_rt_sigaction, number, by_default, nullptr, NSIG / 8);
  }
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
}

// The steps that the child performs between fork and exec.
class Launcher {
 public:
  Launcher(const LaunchSpec& launch_spec, const TaskUser& user,
           const TaskLaunch& launch)
      : spec_(launch_spec.spec),
        user_(user),
        launch_(launch),
        allocation_(
            AllocationPath(launch_spec.root, launch_spec.id.allocation)),
        home_(HomeOf(launch_spec)) {}

  // Executes the task. Returns only on failure.
  absl::Status Run() {
    TakeBrand(launch_.brand);
    setpgid(0, 0);
    umask(022);
    absl::Status status = JoinNetwork();
    if (status.ok() && changes_user()) status = Prepare();
    if (!status.ok()) return status;
    const env::Descriptor home = env::OpenDirectoryAt(AT_FDCWD, home_);
    if (!home.ok() || fchdir(home.get()) != 0) return Cannot("enter", home_);
    if (status = GiveUpRoot(); !status.ok()) return status;
    // Set the parent-death signal after changing the user, because changing the
    // user clears it.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != launch_.supervisor) _exit(kExitNoStart);
    const auto program = FindProgram();
    return program.ok() ? Execute(*program) : program.status();
  }

 private:
  bool changes_user() const { return user_.uid != geteuid(); }

  absl::Status JoinNetwork() const {
    const std::string& path = spec_.network_namespace;
    if (path.empty()) return absl::OkStatus();
    const env::Descriptor network(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (network.ok() && setns(network.get(), CLONE_NEWNET) == 0) {
      return absl::OkStatus();
    }
    return Cannot("join the network namespace", path);
  }

  // Switches to the user's groups and ensures that the user can reach the
  // allocation's directory.
  absl::Status Prepare() {
    if (setgroups(user_.groups.size(), user_.groups.data()) != 0 ||
        setgid(user_.gid) != 0) {
      return Cannot("switch to user", user_.name);
    }
    const auto closed = FirstClosed(allocation_, user_);
    if (!closed.ok() || closed->empty()) return closed.status();
    const absl::Status opened = OpenWay(*closed, allocation_);
    if (opened.ok()) return opened;
    has_way_ = false;
    SendTaskMessage(
        launch_.report, kNoteWord,
        absl::StrCat(
            "tasks can access their directories only by relative paths: ",
            user_.name, " cannot traverse ", *closed, ", and jaco ",
            opened.message(), "; set agent_dir to a directory that ",
            user_.name, " can reach"));
    return absl::OkStatus();
  }

  absl::Status GiveUpRoot() {
    if (geteuid() != 0) return absl::OkStatus();
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 || setuid(user_.uid) != 0) {
      return Cannot("switch to user", user_.name);
    }
    return absl::OkStatus();
  }

  // Returns `path` in a form that the task can use from its own directory.
  std::string Reachable(const std::string& path) const {
    absl::string_view rest = path;
    if (has_way_ || !absl::ConsumePrefix(&rest, allocation_ + "/")) return path;
    return absl::StrCat("../", rest);
  }

  absl::StatusOr<std::string> FindProgram() const {
    const std::string& command = spec_.command;
    if (absl::StartsWith(command, "/")) return Reachable(command);
    absl::string_view path = kUsualPath;
    for (absl::string_view variable : spec_.env) {
      if (absl::ConsumePrefix(&variable, "PATH=")) path = variable;
    }
    std::vector<std::string> places = {home_, home_ + "/local"};
    if (!absl::StrContains(command, "/")) {
      for (const absl::string_view place :
           absl::StrSplit(path, ':', absl::SkipEmpty())) {
        places.emplace_back(place);
      }
    }
    std::string not_executable;
    for (const std::string& place : places) {
      std::string file = Reachable(absl::StrCat(place, "/", command));
      struct stat info = {};
      if (stat(file.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) continue;
      if (access(file.c_str(), X_OK) == 0) return file;
      if (not_executable.empty()) not_executable = file;
    }
    if (!not_executable.empty()) return not_executable;
    return absl::NotFoundError(absl::StrCat(
        "there is no command \"", command,
        "\" in the task's directory, in its local/, or in PATH (", path, ")"));
  }

  std::vector<std::string> Variables() const {
    std::vector<std::string> variables = spec_.env;
    const auto add = [&](absl::string_view name, absl::string_view value) {
      for (const std::string& variable : spec_.env) {
        if (absl::StartsWith(variable, name)) return;
      }
      variables.push_back(absl::StrCat(name, value));
    };
    if (user_.name.empty()) return variables;
    add("USER=", user_.name);
    add("HOME=", access(user_.home.c_str(), W_OK) == 0 ? user_.home : home_);
    return variables;
  }

  absl::Status Execute(const std::string& program) const {
    if (!spec_.work_dir.empty() &&
        chdir(Reachable(spec_.work_dir).c_str()) != 0) {
      return Cannot("enter the work_dir", spec_.work_dir);
    }
    std::vector<std::string> arguments = {spec_.command};
    arguments.insert(arguments.end(), spec_.args.begin(), spec_.args.end());
    std::vector<std::string> variables = Variables();
    dup2(launch_.out, STDOUT_FILENO);
    dup2(launch_.err, STDERR_FILENO);
    ResetSignals();
    execve(program.c_str(), env::PointersTo(arguments).data(),
           env::PointersTo(variables).data());
    return CannotRun(program);
  }

  const ProcessSpec& spec_;
  const TaskUser& user_;
  const TaskLaunch& launch_;
  const std::string allocation_, home_;
  // True if the task can reach the allocation's directory by its absolute path.
  bool has_way_ = true;
};

}  // namespace

absl::StatusOr<TaskUser> FindTaskUser(const std::string& name) {
  if (name.empty()) return TaskUser{.uid = geteuid(), .gid = getegid()};
  const passwd* entry = getpwnam(name.c_str());
  if (uid_t uid = 0; entry == nullptr && absl::SimpleAtoi(name, &uid)) {
    entry = getpwuid(uid);
  }
  if (entry == nullptr) {
    return absl::NotFoundError(
        absl::StrCat("there is no user \"", name, "\" on this host"));
  }
  TaskUser user = {entry->pw_name, entry->pw_uid, entry->pw_gid, entry->pw_dir};
  if (geteuid() != 0 && user.uid != geteuid()) {
    return absl::PermissionDeniedError(
        absl::StrCat("the task is configured to run as \"", name,
                     "\", and only an agent that runs as root can change the "
                     "user"));
  }
  int count = kGroupsMax;
  user.groups.resize(kGroupsMax);
  getgrouplist(user.name.c_str(), user.gid, user.groups.data(), &count);
  user.groups.resize(std::min(count, kGroupsMax));
  return user;
}

absl::Status MakeTaskDirectories(const LaunchSpec& launch_spec,
                                 const TaskUser& user) {
  // Serialize the supervisors of one allocation with a lock that tasks cannot
  // take.
  const std::string records =
      ControlPath(launch_spec.root, launch_spec.id.allocation, "");
  const env::Descriptor turn = env::OpenDirectoryAt(AT_FDCWD, records);
  if (!turn.ok() || flock(turn.get(), LOCK_EX) != 0) {
    return Cannot("lock", records);
  }
  const std::string path =
      AllocationPath(launch_spec.root, launch_spec.id.allocation);
  const env::Descriptor top = MakeDirectoryAt(AT_FDCWD, path, 0700);
  if (!top.ok()) return Cannot("create the directory", path);
  absl::Status admitted = Admit(user, top.get(), path);
  if (!admitted.ok()) return admitted;
  const env::Descriptor shared = MakeDirectoryAt(top.get(), "alloc", 0777);
  if (!shared.ok()) return Cannot("create the directory", path + "/alloc");
  const std::pair<const char*, mode_t> directories[] = {
      {"logs", 0777}, {"data", 0777}, {"tmp", 01777}};
  for (const auto& [name, mode] : directories) {
    if (mkdirat(shared.get(), name, mode) != 0 && errno != EEXIST) {
      return Cannot("create the directory",
                    absl::StrCat(path, "/alloc/", name));
    }
  }
  const std::string home_path = HomeOf(launch_spec);
  const env::Descriptor home =
      MakeDirectoryAt(top.get(), launch_spec.id.task, 0755);
  if (!home.ok()) return Cannot("create the directory", home_path);
  if (user.uid != geteuid() && fchown(home.get(), user.uid, user.gid) != 0) {
    return Cannot(absl::StrCat("give to the user ", user.name), home_path);
  }
  if (launch_spec.spec.isolation) {
    // The bundle creates the others, once the image is known.
    mkdirat(home.get(), "secrets", 0700);
  } else {
    MakeOwnDirectories(home.get(), user);
  }
  return absl::OkStatus();
}

void BecomeTask(const LaunchSpec& launch_spec, const TaskUser& user,
                const TaskLaunch& launch) {
  const absl::Status failure = Launcher(launch_spec, user, launch).Run();
  SendTaskMessage(launch.report, kEndWord, failure.message());
  _exit(kExitNoStart);
}

absl::StatusOr<pid_t> StartLikeTask(LaunchSpec launch_spec,
                                    const TaskUser& user, uint64_t brand,
                                    const ProcessSpec& script,
                                    const std::array<int, 3>& streams) {
  launch_spec.spec.command = script.command;
  launch_spec.spec.args = script.args;
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    return Cannot("make", "a socket");
  }
  const env::Descriptor report(ends[0]);
  for (const int fd : streams) std::ignore = fchown(fd, user.uid, user.gid);
  const TaskLaunch launch = {getpid(), brand, streams[1], streams[2], ends[1]};
  const pid_t pid = fork();
  if (pid == 0) {
    if (streams[0] >= 0) dup2(streams[0], STDIN_FILENO);
    if (isatty(STDIN_FILENO) != 0 && setsid() > 0)
      ioctl(STDIN_FILENO, TIOCSCTTY, 0);
    BecomeTask(launch_spec, user, launch);
  }
  close(ends[1]);
  if (pid < 0) return Cannot("fork", "the script");
  for (pollfd entry = {report.get(), POLLIN};; poll(&entry, 1, -1)) {
    const auto message = ReceiveTaskMessage(report.get());
    if (!message) continue;
    if (message->closed) return pid;
    if (message->word == kEndWord) return absl::UnknownError(message->rest);
  }
}

}  // namespace jaco::agent
