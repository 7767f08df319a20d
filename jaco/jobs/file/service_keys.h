// The key tables for services, checks and templates.

#ifndef JACO_JOBS_FILE_SERVICE_KEYS_H_
#define JACO_JOBS_FILE_SERVICE_KEYS_H_

#include "jaco/jobs/model/keys/key.h"

namespace jaco::jobs::file {

inline constexpr Key kAddressModeKey =
    Choice("address_mode", "auto, host, alloc, driver", Key::kPartly);
inline constexpr Key kOnUpdateKey =
    Choice("on_update", "require_healthy, ignore_warnings, ignore");

inline constexpr Key kCheckRestartKeys[] = {
    Plain("limit", Key::kCount),
    Plain("grace", Key::kTime),
    Harmless("ignore_warnings", Key::kBool, "false"),
};

inline constexpr Key kCheckKeys[] = {
    Plain("name", Key::kText),
    Plain("type", Key::kText),
    Plain("port", Key::kText, "PortLabel"),
    Plain("interval", Key::kTime),
    Plain("timeout", Key::kTime),
    Plain("path", Key::kText),
    Plain("method", Key::kText),
    Plain("header", Key::kMapOfLists),
    Plain("body", Key::kText),
    Plain("command", Key::kText),
    Plain("args", Key::kTexts),
    Plain("from_image", Key::kBool),
    Plain("start_interval", Key::kTime),
    Plain("start_period", Key::kTime),
    Plain("task", Key::kText, "TaskName"),
    Nested("check_restart", Key::kBlock, kCheckRestartKeys),
    Choice("initial_status", "passing, warning, critical"),
    Plain("success_before_passing", Key::kCount),
    Plain("failures_before_critical", Key::kCount),
    Plain("protocol", Key::kText),
    Plain("tls_server_name", Key::kText, "TLSServerName"),
    Plain("tls_skip_verify", Key::kBool, "TLSSkipVerify"),
    Plain("grpc_service", Key::kText, "GRPCService"),
    Plain("grpc_use_tls", Key::kBool, "GRPCUseTLS"),
    kAddressModeKey,
    kOnUpdateKey,
    Harmless("failures_before_warning", Key::kAny, ""),
    Harmless("notes", Key::kAny, ""),
    NotYet("advertise"),
    NotYet("expose"),
};

inline constexpr Key kServiceKeys[] = {
    Plain("name", Key::kText),
    Plain("port", Key::kText, "PortLabel"),
    Plain("address", Key::kText),
    Plain("tags", Key::kTexts),
    Plain("canary_tags", Key::kTexts),
    Plain("task", Key::kText, "TaskName"),
    Choice("provider", "nomad, consul"),
    Nested("check", Key::kBlocks, kCheckKeys, "Checks"),
    Nested("check_restart", Key::kBlock, kCheckRestartKeys),
    Plain("meta", Key::kMap),
    Plain("canary_meta", Key::kMap),
    kAddressModeKey,
    kOnUpdateKey,
    Harmless("enable_tag_override", Key::kAny, ""),
    // Nomad uses this identity only to log in to Consul.
    Harmless("identity", Key::kAny, ""),
    Harmless("tagged_addresses", Key::kAny, ""),
    Harmless("weights", Key::kAny, "1"),
    Only("cluster", Key::kText, "default"),
    Only("Namespace", Key::kText, "default"),
    NotYet("connect"),
    NotYet("kind"),
};

inline constexpr Key kChangeScriptKeys[] = {
    Plain("command", Key::kText),
    Plain("args", Key::kTexts),
    Plain("timeout", Key::kTime),
    Plain("fail_on_error", Key::kBool),
};

inline constexpr Key kWaitKeys[] = {
    Plain("min", Key::kTime),
    Plain("max", Key::kTime),
};

inline constexpr Key kTemplateKeys[] = {
    Plain("data", Key::kText, "EmbeddedTmpl"),
    Plain("destination", Key::kText, "DestPath"),
    Plain("env", Key::kBool, "Envvars"),
    Choice("change_mode", "restart, signal, script, noop"),
    Plain("change_signal", Key::kText),
    Plain("perms", Key::kText),
    Plain("splay", Key::kTime),
    Nested("wait", Key::kBlock, kWaitKeys),
    Nested("change_script", Key::kBlock, kChangeScriptKeys),
    Plain("left_delimiter", Key::kText, "LeftDelim"),
    Plain("right_delimiter", Key::kText, "RightDelim"),
    Plain("error_on_missing_key", Key::kBool, "ErrMissingKey"),
    Plain("once", Key::kBool),
    Plain("hidden", Key::kBool),
    Plain("source", Key::kText, "SourcePath"),
    Plain("uid", Key::kCountOrNone),
    Plain("gid", Key::kCountOrNone),
    Harmless("vault_grace", Key::kAny, ""),
};

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_SERVICE_KEYS_H_
