#include "jaco/compose/loader/schema.h"

#include "absl/strings/string_view.h"
#include "jaco/compose/loader/ports.h"
#include "jaco/compose/loader/short_syntax.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {
namespace schema {

// Sizes, durations and CPU counts are strings, which the translation parses.
constexpr Type kString = {};
constexpr Type kFlag = {.kind = Type::kFlag};
constexpr Type kInteger = {.kind = Type::kInteger};
constexpr Type kPath = {.expand = ResolvePath};
constexpr Type kInput = {.expand = ResolveInput};
constexpr Type kContext = {.expand = ResolveContext};
constexpr Type kFileMode = {.expand = ExpandFileMode};
constexpr Type kVariable = {.merging = Type::kReplace};
constexpr Type kProtocol = {.choices = "tcp udp sctp"};
constexpr Type kMountKind = {.choices =
                                 "bind volume tmpfs cluster npipe image"};
constexpr Type kCondition = {
    .choices =
        "service_started service_healthy service_completed_successfully"};
constexpr Type kEnvFormat = {.choices = "raw"};
constexpr Type kStrings = {.kind = Type::kList, .item = &kString};
constexpr Type kArguments = {
    .kind = Type::kList, .item = &kString, .merging = Type::kAppend};
constexpr Type kOneOrMore = {
    .kind = Type::kList, .item = &kString, .expand = ExpandList};
constexpr Type kInputs = {.kind = Type::kList,
                          .item = &kInput,
                          .expand = ExpandList,
                          .merging = Type::kAppend};
constexpr Type kCommand = {.kind = Type::kList,
                           .item = &kString,
                           .expand = ExpandCommand,
                           .merging = Type::kReplace};
constexpr Type kTest = {.kind = Type::kList,
                        .item = &kString,
                        .expand = ExpandTest,
                        .merging = Type::kReplace};
constexpr Type kHosts = {
    .kind = Type::kList, .item = &kString, .expand = ExpandHosts};
constexpr Type kOptions = {.kind = Type::kMap, .item = &kString};
constexpr Type kPairs = {
    .kind = Type::kMap, .item = &kVariable, .expand = ExpandPairs};
constexpr Type kLabels = {
    .kind = Type::kMap, .item = &kString, .expand = ExpandLabels};
constexpr Type kContexts = {
    .kind = Type::kMap, .item = &kContext, .expand = ExpandPairs};
constexpr Type kProviderOptions = {.kind = Type::kMap, .item = &kOneOrMore};

constexpr Field kPortFields[] = {
    {"app_protocol host_ip mode name published", &kString},
    {"target", &kInteger},
    {"protocol", &kProtocol},
};
constexpr Type kPort = {.kind = Type::kRecord,
                        .fields = kPortFields,
                        .identity = "host_ip published target protocol"};
constexpr Type kPorts = {
    .kind = Type::kList, .item = &kPort, .expand = ExpandPorts};

constexpr Field kBindMountFields[] = {
    {"propagation recursive selinux", &kString}, {"create_host_path", &kFlag}};
constexpr Type kBindMount = {.kind = Type::kRecord, .fields = kBindMountFields};

constexpr Field kVolumeMountFields[] = {
    {"subpath", &kString},
    {"nocopy", &kFlag},
    {"labels", &kLabels},
};
constexpr Type kVolumeMount = {.kind = Type::kRecord,
                               .fields = kVolumeMountFields};

constexpr Field kTmpfsMountFields[] = {{"size", &kString},
                                       {"mode", &kFileMode}};
constexpr Type kTmpfsMount = {.kind = Type::kRecord,
                              .fields = kTmpfsMountFields};

constexpr Field kImageMountFields[] = {{"subpath", &kString}};
constexpr Type kImageMount = {.kind = Type::kRecord,
                              .fields = kImageMountFields};

constexpr Field kMountFields[] = {
    {"consistency source target", &kString},
    {"type", &kMountKind},
    {"read_only", &kFlag},
    {"bind", &kBindMount},
    {"volume", &kVolumeMount},
    {"tmpfs", &kTmpfsMount},
    {"image", &kImageMount},
};
constexpr Type kMount = {.kind = Type::kRecord,
                         .fields = kMountFields,
                         .expand = ExpandMount,
                         .required = "type target",
                         .identity = "target"};
constexpr Type kMounts = {.kind = Type::kList, .item = &kMount};

constexpr Field kGrantFields[] = {{"gid source target uid", &kString},
                                  {"mode", &kFileMode}};
constexpr Type kGrant = {.kind = Type::kRecord,
                         .fields = kGrantFields,
                         .short_key = "source",
                         .required = "source",
                         .identity = "target"};
constexpr Type kGrants = {.kind = Type::kList, .item = &kGrant};
constexpr Type kSecretGrant = {.kind = Type::kRecord,
                               .fields = kGrantFields,
                               .short_key = "source",
                               .expand = ExpandSecret,
                               .required = "source",
                               .identity = "target"};
constexpr Type kSecretGrants = {.kind = Type::kList, .item = &kSecretGrant};

constexpr Field kDeviceFields[] = {{"permissions source target", &kString}};
constexpr Type kDevice = {.kind = Type::kRecord,
                          .fields = kDeviceFields,
                          .expand = ExpandDevice,
                          .required = "source",
                          .identity = "target"};
constexpr Type kDevices = {.kind = Type::kList, .item = &kDevice};

constexpr Field kUlimitFields[] = {{"hard soft", &kInteger}};
constexpr Type kUlimit = {.kind = Type::kRecord,
                          .fields = kUlimitFields,
                          .expand = ExpandUlimit,
                          .required = "hard soft"};
constexpr Type kUlimits = {.kind = Type::kMap, .item = &kUlimit};

constexpr Field kBuildFields[] = {
    {"dockerfile dockerfile_inline isolation network provenance sbom shm_size "
     "target",
     &kString},
    {"no_cache privileged pull", &kFlag},
    {"cache_from cache_to entitlements platforms tags", &kStrings},
    {"no_cache_filter", &kOneOrMore},
    {"context", &kContext},
    {"additional_contexts", &kContexts},
    {"args ssh", &kPairs},
    {"labels", &kLabels},
    {"extra_hosts", &kHosts},
    {"secrets", &kGrants},
    {"ulimits", &kUlimits},
};
constexpr Type kBuild = {
    .kind = Type::kRecord, .fields = kBuildFields, .short_key = "context"};

constexpr Field kDependencyFields[] = {{"condition", &kCondition},
                                       {"required restart", &kFlag}};
constexpr Type kDependency = {.kind = Type::kRecord,
                              .fields = kDependencyFields};
constexpr Type kDependencies = {
    .kind = Type::kMap, .item = &kDependency, .expand = ExpandDependencies};

constexpr Field kAttachmentFields[] = {
    {"interface_name ipv4_address ipv6_address mac_address", &kString},
    {"aliases link_local_ips", &kStrings},
    {"gw_priority priority", &kInteger},
    {"driver_opts", &kOptions},
};
constexpr Type kAttachment = {.kind = Type::kRecord,
                              .fields = kAttachmentFields};
constexpr Type kAttachments = {
    .kind = Type::kMap, .item = &kAttachment, .expand = ExpandPairs};

constexpr Field kEnvFileFields[] = {
    {"path", &kInput},
    {"required", &kFlag},
    {"format", &kEnvFormat},
};
constexpr Type kEnvFile = {.kind = Type::kRecord,
                           .fields = kEnvFileFields,
                           .short_key = "path",
                           .required = "path"};
constexpr Type kEnvFiles = {.kind = Type::kList,
                            .item = &kEnvFile,
                            .expand = ExpandList,
                            .merging = Type::kAppend};

constexpr Field kExtendsFields[] = {{"service", &kString}, {"file", &kInput}};
constexpr Type kExtends = {.kind = Type::kRecord,
                           .fields = kExtendsFields,
                           .short_key = "service",
                           .required = "service"};

constexpr Field kHealthFields[] = {
    {"interval start_interval start_period timeout", &kString},
    {"disable", &kFlag},
    {"retries", &kInteger},
    {"test", &kTest},
};
constexpr Type kHealth = {.kind = Type::kRecord, .fields = kHealthFields};

constexpr Field kLoggingFields[] = {{"driver", &kString},
                                    {"options", &kOptions}};
constexpr Type kLogging = {.kind = Type::kRecord,
                           .fields = kLoggingFields,
                           .merging = Type::kByDriver};

constexpr Field kHookFields[] = {
    {"user working_dir", &kString},
    {"command", &kCommand},
    {"privileged", &kFlag},
    {"environment", &kPairs},
};
constexpr Type kHook = {
    .kind = Type::kRecord, .fields = kHookFields, .required = "command"};
constexpr Type kHooks = {
    .kind = Type::kList, .item = &kHook, .merging = Type::kAppend};

constexpr Field kWatchFields[] = {
    {"action target", &kString},
    {"path", &kPath},
    {"ignore include", &kOneOrMore},
    {"initial_sync", &kFlag},
    {"exec", &kHook},
};
constexpr Type kWatch = {.kind = Type::kRecord, .fields = kWatchFields};
constexpr Type kWatches = {.kind = Type::kList, .item = &kWatch};

constexpr Field kDevelopFields[] = {{"watch", &kWatches}};
constexpr Type kDevelop = {.kind = Type::kRecord, .fields = kDevelopFields};

constexpr Field kBlockDeviceFields[] = {{"path rate", &kString},
                                        {"weight", &kInteger}};
constexpr Type kBlockDevice = {
    .kind = Type::kRecord, .fields = kBlockDeviceFields, .identity = "path"};
constexpr Type kBlockDevices = {.kind = Type::kList, .item = &kBlockDevice};

constexpr Field kBlockIoFields[] = {
    {"device_read_bps device_read_iops device_write_bps device_write_iops "
     "weight_device",
     &kBlockDevices},
    {"weight", &kInteger}};
constexpr Type kBlockIo = {.kind = Type::kRecord, .fields = kBlockIoFields};

constexpr Field kRequestFields[] = {
    {"count driver", &kString},
    {"capabilities device_ids", &kStrings},
    {"options", &kLabels},
};
constexpr Type kRequest = {.kind = Type::kRecord, .fields = kRequestFields};
constexpr Type kRequests = {
    .kind = Type::kList, .item = &kRequest, .expand = ExpandGpus};

constexpr Field kDiscreteFields[] = {{"kind", &kString}, {"value", &kInteger}};
constexpr Type kDiscrete = {.kind = Type::kRecord, .fields = kDiscreteFields};

constexpr Field kGenericFields[] = {{"discrete_resource_spec", &kDiscrete}};
constexpr Type kGeneric = {.kind = Type::kRecord, .fields = kGenericFields};
constexpr Type kGenerics = {.kind = Type::kList, .item = &kGeneric};

constexpr Field kLimitsFields[] = {{"cpus memory", &kString},
                                   {"pids", &kInteger}};
constexpr Type kLimits = {.kind = Type::kRecord, .fields = kLimitsFields};

constexpr Field kReservationsFields[] = {
    {"cpus memory", &kString},
    {"devices", &kRequests},
    {"generic_resources", &kGenerics},
};
constexpr Type kReservations = {.kind = Type::kRecord,
                                .fields = kReservationsFields};

constexpr Field kResourcesFields[] = {{"limits", &kLimits},
                                      {"reservations", &kReservations}};
constexpr Type kResources = {.kind = Type::kRecord, .fields = kResourcesFields};

constexpr Field kUpdateFields[] = {
    {"delay failure_action max_failure_ratio monitor order", &kString},
    {"parallelism", &kInteger}};
constexpr Type kUpdate = {.kind = Type::kRecord, .fields = kUpdateFields};

constexpr Field kRestartFields[] = {{"condition delay window", &kString},
                                    {"max_attempts", &kInteger}};
constexpr Type kRestart = {.kind = Type::kRecord, .fields = kRestartFields};

constexpr Field kPreferenceFields[] = {{"spread", &kString}};
constexpr Type kPreference = {.kind = Type::kRecord,
                              .fields = kPreferenceFields};
constexpr Type kPreferences = {.kind = Type::kList, .item = &kPreference};

constexpr Field kPlacementFields[] = {
    {"constraints", &kStrings},
    {"preferences", &kPreferences},
    {"max_replicas_per_node", &kInteger},
};
constexpr Type kPlacement = {.kind = Type::kRecord, .fields = kPlacementFields};

constexpr Field kDeployFields[] = {
    {"endpoint_mode mode", &kString},
    {"replicas", &kInteger},
    {"labels", &kLabels},
    {"rollback_config update_config", &kUpdate},
    {"resources", &kResources},
    {"restart_policy", &kRestart},
    {"placement", &kPlacement},
};
constexpr Type kDeploy = {.kind = Type::kRecord, .fields = kDeployFields};

constexpr Field kCredentialsFields[] = {{"config file registry", &kString}};
constexpr Type kCredentials = {.kind = Type::kRecord,
                               .fields = kCredentialsFields};

constexpr Field kProviderFields[] = {{"type", &kString},
                                     {"options", &kProviderOptions}};
constexpr Type kProvider = {.kind = Type::kRecord, .fields = kProviderFields};

constexpr Field kModelUseFields[] = {{"endpoint_var model_var", &kString}};
constexpr Type kModelUse = {.kind = Type::kRecord, .fields = kModelUseFields};
constexpr Type kModelUses = {
    .kind = Type::kMap, .item = &kModelUse, .expand = ExpandPairs};

constexpr Field kServiceFields[] = {
    {"cgroup cgroup_parent container_name cpu_rt_period cpu_rt_runtime cpus "
     "cpuset dockerfile domainname hostname image ipc isolation log_driver "
     "mac_address mem_limit mem_reservation memswap_limit net network_mode pid "
     "platform pull_policy pull_refresh_after restart runtime shm_size "
     "stop_grace_period stop_signal user userns_mode uts volume_driver "
     "working_dir",
     &kString},
    {"attach init oom_kill_disable privileged read_only stdin_open tty "
     "use_api_socket",
     &kFlag},
    {"cpu_count cpu_percent cpu_period cpu_quota cpu_shares mem_swappiness "
     "oom_score_adj pids_limit scale",
     &kInteger},
    {"cap_add cap_drop device_cgroup_rules dns_opt expose external_links "
     "group_add links profiles security_opt volumes_from",
     &kStrings},
    {"dns dns_search tmpfs", &kOneOrMore},
    {"annotations labels sysctls", &kLabels},
    {"blkio_config", &kBlockIo},
    {"build", &kBuild},
    {"command entrypoint", &kCommand},
    {"configs", &kGrants},
    {"credential_spec", &kCredentials},
    {"depends_on", &kDependencies},
    {"deploy", &kDeploy},
    {"develop", &kDevelop},
    {"devices", &kDevices},
    {"env_file", &kEnvFiles},
    {"environment", &kPairs},
    {"extends", &kExtends},
    {"extra_hosts", &kHosts},
    {"gpus", &kRequests},
    {"healthcheck", &kHealth},
    {"label_file", &kInputs},
    {"log_opt storage_opt", &kOptions},
    {"logging", &kLogging},
    {"models", &kModelUses},
    {"networks", &kAttachments},
    {"ports", &kPorts},
    {"post_start pre_stop", &kHooks},
    {"provider", &kProvider},
    {"secrets", &kSecretGrants},
    {"ulimits", &kUlimits},
    {"volumes", &kMounts},
};
constexpr Type kService = {.kind = Type::kRecord, .fields = kServiceFields};
constexpr Type kServices = {.kind = Type::kMap, .item = &kService};

constexpr Field kSubnetFields[] = {{"gateway ip_range subnet", &kString},
                                   {"aux_addresses", &kOptions}};
constexpr Type kSubnet = {
    .kind = Type::kRecord, .fields = kSubnetFields, .identity = "subnet"};
constexpr Type kSubnets = {.kind = Type::kList, .item = &kSubnet};

constexpr Field kIpamFields[] = {
    {"driver", &kString},
    {"config", &kSubnets},
    {"options", &kOptions},
};
constexpr Type kIpam = {.kind = Type::kRecord, .fields = kIpamFields};

constexpr Field kNetworkFields[] = {
    {"driver name", &kString},
    {"attachable enable_ipv4 enable_ipv6 external internal", &kFlag},
    {"driver_opts", &kOptions},
    {"ipam", &kIpam},
    {"labels", &kLabels},
};
constexpr Type kNetwork = {
    .kind = Type::kRecord, .fields = kNetworkFields, .expand = ExpandResource};
constexpr Type kNetworks = {.kind = Type::kMap, .item = &kNetwork};

constexpr Field kVolumeFields[] = {
    {"driver name", &kString},
    {"external", &kFlag},
    {"driver_opts", &kOptions},
    {"labels", &kLabels},
};
constexpr Type kVolume = {
    .kind = Type::kRecord, .fields = kVolumeFields, .expand = ExpandResource};
constexpr Type kVolumes = {.kind = Type::kMap, .item = &kVolume};

constexpr Field kSecretFields[] = {
    {"driver environment name template_driver", &kString},
    {"file", &kPath},
    {"external", &kFlag},
    {"driver_opts", &kOptions},
    {"labels", &kLabels},
};
constexpr Type kSecret = {
    .kind = Type::kRecord, .fields = kSecretFields, .expand = ExpandResource};
constexpr Type kSecrets = {.kind = Type::kMap, .item = &kSecret};

constexpr Field kConfigFields[] = {
    {"content environment name template_driver", &kString},
    {"file", &kPath},
    {"external", &kFlag},
    {"labels", &kLabels},
};
constexpr Type kConfig = {
    .kind = Type::kRecord, .fields = kConfigFields, .expand = ExpandResource};
constexpr Type kConfigs = {.kind = Type::kMap, .item = &kConfig};

constexpr Field kModelFields[] = {
    {"model name", &kString},
    {"context_size", &kInteger},
    {"runtime_flags", &kArguments},
};
constexpr Type kModel = {.kind = Type::kRecord, .fields = kModelFields};
constexpr Type kModels = {.kind = Type::kMap, .item = &kModel};

constexpr Field kIncludeFields[] = {{"env_file path", &kInputs},
                                    {"project_directory", &kInput}};
constexpr Type kInclude = {.kind = Type::kRecord,
                           .fields = kIncludeFields,
                           .short_key = "path",
                           .required = "path"};
constexpr Type kIncludes = {.kind = Type::kList, .item = &kInclude};

constexpr Field kProjectFields[] = {
    {"name version", &kString}, {"include", &kIncludes},
    {"services", &kServices},   {"networks", &kNetworks},
    {"volumes", &kVolumes},     {"secrets", &kSecrets},
    {"configs", &kConfigs},     {"models", &kModels},
};
constexpr Type kProject = {.kind = Type::kRecord, .fields = kProjectFields};

}  // namespace schema
}  // namespace

const Type* Type::Of(absl::string_view key) const {
  for (const Field& field : fields) {
    if (IsOneOf(key, field.keys)) return field.type;
  }
  return item;
}

const Type& ProjectType() { return schema::kProject; }
const Type& ServiceType() { return schema::kService; }

}  // namespace jaco::compose
