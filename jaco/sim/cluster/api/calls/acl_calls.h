// Writes of tokens, policies and users. Each model predicts the response, the
// stored row and the audit event.

#ifndef JACO_SIM_CLUSTER_API_CALLS_ACL_CALLS_H_
#define JACO_SIM_CLUSTER_API_CALLS_ACL_CALLS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/auth/token/token_state.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/members/token_history.h"

namespace jaco::sim::api {

class AclCalls {
 public:
  // Both must outlive this object and its plans. `tokens` is the checker of the
  // token workload, which shares the bounded list of revoked tokens.
  AclCalls(AccessModel& access, TokenHistory& tokens)
      : access_(access), tokens_(tokens) {}

  CallPlan DrawPolicyChange(Prng& prng);
  // `unix_ms` is the time on the server that will be called.
  CallPlan DrawIssue(const StateAt& now, int64_t unix_ms, Prng& prng);
  // Rotates, updates or revokes a token.
  CallPlan DrawTokenChange(const StateAt& now, Prng& prng);
  // Sets a password, deletes a user or logs in.
  CallPlan DrawUserCall(Prng& prng);

 private:
  CallPlan Issue(const StateAt& now, int64_t unix_ms, Prng& prng);
  CallPlan IssueAsNomad(const StateAt& now, Prng& prng);
  CallPlan Bootstrap(const StateHistory& history);
  CallPlan Rotate(const StateHistory& history, const fsm::Token& known,
                  Prng& prng);
  // Makes the plan record the secret in the member `field` of its response.
  void KeepSecret(const StateHistory& history, const char* field,
                  CallPlan& plan);

  AccessModel& access_;
  TokenHistory& tokens_;
  std::vector<std::string> logins_;  // Values of the Authorization header.
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_ACL_CALLS_H_
