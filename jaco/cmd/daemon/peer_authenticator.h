// Chooses how servers authenticate each other before they share a cluster: by a
// bootstrap key, by etcd's peer certificates, or not at all. See
// docs/internals/decisions/0039-etcd-members.md.

#ifndef JACO_CMD_DAEMON_PEER_AUTHENTICATOR_H_
#define JACO_CMD_DAEMON_PEER_AUTHENTICATOR_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/app/config/etcd_config.h"
#include "jaco/base/counted_log.h"
#include "jaco/base/logger.h"
#include "jaco/cluster/transport/https_bootstrap_peer.h"
#include "jaco/env/clock.h"
#include "jaco/net/http/http_server.h"
#include "jaco/net/tcp_listen.h"
#include "jaco/net/tls/bootstrap_psk.h"

namespace jaco::cmd {

// Must be used on the event loop thread.
class PeerAuthenticator {
 public:
  // `bootstrap_key` is empty if there is none. `clock` and `logger` must
  // outlive this object. Logs a warning if joining servers are not
  // authenticated.
  PeerAuthenticator(EtcdPeerConfig config, absl::string_view bootstrap_key,
                    const env::Clock* clock, Logger* logger);

  const std::optional<net::BootstrapPsk>& psk() const { return psk_; }
  bool uses_certificates() const { return uses_certificates_; }

  // Returns null unless certificates are used.
  net::HttpsBootstrapPeer::CallWithCertificate ForOutgoing() const;
  // Returns how to serve a connection that asks for peer certificates, or
  // nullopt to close it. This object must outlive the connection.
  std::optional<net::HttpServer::Security> ForIncoming(net::TcpSocket& socket);

 private:
  void LogRejection(const std::string& address, absl::string_view why);

  const EtcdPeerConfig config_;
  const bool uses_certificates_;
  const env::Clock* const clock_;
  std::optional<net::BootstrapPsk> psk_;
  CountedLog rejections_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_PEER_AUTHENTICATOR_H_
