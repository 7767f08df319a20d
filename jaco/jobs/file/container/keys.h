// The key tables for the `config` block of each driver.

#ifndef JACO_JOBS_FILE_CONTAINER_KEYS_H_
#define JACO_JOBS_FILE_CONTAINER_KEYS_H_

#include "jaco/jobs/file/key_makers.h"
#include "jaco/jobs/file/keys.h"

namespace jaco::jobs::file {

// For the exec and raw_exec drivers.
inline constexpr Key kExecKeys[] = {
    Plain("command", Key::kText),
    Plain("args", Key::kTexts),
    Plain("work_dir", Key::kText),
    Plain("image", Key::kText),
    Choice("ipc_mode", "private, host"),
    Choice("pid_mode", "private, host"),
    Plain("cap_add", Key::kTexts),
    Plain("cap_drop", Key::kTexts),
    NotYet("oom_score_adj"),
    NotYet("cgroup_v1_override"),
    NotYet("cgroup_v2_override"),
    NotYet("denied_envvars"),
};

inline constexpr Key kRegistryKeys[] = {
    Plain("username", Key::kText),
    Plain("password", Key::kText),
    Harmless("email", Key::kAny, ""),
    Harmless("server_address", Key::kAny, ""),
    Only("tls_verify", Key::kBool, "true"),
};

inline constexpr Key kBindKeys[] = {Plain("propagation", Key::kText)};

inline constexpr Key kVolumeDriverKeys[] = {
    Only("name", Key::kText, "local"),
    Plain("options", Key::kMap),
};

inline constexpr Key kNamedVolumeKeys[] = {
    Plain("no_copy", Key::kBool),
    Plain("subpath", Key::kText),
    Plain("seed", Key::kText),
    Plain("owned_by_user", Key::kBool),
    Harmless("labels", Key::kAny, ""),
    Nested("driver_config", Key::kBlock, kVolumeDriverKeys),
};

inline constexpr Key kTmpfsKeys[] = {
    Plain("size", Key::kBytes),
    Plain("mode", Key::kCount),
    Plain("options", Key::kText),
};

inline constexpr Key kMountKeys[] = {
    Choice("type", "volume, bind, tmpfs"),
    Plain("source", Key::kText),
    Plain("target", Key::kText),
    Plain("readonly", Key::kBool),
    Nested("bind_options", Key::kBlock, kBindKeys),
    Nested("volume_options", Key::kBlock, kNamedVolumeKeys),
    Nested("tmpfs_options", Key::kBlock, kTmpfsKeys),
};

inline constexpr Key kDeviceKeys[] = {
    Plain("host_path", Key::kText),
    Plain("container_path", Key::kText),
    Plain("cgroup_permissions", Key::kText),
};

// Log drivers that send the output to another machine are refused.
inline constexpr Word kLocalLogDrivers = "json-file, local, journald, nomad";
inline constexpr Key kLoggingKeys[] = {
    Only("type", Key::kText, kLocalLogDrivers),
    Only("driver", Key::kText, kLocalLogDrivers),
    Plain("config", Key::kMap),
    Plain("options", Key::kMap),
};

inline constexpr Key kContainerHookKeys[] = {
    Plain("command", Key::kTexts),   Plain("user", Key::kText),
    Plain("work_dir", Key::kText),   Plain("env", Key::kMap),
    Plain("privileged", Key::kBool),
};

// The docker and podman drivers accept each other's keys.
inline constexpr Key kContainerKeys[] = {
    Plain("image", Key::kText),
    Plain("image_pull_timeout", Key::kTime),
    Plain("force_pull", Key::kBool),
    Plain("load", Key::kText),
    Nested("auth", Key::kBlock, kRegistryKeys),
    Plain("auth_soft_fail", Key::kBool),
    Plain("entrypoint", Key::kTextOrTexts),
    Plain("command", Key::kText),
    Plain("args", Key::kTexts),
    Plain("work_dir", Key::kText),
    Plain("working_dir", Key::kText),
    Plain("init", Key::kBool),
    Nested("post_start", Key::kBlocks, kContainerHookKeys),
    Nested("pre_stop", Key::kBlocks, kContainerHookKeys),
    Plain("interactive", Key::kBool),
    Plain("tty", Key::kBool),
    Plain("labels", Key::kMap),
    Nested("logging", Key::kBlock, kLoggingKeys),
    Plain("volumes", Key::kTexts),
    Choice("volume_driver", "local", Key::kPartly),
    Nested("mount", Key::kBlocks, kMountKeys),
    Nested("mounts", Key::kBlocks, kMountKeys),
    Plain("tmpfs", Key::kTexts),
    Plain("readonly_rootfs", Key::kBool),
    Plain("shm_size", Key::kBytes),
    Plain("network_mode", Key::kText),
    Plain("network_aliases", Key::kTexts),
    Plain("ports", Key::kTexts),
    Plain("port_map", Key::kMap),
    Plain("hostname", Key::kText),
    Plain("extra_hosts", Key::kTexts),
    Plain("dns_servers", Key::kTexts),
    Plain("dns_search_domains", Key::kTexts),
    Plain("dns_options", Key::kTexts),
    Plain("privileged", Key::kBool),
    Plain("cap_add", Key::kTexts),
    Plain("cap_drop", Key::kTexts),
    Nested("devices", Key::kBlocksOrTexts, kDeviceKeys),
    Plain("device_cgroup_rules", Key::kTexts),
    Plain("group_add", Key::kTexts),
    Plain("security_opt", Key::kTexts),
    Plain("sysctl", Key::kMap),
    Plain("ulimit", Key::kMap),
    Choice("ipc_mode", "private, host", Key::kPartly),
    Choice("pid_mode", "private, host", Key::kPartly),
    Plain("ipc_task", Key::kText),
    Plain("pid_task", Key::kText),
    Choice("uts_mode", "private, host", Key::kPartly),
    Choice("cgroupns", "private, host"),
    Plain("cpuset_cpus", Key::kText),
    Plain("cpu_hard_limit", Key::kBool),
    Plain("cpu_limit_millis", Key::kCount),
    Plain("memory_reservation", Key::kBytes),
    Plain("memory_swap", Key::kBytes),
    Plain("oom_score_adj", Key::kCount),
    Plain("memory_hard_limit", Key::kCount),
    Plain("unlimited_memory", Key::kBool),
    Plain("pids_limit", Key::kCount),
    Harmless("container_exists_attempts", Key::kAny, ""),
    Harmless("cpu_cfs_period", Key::kAny, ""),
    Harmless("healthchecks", Key::kAny, ""),
    Only("apparmor_profile", Key::kText, "unconfined"),
    Choice("runtime", "runc, crun, nvidia", Key::kPartly),
    Only("socket", Key::kText, "default"),
    Only("userns", Key::kText, "host"),
    Only("userns_mode", Key::kText, "host"),
    NotYet("advertise_ipv6_address"),
    NotYet("init_path"),
    NotYet("ipv4_address"),
    NotYet("ipv6_address"),
    NotYet("isolation"),
    NotYet("mac_address"),
    NotYet("memory_swappiness"),
    NotYet("selinux_opts"),
    NotYet("static_ips"),
    NotYet("static_macs"),
    NotYet("storage_opt"),
};

inline constexpr Key kContainerConfigKey =
    Nested("config", Key::kBlock, kContainerKeys);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_CONTAINER_KEYS_H_
