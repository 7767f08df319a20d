// The implementation of MakePlan. planner.cc has the common steps, and each
// plan_*.cc file handles some kinds of object.

#ifndef JACO_OPS_CLI_NOMAD_PLANNER_H_
#define JACO_OPS_CLI_NOMAD_PLANNER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/command_answer.h"
#include "jaco/ops/cli/nomad/plan.h"

namespace jaco::cmd::nomad {

// Returns the members of a JSON object whose values are strings.
std::map<std::string, std::string> StringsOf(const Json& object);
// Returns a JSON object with only these members of `object`.
std::string WithOnly(const Json& object,
                     const std::vector<absl::string_view>& names);
std::string InNamespace(absl::string_view path, absl::string_view name_space);
// Records that `item` is not written, and why.
void Leave(Item& item, Action action, absl::string_view reason);

class Planner {
 public:
  // The arguments must outlive the planner.
  Planner(const GetFromNomad* nomad, const CallCluster* cluster,
          const Choices* choices)
      : nomad_(*nomad), cluster_(*cluster), choices_(*choices) {}

  absl::StatusOr<Plan> Run();

 private:
  // The objects of one kind in this cluster.
  struct Known {
    bool Has(const std::string& name) const {
      return existing.contains(name) || created.contains(name);
    }
    // Returns null if the object does not exist.
    Json Find(const std::string& name) const;

    std::map<std::string, Json> existing;
    std::set<std::string> created;  // By this plan.
  };

  // After an error that ends the planning, these return a reply with the status
  // 0 and send nothing.
  Reply FromNomad(const std::string& target);
  Reply FromCluster(const std::string& target, const std::string& body = "");

  void CheckClusters();
  void CheckNomadToken();
  void CheckRegions();
  bool Wants(Kind kind) const;
  // Returns a list of Nomad, or records a gap. `what` names the objects.
  std::vector<Json> ListNomad(const std::string& target,
                              absl::string_view what);
  Known ListCluster(const std::string& target);
  // Reads the object of `item`, whose name must be in the member `key`. Returns
  // nullopt after recording in `item` why that failed.
  std::optional<Json> ReadNomad(Item& item, const std::string& target,
                                absl::string_view key);
  // Like ReadNomad, but returns null if the cluster has no such object.
  std::optional<Json> ReadCluster(Item& item, const std::string& target,
                                  absl::string_view key);
  // Chooses the action. `difference` is empty if the objects are the same, and
  // `valid` says whether the cluster would accept Nomad's.
  void Decide(Item& item, const Json& ours, absl::string_view difference,
              const absl::Status& valid) const;
  Item& Add(Kind kind, std::string name, std::string name_space = "");

  // plan_namespaces.cc. PlanNamespaces returns the chosen ones.
  std::vector<std::string> PlanNamespaces();
  void PlanPools();
  void PlanNamed(Kind kind, const Json& theirs, Known& known);
  void PlanVariables(const std::string& name_space);
  void PlanVariable(Item& item);

  // plan_acl.cc
  void PlanPolicies();
  void PlanPolicy(Item& item);
  void PlanRoles();
  void PlanRole(Item& item, const Json& theirs, Known& roles);

  // plan_jobs.cc
  void PlanJobs(const std::string& name_space);
  void PlanJob(Item& item);
  std::optional<Json> DryRun(Item& item, const Json& job);
  bool MayStart(Item& item, const Json& theirs, const Json& ours);
  std::string SourceOf(Item& item, const Json& job);

  const GetFromNomad& nomad_;
  const CallCluster& cluster_;
  const Choices& choices_;
  Plan plan_;
  absl::Status fatal_;
  bool nomad_has_acls_ = true;
  Known namespaces_;
  Known pools_;
  Known policies_;
  std::set<std::string> differing_policies_;
  int64_t children_ = 0;
};

}  // namespace jaco::cmd::nomad

#endif  // JACO_OPS_CLI_NOMAD_PLANNER_H_
