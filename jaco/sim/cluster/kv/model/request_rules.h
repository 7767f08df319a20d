// What follows from a request or an error alone, whatever the store contains.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_REQUEST_RULES_H_
#define JACO_SIM_CLUSTER_KV_MODEL_REQUEST_RULES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "jaco/auth/role/role_state.pb.h"
#include "jaco/kv/proto/auth.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

// The limits of a server with default settings.
inline constexpr int kOperationsLimit = 128;
inline constexpr int kNestingLimit = 48;
inline constexpr size_t kRequestBytesLimit = 1'572'864;
inline constexpr int64_t kTtlLimit = 9'000'000'000;

// Returns the error for an invalid request.
std::optional<Error> Validate(const Message& request);

// The permissions and resources that a request needs.
struct Needs {
  bool login = true;
  bool root = false;
  std::vector<Span> reads;
  std::vector<Span> writes;
  // The client must be allowed to use the keys attached to these leases.
  std::set<int64_t> leases;
  bool all_leases = false;
  authpb::Permission::Type lease_use = authpb::Permission::WRITE;
  bool space = false;  // The request may add data.
};

Needs NeedsOf(const Message& request);

// Returns true if a member may serve `request` from its own, stale state.
bool MayBeStale(const Message& request);

// A signature identifies the log entries that carry out a request. It is empty
// for reads, and for calls that take several steps.
std::string SignatureOf(const Message& request);
std::string SignatureOfCommand(const kv::Command& command);
std::string SignatureOfChange(const fsm::KeyAccessChange& change);

// Returns true for an error that faults can cause in any state.
bool IsTransient(const Outcome& outcome);
// Returns true for an error that promises that the write will never happen.
bool RulesOutEffect(const Outcome& outcome);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_REQUEST_RULES_H_
