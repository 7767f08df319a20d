#ifndef JACO_COMPOSE_MESH_LITERALS_H_
#define JACO_COMPOSE_MESH_LITERALS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/compose/loader/document.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose {

// Escapes each ${service.NAME} that is not about a service of the stack and
// does not end with |any or |passing. Programs have such placeholders of their
// own, and the agent would wait forever for a service of that name.
void EscapeForeignReferences(const Document& document, const Value& services,
                             jobs::Job& job);

// Returns the argument or value that gives `task` exactly `text`, without the
// agent's substitutions. May add to the task's meta.
std::string LiteralForTask(absl::string_view text, jobs::Task& task);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_MESH_LITERALS_H_
