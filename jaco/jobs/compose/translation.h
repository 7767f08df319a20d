// Translates a loaded compose project into a job.

#ifndef JACO_JOBS_COMPOSE_TRANSLATION_H_
#define JACO_JOBS_COMPOSE_TRANSLATION_H_

#include "jaco/jobs/compose/loader/project.h"
#include "jaco/jobs/compose/overlay.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs::compose {

// Returns the job, which is valid unless `document` has recorded a problem.
// Refuses each key that the job cannot express.
Job JobOf(const Document& document, const Project& project,
          const Overlay& overlay);

}  // namespace jaco::jobs::compose

#endif  // JACO_JOBS_COMPOSE_TRANSLATION_H_
