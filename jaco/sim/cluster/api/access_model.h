// The reference model of docs/manual/operate/access.md. It works on the words
// of policies, and ignores the permission bits that servers compute from them.

#ifndef JACO_SIM_CLUSTER_API_ACCESS_MODEL_H_
#define JACO_SIM_CLUSTER_API_ACCESS_MODEL_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

// An ACL policy as its author means it.
struct PolicySpec {
  struct Namespace {
    std::string policy;  // May be empty.
    std::set<std::string> capabilities;
    std::map<std::string, std::set<std::string>> paths;  // By pattern.
    std::map<std::string, std::string> jobs;  // One capability, by pattern.
  };

  std::map<std::string, Namespace> namespaces;  // By pattern.
  // The `policy` of the blocks node, agent and operator.
  std::map<std::string, std::string> blocks;
};

// The sender of a request, and its permissions.
struct Principal {
  enum class Status { kValid, kNoToken, kUnknown, kRevoked, kExpired };

  static Principal Local();

  // `capability` is a namespace capability, or has the form "node:read".
  bool Has(const std::string& capability) const {
    return is_operator || capabilities.contains(capability);
  }
  // `use` is list, read, write or destroy.
  bool MayUse(const std::string& use, const std::string& path) const;
  // Like Has, but includes the `job` blocks that match `job`.
  bool HasForJob(const std::string& capability, absl::string_view job) const;
  bool valid() const { return status == Status::kValid; }

  Status status = Status::kValid;
  std::string identity;
  bool local = false;
  bool is_operator = false;
  bool privileged = false;
  bool read_only = false;
  bool agent = false;
  std::set<std::string> roles;
  std::set<std::string> role_ids;
  std::set<std::string> policies;
  std::set<std::string> capabilities;
  // The capabilities that a role or block grants in any namespace.
  std::set<std::string> anywhere;
  // The blocks that match the request's namespace, with their distances.
  std::vector<std::pair<size_t, const PolicySpec::Namespace*>> namespaces;
  bool namespace_denied = false;
  uint64_t index = 0;  // The index of the state that gave these permissions.
};

// Returns true if `text` matches `pattern`, in which * stands for any text.
bool GlobMatches(absl::string_view pattern, absl::string_view text);

// Returns true for tokens that were created through Nomad's API. Clients turn
// only those into management tokens.
inline bool MayBecomePrivileged(const std::string& identity) {
  return absl::StrContains(identity, '-');
}

class AccessModel {
 public:
  // Must be called before a policy with the rules `text` is submitted.
  void AddPolicy(const std::string& text, PolicySpec spec);
  // Records a secret that a server has returned.
  void AddSecret(const std::string& secret, const fsm::Token& token);
  // Records the Authorization header for the password that was set at `index`.
  void AddLogin(const std::string& header, const std::string& user,
                uint64_t index);
  // Records a session. `creator` is a secret, or empty for the unix socket.
  void AddSession(const std::string& secret, const std::string& creator) {
    creators_[secret] = creator;
  }
  // Returns true if no server, however stale, grants privileges to `secret`.
  bool IsNeverPrivileged(const std::string& secret) const;
  // Returns all recorded secrets, oldest first.
  const std::vector<std::string>& secrets() const { return secrets_; }

  // Returns who presents `secret` to a server with this state and wall clock.
  Principal Identify(const std::string& secret, const StateAt& state,
                     int64_t unix_ms,
                     absl::string_view name_space = "default") const;

 private:
  struct Owner {
    std::string identity;
    std::string hash;
    bool may_be_privileged = false;
  };

  Principal IdentifySession(const std::string& secret, const StateAt& state,
                            int64_t unix_ms,
                            absl::string_view name_space) const;
  void AddPermissions(const StateAt& state, absl::string_view name_space,
                      Principal& principal) const;

  std::map<std::string, PolicySpec> policies_;  // By text.
  // The same policies as they take effect below feature level 9.
  std::map<std::string, PolicySpec> older_policies_;
  std::map<std::string, std::string> creators_;  // By session secret.
  std::map<std::string, Owner> owners_;          // By secret.
  std::vector<std::string> secrets_;
  // The user and the index, by header.
  std::map<std::string, std::pair<std::string, uint64_t>> logins_;
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_ACCESS_MODEL_H_
