// Connects the settings to the machine on which the program runs.

#ifndef JACO_CMD_CONFIG_LOCAL_HOST_H_
#define JACO_CMD_CONFIG_LOCAL_HOST_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/config_host.h"
#include "jaco/env/pki.h"
#include "jaco/net/tls/tls_identity.h"

namespace jaco::cmd {

class LocalHost final : public ConfigHost {
 public:
  std::string Name() const override;
  absl::StatusOr<std::optional<std::string>> ReadFile(
      const std::string& path, size_t bytes_max) const override;
  absl::StatusOr<std::string> CheckPrivate(
      absl::string_view what, const std::string& path) const override;
  absl::StatusOr<std::string> AbsolutePath(
      const std::string& path) const override;
  uint64_t DiskBytes(const std::string& path) const override;
  std::optional<int64_t> MemoryBytes() const override;
  absl::StatusOr<std::optional<std::vector<std::string>>> ListDirectory(
      const std::string& path) const override;
  std::vector<HostInterface> Interfaces() const override;
};

// Returns the certificate that a server presents until it has a cluster. The
// key of its CA is discarded.
absl::StatusOr<net::TlsCredentials> ProvisionalCredentials(const Config& config,
                                                           env::Pki& pki,
                                                           absl::Time now);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_LOCAL_HOST_H_
