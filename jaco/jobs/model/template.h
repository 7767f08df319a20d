// Renders a task's templates from keys, services and variables. The template
// language is described in docs/manual/templates.md.

#ifndef JACO_JOBS_MODEL_TEMPLATE_H_
#define JACO_JOBS_MODEL_TEMPLATE_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/variables.h"

namespace jaco::jobs {

using InputName = std::pair<Input::Kind, std::string>;
using InputNames = std::set<InputName>;
using Inputs = std::map<InputName, Input>;

// Returns true if `name` is a valid service name, that is, a DNS label.
bool IsServiceName(absl::string_view name);

// A parsed service query: NAME or TAG.NAME. It selects only healthy instances
// unless it ends with |any. `text` must outlive the query.
struct ServiceQuery {
  explicit ServiceQuery(absl::string_view text);
  bool Takes(const Instance& instance) const;

  absl::string_view name;
  absl::string_view tag;
  bool any = false;
};
// Returns the services whose health affects the template's output, each in the
// form NAME or TAG.NAME.
std::set<std::string> HealthWatchedBy(absl::string_view text);

// Returns the first error in a template with its line number, or an empty
// string if the template is valid. Keys and services must be named by string
// literals, so that the servers know in advance what a job reads.
std::string ValidateTemplate(absl::string_view text);

// Returns a template's destination relative to the task's directory. The
// destination may begin with ${NOMAD_TASK_DIR} or ${NOMAD_SECRETS_DIR}. Returns
// an empty string if it contains any other variable.
std::string PathInTask(absl::string_view destination);

// These return the keys and services that templates read, and the services that
// ${service.NAME} refers to in env and args.
InputNames InputsOf(const Task& task);
InputNames InputsOf(const Group& group);
// Returns the queries of all ${service.QUERY} references in env and args.
std::set<std::string> ServicesInVariables(const Task& task);

// Renders a template. `inputs` must contain every input that `text` names. If a
// key does not exist, returns kUnavailable with the key's name. The messages of
// other errors contain the line number.
absl::StatusOr<std::string> Render(absl::string_view text, const Inputs& inputs,
                                   const Variables& variables);

// Parses NAME=VALUE lines, which may have comments, `export` and quotes. Error
// messages never contain a value.
absl::StatusOr<Variables::Values> ReadEnvironment(absl::string_view text);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_TEMPLATE_H_
