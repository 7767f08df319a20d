// A watch that the server opens for itself, for example while a client waits
// for a lock.

#ifndef JACO_KV_ETCD_METHODS_KEY_WATCH_H_
#define JACO_KV_ETCD_METHODS_KEY_WATCH_H_

#include <functional>
#include <memory>

#include "jaco/env/event_loop.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::server {

class KeyWatch final : private kv::WatchSink {
 public:
  using OnResponse = std::function<void(const etcdserverpb::WatchResponse&)>;

  // Calls `on_response` for every response after the `created` response, until
  // the watch is destroyed. `on_response` may destroy the watch.
  KeyWatch(KvService* keys, env::EventLoop* loop,
           etcdserverpb::WatchCreateRequest request, OnResponse on_response);
  ~KeyWatch() override;
  KeyWatch(const KeyWatch&) = delete;
  KeyWatch& operator=(const KeyWatch&) = delete;

 private:
  bool HasRoom() const override { return true; }
  void Send(etcdserverpb::WatchResponse response) override;

  KvService* const keys_;
  env::EventLoop* const loop_;
  const std::shared_ptr<const OnResponse> on_response_;
  const kv::WatchStreamId stream_;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_KEY_WATCH_H_
