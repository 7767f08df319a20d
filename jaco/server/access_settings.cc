#include "jaco/server/access_settings.h"

#include "jaco/base/error.h"

namespace jaco::server {

AccessOptions AccessSettings::Of(const Services& services) {
  const auto* const settings = services.Find<AccessSettings>();
  return settings == nullptr ? AccessOptions() : settings->options_;
}

// Callers without a token are local, or users, whose password admits a server.
absl::Status CheckAdmitsServers(const Services& services,
                                const Caller& caller) {
  if (caller.privileged || caller.token_hash.empty() ||
      AccessSettings::Of(services).allow_operator_join)
    return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied,
                   "join tokens and passwords admit servers, so creating one "
                   "requires a privileged token (`jaco token issue "
                   "--allow-privileged`) or the unix socket");
}

absl::Status CheckReadsSecrets(const Services& services, const Caller& caller) {
  if (!caller.read_only || caller.privileged || caller.rights != nullptr ||
      AccessSettings::Of(services).allow_read_only_secrets)
    return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied,
                   "the role read-only does not include the items of "
                   "variables; use a token with `--role variables,read-only`");
}

}  // namespace jaco::server
