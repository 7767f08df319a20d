// Calls of the etcd API in JSON, for callers that jaco's own API has already
// authenticated.

#ifndef JACO_KV_ETCD_OPERATOR_CALLS_H_
#define JACO_KV_ETCD_OPERATOR_CALLS_H_

#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/server/api.h"

namespace jaco::server {

// `path` is a path of etcd's JSON gateway, such as "/v3/kv/range", and
// `request` is the body for that path. Must be used on the event loop thread.
class OperatorCalls {
 public:
  virtual ~OperatorCalls() = default;

  // Replies with the JSON response or with a jaco error. Fails with
  // permission_denied for keys outside the caller's roles, and for a
  // transaction that could write if the caller is read-only.
  virtual void Ask(const Caller& caller, absl::string_view path,
                   absl::string_view request, Reply<std::string> reply) = 0;

  // Opens a streaming call. Each response is a line {"result": ...}. An error
  // is the last line, {"error": {"code", "message"}}. All other lines are
  // empty. The stream may outlive this object.
  virtual std::unique_ptr<net::BodyStream> Open(const Caller& caller,
                                                absl::string_view path,
                                                absl::string_view request) = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_OPERATOR_CALLS_H_
