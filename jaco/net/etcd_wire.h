// A connection of etcd's API without its socket: gRPC, or HTTP/1.1 with the
// JSON gateway and a few pages.

#ifndef JACO_NET_ETCD_WIRE_H_
#define JACO_NET_ETCD_WIRE_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/metrics.h"
#include "jaco/net/sansio/grpc/grpc_session.h"
#include "jaco/server/etcd/etcd_service.h"
#include "jaco/server/etcd/method_table.h"
#include "jaco/server/etcd/pages.h"

namespace jaco::net {

// Loop thread.
class EtcdWire {
 public:
  virtual ~EtcdWire() = default;

  // Takes bytes that arrived. An error is final: close the connection.
  virtual absl::Status Feed(absl::string_view bytes) = 0;
  // Whether Feed may be called: a client that sends request upon request has to
  // wait for the answers.
  virtual bool WantsBytes() const = 0;
  // Appends what there is to send; about `limit` bytes where calls take turns.
  // Once a turn, when what was drained before has been written.
  virtual void Drain(size_t limit, std::string* out) = 0;
  // All that was drained has been written.
  virtual void OnWritten() = 0;
  virtual bool wants_to_send() const = 0;
  // Whether an answer is whole, and cannot be drained before its client reads.
  virtual bool HasUnreadAnswers() const { return false; }
  // Nothing more will be read or sent.
  virtual bool done() const = 0;
  // Takes no new calls; done() when the open ones have ended.
  virtual void Shutdown() = 0;
};

// The part that serves the calls; outlives every wire.
struct EtcdBackend {
  const env::Clock* clock = nullptr;
  const server::EtcdCluster* cluster = nullptr;
  server::CallSource* service = nullptr;
  // This is as server::AskHealth.
  std::function<void(absl::string_view path, const server::HealthQuestion&,
                     server::PageDone)>
      health;
  // The numbers on the page /metrics.
  std::function<void(Metrics*)> collect;
  GrpcSessionOptions grpc;  // see EtcdSessionOptions
  // Runs `job` off the loop, and then `done` on it.
  using Work = absl::AnyInvocable<void()>;
  std::function<void(Work job, Work done)> compute;
};

// `on_answer` runs whenever there may be something to send, perhaps in the
// midst of Feed. `certificate_name` is the common name of the client's
// certificate; empty: there is none.
std::unique_ptr<EtcdWire> MakeEtcdGrpc(const EtcdBackend* backend,
                                       std::string certificate_name,
                                       std::function<void()> on_answer);
std::unique_ptr<EtcdWire> MakeEtcdGateway(const EtcdBackend* backend,
                                          std::function<void()> on_answer);

}  // namespace jaco::net

#endif  // JACO_NET_ETCD_WIRE_H_
