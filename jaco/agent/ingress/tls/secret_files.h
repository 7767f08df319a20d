#ifndef JACO_AGENT_INGRESS_TLS_SECRET_FILES_H_
#define JACO_AGENT_INGRESS_TLS_SECRET_FILES_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/env/task_ingress.h"

namespace jaco::agent {

// The proxy's certificates and the seed of its ACME accounts, as files in a
// directory that must be in memory. All methods block.
class SecretFiles {
 public:
  explicit SecretFiles(std::string directory)
      : directory_(std::move(directory)) {}

  // Returns what this or an earlier object has written.
  IngressSecrets Read() const;
  // Replaces the files. A certificate that is unusable only adds a problem.
  absl::Status Write(const IngressSecrets& secrets);

  // These describe the last Write.
  std::string ListPath() const { return directory_ + "/crt-list"; }
  uint64_t mark() const { return mark_; }
  const std::vector<std::string>& problems() const { return problems_; }
  // Returns the thumbprints of the accounts of the ACME routes, by domain.
  std::map<std::string, std::string> Thumbprints(
      const std::vector<ProxyRoute>& routes);

 private:
  std::string Folder() const { return directory_ + "/certificates"; }
  std::vector<std::string> StoredDomains() const;
  std::string PathOf(const std::string& domain) const;
  absl::Status WritePair(const std::string& domain, const TlsKeyPair& pair);

  const std::string directory_;
  std::string seed_;
  uint64_t mark_ = 0;
  std::vector<std::string> problems_;
  std::map<std::string, std::string> thumbprints_;  // By e-mail address.
  // The pairs that need no second check, with the marks of their files.
  std::map<std::string, std::pair<TlsKeyPair, uint64_t>> written_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_INGRESS_TLS_SECRET_FILES_H_
