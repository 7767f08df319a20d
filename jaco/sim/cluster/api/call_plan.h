// A request together with the model that predicts its response.

#ifndef JACO_SIM_CLUSTER_API_CALL_PLAN_H_
#define JACO_SIM_CLUSTER_API_CALL_PLAN_H_

#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/route_rules.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim::api {

struct View;
struct Exchange;

// A predicted response.
struct Expected {
  int status = 200;
  json::value body = kAny;  // A pattern.
  // An empty value means that the header must be absent.
  std::map<std::string, std::string> headers = {};
  // If not empty, the model has found this error by itself.
  std::string problem = {};
};

// A model may be called many times for one response, and has no side effects.
using Model = std::function<Expected(const View&)>;

struct CallPlan {
  // `argument` replaces the {} in `route`.
  explicit CallPlan(absl::string_view route, absl::string_view argument = "");

  void AddQuery(absl::string_view name, const absl::AlphaNum& value);
  // Sets the boolean parameter `name` in half of the calls. Returns its value.
  bool DrawFlag(absl::string_view name, Prng& prng);
  // These choose among all spellings of the value. False may also be left out.
  void SetFlag(absl::string_view name, bool value, Prng& prng);
  void SetStale(bool value, Prng& prng);
  // Sets a model that always predicts the same response.
  void Expect(int status, json::value body = kAny);

  const RouteRule* rule;
  ApiRequest request;
  Model model;
  absl::string_view invariant = "api_read";
  bool stale = false;      // The response may come from the server's own state.
  bool can_block = false;  // The route takes `index`, `wait` and `stale`.
  // The namespace in which the caller needs the route's access. May be "*".
  std::string name_space = "default";
  // The method or the path is wrong, so no access rule applies.
  bool misses_route = false;
  // The response depends on the server's term, leader and members.
  bool shows_raft = false;
  // For a write, the name of the object that it may change. See ChangeLedger.
  std::string object;
  // For a stream, how long the client reads it.
  Duration listen;
  // For a stream, returns true if the server owes the client more data.
  std::function<bool(const View&)> is_behind;
  // Runs after a response has been checked.
  std::function<void(const Exchange&)> then;
};

// The true condition of a server at one moment.
struct ServerSample {
  uint64_t committed = 0;  // In the whole cluster.
  bool member = false;     // If false, the remaining fields are not set.
  bool caught_up = false;
  uint64_t starts = 0;
  uint64_t applied = 0;
  uint64_t snapshot = 0;  // The index at which it last loaded its state.
  Instant clock;
  int64_t unix_ms = 0;
  uint64_t id = 0;
  uint64_t term = 0;
  uint64_t leader = 0;
  uint64_t commit = 0;
  raft::Configuration members;  // Only for plans with `shows_raft`.
};

bool WallClockJumped(const ServerSample& before, const ServerSample& after);

// A call and its outcome.
struct Exchange {
  explicit Exchange(CallPlan call) : plan(std::move(call)) {}

  // Returns an empty string if the header is absent.
  std::string Header(const std::string& name) const;
  // Returns the index that the response reports, or 0.
  uint64_t Index() const;

  CallPlan plan;
  NodeNumber server = kWorld;
  ServerSample before;  // When the request was sent.
  ServerSample after;   // When the response arrived.
  // True if the server's wall clock jumped during the call, or if the Raft
  // state
  // that the response shows changed.
  bool disturbed = false;
  // The server's applied index when a stream's first bytes arrived, and when
  // the token was first seen to have expired.
  uint64_t opened_at = UINT64_MAX;
  uint64_t expired_at = UINT64_MAX;
  bool complete = true;  // False if the client stopped reading a stream.
  ApiResponse response;
  json::value body;
};

// One possible explanation of a response.
struct View {
  const Exchange& exchange;
  const Principal& caller;
  // The state that the server read, or the state just before a write.
  const StateAt& state;
  // The state just after a write. Equals `state` if the response has no index.
  const StateAt& next;
  // All permissions that the caller had during the call.
  absl::Span<const Principal> callers;
};

// Returns an error response in jaco's format.
Expected JacoError(int status, const char* code);
// Returns the response to a caller who lacks a permission.
Expected Denied(const RouteRule& rule);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALL_PLAN_H_
