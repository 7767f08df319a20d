// Converts a job that Nomad has stored into one that jaco can register.

#ifndef JACO_OPS_CLI_NOMAD_JOB_DEFINITION_H_
#define JACO_OPS_CLI_NOMAD_JOB_DEFINITION_H_

#include <boost/json/object.hpp>

#include "jaco/cli/command_answer.h"

namespace jaco::cmd::nomad {

// Returns the job as not stopped, without what would send it to another region,
// and without the constraints and other values that Nomad has added to it.
boost::json::object DefinitionOf(const Json& job);

}  // namespace jaco::cmd::nomad

#endif  // JACO_OPS_CLI_NOMAD_JOB_DEFINITION_H_
