// Variables and their encryption keys in the JSON format of Nomad's API.

#ifndef JACO_VARIABLES_VARIABLE_JSON_H_
#define JACO_VARIABLES_VARIABLE_JSON_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/variables/variables.h"

namespace jaco::net {

// Parses `body` into `request`, whose verb and path must already be set. A
// namespace in the body replaces the default one. Fails with parse_failed or
// validation_failed.
absl::Status DecodeVariableRequest(absl::string_view body,
                                   server::VariableRequest* request);

// Omits `lock` and `items` if they are null.
std::string EncodeVariable(const fsm::Variable& variable,
                           const fsm::VariableLock* lock,
                           const server::Items* items);
std::string EncodeVariableKey(const fsm::VariableKey& key, bool is_newest);

}  // namespace jaco::net

#endif  // JACO_VARIABLES_VARIABLE_JSON_H_
