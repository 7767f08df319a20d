// An HTTP/2 client that uses nghttp2 directly, with its validation of
// responses.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_HTTP2_CLIENT_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_HTTP2_CLIENT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/cluster/world/etcd/wire_client.h"
#include "jaco/sim/env/event_queue.h"

struct nghttp2_session;

namespace jaco::sim::etcd_wire {

struct Http2Options {
  static Http2Options Draw(Prng& prng);

  // The flow control windows. They grow with the size of the message that is
  // arriving, as in grpc-go, so that large messages stay cheap.
  int32_t stream_window = 65'535;
  int32_t connection_window = 65'535;
  // If true, the client sends pings and short DATA frames at random.
  bool is_irregular = false;
};

class Http2Client final : public WireClient {
 public:
  Http2Client(EventQueue& queue, Findings& findings,
              std::unique_ptr<SimStream> stream, Http2Options options,
              Prng prng);
  ~Http2Client() override;

  void Ping();
  void GoAway();

  int unanswered_pings() const { return unanswered_pings_; }
  // Returns the error code of each GOAWAY frame from the server.
  const std::vector<uint32_t>& go_aways() const { return go_aways_; }

 private:
  struct Callbacks;
  struct OpenStream {
    std::shared_ptr<Exchange> exchange;
    bool is_deferred = false;  // nghttp2 waits for more of the request.
    bool is_reset = false;
    bool has_response_ended = false;
  };

  void Add(std::shared_ptr<Exchange> exchange) override;
  void Produce(std::string* out) override;
  void Consume(absl::string_view bytes) override;
  // Reopens the window of a stream, or of the connection if `id` is 0.
  void Replenish(int32_t id, int32_t window);

  const Http2Options options_;
  Prng prng_;
  nghttp2_session* session_ = nullptr;
  std::map<int32_t, OpenStream> streams_;
  int unanswered_pings_ = 0;
  std::vector<uint32_t> go_aways_;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_HTTP2_CLIENT_H_
