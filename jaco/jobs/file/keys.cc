#include "jaco/jobs/file/keys.h"

#include "jaco/jobs/file/group/keys.h"
#include "jaco/jobs/file/service_keys.h"
#include "jaco/jobs/file/task/keys.h"
#include "jaco/jobs/model/keys/container_keys.h"
#include "jaco/jobs/model/keys/key.h"

namespace jaco::jobs::file {
namespace {

constexpr Key kConstraintKeys[] = {
    Plain("attribute", Key::kText, "LTarget"),
    Plain("value", Key::kText, "RTarget"),
    Plain("operator", Key::kText, "Operand"),
    Plain("distinct_hosts", Key::kBool),
    Plain("set_contains", Key::kText),
    Plain("set_contains_all", Key::kText),
    Plain("set_contains_any", Key::kText),
    Plain("distinct_property", Key::kText),
    Plain("regexp", Key::kText),
    Plain("semver", Key::kText),
    Plain("version", Key::kText),
};

constexpr Key kAffinityKeys[] = {
    Plain("attribute", Key::kText, "LTarget"),
    Plain("value", Key::kText, "RTarget"),
    Plain("operator", Key::kText, "Operand"),
    Plain("weight", Key::kWeight),
    Plain("set_contains", Key::kText),
    Plain("set_contains_all", Key::kText),
    Plain("set_contains_any", Key::kText),
    Plain("regexp", Key::kText),
    Plain("semver", Key::kText),
    Plain("version", Key::kText),
};

constexpr Key kTargetKeys[] = {
    Plain("value", Key::kText),
    Plain("percent", Key::kCount),
};

constexpr Key kSpreadKeys[] = {
    Plain("attribute", Key::kText),
    Plain("weight", Key::kCount),
    Nested("target", Key::kNamedBlocks, kTargetKeys, "SpreadTarget"),
};

constexpr Key kPeriodicKeys[] = {
    Plain("cron", Key::kText, "Spec"), Plain("crons", Key::kTexts, "Specs"),
    Plain("time_zone", Key::kText),    Plain("prohibit_overlap", Key::kBool),
    Plain("enabled", Key::kBool),      Choice("SpecType", "cron"),
};

constexpr Key kParameterizedKeys[] = {
    Choice("payload", "optional, required, forbidden"),
    Plain("meta_required", Key::kTexts),
    Plain("meta_optional", Key::kTexts),
};

constexpr Key kPayloadKeys[] = {Plain("file", Key::kText)};

constexpr Key kUpdateKeys[] = {
    Plain("max_parallel", Key::kCount),
    Plain("min_healthy_time", Key::kTime),
    Choice("health_check", "checks, task_states, manual"),
    Plain("healthy_deadline", Key::kTime),
    Plain("progress_deadline", Key::kTime),
    Plain("canary", Key::kCount),
    Plain("auto_revert", Key::kBool),
    Plain("auto_promote", Key::kBool),
    Harmless("stagger", Key::kTime, "30s"),
};

constexpr Key kMigrateKeys[] = {
    Plain("max_parallel", Key::kCount),
    Plain("min_healthy_time", Key::kTime),
    Choice("health_check", "checks, task_states"),
    Plain("rebalance", Key::kBool),
    Harmless("healthy_deadline", Key::kTime, "5m"),
};

constexpr Key kRestartKeys[] = {
    Plain("attempts", Key::kCount),
    Plain("interval", Key::kTime),
    Plain("delay", Key::kTime),
    Choice("mode", "fail, delay"),
    Plain("render_templates", Key::kBool),
};

constexpr Key kRescheduleKeys[] = {
    Plain("attempts", Key::kCount),
    Plain("interval", Key::kTime),
    Plain("delay", Key::kTime),
    Choice("delay_function", "constant, exponential, fibonacci"),
    Plain("max_delay", Key::kTime),
    Plain("unlimited", Key::kBool),
};

constexpr Key kDeviceRequestKeys[] = {
    Plain("Name", Key::kText),
    Plain("count", Key::kCount),
    Nested("constraint", Key::kBlocks, kConstraintKeys, "Constraints"),
    Nested("affinity", Key::kBlocks, kAffinityKeys, "Affinities"),
};

constexpr Key kResourcesKeys[] = {
    Plain("cpu", Key::kCount, "CPU"),
    Plain("memory", Key::kCount, "MemoryMB"),
    Plain("memory_max", Key::kCountOrNone, "MemoryMaxMB"),
    Plain("cores", Key::kCount),
    Plain("secrets", Key::kCount, "SecretsMB"),
    Nested("network", Key::kBlocks, kNetworkKeys, "Networks"),
    Harmless("disk", Key::kAny, "", "DiskMB"),
    Harmless("iops", Key::kAny, ""),
    Nested("device", Key::kNamedBlocks, kDeviceRequestKeys, "Devices"),
    NotYet("numa"),
};

constexpr Key kLogsKeys[] = {
    Plain("max_files", Key::kCount),
    Plain("max_file_size", Key::kCount, "MaxFileSizeMB"),
    Plain("disabled", Key::kBool),
    Only("enabled", Key::kBool, "true"),
};

constexpr Key kTaskKeys[] = {
    Plain("Name", Key::kText),
    Choice("driver", "docker, podman, exec, raw_exec", Key::kPartly),
    Plain("user", Key::kText),
    Nested("config", Key::kBlock, kExecKeys),
    Plain("env", Key::kMap),
    Plain("meta", Key::kMap),
    Nested("constraint", Key::kBlocks, kConstraintKeys, "Constraints"),
    Nested("affinity", Key::kBlocks, kAffinityKeys, "Affinities"),
    Nested("service", Key::kBlocks, kServiceKeys, "Services"),
    Nested("template", Key::kBlocks, kTemplateKeys, "Templates"),
    Nested("dispatch_payload", Key::kBlock, kPayloadKeys),
    Nested("resources", Key::kBlock, kResourcesKeys),
    Nested("restart", Key::kBlock, kRestartKeys, "RestartPolicy"),
    Nested("logs", Key::kBlock, kLogsKeys, "LogConfig"),
    Plain("kill_signal", Key::kText),
    Plain("kill_timeout", Key::kTime),
    Plain("shutdown_delay", Key::kTime),
    Plain("leader", Key::kBool),
    Nested("action", Key::kNamedBlocks, kActionKeys, "Actions"),
    Nested("artifact", Key::kBlocks, kArtifactKeys, "Artifacts"),
    Nested("consul", Key::kBlock, kConsulKeys),
    Nested("identity", Key::kBlocks, kIdentityKeys),
    Nested("Identities", Key::kBlocks, kIdentityKeys),
    Nested("lifecycle", Key::kBlock, kLifecycleKeys),
    Nested("vault", Key::kBlock, kVaultKeys),
    Nested("volume_mount", Key::kBlocks, kVolumeMountKeys, "VolumeMounts"),
    Nested("upload", Key::kBlocks, kUploadKeys, "Uploads"),
    // In a task, this only asks Nomad Enterprise for recommendations.
    Harmless("scaling", Key::kAny, "", "ScalingPolicies"),
    NotYet("csi_plugin", "CSIPluginConfig"),
    NotYet("kind"),
    NotYet("schedule"),
    NotYet("secret", "Secrets"),
};

constexpr Key kDiskKeys[] = {
    Plain("size", Key::kCount, "SizeMB"),
    Plain("sticky", Key::kBool),
    Plain("migrate", Key::kBool),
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
    Nested("affinity", Key::kBlocks, kAffinityKeys, "Affinities"),
    Nested("spread", Key::kBlocks, kSpreadKeys, "Spreads"),
    Nested("service", Key::kBlocks, kServiceKeys, "Services"),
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
    Nested("consul", Key::kBlock, kConsulKeys),
    Nested("scaling", Key::kBlock, kScalingKeys),
    Nested("vault", Key::kBlock, kVaultKeys),
    Nested("volume", Key::kNamedBlocks, kVolumeKeys, "Volumes"),
    Nested("route", Key::kBlocks, kRouteKeys, "Routes"),
    Nested("ingress_port", Key::kBlocks, kIngressPortKeys, "IngressPorts"),
    Nested("depends_on", Key::kNamedBlocks, kDependencyKeys),
    Plain("may_complete", Key::kBool),
    Plain("rerun_for_dependents", Key::kBool),
    Plain("every_node", Key::kBool),
    Plain("durable", Key::kBool),
    Plain("wait_for_node", Key::kBool),
    Only("max_client_disconnect", Key::kTime, "0s"),
    Only("max_run_duration", Key::kTime, "0s"),
    Only("prevent_reschedule_on_lost", Key::kBool, "false"),
    NotYet("secret", "Secrets"),
};

constexpr Key kRegionStrategyKeys[] = {
    Plain("max_parallel", Key::kCount),
    Choice("on_failure", "fail_all, fail_local"),
};

constexpr Key kRegionKeys[] = {
    Plain("Name", Key::kText),         Plain("count", Key::kCount),
    Plain("datacenters", Key::kTexts), Plain("node_pool", Key::kText),
    Plain("meta", Key::kMap),
};

constexpr Key kMultiregionKeys[] = {
    Nested("strategy", Key::kBlock, kRegionStrategyKeys),
    Nested("region", Key::kNamedBlocks, kRegionKeys, "Regions"),
};

constexpr Key kJobKeys[] = {
    Plain("id", Key::kText, "ID"),
    Plain("name", Key::kText),
    Choice("type", "service, batch, system, sysbatch"),
    Plain("priority", Key::kCount),
    Plain("datacenters", Key::kTexts),
    Nested("constraint", Key::kBlocks, kConstraintKeys, "Constraints"),
    Nested("affinity", Key::kBlocks, kAffinityKeys, "Affinities"),
    Nested("spread", Key::kBlocks, kSpreadKeys, "Spreads"),
    Nested("periodic", Key::kBlock, kPeriodicKeys),
    Nested("parameterized", Key::kBlock, kParameterizedKeys,
           "ParameterizedJob"),
    Plain("meta", Key::kMap),
    Nested("group", Key::kNamedBlocks, kGroupKeys, "TaskGroups"),
    Nested("task", Key::kNamedBlocks, kTaskKeys, "Tasks"),
    Nested("restart", Key::kBlock, kRestartKeys, "RestartPolicy"),
    Nested("reschedule", Key::kBlock, kRescheduleKeys),
    Nested("update", Key::kBlock, kUpdateKeys),
    Nested("migrate", Key::kBlock, kMigrateKeys),
    Nested("vault", Key::kBlock, kVaultKeys),
    Plain("namespace", Key::kText),
    Plain("region", Key::kText),
    Nested("multiregion", Key::kBlock, kMultiregionKeys),
    Plain("node_pool", Key::kText),
    // This only matters when the plans of Nomad's parallel schedulers conflict.
    Harmless("all_at_once", Key::kBool, "false"),
    Harmless("ui", Key::kAny, ""),
    NotYet("consul_token"),
    NotYet("secret", "Secrets"),
    NotYet("vault_token"),
    NotYet("ConsulNamespace"),
    OfChild("DispatchIdempotencyToken"),
    OfChild("Dispatched"),
    OfChild("ParentID"),
    OfChild("Payload"),
    NotYet("VaultNamespace"),
    Only("Stop", Key::kBool, "false"),
    Servers("CreateIndex"),
    Servers("JobModifyIndex"),
    Servers("LastSkippedLaunch"),
    Servers("ModifyIndex"),
    Servers("NextLaunch"),
    Servers("NomadTokenID"),
    Servers("Stable"),
    Servers("Status"),
    Servers("StatusDescription"),
    Servers("SubmitTime"),
    Servers("Version"),
    Servers("VersionTag"),
    Servers("WaitingGroups"),
};

constexpr Key kJobKey = Nested("job", Key::kNamedBlocks, kJobKeys);

}  // namespace

const Key& JobBlockKey() { return kJobKey; }

}  // namespace jaco::jobs::file
