// The protocol side of an etcd API connection, without the socket: HTTP/1.1 or
// HTTP/2. Both carry the JSON gateway and the status endpoints, and HTTP/2 also
// carries gRPC.

#ifndef JACO_KV_ETCD_TRANSPORT_ETCD_PROTOCOL_H_
#define JACO_KV_ETCD_TRANSPORT_ETCD_PROTOCOL_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/metrics.h"
#include "jaco/kv/etcd/etcd_service.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/pages.h"
#include "jaco/kv/etcd/transport/call_slots.h"
#include "jaco/net/grpc/grpc_session.h"

namespace jaco::net {

// Must be used on the event loop thread.
class EtcdProtocol {
 public:
  virtual ~EtcdProtocol() = default;

  // Consumes received bytes. After an error the caller must close the
  // connection.
  virtual absl::Status Feed(absl::string_view bytes) = 0;
  // Returns true if `Feed` may be called. A client that pipelines many requests
  // must wait for the responses.
  virtual bool WantsBytes() const = 0;
  // Appends pending output to `out`, about `limit` bytes if the protocol
  // interleaves calls. Call it once per event loop iteration, after the
  // previous output was written.
  virtual void Drain(size_t limit, std::string* out) = 0;
  // Signals that all drained output has been written.
  virtual void OnWritten() = 0;
  virtual bool wants_to_send() const = 0;
  // Returns true if a complete response cannot be drained until the client
  // reads.
  virtual bool HasUnreadAnswers() const { return false; }
  // Returns true if a call with a single request awaits its first response.
  virtual bool HasUnansweredCalls() const = 0;
  // Returns true if nothing more will be read or sent.
  virtual bool done() const = 0;
  // Refuses new calls. done() becomes true when the open calls have finished.
  virtual void Shutdown() = 0;
};

struct GatewayOptions {
  // If false, only the version, health and metrics endpoints are served.
  bool serves_calls = true;
  // Enough for a 1.5 MiB value in base64 plus the surrounding JSON.
  size_t body_bytes_max = 4 << 20;
  // The allowed values of the Origin header, and the allowed host names in the
  // Host header. An empty list or "*" allows all.
  std::vector<std::string> origins;
  std::vector<std::string> hosts;
  // Limits the calls of all connections together. Null if there is no limit.
  std::shared_ptr<CallSlots> slots = nullptr;
};

// The components that serve the calls. Must outlive every EtcdProtocol.
struct EtcdBackend {
  const env::Clock* clock = nullptr;
  const server::EtcdCluster* cluster = nullptr;
  server::CallSource* service = nullptr;
  // Behaves like server::AskHealth.
  std::function<void(absl::string_view path, const server::HealthRequest&,
                     server::PageDone)>
      health;
  // Appends the metrics for /metrics.
  std::function<void(Metrics*)> collect;
  GrpcSessionOptions grpc;  // see EtcdSessionOptions
  // Runs `job` on another thread and then `done` on the event loop thread.
  using Work = absl::AnyInvocable<void()>;
  std::function<void(Work job, Work done)> compute;
  GatewayOptions gateway = {};
};

// `on_answer` is called whenever there may be output to send, possibly from
// within `Feed`. `certificate_name` is the common name of the client
// certificate, or empty.
std::unique_ptr<EtcdProtocol> MakeEtcdGrpc(const EtcdBackend* backend,
                                           std::string certificate_name,
                                           std::function<void()> on_answer);
std::unique_ptr<EtcdProtocol> MakeEtcdGateway(const EtcdBackend* backend,
                                              std::function<void()> on_answer);

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_TRANSPORT_ETCD_PROTOCOL_H_
