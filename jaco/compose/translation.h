// Translates a loaded compose project into a job.

#ifndef JACO_COMPOSE_TRANSLATION_H_
#define JACO_COMPOSE_TRANSLATION_H_

#include "jaco/compose/compose.h"
#include "jaco/compose/loader/project.h"
#include "jaco/compose/overlay.h"

namespace jaco::compose {

// Returns the job, which is valid unless `document` has recorded a problem.
// Refuses each key that the job cannot express.
ComposedJob JobOf(const Document& document, const Project& project,
                  const Overlay& overlay, const ComposeFiles& files);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_TRANSLATION_H_
