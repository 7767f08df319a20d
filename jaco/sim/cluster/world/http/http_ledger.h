// Compares what goes into the HTTP layer with what comes out of it, in both
// directions.

#ifndef JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_LEDGER_H_
#define JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_LEDGER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "jaco/net/api/http_types.h"
#include "jaco/server/api.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/http/response_reader.h"

namespace jaco::sim {

// One request as its client sent it, and what the router did with it.
struct HttpRecord {
  // Returns an error if what `reader` has received differs from `produced`.
  // Requires that the header has arrived.
  absl::Status Compare(const ResponseReader& reader) const;

  uint64_t tag = 0;
  ApiRequest request;
  std::string address;  // Of the client. Empty on the local socket.

  std::optional<server::Caller> caller;  // Set once the router has the request.
  std::optional<ApiResponse> produced;   // A streamed body grows here.
  bool streamed = false;
  bool stream_ended = false;
  bool stream_destroyed = false;
};

// A handler does not learn the connection of a request. Clients therefore put a
// tag in front of the content type, and the ledger removes it.
class HttpLedger {
 public:
  using Router = absl::FunctionRef<void(uint64_t tag, const net::HttpRequest&,
                                        net::HttpReply)>;

  // Records a request that a client is about to send.
  std::shared_ptr<HttpRecord> Add(ApiRequest request, std::string address);
  // Passes a request from the HTTP layer to `router` and records the response.
  // Returns an error instead if the request is repeated or not as it was sent.
  absl::Status Handle(net::HttpRequest request, const server::Caller& caller,
                      net::HttpReply reply, Router router);

 private:
  std::map<uint64_t, std::shared_ptr<HttpRecord>> unhandled_;
  uint64_t tags_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_LEDGER_H_
