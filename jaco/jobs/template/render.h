// Runs a compiled template.

#ifndef JACO_JOBS_TEMPLATE_RENDER_H_
#define JACO_JOBS_TEMPLATE_RENDER_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/jobs/template/program.h"
#include "jaco/jobs/template/template.h"

namespace jaco::jobs::tmpl {

// Returns the output or an error, as described for `Render` in template.h.
absl::StatusOr<std::string> Execute(const Program& program, const Value& dot,
                                    bool error_on_missing_key,
                                    const RenderContext& context);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_RENDER_H_
