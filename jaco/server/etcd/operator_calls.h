// Calls of etcd's API by the cluster's operators, in JSON, over whatever has
// judged already who they are.

#ifndef JACO_SERVER_ETCD_OPERATOR_CALLS_H_
#define JACO_SERVER_ETCD_OPERATOR_CALLS_H_

#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/net/sansio/body_stream.h"
#include "jaco/server/api.h"

namespace jaco::server {

// Loop thread. `path` is that of etcd's JSON gateway, as "/v3/kv/range", and
// `request` the body that it takes there.
class OperatorCalls {
 public:
  virtual ~OperatorCalls() = default;

  // Gives the answer as JSON, or an error with a code of jaco's.
  // permission_denied for keys beyond the caller's roles, and for a transaction
  // that may change something if the caller may read only.
  virtual void Ask(const Caller& caller, absl::string_view path,
                   absl::string_view request, Reply<std::string> reply) = 0;

  // A call whose answers go on: each is a line {"result": ...}, and an error is
  // the last one, {"error": {"code", "message"}}. Other lines are empty. The
  // stream may be destroyed after this.
  virtual std::unique_ptr<net::BodyStream> Open(const Caller& caller,
                                                absl::string_view path,
                                                absl::string_view request) = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_OPERATOR_CALLS_H_
