// Parses the YAML of compose files.

#ifndef JACO_HCL_COMPOSE_YAML_H_
#define JACO_HCL_COMPOSE_YAML_H_

#include <vector>

#include "jaco/hcl/tree.h"

namespace jaco::hcl {

// YAML has no blocks, so Value::label holds a value's merge tag.
inline constexpr char kResetTag[] = "!reset";
inline constexpr char kOverrideTag[] = "!override";

// Like ReadYaml, but allows several documents, YAML's standard tags and the
// merge tags. Returns the documents that are not empty.
std::vector<Value> ReadComposeYaml(Source& source);

}  // namespace jaco::hcl

#endif  // JACO_HCL_COMPOSE_YAML_H_
