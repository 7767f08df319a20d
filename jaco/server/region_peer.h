// How a server calls the servers of other regions.

#ifndef JACO_JACO_SERVER_REGION_PEER_H_
#define JACO_JACO_SERVER_REGION_PEER_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/server/api.h"

namespace jaco::server {

// Ends the message of a request whose connection was lost.
inline constexpr absl::string_view kMayTakeEffect =
    "; the request may still take effect";

struct RegionAddress {
  std::string name;
  // The public key that a server must prove to have before anything is sent to
  // it, in hex.
  std::string key;
  std::vector<std::string> servers;  // host:port of their APIs
};

// Must be used on the event loop thread.
class RegionPeer {
 public:
  virtual ~RegionPeer() = default;

  // Runs the handler `name` on a server of the region. `reply` gets the
  // handler's result, or peer_unreachable if the call was not sent, or timeout
  // if there was no response within `timeout` or the connection was lost.
  virtual void Call(const RegionAddress& to, const std::string& name,
                    std::string payload, Duration timeout,
                    Reply<std::string> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_JACO_SERVER_REGION_PEER_H_
