#ifndef JACO_COMPOSE_MESH_LITERALS_H_
#define JACO_COMPOSE_MESH_LITERALS_H_

#include "jaco/compose/loader/document.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose {

// Escapes each ${service.NAME} that is not about a service of the stack and
// does not end with |any or |passing. Programs have such placeholders of their
// own, and the agent would wait forever for a service of that name.
void EscapeForeignReferences(const Document& document, const Value& services,
                             jobs::Job& job);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_MESH_LITERALS_H_
