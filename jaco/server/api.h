// The types that the APIs of all services share, independent of HTTP.

#ifndef JACO_SERVER_API_H_
#define JACO_SERVER_API_H_

#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::server {

struct Permissions;

// Runs once, on the loop, never before the call that took it has returned.
template <typename Response>
using Reply = absl::AnyInvocable<void(absl::StatusOr<Response>)>;

// Who asks. The unix socket is the trust boundary: its peers are `local`.
struct Caller {
  std::string identity = "local";
  // The hash of the join token that was shown instead of an operator's. Whoever
  // has only that may be admitted as a node, and nothing else.
  std::string join_token_hash;
  // A server that has shown the bootstrap key. It may say hello, and nothing
  // else.
  bool bootstrap_peer = false;
  // May take the whole cluster away, and put another state in its place: those
  // on the host, and bearers of a token that allows it.
  bool privileged = false;
  // May change nothing, whatever else it may.
  bool read_only = false;
  // Nobody in particular: may use what is open to everybody, and nothing else.
  bool anonymous = false;
  // Of the TLS connection (RFC 9266); only where `anonymous`.
  std::string channel_binding = {};
  // Where the call came from over the network, an IPv4 address or an IPv6
  // network; empty: from the host.
  std::string address = {};
  // Judged by what this server knows, because it could not ask the others: may
  // have been turned out meanwhile.
  bool unconfirmed = false;
  // An agent may ask for work and report on it, and nothing else. One that has
  // shown a token for agents may also join as a new host.
  enum class Agent { kNo, kToken, kHost };
  Agent agent = Agent::kNo;
  // All that the bearer of a token with roles or policies may do (rights.h).
  // Null for everybody else.
  std::shared_ptr<const Permissions> rights = nullptr;
  std::string token_hash = {};  // empty: it has shown no operator token
  // The public key that a server of another region has proved to have. Such a
  // caller is also `anonymous`.
  std::string region_key = {};
  // In a region, the secret that the caller has shown, if it is that of a
  // global token or of a session of one. Other regions accept no other proof.
  std::string global_secret = {};

  static Caller Local() { return {.privileged = true}; }
};

enum class Lifecycle {
  kStarting,
  kUninitialized,
  kCreating,
  kJoining,     // only in a StatusResponse
  kRecovering,  // likewise: from a backup
  kMember,
  kRemoved,  // was a member; keeps its data, and may join anew
  kFailed
};
// As "uninitialized".
absl::string_view LifecycleName(Lifecycle lifecycle);

// Bytes that are made as somebody takes them.
class ByteSource {
 public:
  virtual ~ByteSource() = default;
  // Gives the next bytes, none at the end. One call at a time; `reply` runs
  // later, perhaps when this is gone.
  virtual void Next(Reply<std::string> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_API_H_
