#include "jaco/app/config/settings_access.h"

#include <string>

#include "jaco/app/config/setting_values.h"
#include "jaco/server/access_settings.h"

namespace jaco::cmd {
namespace {

template <bool server::AccessOptions::*kField>
absl::Status SetAccess(const std::string& value, Config* config) {
  return ParseBool(value, &(config->access.*kField));
}

constexpr Setting kAccessSettings[] = {
    {.key = "allow_jobs_raw_exec",
     .parse = SetAccess<&server::AccessOptions::allow_jobs_raw_exec>,
     .fallback = "`false`",
     .help = "Whether every token that may submit jobs may use `raw_exec`. Set "
             "this and the other `allow_` settings alike on all servers"},
    {.key = "allow_jobs_open_etcd",
     .parse = SetAccess<&server::AccessOptions::allow_jobs_open_etcd>,
     .fallback = "`false`",
     .help = "Whether tokens with roles or policies may submit jobs while an "
             "etcd port needs no authentication. `--dev` sets it"},
    {.key = "allow_privileged_overwrite",
     .parse = SetAccess<&server::AccessOptions::allow_privileged_overwrite>,
     .fallback = "`false`",
     .help = "Whether an unprivileged token may replace or purge a job that "
             "needs privileges"},
    {.key = "allow_operator_join",
     .parse = SetAccess<&server::AccessOptions::allow_operator_join>,
     .fallback = "`false`",
     .help = "Whether unprivileged operator tokens may issue join tokens and "
             "set passwords"},
    {.key = "allow_read_only_secrets",
     .parse = SetAccess<&server::AccessOptions::allow_read_only_secrets>,
     .fallback = "`false`",
     .help = "Whether the role `read-only` includes the items of variables"},
};

}  // namespace

absl::Span<const Setting> AccessSettingRows() { return kAccessSettings; }

}  // namespace jaco::cmd
