#include "jaco/kv/etcd/methods/key_watch.h"

#include <memory>
#include <utility>

#include "jaco/env/event_loop.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/kv_service.h"

namespace jaco::server {

KeyWatch::KeyWatch(KvService* keys, env::EventLoop* loop,
                   etcdserverpb::WatchCreateRequest request,
                   OnResponse on_response)
    : keys_(keys),
      loop_(loop),
      on_response_(std::make_shared<const OnResponse>(std::move(on_response))),
      stream_(keys->OpenWatches(this)) {
  etcdserverpb::WatchRequest message;
  *message.mutable_create_request() = std::move(request);
  keys_->AskWatches(stream_, std::move(message));
}

KeyWatch::~KeyWatch() { keys_->CloseWatches(stream_); }

// A sink must not call back into the key store, so the response is delivered in
// a later event loop iteration.
void KeyWatch::Send(etcdserverpb::WatchResponse response) {
  if (response.created() && !response.canceled()) return;
  loop_->Post([on_response = std::weak_ptr<const OnResponse>(on_response_),
               response = std::move(response)] {
    if (const auto run = on_response.lock()) (*run)(response);
  });
}

}  // namespace jaco::server
