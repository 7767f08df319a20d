// The settings that decide what the roles of tokens include.

#ifndef JACO_SERVER_ACCESS_SETTINGS_H_
#define JACO_SERVER_ACCESS_SETTINGS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Each `allow_` member restores access that earlier releases granted, and has
// the name of its setting.
struct AccessOptions {
  bool allow_jobs_raw_exec = false;
  bool allow_jobs_open_etcd = false;
  bool allow_privileged_overwrite = false;
  bool allow_operator_join = false;
  bool allow_read_only_secrets = false;
  // True if this server serves etcd clients over TCP without requiring client
  // certificates.
  bool etcd_port_is_open = false;
};

// Makes the options available to routes.
class AccessSettings final : public Service {
 public:
  static constexpr absl::string_view kName = "access_settings";

  explicit AccessSettings(AccessOptions options) : options_(options) {}

  // Returns the options of a server, or the defaults if it lacks this service.
  static AccessOptions Of(const Services& services);

 private:
  const AccessOptions options_;
};

// Returns permission_denied unless the caller may create credentials that admit
// a server. A server holds all of the cluster's secrets.
absl::Status CheckAdmitsServers(const Services& services, const Caller& caller);

// Returns permission_denied if the caller has only the role read-only, which
// does not include the items of variables.
absl::Status CheckReadsSecrets(const Services& services, const Caller& caller);

}  // namespace jaco::server

#endif  // JACO_SERVER_ACCESS_SETTINGS_H_
