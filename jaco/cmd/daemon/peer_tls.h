// TLS with etcd's peer certificates, which authenticate servers during a join.

#ifndef JACO_CMD_DAEMON_PEER_TLS_H_
#define JACO_CMD_DAEMON_PEER_TLS_H_

#include <openssl/ssl.h>

#include <boost/asio/ssl/context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/etcd_config.h"

namespace jaco::cmd {

// The TLS context of one connection, which it must outlive. As in etcd, each
// connection reads the files again.
class PeerTls {
 public:
  enum class Side { kClient, kServer };
  // Receives the reason when either side rejects the other's certificate.
  using OnRejected = std::function<void(absl::string_view why)>;

  // `hosts` are the address and the known names of the other side. Errors name
  // the setting whose file is invalid.
  static absl::StatusOr<std::shared_ptr<PeerTls>> Create(
      const EtcdPeerConfig& config, Side side, std::vector<std::string> hosts,
      OnRejected on_rejected);

  boost::asio::ssl::context& context() { return context_; }
  // Returns the DNS names in a client's certificate if that does not list the
  // client's address. The server must then check that one of the names
  // resolves to the address.
  const std::vector<std::string>& unverified_names() const {
    return unverified_names_;
  }

 private:
  PeerTls(EtcdPeerConfig config, Side side, std::vector<std::string> hosts,
          OnRejected on_rejected);

  static PeerTls& Of(const SSL* connection);
  static int Verify(int is_trusted, X509_STORE_CTX* store);
  static void OnEvent(const SSL* connection, int event, int alert);
  absl::Status LoadCertificate();
  absl::Status LoadTrust();
  // Returns why the other side's certificate is rejected, or an empty string.
  std::string CheckNames(X509* certificate);

  const EtcdPeerConfig config_;
  const Side side_;
  const std::vector<std::string> hosts_;
  const OnRejected on_rejected_;
  boost::asio::ssl::context context_;
  std::vector<std::string> unverified_names_;
};

// Checks that a server could use the files of its peer certificates, if any.
absl::Status CheckPeerFiles(const EtcdPeerConfig& config);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_PEER_TLS_H_
