#include "jaco/agent/container/privileges.h"

#include <sys/prctl.h>

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace jaco::agent {
namespace {

// In the order of the kernel's numbers.
constexpr absl::string_view kAllCapabilities =
    "CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID "
    "SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW "
    "IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT "
    "SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD "
    "LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG "
    "WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE";
constexpr char kUserCapability[] = "NET_BIND_SERVICE";
constexpr absl::string_view kRootCapabilities =
    "CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SYS_CHROOT";
constexpr absl::string_view kMoreDockerCapabilities =
    "AUDIT_WRITE MKNOD SETFCAP SETPCAP";
// The limit on file locks is missing, because it holds the task's brand.
constexpr absl::string_view kUlimitNames =
    "as core cpu data fsize memlock msgqueue nice nofile nproc rss rtprio "
    "rttime sigpending stack";

std::set<std::string> SetOfWords(absl::string_view text) {
  return absl::StrSplit(text, ' ');
}

// Returns the capabilities that this process can give to a task.
std::set<std::string> GrantableCapabilities() {
  std::set<std::string> names;
  uint64_t number = 0;
  for (const absl::string_view name : absl::StrSplit(kAllCapabilities, ' ')) {
    if (prctl(PR_CAPBSET_READ, number++) == 1) names.emplace(name);
  }
  return names;
}

std::set<std::string> DefaultCapabilities(const ProcessSpec& spec,
                                          bool is_root) {
  const bool is_docker = spec.isolation->docker.has_value();
  std::set<std::string> names = {kUserCapability};
  if (is_root || is_docker) names.merge(SetOfWords(kRootCapabilities));
  if (is_docker) names.merge(SetOfWords(kMoreDockerCapabilities));
  // On the host's network, raw sockets would expose the traffic of all tasks.
  if (is_docker && !spec.network_namespace.empty()) names.insert("NET_RAW");
  return names;
}

// Parses a number, or -1 for no limit.
bool ParseUlimitValue(absl::string_view text, uint64_t* value) {
  *value = UINT64_MAX;
  return text == "-1" || absl::SimpleAtoi(text, value);
}

class PrivilegeChooser {
 public:
  PrivilegeChooser(const ProcessSpec& spec, const IsolationOptions& host)
      : spec_(spec), isolation_(*spec.isolation), host_(host) {}

  absl::StatusOr<Privileges> Choose(bool is_root) {
    CheckHostAccess();
    ChooseCapabilities(DefaultCapabilities(spec_, is_root));
    if (isolation_.docker) {
      ApplyDocker(*isolation_.docker);
    } else if (host_.legacy_seccomp) {
      result_.seccomp = Privileges::Seccomp::kDenyList;
    }
    if (!status_.ok()) return status_;
    return result_;
  }

 private:
  void Forbid(absl::string_view what, absl::string_view setting) {
    status_.Update(absl::PermissionDeniedError(absl::StrCat(
        "this node does not allow ", what, ": set ", setting, " on the node")));
  }
  void Need(absl::string_view what) {
    if (!host_.allow_privileged) Forbid(what, "agent_allow_privileged");
  }
  void Reject(absl::string_view kind, absl::string_view value) {
    status_.Update(absl::InvalidArgumentError(
        absl::StrCat("the ", kind, " \"", value, "\" is not supported")));
  }

  void CheckHostAccess() {
    if (isolation_.host_pid) Need("the host's PID namespace");
    if (isolation_.host_ipc) Need("the host's IPC namespace");
    for (const TaskMount& mount : isolation_.mounts) {
      if (mount.kind == TaskMount::Kind::kFileSystem &&
          !host_.allow_host_paths) {
        Forbid("the network share " + mount.source, "agent_allow_host_paths");
      }
      if (mount.kind == TaskMount::Kind::kHostPath && !mount.time_zone &&
          !host_.allow_host_paths) {
        Forbid("the host path " + mount.source, "agent_allow_host_paths");
      }
    }
  }

  std::set<std::string> Checked(const std::vector<std::string>& names) {
    const std::set<std::string> known = SetOfWords(kAllCapabilities);
    for (const std::string& name : names) {
      if (name != "ALL" && !known.contains(name)) Reject("capability", name);
    }
    return {names.begin(), names.end()};
  }

  void ChooseCapabilities(const std::set<std::string>& defaults) {
    std::set<std::string> added = Checked(isolation_.cap_add);
    const std::set<std::string> dropped = Checked(isolation_.cap_drop);
    for (const std::string& name : added) {
      if (defaults.contains(name)) continue;
      result_.has_extra_capabilities = true;
      Need("the capability " + name);
    }
    const bool adds_all = added.erase("ALL") > 0;
    std::set<std::string>& held = result_.capabilities;
    if (!dropped.contains("ALL")) held = defaults;
    if (adds_all) held = GrantableCapabilities();
    for (const std::string& name : dropped) held.erase(name);
    held.insert(added.begin(), added.end());
    if (isolation_.docker) return;
    result_.ambient = adds_all ? held : added;
    if (held.contains(kUserCapability)) result_.ambient.insert(kUserCapability);
  }

  void ApplyDocker(const DockerOptions& docker) {
    result_.no_new_privileges = false;
    if (docker.host_uts()) Need("the host's UTS namespace");
    if (docker.host_cgroups()) Need("the host's cgroup namespace");
    if (!docker.devices().empty() || !docker.device_rules().empty())
      Need("devices");
    // Such a container creates its own device nodes.
    if (!docker.device_rules().empty()) result_.has_extra_capabilities = true;
    for (const auto* hooks : {&docker.post_start(), &docker.pre_stop()}) {
      for (const TaskHook& hook : *hooks) {
        if (hook.privileged()) Need("privileged hooks");
      }
    }
    for (const std::string& option : docker.security_options()) Apply(option);
    for (const jobs::Pair& limit : docker.ulimits()) {
      AddLimit(limit.key(), limit.value());
    }
    if (!docker.privileged()) return;
    Need("privileged containers");
    result_.capabilities = GrantableCapabilities();
    result_.seccomp = Privileges::Seccomp::kNone;
    result_.masks_system_paths = false;
  }

  // No task has an AppArmor profile or an SELinux label to turn off.
  void Apply(const std::string& security_option) {
    const std::string text = absl::StrReplaceAll(security_option, {{":", "="}});
    if (text == "no-new-privileges" || text == "no-new-privileges=true") {
      result_.no_new_privileges = true;
    } else if (text == "seccomp=unconfined") {
      Need(text);
      result_.seccomp = Privileges::Seccomp::kNone;
    } else if (text == "systempaths=unconfined") {
      Need(text);
      result_.masks_system_paths = false;
    } else if (text != "no-new-privileges=false" &&
               text != "apparmor=unconfined" && text != "label=disable") {
      Reject("security option", security_option);
    }
  }

  void AddLimit(const std::string& name, const std::string& value) {
    const std::vector<absl::string_view> parts =
        absl::StrSplit(value, absl::MaxSplits(':', 1));
    ResourceLimit limit = {"RLIMIT_" + absl::AsciiStrToUpper(name)};
    if (!SetOfWords(kUlimitNames).contains(name) ||
        !ParseUlimitValue(parts.front(), &limit.soft) ||
        !ParseUlimitValue(parts.back(), &limit.hard) ||
        limit.soft > limit.hard) {
      Reject("ulimit", absl::StrCat(name, "=", value));
    }
    if (name == "nice" || name == "rtprio") Need("the ulimit " + name);
    result_.limits.push_back(std::move(limit));
  }

  const ProcessSpec& spec_;
  const Isolation& isolation_;
  const IsolationOptions& host_;
  Privileges result_;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<Privileges> PrivilegesOf(const ProcessSpec& spec, bool is_root,
                                        const IsolationOptions& host) {
  return PrivilegeChooser(spec, host).Choose(is_root);
}

}  // namespace jaco::agent
