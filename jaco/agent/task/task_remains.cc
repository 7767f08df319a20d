#include "jaco/agent/task/task_remains.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/process_table.h"

namespace jaco::agent {
namespace {

// A brand (see task_remains.h) is stored as a resource limit, so brands lie in
// a range that no administrator would choose for that limit.
constexpr uint64_t kBrandMin = uint64_t{1} << 40;
constexpr uint64_t kBrandMax = uint64_t{1} << 62;
constexpr size_t kProcFileBytesMax = 4096;
constexpr size_t kPidListBytesMax = 1 << 20;
constexpr absl::string_view kCgroupPrefix = "jaco.task.";
// The interval and maximum number of polls while waiting for tasks to exit. A
// supervisor stops its task within five seconds of losing its directory.
constexpr useconds_t kEndPauseMicroseconds = 50'000;
constexpr int kEndPausesMax = 140;

// Returns true if the process is alive. A live process whose main thread has
// exited also appears as a zombie.
bool IsAlive(int process) {
  const std::vector<std::string> fields = env::StatFields(process);
  const std::string& state = fields[env::kStateField];
  return !state.empty() && state != "X" &&
         (state != "Z" || fields[env::kThreadsField] != "1");
}

uint64_t BrandOf(int process) {
  constexpr absl::string_view kLabel = "Max file locks";
  const std::string text =
      env::ReadAt(process, "limits", kProcFileBytesMax).value_or("");
  const size_t at = text.find(kLabel.data());
  if (at == std::string::npos) return 0;
  return strtoull(text.c_str() + at + kLabel.size(), nullptr, 10);
}

// Kills the processes in `pids` that `is_meant` selects. Uses each process's
// open /proc directory, which stays valid even if the pid is reused.
bool KillThose(const std::vector<std::string>& pids,
               absl::FunctionRef<bool(int process)> is_meant) {
  bool found = false;
  const env::Descriptor all = env::OpenDirectoryAt(AT_FDCWD, "/proc");
  for (const std::string& name : pids) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(name, &pid) || pid <= 0) continue;
    const env::Descriptor process = env::OpenDirectoryAt(all.get(), name);
    if (!process.ok() || !is_meant(process.get())) continue;
    found |= syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr,
                     0) == 0 ||
             (errno != ESRCH && kill(pid, SIGKILL) == 0);
  }
  return found;
}

std::vector<std::string> AllPids() {
  return env::NamesIn(env::OpenDirectoryAt(AT_FDCWD, "/proc").get());
}

bool KillBrandedAmong(const std::vector<std::string>& pids, uint64_t brand) {
  return brand >= kBrandMin && KillThose(pids, [brand](int process) {
           return BrandOf(process) == brand && IsAlive(process);
         });
}

void FindCgroups(const std::string& path, const std::string& wanted,
                 std::vector<std::string>* found) {
  DIR* const stream = opendir(path.c_str());
  if (stream == nullptr) return;
  while (const dirent* entry = readdir(stream)) {
    const absl::string_view name = entry->d_name;
    if (entry->d_type != DT_DIR || name == "." || name == "..") continue;
    if (name == wanted) {
      found->push_back(absl::StrCat(path, "/", name));
    } else if (!absl::StartsWith(name, kCgroupPrefix)) {
      FindCgroups(absl::StrCat(path, "/", name), wanted, found);
    }
  }
  closedir(stream);
}

std::vector<std::string> PidsInCgroup(const std::string& cgroup) {
  return absl::StrSplit(
      env::ReadAt(AT_FDCWD, cgroup + "/cgroup.procs", kPidListBytesMax)
          .value_or(""),
      '\n');
}

// Removes the cgroup `path` of the task whose cgroup is called `name`. A
// privileged task may have created cgroups below its own.
bool RemoveCgroupTree(const std::string& path, const std::string& name) {
  if (rmdir(path.c_str()) == 0 || errno != EBUSY) return true;
  KillThose(PidsInCgroup(path), [&name](int process) {
    return absl::StrContains(
        env::ReadAt(process, "cgroup", kProcFileBytesMax).value_or(""), name);
  });
  for (const std::string& below : NamesInPath(path)) {
    RemoveCgroupTree(absl::StrCat(path, "/", below), name);
  }
  return rmdir(path.c_str()) == 0;
}

}  // namespace

