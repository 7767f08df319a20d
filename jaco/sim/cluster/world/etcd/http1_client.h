// A strict HTTP/1.1 client that shares no code with the server.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_HTTP1_CLIENT_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_HTTP1_CLIENT_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/cluster/world/etcd/wire_client.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim::etcd_wire {

// Pipelines its requests. At random it sends a body in chunks, or waits for
// "100 Continue". Cancelling an exchange closes the connection.
class Http1Client final : public WireClient {
 public:
  Http1Client(EventQueue& queue, Findings& findings,
              std::unique_ptr<SimStream> stream, Prng prng)
      : WireClient(queue, findings, std::move(stream)), prng_(prng) {}

 private:
  void Add(std::shared_ptr<Exchange> exchange) override {
    pending_.push_back(std::move(exchange));
  }
  void Produce(std::string* out) override;
  void Consume(absl::string_view bytes) override;
  bool WantsInput() const override {
    return pending_.empty() || pending_.front()->reads || awaits_continue_;
  }

  void AppendRequest(const Exchange& exchange, std::string* out);
  // These consume a part of input_. They return false if it is incomplete or
  // invalid.
  bool ParseHeader(Exchange& exchange);
  bool ParseBody(Exchange& exchange);
  bool ParseChunk(Exchange& exchange);
  bool Reject(absl::string_view what);
  void Complete();

  Prng prng_;
  std::deque<std::shared_ptr<Exchange>> pending_;
  size_t sent_ = 0;  // How many of pending_ were sent.
  bool awaits_continue_ = false;
  std::string held_body_;
  std::string input_;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_HTTP1_CLIENT_H_
