#ifndef JACO_CLUSTER_TRANSPORT_HTTPS_BOOTSTRAP_PEER_H_
#define JACO_CLUSTER_TRANSPORT_HTTPS_BOOTSTRAP_PEER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "jaco/base/check.h"
#include "jaco/cluster/formation/bootstrap_peer.h"
#include "jaco/net/http/http_client.h"
#include "jaco/net/interrupt.h"
#include "jaco/net/tls/bootstrap_psk.h"

namespace jaco::net {

// Asks over HTTPS with the bootstrap key or a peer certificate, each time on a
// thread of its own: it is only for as long as a server has no cluster. Loop
// thread.
class HttpsBootstrapPeer final : public server::BootstrapPeer {
 public:
  // `post` runs a task on the loop; from any thread, as long as this lives.
  using Post = std::function<void(absl::AnyInvocable<void()>)>;

  // Runs `call` with a TLS context that presents this server's peer certificate
  // and trusts a certificate for any of `hosts`. Called on any thread.
  using CallWithContext =
      absl::FunctionRef<absl::StatusOr<HttpAnswer>(SSL_CTX*)>;
  using CallWithCertificate = std::function<absl::StatusOr<HttpAnswer>(
      std::vector<std::string> hosts, CallWithContext call)>;

  // Requires `psk` or `with_certificate`. With both, the certificate is used
  // for servers that do not have the key.
  HttpsBootstrapPeer(std::optional<BootstrapPsk> psk, Post post,
                     CallWithCertificate with_certificate = nullptr)
      : psk_(std::move(psk)),
        post_(std::move(post)),
        with_certificate_(std::move(with_certificate)) {
    JACO_CHECK(psk_.has_value() || with_certificate_ != nullptr);
  }
  // Interrupts the calls that are under way.
  ~HttpsBootstrapPeer() override;

  // See BootstrapPeer.
  void Hello(const std::string& address, server::HelloRequest request,
             server::Reply<server::HelloResponse> reply) override;
  void LookUp(const std::string& address,
              server::Reply<std::vector<std::string>> reply) override;

 private:
  // Runs `call` on a thread, and `reply` with its answer on the loop.
  template <typename Answer, typename Call>
  void Start(Call call, server::Reply<Answer> reply);

  // Blocks. `hosts` are the names that resolved to `address`.
  absl::StatusOr<server::HelloResponse> AskHello(
      const std::string& address, std::vector<std::string> hosts,
      const server::HelloRequest& request) const;

  const std::optional<BootstrapPsk> psk_;
  const Post post_;
  const CallWithCertificate with_certificate_;
  // The last result of LookUp for each name.
  std::map<std::string, std::vector<std::string>> resolved_;
  Interrupt interrupt_;
  uint64_t calls_ = 0;
  std::map<uint64_t, std::thread> threads_;
};

}  // namespace jaco::net

#endif  // JACO_CLUSTER_TRANSPORT_HTTPS_BOOTSTRAP_PEER_H_
