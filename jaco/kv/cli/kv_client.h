// An interface for making etcd API calls in JSON, independent of what serves
// them.

#ifndef JACO_KV_CLI_KV_CLIENT_H_
#define JACO_KV_CLI_KV_CLIENT_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/cli_session.h"
#include "jaco/kv/proto/gateway_json.h"

namespace jaco::cmd {

class KvClient {
 public:
  virtual ~KvClient() = default;

  // Sends `request` and returns the response. `path` is relative to /v3, such
  // as "/kv/range". An error has a jaco error code, or is kUnknown if the
  // server sent none.
  template <typename Response>
  absl::StatusOr<Response> Ask(absl::string_view path,
                               const google::protobuf::Message& request) {
    std::string json;
    etcd::AppendGatewayJson(request, &json);
    const absl::StatusOr<std::string> answer = Post(path, json);
    if (!answer.ok()) return answer.status();
    Response response;
    absl::string_view text = *answer;
    const absl::Status parsed = etcd::ParseGatewayJson(&text, &response);
    if (!parsed.ok()) return absl::InternalError(parsed.message());
    return response;
  }

 private:
  virtual absl::StatusOr<std::string> Post(absl::string_view path,
                                           const std::string& json) = 0;
};

// A KvClient for the cluster that a CliSession is connected to.
class SessionKvClient final : public KvClient {
 public:
  // Does not take ownership of `session`.
  explicit SessionKvClient(CliSession* session) : session_(session) {}

  // Sets a timeout for later calls. Those calls also fail without retrying when
  // there is no leader.
  void SetCallTimeout(absl::Duration timeout) { call_timeout_ = timeout; }

 private:
  absl::StatusOr<std::string> Post(absl::string_view path,
                                   const std::string& json) override;

  CliSession* const session_;
  absl::Duration call_timeout_ = absl::InfiniteDuration();
};

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_KV_CLIENT_H_
