// The types of HCL's variables, as `number` and `list(string)`.

#ifndef JACO_JOBS_FILE_HCL_TYPES_H_
#define JACO_JOBS_FILE_HCL_TYPES_H_

#include <string>

#include "jaco/jobs/file/hcl_syntax.h"
#include "jaco/jobs/file/tree.h"

namespace jaco::jobs::file {

// Fails `source` unless `type` is a type.
void CheckType(Source& source, const Syntax& type);

// Makes `value` one of `type`, which CheckType has passed. The result is empty,
// or says what does not fit, as `"x" is no number`.
std::string ConvertTo(const Syntax& type, Value& value);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_HCL_TYPES_H_
