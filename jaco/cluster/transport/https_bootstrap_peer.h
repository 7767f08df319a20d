#ifndef JACO_CLUSTER_TRANSPORT_HTTPS_BOOTSTRAP_PEER_H_
#define JACO_CLUSTER_TRANSPORT_HTTPS_BOOTSTRAP_PEER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/cluster/formation/bootstrap_peer.h"
#include "jaco/net/interrupt.h"
#include "jaco/net/tls/bootstrap_psk.h"

namespace jaco::net {

// Asks over HTTPS with the bootstrap key, each time on a thread of its own: it
// is only for as long as a server has no cluster. Loop thread.
class HttpsBootstrapPeer final : public server::BootstrapPeer {
 public:
  // `post` runs a task on the loop; from any thread, as long as this lives.
  using Post = std::function<void(absl::AnyInvocable<void()>)>;

  HttpsBootstrapPeer(BootstrapPsk psk, Post post)
      : psk_(std::move(psk)), post_(std::move(post)) {}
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

  const BootstrapPsk psk_;
  const Post post_;
  Interrupt interrupt_;
  uint64_t calls_ = 0;
  std::map<uint64_t, std::thread> threads_;
};

}  // namespace jaco::net

#endif  // JACO_CLUSTER_TRANSPORT_HTTPS_BOOTSTRAP_PEER_H_
