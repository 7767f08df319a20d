// Reads the certificate files that the settings name for the etcd API.

#ifndef JACO_CMD_DAEMON_ETCD_FILES_H_
#define JACO_CMD_DAEMON_ETCD_FILES_H_

#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/app/config/config.h"
#include "jaco/server/crypto/secrets.h"

namespace jaco::cmd {

// All functions return file system errors, or validation_failed for invalid
// contents. Errors include the name of the setting.

// Returns the TLS context for etcd clients. It presents the configured
// certificate, or else `own`. Returns null if there is neither.
absl::StatusOr<std::shared_ptr<boost::asio::ssl::context>> ReadEtcdTls(
    const EtcdConfig& config, const std::optional<server::Credentials>& own);
// Checks that a server could start with these files.
absl::Status CheckEtcdFiles(const EtcdConfig& config);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_ETCD_FILES_H_
