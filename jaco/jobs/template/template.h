// Renders a task's templates from keys, services and variables. The template
// language is described in docs/manual/reference/templates.md.

#ifndef JACO_JOBS_TEMPLATE_TEMPLATE_H_
#define JACO_JOBS_TEMPLATE_TEMPLATE_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/variables.h"

namespace jaco::jobs {

using InputName = std::pair<Input::Kind, std::string>;
using InputNames = std::set<InputName>;
using Inputs = std::map<InputName, Input>;

// Returns true if the servers give this kind of input only to one task.
inline bool IsPerTask(Input::Kind kind) {
  return kind >= Input::KIND_VARIABLE && kind <= Input::KIND_STATE_KEY;
}
inline bool IsFromVault(Input::Kind kind) {
  return kind == Input::KIND_SECRET || kind == Input::KIND_SECRETS;
}

// The identity with which a task logs in to Vault. A task with a `vault` block
// has it even if the job does not declare it.
inline constexpr absl::string_view kVaultIdentity = "vault_default";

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
// Returns the instances of a service that a job in `name_space` sees. They are
// those of its own namespace if there are any, else those of the default
// namespace if there are any, and else all.
std::vector<const Instance*> NearestInstances(const Input& service,
                                              absl::string_view name_space);
// Returns the services whose health affects the template's output, each in the
// form NAME or TAG.NAME.
std::set<std::string> HealthWatchedBy(const Template& one);

// Returns the first error in a template with its line number, or an empty
// string if the template is valid.
std::string ValidateTemplate(const Template& one);

// Returns a template's destination relative to the task's directory. The
// destination may begin with ${NOMAD_TASK_DIR} or ${NOMAD_SECRETS_DIR}. Returns
// an empty string if it contains any other variable.
std::string PathInTask(absl::string_view destination);

// What a group may read, other than the inputs of single tasks. The servers
// derive it from the job, so a computed name counts as every name it may yield,
// and a template with a `source` may read everything.
struct InputAccess {
  void Add(const InputAccess& other);
  bool Allows(const InputName& name) const;
  bool ReadsKeys() const;

  InputNames names;
  std::set<std::string> key_prefixes;  // All keys that begin with these.
  bool any_service = false;
  bool lists_services = false;
  bool reads_nodes = false;
};
InputAccess AccessOf(const Group& group);
bool MayReadService(const Template& one);

// These return the keys, services and variables that templates name with
// literals, and the services that ${service.NAME} refers to in env and args.
InputNames InputsOf(const Task& task);
InputNames InputsOf(const Group& group);
// Returns the queries of all ${service.QUERY} references in env and args.
std::set<std::string> ServicesInVariables(const Task& task);

struct RenderContext {
  // Returns an input, or null if it has not been fetched yet.
  absl::FunctionRef<const Input*(const InputName&)> find;
  const Variables& variables;
  absl::string_view name_space;  // The job's namespace.
  // `Render` takes these from the template.
  std::set<std::string> any_health_queries = {};
  bool is_confined = false;
};

// Renders `text` with the delimiters and options of `one`. Returns
// kFailedPrecondition if an input has not been fetched yet, and kUnavailable
// with the input's name if it does not exist or is refused. The messages of
// other errors contain the line number.
absl::StatusOr<std::string> Render(const Template& one, absl::string_view text,
                                   const RenderContext& context);

// Parses NAME=VALUE lines, which may have comments, `export` and quotes. Error
// messages never contain a value.
absl::StatusOr<Variables::Values> ReadEnvironment(absl::string_view text);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_TEMPLATE_TEMPLATE_H_
