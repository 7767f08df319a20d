// Audit events for changes of users and roles.

#ifndef JACO_AUTH_ROLE_ROLE_STATE_AUDIT_H_
#define JACO_AUTH_ROLE_ROLE_STATE_AUDIT_H_

#include "jaco/auth/role/role_state.pb.h"
#include "jaco/fsm/command.pb.h"

namespace jaco::fsm {

// Returns an event with the type and details of `change`: the user, role and
// permission, in printable ASCII. Long keys are truncated.
AuditEvent AuditOf(const KeyAccessChange& change);

}  // namespace jaco::fsm

#endif  // JACO_AUTH_ROLE_ROLE_STATE_AUDIT_H_
