// The key tables for services, checks and templates.

#ifndef JACO_JOBS_FILE_SERVICE_KEYS_H_
#define JACO_JOBS_FILE_SERVICE_KEYS_H_

#include "jaco/jobs/file/key_makers.h"
#include "jaco/jobs/file/keys.h"

namespace jaco::jobs::file {

inline constexpr Key kCheckRestartKeys[] = {
    Plain("limit", Key::kCount),
    Plain("grace", Key::kTime),
    Harmless("ignore_warnings", Key::kBool, "false"),
};

inline constexpr Key kCheckKeys[] = {
    Plain("name", Key::kText),
    Choice("type", "tcp, http, script", Key::kPartly),
    Plain("port", Key::kText, "PortLabel"),
    Plain("interval", Key::kTime),
    Plain("timeout", Key::kTime),
    Plain("path", Key::kText),
    Plain("method", Key::kText),
    Plain("header", Key::kMapOfLists),
    Plain("body", Key::kText),
    Plain("command", Key::kText),
    Plain("args", Key::kTexts),
    Plain("task", Key::kText, "TaskName"),
    Nested("check_restart", Key::kBlock, kCheckRestartKeys),
    Harmless("initial_status", Key::kAny, ""),
    Harmless("notes", Key::kAny, ""),
    Harmless("tls_server_name", Key::kAny, "", "TLSServerName"),
    Harmless("tls_skip_verify", Key::kAny, "", "TLSSkipVerify"),
    Only("address_mode", Key::kText, "auto, host"),
    Only("on_update", Key::kText, "require_healthy"),
    Only("protocol", Key::kText, "http"),
    NotYet("advertise"),
    NotYet("expose"),
    NotYet("failures_before_critical"),
    NotYet("failures_before_warning"),
    NotYet("grpc_service", "GRPCService"),
    NotYet("grpc_use_tls", "GRPCUseTLS"),
    NotYet("success_before_passing"),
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
    Harmless("canary_meta", Key::kAny, ""),
    Harmless("enable_tag_override", Key::kAny, ""),
    Harmless("meta", Key::kAny, ""),
    Harmless("tagged_addresses", Key::kAny, ""),
    Harmless("weights", Key::kAny, "1"),
    Only("address_mode", Key::kText, "auto, host"),
    Only("cluster", Key::kText, "default"),
    Only("on_update", Key::kText, "require_healthy"),
    NotYet("connect"),
    NotYet("identity"),
    NotYet("kind"),
};

inline constexpr Key kTemplateKeys[] = {
    Plain("data", Key::kText, "EmbeddedTmpl"),
    Plain("destination", Key::kText, "DestPath"),
    Plain("env", Key::kBool, "Envvars"),
    Choice("change_mode", "restart, signal, noop", Key::kPartly),
    Plain("change_signal", Key::kText),
    Plain("perms", Key::kText),
    Plain("splay", Key::kTime),
    Harmless("vault_grace", Key::kAny, ""),
    Harmless("wait", Key::kAny, ""),
    Only("left_delimiter", Key::kText, "{{", "LeftDelim"),
    Only("right_delimiter", Key::kText, "}}", "RightDelim"),
    NotYet("change_script"),
    NotYet("error_on_missing_key", "ErrMissingKey"),
    NotYet("once"),
    NotYet("source", "SourcePath"),
    {"gid", Key::kAny, Key::kAbsent},
    {"uid", Key::kAny, Key::kAbsent},
};

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_SERVICE_KEYS_H_
