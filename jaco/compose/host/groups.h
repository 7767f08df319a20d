// The translation for ComposeForm::kHost. Released versions deployed this form,
// so the same files must keep producing the same job.

#ifndef JACO_COMPOSE_HOST_GROUPS_H_
#define JACO_COMPOSE_HOST_GROUPS_H_

#include "jaco/compose/overlay.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose {

// Adds a group for each service of the project `root`, and sets the job's type.
// `usual` is a group with one task and all defaults.
void AddHostGroups(const Document& document, const Value& root,
                   const Overlay& overlay, const jobs::Group& usual,
                   jobs::Job& job);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_HOST_GROUPS_H_
