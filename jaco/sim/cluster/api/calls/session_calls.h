// Signs in with one-time tokens, asks for permissions and signs out.

#ifndef JACO_SIM_CLUSTER_API_CALLS_SESSION_CALLS_H_
#define JACO_SIM_CLUSTER_API_CALLS_SESSION_CALLS_H_

#include <map>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/call_plan.h"

namespace jaco::sim::api {

class SessionCalls {
 public:
  // `access` must outlive this object, and this object its plans.
  explicit SessionCalls(AccessModel& access) : access_(access) {}

  CallPlan Draw(Prng& prng);

 private:
  CallPlan CreateOneTime();
  CallPlan SignIn(const std::string& one_time);

  AccessModel& access_;
  std::vector<std::string> one_times_;
  std::vector<std::string> sessions_;
  std::map<std::string, std::string> creators_;  // By one-time token.
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_SESSION_CALLS_H_
