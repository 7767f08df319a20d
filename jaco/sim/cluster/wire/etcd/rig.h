// An etcd port with a scripted service and an event queue of its own. Without
// the world's faults, a probe can predict responses and timeouts exactly. It
// can also send any request, because no key store executes it.

#ifndef JACO_SIM_CLUSTER_WIRE_ETCD_RIG_H_
#define JACO_SIM_CLUSTER_WIRE_ETCD_RIG_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/etcd_endpoint.h"
#include "jaco/kv/etcd/wire/etcd_backend.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/etcd/http2_client.h"
#include "jaco/sim/cluster/world/etcd/wire_client.h"
#include "jaco/sim/cluster/world/etcd/wire_server.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_clock.h"
#include "jaco/sim/env/sim_event_loop.h"

namespace jaco::sim::etcd_wire {

// A call whose responses a probe chooses.
class ScriptedCall final : public server::Call {
 public:
  using Call::HasRoom;

  std::vector<std::string> requests;  // Serialized.
  int resumes = 0;
  std::function<void(ScriptedCall&)> on_request;

 private:
  void OnMessage(google::protobuf::Message&& request) override;
  void OnWritable() override { ++resumes; }
};

// Returns a message of exactly `bytes` bytes, which must be at least 8. It has
// only unknown fields, so it is valid for every type.
std::string MessageOfSize(size_t bytes);
// Sends a response with a value of `bytes` bytes. The transports do not depend
// on its type.
void SendValue(ScriptedCall& call, size_t bytes);

class Rig final : private server::CallSource {
 public:
  enum class Protocol { kGrpc, kJsonOverHttp2, kJsonOverHttp1 };

  explicit Rig(Prng prng);
  Rig(const Rig&) = delete;
  Rig& operator=(const Rig&) = delete;

  Prng& prng() { return prng_; }
  const Site& site() const { return site_; }

  // ---- The server. Configure it before the first connection.

  void Configure(const net::EtcdWireSettings& settings);
  net::EtcdBackend& backend() { return backend_; }
  net::EtcdEndpoint& endpoint() { return endpoint_; }
  StreamOptions& link() { return link_; }
  WireServer& server();
  // Sets what later calls do as soon as they receive a request.
  void OnRequest(std::function<void(ScriptedCall&)> handler) {
    on_request_ = std::move(handler);
  }
  // Returns all calls that have reached the service, oldest first.
  const std::vector<std::shared_ptr<ScriptedCall>>& calls() const {
    return calls_;
  }
  size_t open_calls() const { return open_.calls.size(); }

  // ---- Clients. They live until Finish.

  Protocol DrawProtocol();
  Http2Client& ConnectHttp2(Http2Options options = {});
  WireClient& Connect(Protocol protocol, Http2Options options = {});
  // Sends a request and settles.
  std::shared_ptr<Exchange> Ask(WireClient& client, Exchange request);
  // Return a valid request for a unary call, and for a stream.
  static Exchange RangeRequest(Protocol protocol);
  static Exchange WatchRequest(Protocol protocol);

  // ---- Time.

  // Returns true if anything but timers ran.
  bool RunFor(Duration time);
  // Runs until no bytes move any more.
  void Settle();

  // ---- Checks. `rule` is a sentence that says what must hold. They return
  // `holds`.

  bool Expect(bool holds, absl::string_view rule);
  bool Expect(bool holds, absl::string_view rule, const Exchange& exchange);
  bool ExpectCalls(size_t count) {
    return Expect(calls_.size() == count,
                  "exactly the accepted calls reach the service");
  }
  void ExpectResponse(const Exchange& exchange, int status,
                      absl::string_view body);
  // Disconnects the clients, and checks that the server releases everything.
  void Finish();

 private:
  std::shared_ptr<server::Call> Begin(const etcd::Method& method,
                                      server::CallMetadata metadata,
                                      server::Responder* responder) override;

  Prng prng_;
  Findings findings_;
  EventQueue queue_;
  SimClock clock_{queue_, {}};
  SimEventLoop loop_{queue_, clock_, 1, Duration(), Prng(0)};
  const Site site_{queue_, 1, loop_, clock_, findings_};
  uint64_t events_ = 0;
  StreamOptions link_;
  server::OpenCalls open_{.clock = &clock_};
  server::CallCounts counts_;
  std::vector<std::shared_ptr<ScriptedCall>> calls_;
  std::function<void(ScriptedCall&)> on_request_;
  net::EtcdBackend backend_;
  net::EtcdEndpoint endpoint_{.tls = false};
  std::optional<WireServer> server_;
  std::vector<std::unique_ptr<WireClient>> clients_;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WIRE_ETCD_RIG_H_
