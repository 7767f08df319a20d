// Serves the HTTP API without HTTP: requests go straight to the router.

#ifndef JACO_SIM_CLUSTER_WORLD_HTTP_DIRECT_API_H_
#define JACO_SIM_CLUSTER_WORLD_HTTP_DIRECT_API_H_

#include <cstdint>
#include <map>
#include <memory>

#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/http_types.h"
#include "jaco/server/api.h"
#include "jaco/sim/cluster/world/http/api_call.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_event_loop.h"

namespace jaco::app {
class App;
}  // namespace jaco::app

namespace jaco::sim {

// Returns the status, body and headers that a client should see for `response`.
ApiResponse ApiResponseOf(const net::HttpResponse& response);

// Belongs to one incarnation of a server.
class DirectApi {
 public:
  // The arguments must outlive this object.
  DirectApi(EventQueue& queue, SimEventLoop& loop, app::App& app)
      : queue_(queue), loop_(loop), app_(app) {}
  // Fails all open calls.
  ~DirectApi();

  // Starts a call whose messages take `delay` each way. Returns a function that
  // disconnects the client, and that may outlive this object.
  env::Task Begin(ApiCall call, Duration delay);

 private:
  struct Exchange {
    uint64_t number = 0;
    ApiCall call;
    Duration delay;
    ApiResponse response = {};
    std::unique_ptr<net::BodyStream> body = nullptr;
    env::TimerId timer = 0;
    bool sending = false;  // A piece of the body is on its way.
  };
  using ExchangePtr = std::shared_ptr<Exchange>;
  using Step = void (DirectApi::*)(const ExchangePtr&);

  // Returns a task that runs `step` unless the exchange has ended.
  env::Task Bind(const ExchangePtr& exchange, Step step);
  void Identify(const ExchangePtr& exchange);
  void Handle(const ExchangePtr& exchange,
              const absl::StatusOr<server::Caller>& caller);
  void Respond(const ExchangePtr& exchange, net::HttpResponse response);
  void Pull(const ExchangePtr& exchange, bool heartbeat);
  void OnBodyReady(const ExchangePtr& exchange) { Pull(exchange, false); }
  void OnTimer(const ExchangePtr& exchange);
  void Finish(const ExchangePtr& exchange, absl::StatusOr<ApiResponse> result);
  void Forget(const ExchangePtr& exchange);
  void ToClient(Duration delay, env::Task task);

  EventQueue& queue_;
  SimEventLoop& loop_;
  app::App& app_;
  std::map<uint64_t, ExchangePtr> open_;
  uint64_t calls_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_HTTP_DIRECT_API_H_
