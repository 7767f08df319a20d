// Runs an HttpConnection of the API on a stream, and adds the TLS handshake,
// timeouts and authentication. Internal to HttpService.

#ifndef JACO_NET_HTTP1_HTTP_SESSION_H_
#define JACO_NET_HTTP1_HTTP_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/reactor.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/http1/http_server_options.h"
#include "jaco/net/http1/request_memory.h"
#include "jaco/server/api.h"

namespace jaco::net {

class HttpSession;

// See HttpServer::Authenticate.
using HttpAuthenticate = absl::AnyInvocable<void(
    absl::string_view token, bool stale, server::Reply<server::Caller>)>;

// What a session needs of the server; the server outlives it or closes it.
class HttpSessionOwner {
 public:
  virtual ~HttpSessionOwner() = default;
  virtual const HttpServerOptions& options() const = 0;
  virtual RequestMemory* request_memory() = 0;
  // The session holds `now` bytes of a response instead of `before`.
  virtual void OnUnsent(size_t before, size_t now) = 0;
  // Who bears `token` (empty: none), which came from `address`; at once or
  // later; `stale` as in HttpServer. An error may come with the time to wait in
  // whole seconds.
  using Identified = absl::AnyInvocable<void(absl::StatusOr<server::Caller>,
                                             int64_t wait_seconds)>;
  virtual void Identify(HttpAuthenticate& authenticate,
                        const std::string& address, absl::string_view token,
                        bool stale, Identified done) = 0;
  // Whether `request` needs no token.
  virtual bool IsOpen(const HttpRequest& request) = 0;
  // How many seconds `address` has to wait before it may prove a password; 0:
  // none.
  virtual int64_t WaitSeconds(const std::string& address) = 0;
  // Somebody anonymous there could not prove what has to be proved.
  virtual void OnBadProof(const std::string& address) = 0;
  // A request was answered, or refused, with this status.
  virtual void OnAnswer(int status) = 0;
  // The right to read or write an archive, while it is kept; nullptr while
  // another has it.
  virtual std::shared_ptr<void> TakeArchivePlace() = 0;
  // A connection was closed on one who did not do as he should; `address` is
  // empty on the unix socket.
  virtual void OnTurnedAway(absl::string_view address,
                            absl::string_view reason) = 0;
  // The session's idle() or known() may have changed.
  virtual void OnChanged(const HttpSession* session) = 0;
  // `session` is null for a request that another region has forwarded.
  virtual void Handle(HttpSession* session, const HttpRequest& request,
                      const server::Caller& caller, HttpReply reply) = 0;
};

class HttpSession {
 public:
  virtual ~HttpSession() = default;
  // Serves requests until the connection ends.
  virtual void Start() = 0;
  // Whether no request is being read, handled or answered.
  virtual bool idle() const = 0;
  // Whether it was last found out who asks: not before the first request, and
  // not of those who may be anybody.
  virtual bool known() const = 0;
  // Of the client; empty where the socket is the trust boundary.
  virtual const std::string& address() const = 0;
  // Answers with `response` whatever comes, and closes.
  virtual void Refuse(HttpResponse response) = 0;
  // Ends the connection as soon as its request is answered, or in a moment when
  // none comes; a stream is ended in its midst.
  virtual void Finish() = 0;
  // At once; the owner is not used any more.
  virtual void Close() = 0;
};

// Checking a token needs a leader. Returns true if a request whose check has
// failed with `status` should be tried again after kElectionWaitPause. `held`
// is how long the request has waited so far.
bool WaitsForElection(const RouteTable& routes, const HttpRequest& request,
                      const absl::Status& status, Duration held);
inline constexpr Duration kElectionWaitPause = Milliseconds(50);

// Returns the error for a request that cannot take the archive place, which
// should be sent again after kArchiveRetrySeconds.
absl::Status ArchiveInProgress();
inline constexpr int64_t kArchiveRetrySeconds = 5;

// Returns the error for an address that must wait before its next proof.
absl::Status TooManyFailures(absl::string_view address, int64_t wait_seconds);

// Where a connection came in.
struct HttpListener {
  // Null where the socket is the trust boundary.
  std::shared_ptr<HttpAuthenticate> authenticate;
  std::string address;  // of the client, see SourceOf
};

// `on_end` runs once, unless Close was called.
std::shared_ptr<HttpSession> MakeHttpSession(
    std::unique_ptr<env::ClientStream> stream, env::Reactor* reactor,
    HttpSessionOwner* owner, HttpListener listener,
    absl::AnyInvocable<void(HttpSession*)> on_end);

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_HTTP_SESSION_H_
