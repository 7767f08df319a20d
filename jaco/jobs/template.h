// Templates: texts of a task that are made of keys, services and variables.
// docs/manual/templates.md has their language.

#ifndef JACO_JOBS_TEMPLATE_H_
#define JACO_JOBS_TEMPLATE_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/agent.pb.h"
#include "jaco/jobs/variables.h"

namespace jaco::jobs {

using InputName = std::pair<Input::Kind, std::string>;
using InputNames = std::set<InputName>;
using Inputs = std::map<InputName, Input>;

// A name of a service is a label in DNS.
bool IsServiceName(absl::string_view name);

// The instances that a text stands for: NAME or TAG.NAME, the healthy ones
// unless |any follows. The text outlives the query.
struct ServiceQuery {
  explicit ServiceQuery(absl::string_view text);
  bool Takes(const Instance& instance) const;

  absl::string_view name;
  absl::string_view tag;
  bool any = false;
};
// The services whose health shows in a template, as NAME or TAG.NAME.
std::set<std::string> HealthWatchedBy(absl::string_view text);

// The flaw of a template, with its line; empty for a good one. Keys and
// services are named by plain texts, so that it is known what a job reads.
std::string FlawOfTemplate(absl::string_view text);

// The path within the task's directory that a destination stands for. It may
// begin with ${NOMAD_TASK_DIR} or ${NOMAD_SECRETS_DIR}; any other with a
// variable gives an empty one.
std::string PathInTask(absl::string_view destination);

// The inputs of all templates, and of each ${service.NAME} in env and args.
InputNames InputsOf(const Task& task);
InputNames InputsOf(const Group& group);
// The queries in those ${service.QUERY} alone.
std::set<std::string> ServicesInVariables(const Task& task);

// `inputs` have all that the text names. kUnavailable says which key is
// missing; the messages of other errors have the line.
absl::StatusOr<std::string> Render(absl::string_view text, const Inputs& inputs,
                                   const Variables& variables);

// Reads lines of NAME=VALUE, with comments, `export` and quotes. No error has a
// value in its message.
absl::StatusOr<Variables::Values> ReadEnvironment(absl::string_view text);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_TEMPLATE_H_
