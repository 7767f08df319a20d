// Plans and applies an import from Nomad. All I/O goes through the two
// functions that the caller supplies.

#ifndef JACO_OPS_CLI_NOMAD_PLAN_H_
#define JACO_OPS_CLI_NOMAD_PLAN_H_

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/command_answer.h"

namespace jaco::cmd::nomad {

struct Reply {
  bool ok() const { return status == 200; }
  bool not_found() const { return status == 404; }

  int status = 0;  // The HTTP status.
  Json body = {};
  std::string error = {};  // The server's message, unless the status is 200.
};

// These return an error only if further requests would be pointless, for
// example because the server is unreachable. Nomad can only be read.
using GetFromNomad =
    std::function<absl::StatusOr<Reply>(const std::string& target)>;
using CallCluster = std::function<absl::StatusOr<Reply>(
    absl::string_view method, const std::string& target,
    const std::string& body)>;

// In the order in which they are written. An object depends only on objects of
// earlier kinds.
enum class Kind { kNamespace, kPool, kPolicy, kRole, kVariable, kJob };

enum class Action {
  kCreate,
  kUpdate,     // It differs, and the operator asked to overwrite it.
  kStart,      // An earlier import created the job, and this one starts it.
  kUnchanged,  // The cluster has it already.
  kSkipped,    // There is nothing to copy.
  kDiffers,    // The cluster has another object of this name, and keeps it.
  kRefused,    // The cluster would not accept it.
  kFailed,     // It could not be read or written.
};

struct Choices {
  std::set<Kind> kinds = {};              // Empty means all.
  std::set<std::string> namespaces = {};  // Empty means all.
  bool overwrite = false;
  bool start = false;
  std::string nomad_region = {};  // Empty means that of the server.
  bool across_regions = false;    // The operator has named both regions.
};

// One object of Nomad, and what the import does with it.
struct Item {
  bool writes() const { return action <= Action::kStart; }

  Kind kind = Kind::kJob;
  std::string name_space = {};  // Only jobs and variables have one.
  std::string name = {};
  Action action = Action::kCreate;
  bool starts = false;  // The write starts the job.
  bool done = false;    // The write has succeeded.
  std::string reason = {};
  std::vector<std::string> notes = {};

  // The PUT that writes it. The body may contain secrets.
  std::string target = {};
  std::string body = {};
  // For the kinds that regions share: where the cluster shows the object, and
  // what it showed during planning, which is null if there was none.
  std::string read_target = {};
  Json seen = {};
};

struct Plan {
  std::vector<Item> items;  // Sorted by kind.
  // The reasons why Nomad may have objects that are not among the items.
  std::vector<std::string> gaps;
  std::vector<std::string> notes;
};

// Compares the two clusters, and changes neither. Fails if a server cannot be
// used at all, if the token for this cluster is not an operator's, if the
// source is this cluster, or if the regions seem to be mixed up. A problem with
// one object or list becomes part of the plan instead.
absl::StatusOr<Plan> MakePlan(const GetFromNomad& nomad,
                              const CallCluster& cluster,
                              const Choices& choices);

struct ApplyHooks {
  // Is called before each write. An error ends the import.
  std::function<absl::Status()> before_write;
  // Pauses before an object that is not readable yet is read again.
  std::function<void()> pause;
};

// Makes the plan's writes, and records their results in its items. An object
// that has changed in the cluster since planning is not written. Returns an
// error if the import ended before all writes were attempted.
absl::Status ApplyPlan(const CallCluster& cluster, const ApplyHooks& hooks,
                       Plan& plan);

}  // namespace jaco::cmd::nomad

#endif  // JACO_OPS_CLI_NOMAD_PLAN_H_
