// Chooses between the host's network and the mesh for a deployment.

#ifndef JACO_COMPOSE_CLI_FORM_CHOICE_H_
#define JACO_COMPOSE_CLI_FORM_CHOICE_H_

#include <optional>

#include "jaco/cli/command_answer.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

struct ChosenForm {
  ComposedJob composed;
  cmd::Json deployed;      // The deployment's current job, or null.
  bool keeps_data = true;  // As in ComposeFiles.
};

// Translates the files into the form that the overlay names, or else into the
// form that the deployment already has. A new deployment uses the mesh, unless
// the cluster cannot run that form and the files fit the other one. Returns
// nullopt after printing an error.
std::optional<ChosenForm> ChooseForm(jobs::cli::JobClient& client,
                                     ComposeFiles files);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_FORM_CHOICE_H_
