#include "jaco/app/state_resources.h"

#include <memory>

#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/session/session_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/jobs/certificates/ingress_state.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/federation_state.h"
#include "jaco/variables/variable_state.h"

namespace jaco::fsm {
namespace {

template <typename State>
NamedResource NamedState() {
  return {State::kName,
          [](Tables* tables,
             const StateLimits& limits) -> std::unique_ptr<Resource> {
            return std::make_unique<State>(tables, limits);
          }};
}

}  // namespace

ResourceList StateResources() {
  return {
      NamedState<TokenState>(),
      NamedState<UserState>(),
      NamedState<RoleState>(),
      NamedState<AlarmState>(),
      NamedState<jobs::JobState>(),
      NamedState<AclState>(),
      NamedState<VariableState>(),
      NamedState<jobs::IngressState>(),
      NamedState<SessionState>(),
      NamedState<regions::FederationState>(),
      NamedState<regions::AuthorityState>(),
  };
}

ClusterState NewClusterState(StateLimits limits) {
  return ClusterState(limits, StateResources());
}

}  // namespace jaco::fsm
