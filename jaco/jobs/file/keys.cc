#include "jaco/jobs/file/keys.h"

namespace jaco::jobs::file {
namespace {

using Word = absl::string_view;

constexpr Key Plain(Word name, Key::Type type, Word json = "") {
  return {name, type, Key::kRead, json};
}
constexpr Key Choice(Word name, Word values, Key::Use use = Key::kRead) {
  return {name, Key::kText, use, "", values};
}
constexpr Key Nested(Word name, Key::Type type, absl::Span<const Key> keys,
                     Word json = "") {
  return {name, type, Key::kRead, json, "", keys};
}
constexpr Key NotYet(Word name, Word json = "") {
  return {name, Key::kAny, Key::kRefused, json};
}
constexpr Key Only(Word name, Key::Type type, Word values) {
  return {name, type, Key::kRefused, "", values};
}
constexpr Key Harmless(Word name, Key::Type type, Word usual, Word json = "") {
  return {name, type, Key::kHarmless, json, usual};
}
constexpr Key Servers(Word name) { return {name, Key::kAny, Key::kServers}; }

constexpr Key kConstraintKeys[] = {
    Plain("attribute", Key::kText, "LTarget"),
    Plain("value", Key::kText, "RTarget"),
    Plain("operator", Key::kText, "Operand"),
    Plain("distinct_hosts", Key::kBool),
    Plain("set_contains", Key::kText),
    Plain("set_contains_all", Key::kText),
    Plain("set_contains_any", Key::kText),
    NotYet("distinct_property"),
    NotYet("regexp"),
    NotYet("semver"),
    NotYet("version"),
};

constexpr Key kUpdateKeys[] = {
    Plain("max_parallel", Key::kCount),
    Plain("min_healthy_time", Key::kTime),
    Choice("health_check", "checks, task_states", Key::kPartly),
    Harmless("healthy_deadline", Key::kTime, "5m"),
    Harmless("progress_deadline", Key::kTime, "10m"),
    Harmless("stagger", Key::kTime, "30s"),
    Only("canary", Key::kCount, "0"),
    Only("auto_revert", Key::kBool, "false"),
    Only("auto_promote", Key::kBool, "false"),
};

constexpr Key kMigrateKeys[] = {
    Plain("max_parallel", Key::kCount),
    Plain("min_healthy_time", Key::kTime),
    Choice("health_check", "checks, task_states"),
    Harmless("healthy_deadline", Key::kTime, "5m"),
};

constexpr Key kRestartKeys[] = {
    Plain("attempts", Key::kCount),
    Plain("interval", Key::kTime),
    Plain("delay", Key::kTime),
    Choice("mode", "fail, delay"),
    Harmless("render_templates", Key::kBool, "false"),
};

constexpr Key kRescheduleKeys[] = {
    Plain("attempts", Key::kCount),
    Plain("interval", Key::kTime),
    Plain("delay", Key::kTime),
    Choice("delay_function", "constant, exponential, fibonacci"),
    Plain("max_delay", Key::kTime),
    Plain("unlimited", Key::kBool),
};

constexpr Key kConfigKeys[] = {
    Plain("command", Key::kText, "command"),
    Plain("args", Key::kTexts, "args"),
    Plain("work_dir", Key::kText, "work_dir"),
    NotYet("oom_score_adj"),
    NotYet("cgroup_v1_override"),
    NotYet("cgroup_v2_override"),
};

constexpr Key kResourcesKeys[] = {
    Plain("cpu", Key::kCount, "CPU"),
    Plain("memory", Key::kCount, "MemoryMB"),
    Harmless("memory_max", Key::kAny, "", "MemoryMaxMB"),
    Harmless("disk", Key::kAny, "", "DiskMB"),
    Harmless("iops", Key::kAny, ""),
    NotYet("cores"),
    NotYet("device", "Devices"),
    NotYet("network", "Networks"),
    NotYet("numa"),
    NotYet("secrets", "SecretsMB"),
};

constexpr Key kLogsKeys[] = {
    Plain("max_files", Key::kCount),
    Plain("max_file_size", Key::kCount, "MaxFileSizeMB"),
    Plain("disabled", Key::kBool),
    Only("enabled", Key::kBool, "true"),
};

constexpr Key kTaskKeys[] = {
    Plain("Name", Key::kText),
    Choice("driver", "raw_exec", Key::kPartly),
    Plain("user", Key::kText),
    Nested("config", Key::kBlock, kConfigKeys),
    Plain("env", Key::kMap),
    Plain("meta", Key::kMap),
    Nested("constraint", Key::kBlocks, kConstraintKeys, "Constraints"),
    Nested("resources", Key::kBlock, kResourcesKeys),
    Nested("restart", Key::kBlock, kRestartKeys, "RestartPolicy"),
    Nested("logs", Key::kBlock, kLogsKeys, "LogConfig"),
    Plain("kill_signal", Key::kText),
    Plain("kill_timeout", Key::kTime),
    Plain("shutdown_delay", Key::kTime),
    Plain("leader", Key::kBool),
    NotYet("action", "Actions"),
    NotYet("affinity", "Affinities"),
    NotYet("artifact", "Artifacts"),
    Only("consul", Key::kAny, "default"),
    NotYet("csi_plugin", "CSIPluginConfig"),
    NotYet("dispatch_payload"),
    Only("identity", Key::kAny, "default, nomadproject.io"),
    NotYet("Identities"),
    NotYet("kind"),
    NotYet("lifecycle"),
    NotYet("scaling", "ScalingPolicies"),
    NotYet("schedule"),
    NotYet("secret", "Secrets"),
    NotYet("service", "Services"),
    NotYet("template", "Templates"),
    NotYet("vault"),
    NotYet("volume_mount", "VolumeMounts"),
};

constexpr Key kPortKeys[] = {
    Plain("Label", Key::kText),
    Plain("static", Key::kCount, "Value"),
    NotYet("to"),
    Only("host_network", Key::kText, "default"),
    Only("ignore_collision", Key::kBool, "false"),
};

constexpr Key kNetworkKeys[] = {
    Only("mode", Key::kText, "host"),
    Nested("port", Key::kNamedBlocks, kPortKeys),
    Nested("ReservedPorts", Key::kNamedBlocks, kPortKeys),
    Nested("DynamicPorts", Key::kNamedBlocks, kPortKeys),
    Harmless("mbits", Key::kAny, ""),
    NotYet("cidr"),
    NotYet("cni"),
    NotYet("device"),
    NotYet("dns"),
    NotYet("hostname"),
    NotYet("ip"),
};

constexpr Key kDiskKeys[] = {
    Plain("size", Key::kCount, "SizeMB"),
    Only("sticky", Key::kBool, "false"),
    Only("migrate", Key::kBool, "false"),
};

constexpr Key kDisconnectKeys[] = {
    Plain("stop_on_client_after", Key::kTime),
    Only("lost_after", Key::kTime, "0s"),
    Only("replace", Key::kBool, "true"),
    Only("reconcile", Key::kText, "best_score"),
};

constexpr Key kGroupKeys[] = {
    Plain("Name", Key::kText),
    Plain("count", Key::kCount),
    Nested("task", Key::kNamedBlocks, kTaskKeys, "Tasks"),
    Nested("constraint", Key::kBlocks, kConstraintKeys, "Constraints"),
    Plain("meta", Key::kMap),
    Nested("network", Key::kBlocks, kNetworkKeys, "Networks"),
    Nested("ephemeral_disk", Key::kBlock, kDiskKeys),
    Nested("restart", Key::kBlock, kRestartKeys, "RestartPolicy"),
    Nested("reschedule", Key::kBlock, kRescheduleKeys, "ReschedulePolicy"),
    Nested("update", Key::kBlock, kUpdateKeys),
    Nested("migrate", Key::kBlock, kMigrateKeys),
    Nested("disconnect", Key::kBlock, kDisconnectKeys),
    Plain("stop_after_client_disconnect", Key::kTime),
    Plain("shutdown_delay", Key::kTime),
    NotYet("affinity", "Affinities"),
    Only("consul", Key::kAny, "default"),
    Only("max_client_disconnect", Key::kTime, "0s"),
    Only("max_run_duration", Key::kTime, "0s"),
    Only("prevent_reschedule_on_lost", Key::kBool, "false"),
    NotYet("scaling"),
    NotYet("service", "Services"),
    NotYet("spread", "Spreads"),
    NotYet("vault"),
    NotYet("volume", "Volumes"),
};

constexpr Key kJobKeys[] = {
    Plain("id", Key::kText, "ID"),
    Plain("name", Key::kText),
    Choice("type", "service, batch", Key::kPartly),
    Plain("priority", Key::kCount),
    Plain("datacenters", Key::kTexts),
    Nested("constraint", Key::kBlocks, kConstraintKeys, "Constraints"),
    Plain("meta", Key::kMap),
    Nested("group", Key::kNamedBlocks, kGroupKeys, "TaskGroups"),
    Nested("task", Key::kNamedBlocks, kTaskKeys, "Tasks"),
    Nested("restart", Key::kBlock, kRestartKeys, "RestartPolicy"),
    Nested("reschedule", Key::kBlock, kRescheduleKeys),
    Nested("update", Key::kBlock, kUpdateKeys),
    Nested("migrate", Key::kBlock, kMigrateKeys),
    Only("namespace", Key::kText, "default"),
    Only("region", Key::kText, "global"),
    Only("node_pool", Key::kText, "default, all"),
    Only("all_at_once", Key::kBool, "false"),
    Harmless("ui", Key::kAny, ""),
    NotYet("affinity", "Affinities"),
    NotYet("consul_token"),
    NotYet("multiregion"),
    {"parameterized", Key::kAny, Key::kAbsent, "ParameterizedJob"},
    {"periodic", Key::kAny, Key::kAbsent},
    NotYet("secret", "Secrets"),
    NotYet("spread", "Spreads"),
    NotYet("vault"),
    NotYet("vault_token"),
    NotYet("ConsulNamespace"),
    NotYet("DispatchIdempotencyToken"),
    NotYet("Dispatched"),
    NotYet("ParentID"),
    NotYet("Payload"),
    NotYet("VaultNamespace"),
    Only("Stop", Key::kBool, "false"),
    Servers("CreateIndex"),
    Servers("JobModifyIndex"),
    Servers("ModifyIndex"),
    Servers("NomadTokenID"),
    Servers("Stable"),
    Servers("Status"),
    Servers("StatusDescription"),
    Servers("SubmitTime"),
    Servers("Version"),
    Servers("VersionTag"),
};

constexpr Key kJobKey = Nested("job", Key::kNamedBlocks, kJobKeys);

}  // namespace

const Key& JobKey() { return kJobKey; }

}  // namespace jaco::jobs::file
