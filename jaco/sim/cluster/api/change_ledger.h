// Checks that a refused write changes nothing, and that no write takes effect
// twice: an object changes at most as often as requests may have changed it.

#ifndef JACO_SIM_CLUSTER_API_CHANGE_LEDGER_H_
#define JACO_SIM_CLUSTER_API_CHANGE_LEDGER_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

// The workload owns the objects whose names start with these prefixes.
inline constexpr char kOwnAclPrefix[] = "acl";
inline constexpr char kOwnVariablePrefix[] = "api/";

class ChangeLedger {
 public:
  // These return the name of an object in the ledger. Tokens whose identities
  // differ only in the suffix that a server generates count as one object.
  static std::string TokenObject(const std::string& identity) {
    return "token " + identity.substr(0, identity.find('-'));
  }
  static std::string PolicyObject(const std::string& name) {
    return "policy " + name;
  }
  static std::string UserObject(const std::string& name) {
    return "user " + name;
  }
  static std::string VariableObject(const std::string& path) {
    return "variable " + path;
  }

  // `history` must outlive this object.
  explicit ChangeLedger(const StateHistory& history) : history_(history) {}

  void OnRequest(const std::string& object) { ++open_requests_[object]; }
  // Records a definite response. `index` is 0 if the write was refused.
  void OnResponse(const std::string& object, uint64_t index);
  void OnCommit(uint64_t index);

  // Describes the first violation, or returns an empty string.
  const std::string& violation() const { return violation_; }

 private:
  std::set<std::string> ObjectsChangedAt(uint64_t index) const;
  void Settle(const std::string& object);

  const StateHistory& history_;
  std::map<std::string, int> open_requests_;
  std::string violation_;
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CHANGE_LEDGER_H_
