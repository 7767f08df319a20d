// The key tables for the blocks that prepare a task.

#ifndef JACO_JOBS_FILE_TASK_KEYS_H_
#define JACO_JOBS_FILE_TASK_KEYS_H_

#include "jaco/jobs/model/keys/key.h"

namespace jaco::jobs::file {

inline constexpr Key kLifecycleKeys[] = {
    Choice("hook", "prestart, poststart, poststop"),
    Plain("sidecar", Key::kBool),
};

inline constexpr Key kArtifactKeys[] = {
    Plain("source", Key::kText, "GetterSource"),
    Plain("destination", Key::kText, "RelativeDest"),
    Plain("mode", Key::kText, "GetterMode"),
    Plain("options", Key::kMap, "GetterOptions"),
    Plain("headers", Key::kMap, "GetterHeaders"),
    Plain("insecure", Key::kBool, "GetterInsecure"),
    Plain("chown", Key::kBool),
};

inline constexpr Key kUploadKeys[] = {
    Choice("type", "files, image"),
    Plain("digests", Key::kTexts),
    Plain("destination", Key::kText),
};

inline constexpr Key kVolumeMountKeys[] = {
    Plain("volume", Key::kText),
    Plain("destination", Key::kText),
    Plain("read_only", Key::kBool),
    Plain("fill_from_image", Key::kBool),
    Choice("propagation_mode", "private, host-to-task", Key::kPartly),
    Harmless("selinux_label", Key::kAny, ""),
};

inline constexpr Key kIdentityKeys[] = {
    Plain("name", Key::kText),
    Plain("aud", Key::kTexts, "Audience"),
    Plain("env", Key::kBool),
    Plain("file", Key::kBool),
    Plain("filepath", Key::kText),
    Plain("ttl", Key::kTime, "TTL"),
    Choice("change_mode", "noop, restart, signal"),
    Plain("change_signal", Key::kText),
    NotYet("service_name"),
};

inline constexpr Key kVaultKeys[] = {
    Plain("role", Key::kText),
    Plain("namespace", Key::kText),
    Plain("env", Key::kBool),
    Plain("disable_file", Key::kBool),
    Choice("change_mode", "restart, signal, noop"),
    Plain("change_signal", Key::kText),
    Plain("allow_token_expiration", Key::kBool),
    Only("cluster", Key::kText, "default"),
    // As in Nomad, the role determines the token's policies.
    Harmless("policies", Key::kAny, ""),
};

inline constexpr Key kConsulKeys[] = {
    Only("cluster", Key::kText, "default"),
    Only("namespace", Key::kText, "default"),
    Only("partition", Key::kText, "default"),
};

inline constexpr Key kActionKeys[] = {
    Plain("Name", Key::kText),
    Plain("command", Key::kText),
    Plain("args", Key::kTexts),
};

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_TASK_KEYS_H_
