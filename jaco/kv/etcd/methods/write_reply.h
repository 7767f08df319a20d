#ifndef JACO_KV_ETCD_METHODS_WRITE_REPLY_H_
#define JACO_KV_ETCD_METHODS_WRITE_REPLY_H_

#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "jaco/base/check.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/server/api.h"

namespace jaco::server {

// Returns a callback that extracts the `Response` from the key store's result
// and passes it to `reply`.
template <typename Response>
KvService::Done<kv::Response> WriteReply(Reply<Response> reply) {
  return [reply =
              std::move(reply)](absl::StatusOr<kv::Response> response) mutable {
    if (!response.ok()) return reply(response.status());
    auto* answer = std::get_if<Response>(&*response);
    JACO_CHECK(answer != nullptr);
    reply(std::move(*answer));
  };
}

// Submits `command`, which must have been authorized in this event loop
// iteration. The leader refuses it if permissions have changed since.
template <typename Response>
void WriteAuthorized(const EtcdContext& context, kv::Command&& command,
                     Reply<Response> reply) {
  command.set_authorized_at(context.access->authorized_at());
  context.keys->Write(std::move(command), WriteReply(std::move(reply)));
}

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_WRITE_REPLY_H_
