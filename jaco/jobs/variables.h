// The variables of a task, and their place in its texts.

#ifndef JACO_JOBS_VARIABLES_H_
#define JACO_JOBS_VARIABLES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/facts.h"

namespace jaco::jobs {

class Variables {
 public:
  using Values = std::map<std::string, std::string>;

  // One allocation on its host. The first two outlive the variables.
  struct Place {
    absl::string_view host_id;
    const HostFacts& facts;
    absl::string_view allocation_id;
    uint32_t slot = 0;
    const google::protobuf::RepeatedPtrField<Port>& ports;
  };

  // The values are those `given`, then Nomad's, then those of meta. `task` is
  // null for a group.
  Variables(const Place& place, const Job& job, const Group& group,
            const Task* task, Values given = {});

  // The pairs do not see each other, since they have no order.
  void Add(const Pairs& pairs);
  void Add(Values values);
  // This one has a value in texts, and is not in the environment.
  void AddHidden(const std::string& name, std::string value) {
    hidden_[name] = std::move(value);
  }

  // A name is that of a variable, env["NAME"], node.*, attr.* or meta.*.
  std::optional<absl::string_view> Find(absl::string_view name) const;
  // Replaces each ${NAME}. One without a value stays as it is, for a shell. So
  // does any of the environment but Nomad's in a job made of a compose file.
  std::string Replace(absl::string_view text);
  // The environment, as NAME=VALUE.
  std::vector<std::string> All() const;

 private:
  void AddNames(const Place& place, const Job& job, const Group& group,
                const Task* task);
  void AddPorts(const Place& place);
  void AddMeta(const Pairs& meta);

  const HostFacts& facts_;
  const absl::string_view host_id_;
  Values values_;
  const bool is_compose_;
  Values hidden_;
  size_t replaced_bytes_ = 0;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_VARIABLES_H_
