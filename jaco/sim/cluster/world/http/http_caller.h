// Sends the requests of an ApiClient as HTTP/1.1, and checks the responses.

#ifndef JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_CALLER_H_
#define JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_CALLER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/world/env/buffered_stream.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/cluster/world/http/api_call.h"
#include "jaco/sim/cluster/world/http/http_ledger.h"
#include "jaco/sim/cluster/world/http/response_reader.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

class HttpCaller {
 public:
  // `world` must outlive this object.
  HttpCaller(World& world, std::string track, Prng prng);
  ~HttpCaller() { Abort(); }

  // Requires that `server` is up and that no call is open. The callbacks may
  // destroy this object.
  void Begin(NodeNumber server, ApiCall call);
  // Closes the connection of the open call, if there is one.
  void Abort();

 private:
  using Endpoint = std::pair<NodeNumber, bool /*local*/>;
  struct Connection {
    std::unique_ptr<BufferedStream> stream;
    uint64_t incarnation = 0;
    Instant last_used;
  };
  struct Exchange {
    Endpoint endpoint;
    ApiCall call;
    Instant began;
    std::shared_ptr<HttpRecord> record;
    ResponseReader reader;
    std::string withheld_body;  // Until "100 Continue".
    size_t delivered = 0;       // Bytes of a streamed body.
    EventId fault = 0;
    bool reset = false;
  };

  BufferedStream& ConnectionFor(const Exchange& exchange);
  void MaybeInjectFault(BufferedStream& stream);
  void OnInput(Endpoint endpoint);
  absl::Status CheckResponse() const;
  void Finish(BufferedStream& stream);
  void Report(absl::string_view problem);

  World& world_;
  const std::string track_;
  Prng prng_;
  const std::string address_;
  StreamHost host_;
  std::map<Endpoint, Connection> connections_;
  std::shared_ptr<Exchange> exchange_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_CALLER_H_
