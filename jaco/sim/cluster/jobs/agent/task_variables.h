// The model of the runtime variables in docs/manual/reference/job-keys.md.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_TASK_VARIABLES_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_TASK_VARIABLES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::sim {

// Refers to the node, which must outlive it.
class TaskVariables {
 public:
  // The variables of a process, including those of its `env` block.
  TaskVariables(const jobs::Host& node, const jobs::Assignment& assignment,
                const jobs::Task& task);
  // The variables of a service. `task` is null for a service of the group.
  TaskVariables(const jobs::Host& node, const jobs::Allocation& allocation,
                const jobs::Job& job, const jobs::Group& group,
                const jobs::Task* task);

  void Set(const std::string& name, const std::string& value) {
    environment_[name] = value;
  }
  std::optional<std::string> Find(absl::string_view name) const;
  // Replaces each ${NAME} that has a value, and keeps the others.
  std::string Expand(absl::string_view text) const;
  const std::map<std::string, std::string>& environment() const {
    return environment_;
  }

 private:
  template <typename Allocation>
  void AddCommon(const Allocation& allocation, const jobs::Job& job,
                 const jobs::Group& group, const jobs::Task* task);
  void AddBlock(google::protobuf::RepeatedPtrField<jobs::Pair> block,
                bool is_meta);

  const jobs::Host& node_;
  std::map<std::string, std::string> environment_;
};

// Returns "address:port", with brackets around an IPv6 address.
std::string PredictEndpoint(const std::string& address, uint32_t port);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_TASK_VARIABLES_H_
