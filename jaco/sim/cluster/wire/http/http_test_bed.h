// The production HTTP layer between scripted clients and a scripted router. It
// has its own event queue and no faults, so every response and every timeout
// can be predicted exactly, and minutes of waiting cost nothing.

#ifndef JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_TEST_BED_H_
#define JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_TEST_BED_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/net/http1/http_server_options.h"
#include "jaco/net/http1/http_service.h"
#include "jaco/sim/cluster/world/env/buffered_stream.h"
#include "jaco/sim/cluster/world/env/sim_reactor.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/cluster/world/http/http_ledger.h"
#include "jaco/sim/cluster/world/http/request_writer.h"
#include "jaco/sim/cluster/world/http/response_reader.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_clock.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_event_loop.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

// A request, and how the router responds to it.
struct HttpPlan {
  std::string method = "POST";
  std::string target = "/plain?a=%2f";  // "/open" needs no token.
  // Tokens that contain "bad" are invalid, "join" is a join token, and only
  // "admin" is privileged.
  std::string token = "admin";
  size_t body_bytes = 0;
  RequestStyle style = {};

  Duration delay = {};  // Before the response and between its pieces.
  int status = 200;
  size_t response_bytes = 20;  // Of the body, or of each piece.
  std::optional<uint64_t> pieces = std::nullopt;  // Set for a streamed body.
};

// After the first failed expectation, the methods remain safe to call.
class HttpTestBed {
 public:
  struct Client {
    std::string address;  // Empty on the local socket.
    std::unique_ptr<BufferedStream> io;
  };
  struct Request {
    Client* client;
    HttpPlan plan;
    std::shared_ptr<HttpRecord> record;
    RequestBytes bytes;
  };

  // Longer than any transfer takes, and far shorter than any timeout.
  static constexpr Duration kMoment = Milliseconds(20);

  explicit HttpTestBed(uint64_t seed);
  ~HttpTestBed() { service_->Close(); }

  // ---- Actions.

  Client& Connect(std::string address);
  // Connects to the local socket or from the network.
  Client& ConnectAnywhere() {
    return Connect(prng_.Chance(1, 2) ? "" : "10.3.0.1");
  }
  // Returns a request that the caller sends by itself.
  Request Prepare(Client& client, const HttpPlan& plan);
  Request Send(Client& client, const HttpPlan& plan);
  // Makes authentication fail with `error`, or work again if it is OK.
  void FailAuthentication(const absl::Status& error) { auth_error_ = error; }
  // Returns true if `done` has become true within `limit`.
  bool RunUntil(Duration limit, absl::FunctionRef<bool()> done);
  void Wait(Duration time) {
    RunUntil(time, [] { return false; });
  }

  // ---- Expectations.

  // Names the situation for the message of a failure.
  void Describe(absl::string_view situation) {
    situation_ = std::string(situation);
  }
  void Expect(bool condition, absl::string_view otherwise);
  // Expects a complete response with `status` within `wait` and a moment.
  ResponseReader ExpectStatus(const Request& request, int status,
                              Duration wait = {});
  // Expects the router's response. `last` is true if the server should close
  // the connection although the plan does not require it.
  void ExpectServed(const Request& request, bool last = false);
  // Expects `status`, and that the router has not seen the request.
  ResponseReader ExpectRefused(const Request& request, int status);
  // Expects no further bytes, and the end of the connection after `wait`.
  void ExpectClosed(Client& client, Duration wait = {});
  // Expects the server to release one connection after `wait`.
  void ExpectReleased(Duration wait);
  // Disconnects all clients and checks for leaks. Returns the first failure.
  absl::Status Finish();

  Prng& prng() { return prng_; }
  Instant now() const { return queue_.now(); }
  const net::HttpServerOptions& options() const { return options_; }
  size_t buffer_bytes() const { return stream_options_.buffer_bytes; }
  net::HttpService& service() { return *service_; }

 private:
  void Authenticate(absl::string_view token, bool stale,
                    server::Reply<server::Caller> reply);
  void Route(const net::HttpRequest& request, const server::Caller& caller,
             net::HttpReply send);
  net::HttpResponse ResponseTo(uint64_t tag);
  void ExpectAfter(Duration wait, absl::string_view what,
                   absl::FunctionRef<bool()> done);

  Prng prng_;
  const net::HttpServerOptions options_;
  const StreamOptions stream_options_;
  EventQueue queue_;
  SimClock clock_{queue_, {}};
  SimEventLoop loop_{queue_, clock_, kWorld, Duration(), Prng(0)};
  SimReactor reactor_{loop_, clock_};
  Trace unwatched_{nullptr};
  TraceLogger logger_{unwatched_, kWorld};
  StreamHost server_host_{queue_, kWorld};
  StreamHost client_host_{queue_, kWorld};
  HttpLedger ledger_;
  const std::shared_ptr<net::HttpService> service_;
  std::deque<Client> clients_;
  std::map<uint64_t, HttpPlan> plans_;  // By tag.
  absl::Status auth_error_;
  std::string situation_;
  absl::Status failure_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_TEST_BED_H_
