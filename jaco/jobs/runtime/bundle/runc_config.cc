#include "jaco/jobs/runtime/bundle/runc_config.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/runtime/bundle/seccomp_profile.h"

namespace jaco::env {
namespace {

namespace json = boost::json;

// The maximum number of processes and threads in one task.
constexpr int kProcessesMax = 8192;
constexpr int64_t kQuotaPeriodMicroseconds = 100'000;
// The next three constants are limits imposed by the kernel.
constexpr int64_t kQuotaMicrosecondsMin = 1000;
constexpr uint32_t kSharesMin = 2;
constexpr uint32_t kSharesMax = 262'144;

constexpr absl::string_view kUserCapabilities = "CAP_NET_BIND_SERVICE";
constexpr absl::string_view kRootCapabilities =
    "CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID CAP_KILL "
    "CAP_NET_BIND_SERVICE CAP_SETGID CAP_SETUID CAP_SYS_CHROOT";
constexpr absl::string_view kMaskedPaths =
    "/proc/acpi /proc/asound /proc/kcore /proc/keys /proc/latency_stats "
    "/proc/sched_debug /proc/scsi /proc/timer_list /sys/firmware "
    "/sys/devices/virtual/powercap";
constexpr absl::string_view kReadOnlyPaths =
    "/proc/bus /proc/fs /proc/irq /proc/sys /proc/sysrq-trigger";

template <typename T>
json::array ArrayOf(const std::vector<T>& items) {
  json::array array;
  for (const T& item : items) array.emplace_back(item);
  return array;
}

json::array WordsOf(absl::string_view text) {
  return ArrayOf<std::string>(absl::StrSplit(text, ' ', absl::SkipEmpty()));
}

bool HasCgroupsV2() {
  return access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0;
}

// Returns true if the kernel can limit swap. In cgroup v2 the control file
// exists only in child cgroups, not in the root.
bool CanLimitSwap() {
  const Descriptor root = OpenDirectoryAt(AT_FDCWD, "/sys/fs/cgroup");
  const auto has = [&root](const std::string& file) {
    return faccessat(root.get(), file.c_str(), F_OK, 0) == 0;
  };
  return has("memory/memory.memsw.limit_in_bytes") || has("memory.swap.max") ||
         std::ranges::any_of(NamesIn(root.get()), [&](const std::string& name) {
           return has(name + "/memory.swap.max");
         });
}

json::object ProcessOf(const Container& container) {
  const Account& account = container.account;
  const json::array held =
      WordsOf(account.uid == 0 ? kRootCapabilities : kUserCapabilities);
  json::object capabilities;
  for (const char* set : {"bounding", "effective", "permitted"}) {
    capabilities[set] = held;
  }
  for (const char* set : {"inheritable", "ambient"}) {
    capabilities[set] = WordsOf(kUserCapabilities);
  }
  return {{"args", ArrayOf(container.command)},
          {"env", ArrayOf(container.env)},
          {"cwd", container.work_dir},
          {"user",
           {{"uid", account.uid},
            {"gid", account.gid},
            {"additionalGids", ArrayOf(account.groups)}}},
          {"capabilities", capabilities},
          {"noNewPrivileges", true}};
}

json::array MountsOf(const Container& container) {
  json::array mounts;
  const auto add = [&](const std::string& target, const char* type,
                       const std::string& source, absl::string_view options) {
    mounts.push_back(
        json::object{{"destination", target},
                     {"type", type},
                     {"source", source},
                     {"options", WordsOf(absl::StrCat("nosuid ", options))}});
  };
  add("/proc", "proc", "proc", "noexec nodev hidepid=2");
  add("/dev", "tmpfs", "tmpfs", "mode=755 size=1m");
  add("/dev/pts", "devpts", "devpts", "noexec newinstance ptmxmode=0666");
  add("/dev/shm", "tmpfs", "shm", "noexec nodev mode=1777");
  add("/sys", "sysfs", "sysfs", "noexec nodev ro");
  add("/sys/fs/cgroup", "cgroup", "cgroup", "noexec nodev ro");
  // Read-only binds are private. Otherwise later host mounts below them would
  // propagate into the container and be writable.
  for (const Container::Bind& bind : container.binds) {
    add(bind.target, "bind", bind.source,
        bind.is_writable ? "nodev bind" : "nodev rbind rprivate ro rro");
  }
  return mounts;
}

json::object ResourcesOf(const Container& container) {
  const Isolation& limits = container.isolation;
  json::object cpu = {
      {"shares", std::clamp(limits.cpu_mhz, kSharesMin, kSharesMax)}};
  if (container.core_mhz != 0 && limits.cpu_mhz != 0) {
    cpu["period"] = kQuotaPeriodMicroseconds;
    cpu["quota"] = std::max(
        kQuotaMicrosecondsMin,
        kQuotaPeriodMicroseconds * limits.cpu_mhz / container.core_mhz);
  }
  json::object memory;
  if (limits.memory_mb != 0) {
    memory["limit"] = int64_t{limits.memory_mb} << 20;
    // This limit covers memory plus swap.
    if (CanLimitSwap()) memory["swap"] = int64_t{limits.memory_mb} << 20;
  }
  const json::object no_devices = {{"allow", false}, {"access", "rwm"}};
  return {{"cpu", cpu},
          {"memory", memory},
          {"pids", json::object{{"limit", kProcessesMax}}},
          {"devices", json::array(1, no_devices)}};
}

json::array NameSpacesOf(const Container& container) {
  json::array spaces;
  for (const char* type : {"mount", "ipc", "uts"}) {
    spaces.push_back(json::object{{"type", type}});
  }
  if (HasCgroupsV2()) spaces.push_back(json::object{{"type", "cgroup"}});
  spaces.push_back(json::object{
      {"type", "pid"},
      {"path", absl::StrCat("/proc/", container.keeper, "/ns/pid")}});
  return spaces;
}

}  // namespace

std::string RuncConfigOf(const Container& container) {
  json::array masked = WordsOf(kMaskedPaths);
  for (const std::string& path : container.hidden) masked.emplace_back(path);
  // In cgroup v2 a cgroup whose children have limits cannot hold processes.
  // Tasks therefore go outside the agent's cgroup, which must accept a
  // restarted agent.
  const std::string cgroup =
      absl::StrCat(HasCgroupsV2() ? "/jaco/" : "", container.cgroup);
  return json::serialize(json::object{
      {"ociVersion", "1.0.2"},
      {"root",
       {{"path", "rootfs"}, {"readonly", container.isolation.image.empty()}}},
      {"process", ProcessOf(container)},
      {"mounts", MountsOf(container)},
      {"linux",
       {{"cgroupsPath", cgroup},
        {"resources", ResourcesOf(container)},
        {"namespaces", NameSpacesOf(container)},
        {"seccomp", SeccompProfile(container.account.uid == 0)},
        {"maskedPaths", masked},
        {"readonlyPaths", WordsOf(kReadOnlyPaths)}}}});
}

}  // namespace jaco::env