uint64_t NewBrand() {
  rlimit limit = {};
  uint64_t bits = 0;
  if (getrlimit(RLIMIT_LOCKS, &limit) != 0 || limit.rlim_max < kBrandMax ||
      getrandom(&bits, sizeof(bits), 0) != sizeof(bits)) {
    return 0;
  }
  return kBrandMin + bits % (kBrandMax - kBrandMin);
}

void TakeBrand(uint64_t brand) {
  rlimit limit = {};
  if (brand == 0 || getrlimit(RLIMIT_LOCKS, &limit) != 0) return;
  limit.rlim_cur = brand;
  setrlimit(RLIMIT_LOCKS, &limit);
}

bool KillBranded(uint64_t brand) { return KillBrandedAmong(AllPids(), brand); }

PidsByBrand BrandedProcesses() {
  PidsByBrand found;
  for (const std::string& name : AllPids()) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(name, &pid)) continue;
    // The system call is cheaper, but needs a capability for other users. Only
    // root has tasks of other users.
    rlimit limit = {};
    if (prlimit(pid, RLIMIT_LOCKS, nullptr, &limit) != 0 && geteuid() == 0)
      limit.rlim_cur =
          BrandOf(env::OpenDirectoryAt(AT_FDCWD, "/proc/" + name).get());
    if (limit.rlim_cur >= kBrandMin && limit.rlim_cur < kBrandMax)
      found[limit.rlim_cur].push_back(pid);
  }
  return found;
}

bool KillBrandedIn(const std::string& cgroup, uint64_t brand) {
  return KillBrandedAmong(PidsInCgroup(cgroup), brand);
}

std::string CgroupName(uint64_t brand) {
  return absl::StrCat(kCgroupPrefix, brand);
}

std::vector<std::string> CgroupsOf(uint64_t brand) {
  std::vector<std::string> found;
  FindCgroups("/sys/fs/cgroup", CgroupName(brand), &found);
  return found;
}

bool RemoveCgroups(uint64_t brand) {
  bool are_empty = true;
  for (const std::string& cgroup : CgroupsOf(brand)) {
    are_empty &= RemoveCgroupTree(cgroup, CgroupName(brand));
  }
  return are_empty;
}

bool CleanUpLeftovers(uint64_t brand) {
  return !KillBranded(brand) && RemoveCgroups(brand);
}

void KillChildren() {
  const std::string self = absl::StrCat(getpid());
  KillThose(AllPids(), [&self](int process) {
    return env::StatFields(process)[env::kParentField] == self;
  });
}

void RemoveRecordsAndTasks(const std::string& records) {
  // The control directory and brand of each task that has not ended.
  std::vector<std::pair<env::Descriptor, uint64_t>> unended;
  const env::Descriptor all = env::OpenDirectoryAt(AT_FDCWD, records);
  for (const std::string& task : env::NamesIn(all.get())) {
    env::Descriptor control = env::OpenDirectoryAt(all.get(), task);
    if (!control.ok()) continue;
    const auto last = ReadLastRecord(control.get());
    const bool is_known = last.ok() && last->has_value();
    if (is_known && (*last)->end) continue;
    unended.emplace_back(std::move(control), is_known ? (*last)->brand : 0);
  }
  RemoveTree(records);
  int pauses = 0;
  for (const auto& [control, brand] : unended) {
    // Wait for the task to exit. A live supervisor holds the lock. If the
    // supervisor has died, the task's processes are found by their brand.
    while ((flock(control.get(), LOCK_EX | LOCK_NB) != 0 ||
            !CleanUpLeftovers(brand)) &&
           ++pauses <= kEndPausesMax) {
      usleep(kEndPauseMicroseconds);
      RemoveTree(records);
    }
    if (pauses > kEndPausesMax) KillBranded(brand);
  }
  // Delete again, because an image may have been unpacked here in the meantime.
  RemoveTree(records);
}

}  // namespace jaco::agent
