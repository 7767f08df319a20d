// Gives browsers, which do not accept Ed25519, another certificate on the API's
// ports. See
// docs/internals/decisions/0064-browser-tls-and-scheduled-backups.md.

#ifndef JACO_CMD_DAEMON_OPS_BROWSER_TLS_H_
#define JACO_CMD_DAEMON_OPS_BROWSER_TLS_H_

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "jaco/app/app.h"
#include "jaco/app/config/config.h"
#include "jaco/env/environment.h"
#include "jaco/env/posix/posix_disk.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/ops/monitor/daemon_status.h"

namespace jaco::cmd {

struct BrowserChain;

// Returns an error if ui_cert_file and ui_key_file are set but unusable.
absl::Status CheckBrowserFiles(const Config& config);

// Must be used on the loop thread, and destroyed only after the loop has
// stopped.
class BrowserTls {
 public:
  // The arguments must outlive this object.
  BrowserTls(const Config* config, const env::Environment& environment,
             app::App* app);

  // Loads the operator's certificate, and starts to check for renewals. Errors
  // are logged and reported, because they must not keep a server from running.
  void Start();
  // Serves browsers on `context`, which has the server's latest certificate.
  void Attach(SSL_CTX* context);

 private:
  static int SelectCertificate(SSL* connection, void* self);
  void Poll();
  absl::Status IssueIfChanged();
  void Refresh();
  void RefreshUntilIssued();

  const Config* const config_;
  const env::Environment env_;
  app::App* const app_;
  std::string node_certificate_;
  std::string issued_for_;  // The node certificate that `issued_` copies.
  std::string cluster_ca_;  // The certificate that `browser_ca_` derives from.
  env::Authority browser_ca_;
  std::shared_ptr<const BrowserChain> issued_;
  std::shared_ptr<const BrowserChain> custom_;  // The last one that was usable.
  absl::Status custom_status_;
  bool is_reading_ = false;
  server::BrowserTlsStatus reported_;
  env::PosixFileSystem files_;
  env::PosixDisk disk_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_OPS_BROWSER_TLS_H_
