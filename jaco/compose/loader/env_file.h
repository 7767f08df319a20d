// Reads files of NAME=VALUE lines. Error messages never contain a value.

#ifndef JACO_COMPOSE_LOADER_ENV_FILE_H_
#define JACO_COMPOSE_LOADER_ENV_FILE_H_

#include <string>
#include <vector>

#include "jaco/compose/loader/scope.h"

namespace jaco::compose {

// Returns `outer` plus the variables in `paths` that `outer` lacks. A later
// file overrides an earlier one. Without `paths`, reads .env in `directory` if
// it exists. See Reading::Load for `named_by`.
Environment LoadVariables(const Document& document,
                          std::vector<std::string> paths,
                          const std::string& directory,
                          const Environment& outer,
                          const Value* named_by = nullptr);

// Replaces a normalized service's env_file and label_file with entries in its
// environment and labels.
void InlineEnvFiles(const Scope& scope, Value& service);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_ENV_FILE_H_
