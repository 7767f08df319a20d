// Formats values as Go's package fmt does.

#ifndef JACO_JOBS_TEMPLATE_FORMAT_H_
#define JACO_JOBS_TEMPLATE_FORMAT_H_

#include "absl/strings/string_view.h"
#include "jaco/jobs/template/value.h"

namespace jaco::jobs::tmpl {

// Returns the text of `value` as the verb %v gives it.
absl::string_view TextOf(Heap& heap, const Value& value);

// Returns the name of the Go type that `value` stands for.
absl::string_view TypeOf(const Value& value);

// Implements `printf`. The first argument is the format.
Value Printf(Heap& heap, Args args);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_FORMAT_H_
