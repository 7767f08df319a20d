// What the checkers know about one call.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_CALL_RECORD_H_
#define JACO_SIM_CLUSTER_KV_MODEL_CALL_RECORD_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/history/key_text.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

// An auth token, and what its login proves about it.
struct Token {
  std::string text;
  std::string user;
  // The passwords that it may be for, as in Accounts::User.
  std::set<uint64_t> passwords;
  absl::Time expires_from = absl::InfinitePast();
  absl::Time expires_by = absl::InfiniteFuture();
  // The name in the client's certificate, if it presents one.
  std::string certificate = {};

  bool IsOnlyCertificate() const {
    return text.empty() && !certificate.empty();
  }
};

// Lower bounds for the state of the server that handles a call. The defaults
// allow everything.
struct ServerView {
  uint64_t incarnation = 0;
  uint64_t member = 0;
  uint64_t term = 0;
  uint64_t applied = 0;   // The log index of its users, roles and alarms.
  uint64_t replayed = 0;  // The index that it must reach before it serves.
  int64_t revision = 0;   // It has shown this revision to a client.
  // Whether HashKV covers the history. Unknown if that changed during the call.
  std::optional<bool> hashes_history = false;
  // Whether anybody may renew leases. Likewise unknown after a change.
  std::optional<bool> exempts_renewals = std::nullopt;
  // The range of its wall clock during the call.
  absl::Time wall_from = absl::InfinitePast();
  absl::Time wall_until = absl::InfiniteFuture();
};

struct CallRecord {
  std::string track;
  absl::string_view method;  // The gRPC path, with static lifetime.
  MessagePtr request;
  std::shared_ptr<const Token> token;  // May be null.
  Instant invoked;
  ServerView server;
  // True if the server must hold the call during an election.
  bool waits_for_leader = false;
  // The leases that the same stream renews. A denial of one ends the stream.
  std::set<int64_t> leases_of_stream;

  // Set by the checker when the call starts.
  std::string signature;
  uint64_t committed = 0;            // The last index that the call must see.
  uint64_t leases_acknowledged = 0;  // The last acknowledged grant or revoke.
  std::map<int64_t, Instant> leases_last_until;  // For the leases it uses.

  // Set when the call ends. `header` is the original header of the response.
  std::optional<Instant> returned;
  Outcome outcome;
  pb::ResponseHeader header;
  // In an Observe stream, the response before this one.
  MessagePtr previous;

  // Returns the oldest index of users, roles and alarms that the server may
  // use.
  uint64_t LocalIndex() const {
    // Status does not wait for a server that is starting.
    return Is<pb::StatusRequest>(*request)
               ? server.applied
               : std::max(server.applied, server.replayed);
  }
  Evidence AsEvidence() const {
    return {track, invoked, returned,
            absl::StrCat(RequestText(method, *request),
                         token == nullptr ? "" : " as " + token->user,
                         returned.has_value() ? " -> " + outcome.Text() : "")};
  }
};

using CallPtr = std::shared_ptr<CallRecord>;

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_CALL_RECORD_H_
