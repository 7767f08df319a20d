// Reads the certificate files that the settings name for the etcd API.

#ifndef JACO_CMD_DAEMON_ETCD_FILES_H_
#define JACO_CMD_DAEMON_ETCD_FILES_H_

#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/cmd/config/config.h"

namespace jaco::cmd {

// All functions return file system errors, or validation_failed for invalid
// contents. Errors include the name of the setting.

// Returns the CA certificates for verifying clients, as PEM. Returns an empty
// string if clients need no certificate.
absl::StatusOr<std::string> ReadClientAuthorities(const EtcdConfig& config);
// Returns the TLS context for the configured server certificate, or null if
// none is configured.
absl::StatusOr<std::shared_ptr<boost::asio::ssl::context>> ReadEtcdTls(
    const EtcdConfig& config);
// Checks that a server could start with these files.
absl::Status CheckEtcdFiles(const EtcdConfig& config);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_ETCD_FILES_H_
