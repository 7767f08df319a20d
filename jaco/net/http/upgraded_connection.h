// The client's side of a WebSocket's opening handshake.

#ifndef JACO_NET_HTTP_UPGRADED_CONNECTION_H_
#define JACO_NET_HTTP_UPGRADED_CONNECTION_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/net/http/http_client.h"

struct ssl_st;

namespace jaco::net {

struct UpgradedConnection {
  // The other members are usable only if the status is 101.
  HttpAnswer answer;
  int fd = -1;            // Non-blocking.
  ssl_st* tls = nullptr;  // Has memory BIOs. Null without TLS.
  std::shared_ptr<OpenRemote> owner;
};

// Sends a GET that asks for a WebSocket to `remote`, or to the unix socket
// `path`, with `token`, if `remote` is null. Reads nothing beyond the response.
// Has the errors of CallRemote, and is implemented in http_client.cc.
absl::StatusOr<UpgradedConnection> RequestUpgrade(const HttpRemote* remote,
                                                  const std::string& path,
                                                  absl::string_view target,
                                                  absl::Duration timeout,
                                                  absl::string_view token = "");

}  // namespace jaco::net

#endif  // JACO_NET_HTTP_UPGRADED_CONNECTION_H_
