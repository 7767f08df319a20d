// Performs TLS handshakes with clients on a separate thread. Each takes about a
// millisecond of CPU, and after a failover all clients connect at once. The
// event loop, which runs Raft's timers, receives only established connections.

#ifndef JACO_NET_HTTP_TLS_HANDSHAKES_H_
#define JACO_NET_HTTP_TLS_HANDSHAKES_H_

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ssl/context.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <thread>

#include "absl/functional/any_invocable.h"
#include "jaco/net/http/http_stream.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::net {

// Must be used on the event loop thread.
class TlsHandshakes {
 public:
  struct Secured {
    HttpSocket socket;
    SslPtr ssl;
  };
  // Receives nullopt if the handshake failed or timed out.
  using Done = absl::AnyInvocable<void(std::optional<Secured>)>;

  // `loop` must outlive this object.
  explicit TlsHandshakes(boost::asio::io_context& loop);
  // Closes connections whose handshake is unfinished. A `done` that was already
  // posted to the loop still runs.
  ~TlsHandshakes();
  TlsHandshakes(const TlsHandshakes&) = delete;
  TlsHandshakes& operator=(const TlsHandshakes&) = delete;

  // Starts a handshake that times out after five seconds plus `extra_time`.
  void Begin(HttpSocket socket, boost::asio::ssl::context& tls, Done done,
             std::chrono::milliseconds extra_time = {});

 private:
  class Handshake;

  boost::asio::io_context& loop_;
  boost::asio::io_context context_;  // run by thread_
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type>
      work_;
  std::thread thread_;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP_TLS_HANDSHAKES_H_
