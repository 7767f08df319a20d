// An HTTP server without its sockets: the open connections and their limits,
// and the throttling of failed authentication. HttpServer runs it on sockets,
// and the simulator on simulated streams.

#ifndef JACO_NET_HTTP1_HTTP_SERVICE_H_
#define JACO_NET_HTTP1_HTTP_SERVICE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/counted_log.h"
#include "jaco/base/failure_limiter.h"
#include "jaco/base/logger.h"
#include "jaco/base/time.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/reactor.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/http1/forwarded_call.h"
#include "jaco/net/http1/http_server_options.h"
#include "jaco/net/http1/http_session.h"
#include "jaco/net/http1/http_sessions.h"
#include "jaco/net/http1/request_memory.h"
#include "jaco/net/http1/unsent_bytes.h"
#include "jaco/server/api.h"

namespace jaco::net {

struct HttpServerCounts {
  size_t connections = 0;  // Currently open.
  // The responses since the start with status 1xx, 2xx and so on.
  std::array<uint64_t, 5> answers = {};
};

// HttpServer documents the behavior, and the methods that it has too. Must be
// owned by a shared_ptr, closed before it is released, and used on the event
// loop thread.
class HttpService final : public HttpSessionOwner,
                          public std::enable_shared_from_this<HttpService> {
 public:
  using NeedsNoToken = absl::AnyInvocable<bool(absl::string_view method,
                                               absl::string_view target)>;
  using Recognize = absl::AnyInvocable<bool(absl::string_view token)>;

  // `reactor` and `logger` must live until Close.
  HttpService(env::Reactor* reactor, Logger* logger, HttpHandler handler,
              HttpServerOptions options);

  void OpenTo(NeedsNoToken is_open) { is_open_ = std::move(is_open); }
  void HearAnyway(Recognize recognize) { recognize_ = std::move(recognize); }
  void ReportUnsentTo(std::function<void(size_t)> report) {
    report_unsent_ = std::move(report);
  }
  void ShareArchivePlace(const HttpService& other) {
    archive_place_ = other.archive_place_;
  }

  // Serves a new connection, or refuses it if all connections are in use.
  void Serve(std::unique_ptr<env::ClientStream> stream, HttpListener from);
  // See StartForwardedCall. The handle must be released before Close.
  RequestHandle ServeForwarded(ForwardedCall call) {
    return StartForwardedCall(std::move(call), reactor_, this);
  }
  void Finish(absl::AnyInvocable<void()> done);
  // Closes all connections. No callback runs afterwards.
  void Close();

  HttpServerCounts counts() const;
  void OnTurnedAway(absl::string_view address,
                    absl::string_view reason) override;

 private:
  const HttpServerOptions& options() const override { return options_; }
  RequestMemory* request_memory() override { return &request_memory_; }
  void OnUnsent(size_t before, size_t now) override;
  void Identify(HttpAuthenticate& authenticate, const std::string& address,
                absl::string_view token, bool stale, Identified done) override;
  bool IsOpen(const HttpRequest& request) override;
  int64_t WaitSeconds(const std::string& address) override;
  void OnBadProof(const std::string& address) override;
  void OnAnswer(int status) override;
  std::shared_ptr<void> TakeArchivePlace() override;
  void OnChanged(const HttpSession* session) override;
  void Handle(HttpSession* session, const HttpRequest& request,
              const server::Caller& caller, HttpReply reply) override;

  Instant Now() const;
  bool Recognizes(absl::string_view token);
  int64_t Wait(const FailureLimiter& failures,
               const std::string& address) const;
  void OnRefused(FailureLimiter& failures, const std::string& address,
                 const absl::Status& why);
  void CountRefusal(FailureLimiter& failures, const std::string& address,
                    absl::string_view why);
  HttpReply CountRefusals(const std::string& address, HttpReply reply);
  void Forget(const HttpSession* ended);
  void TellWhenFinished();

  env::Reactor* const reactor_;
  const HttpServerOptions options_;
  HttpHandler handler_;
  NeedsNoToken is_open_;
  Recognize recognize_;
  HttpServerCounts counts_;
  // Failures by address. They are counted separately so that a client with an
  // old token does not lock out those that have a password.
  FailureLimiter tokens_, passwords_;
  CountedLog refusals_;
  std::shared_ptr<std::weak_ptr<void>> archive_place_ =
      std::make_shared<std::weak_ptr<void>>();
  absl::AnyInvocable<void()> finished_;
  bool closed_ = false;
  RequestMemory request_memory_;
  UnsentBytes unsent_;
  std::function<void(size_t)> report_unsent_;
  HttpSessions sessions_, refused_;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_HTTP_SERVICE_H_
