#include "jaco/app/service_resources.h"

#include <memory>

#include "jaco/auth/acl/acl_service.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/auth/token/token_service.h"
#include "jaco/jobs/service/job_service.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/ops/audit/audit_service.h"
#include "jaco/ops/events/event_service.h"
#include "jaco/server/node/node.h"
#include "jaco/variables/variable_service.h"

namespace jaco::server {
namespace {

template <typename S>
NamedService NamedServiceOf() {
  return {S::kName, [](Node* node) -> std::unique_ptr<Service> {
            return std::make_unique<S>(node);
          }};
}

}  // namespace

std::vector<NamedService> ServiceResources() {
  return {
      NamedServiceOf<AuditService>(),    NamedServiceOf<TokenService>(),
      NamedServiceOf<RoleService>(),     NamedServiceOf<AlarmService>(),
      NamedServiceOf<JobService>(),      NamedServiceOf<AclService>(),
      NamedServiceOf<VariableService>(), NamedServiceOf<EventService>(),
  };
}

}  // namespace jaco::server
