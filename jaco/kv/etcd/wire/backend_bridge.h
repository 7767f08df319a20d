// Lets the connections of the etcd port run on another event loop than the
// server. See docs/internals/decisions/0080-client-thread.md.

#ifndef JACO_KV_ETCD_WIRE_BACKEND_BRIDGE_H_
#define JACO_KV_ETCD_WIRE_BACKEND_BRIDGE_H_

#include <cstddef>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/wire/etcd_backend.h"

namespace jaco::net {

// The two loops share no state. Each sends the other its tasks in order, as one
// batch for each iteration.
class BackendBridge final : private server::CallSource {
 public:
  // The other loop is asked to confirm responses of this total size.
  static constexpr size_t kConfirmedBytes = size_t{256} << 10;
  // A stream pauses while this much of it is unconfirmed.
  static constexpr size_t kStreamWindowBytes = 4 * kConfirmedBytes;

  struct Loops {
    env::EventLoop* server;
    env::EventLoop* clients;
    // Posts to `server` from the clients' thread. It may block while the server
    // is behind, which keeps requests from piling up.
    env::EventLoop* paced_server;
  };

  // `backend` is used on the server's loop, and `clock` on that of the clients.
  // The loops must outlive the bridge, and must run no task after its end.
  BackendBridge(EtcdBackend backend, Loops loops, const env::Clock* clock);
  // Cancels the server's open calls. The connections must be closed.
  ~BackendBridge() override;
  BackendBridge(const BackendBridge&) = delete;
  BackendBridge& operator=(const BackendBridge&) = delete;

  // Returns the backend for connections on the clients' loop. Its
  // `gateway.slots` must be replaced if they belong to another loop.
  EtcdBackend ClientBackend();

 private:
  class BridgedCall;

  class Mailbox {
   public:
    Mailbox(env::EventLoop* from, env::EventLoop* to) : from_(from), to_(to) {}
    // Must be called on the loop `from`.
    void Add(env::Task task);

   private:
    env::EventLoop* const from_;
    env::EventLoop* const to_;
    std::vector<env::Task> tasks_;
  };

  std::shared_ptr<server::Call> Begin(const etcd::Method& method,
                                      server::CallMetadata metadata,
                                      server::Responder* responder) override;
  // Counts a response as unsent until its connection does.
  void CountInTransit(size_t bytes);
  void ReportUnsent();

  const EtcdBackend backend_;
  const Loops loops_;

  // Used on the clients' loop.
  Mailbox to_server_{loops_.clients, loops_.paced_server};
  server::OpenCalls open_;
  server::CallCounts counts_;

  // Used on the server's loop.
  Mailbox to_clients_{loops_.server, loops_.clients};
  std::list<std::shared_ptr<BridgedCall>> served_;
  size_t uncounted_bytes_ = 0;   // Of the latest responses.
  size_t transit_bytes_ = 0;     // Of the others that are on their way.
  size_t connection_bytes_ = 0;  // The connections' latest report.
};

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_WIRE_BACKEND_BRIDGE_H_
