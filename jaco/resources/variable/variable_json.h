// Variables and their keys as Nomad's API has them.

#ifndef JACO_RESOURCES_VARIABLE_VARIABLE_JSON_H_
#define JACO_RESOURCES_VARIABLE_VARIABLE_JSON_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/resources/variable/variables.h"

namespace jaco::net {

// Reads the body into `wish`, whose verb and path are set. parse_failed,
// validation_failed.
absl::Status DecodeVariableWish(absl::string_view body,
                                server::VariableWish* wish);

// The lock and the items are left out where they are null.
std::string EncodeVariable(const fsm::Variable& variable,
                           const fsm::VariableLock* lock,
                           const server::Items* items);
std::string EncodeVariableKey(const fsm::VariableKey& key, bool is_newest);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_VARIABLE_VARIABLE_JSON_H_
