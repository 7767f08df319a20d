#ifndef JACO_NET_HTTP_HTTP_SERVER_H_
#define JACO_NET_HTTP_HTTP_SERVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/logger.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/http1/http_server_options.h"
#include "jaco/net/http1/http_service.h"
#include "jaco/net/http1/http_session.h"
#include "jaco/net/tcp_listen.h"
#include "jaco/net/tls/tls_identity.h"
#include "jaco/server/api.h"

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace jaco::net {

// HTTP/1.1 with keep-alive and pipelining on the loop's io_context. Requests of
// one connection are answered one after the other. What a connection does wrong
// is its own loss: bytes that are not HTTP get a 400, too large ones a 413 or
// 431, slow ones are closed, and one more than `connections_max` that are all
// known and busy gets a 503. The body of a request is read when it is known who
// asks. An address whose requests bear too many bad tokens gets a 429 until
// some time has passed; what has one network of IPv6 is one address. Loop
// thread.
class HttpServer {
 public:
  // Whether a request needs no token now.
  using IsOpen = HttpService::NeedsNoToken;

  // Resolves a bearer token, or "Basic ..." as in the header, once, at once or
  // later: token_invalid, token_revoked, or why that cannot be told now; with
  // `stale` by what this server knows. An empty one is no token: what is wrong
  // with that.
  using Authenticate = HttpAuthenticate;

  // `context` and `logger` are borrowed; they outlive the server.
  HttpServer(boost::asio::io_context& context, Logger* logger,
             HttpHandler handler, HttpServerOptions options = {});
  // Closes every connection; the handler is not called any more, and replies
  // that come later go nowhere. Removes the unix socket.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Serves the unix socket `path`: its directory is created, a socket that
  // nobody listens on any more is replaced; mode 0660, of `group`, or, when
  // that is empty, of the group `jaco` if there is one and we may. Callers are
  // `local`. Errors: kFailedPrecondition (somebody answers there, `path` is no
  // socket, no such group), as of files.
  absl::Status ListenUnix(absl::string_view path, absl::string_view group = "");

  // Serves HTTPS on `host_port` (port 0: any) to bearers of a token, as
  // `Authorization: Bearer TOKEN` or `X-Nomad-Token: TOKEN`, and to bootstrap
  // peers. `tls` is borrowed; while it is empty connections are closed. Returns
  // the port.
  // kFailedPrecondition, naming the address and the system's reason.
  absl::StatusOr<uint16_t> ListenTls(absl::string_view host_port,
                                     const TlsIdentity* tls,
                                     Authenticate authenticate);

  // The same in plain text; kInvalidArgument unless the address is one of
  // loopback.
  absl::StatusOr<uint16_t> ListenLoopback(absl::string_view host_port,
                                          Authenticate authenticate);

  // Serves plain HTTP on any address, but closes the connections that `admits`
  // refuses. It gets each new socket.
  absl::StatusOr<uint16_t> ListenPlain(absl::string_view host_port,
                                       Authenticate authenticate,
                                       std::function<bool(int)> admits);

  // How one connection is secured and how its callers are identified.
  struct Security {
    std::shared_ptr<boost::asio::ssl::context> tls;  // null: it is closed
    Authenticate authenticate;
  };
  // Serves HTTPS on a connection that was accepted elsewhere.
  void Adopt(TcpSocket socket, Security security);

  // Serves a request that another region has forwarded. The handle must be
  // released before the server is destroyed.
  RequestHandle ServeForwarded(ForwardedCall call);

  // Requests over TCP that need no token are anonymous, whatever they say of
  // themselves. Before listening.
  void OpenTo(IsOpen is_open);

  // Whether a token or password is good, as far as can be told at once; false
  // when in doubt. Those are heard although others at their address have shown
  // too many bad ones. Before listening.
  using Recognize = HttpService::Recognize;
  void HearAnyway(Recognize recognize);

  // This server and `other` take one archive at a time between them. Before
  // listening.
  void ShareArchivePlace(const HttpServer& other);

  // Passes the approximate size of the unsent responses to `report`.
  void ReportUnsentTo(std::function<void(size_t)> report);

  // Accepts no more connections, and ends each as soon as its request is
  // answered, or in a moment when none comes; streams are ended in their midst.
  // `done` runs when no connection is left, on the loop, perhaps before this
  // returns. Once.
  void Finish(absl::AnyInvocable<void()> done);

  HttpServerCounts counts() const;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP_HTTP_SERVER_H_
