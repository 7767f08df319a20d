// Types of HCL variables, such as `number` and `list(string)`.

#ifndef JACO_HCL_HCL_TYPES_H_
#define JACO_HCL_HCL_TYPES_H_

#include <string>

#include "jaco/hcl/hcl_syntax.h"
#include "jaco/hcl/tree.h"

namespace jaco::hcl {

// Records an error in `source` unless `type` is a supported type.
void CheckType(Source& source, const Syntax& type);

// Converts `value` to `type`, which must have passed CheckType. Returns an
// empty string on success, or an error such as `"x" is not a valid number`.
std::string ConvertTo(const Syntax& type, Value& value);

}  // namespace jaco::hcl

#endif  // JACO_HCL_HCL_TYPES_H_
