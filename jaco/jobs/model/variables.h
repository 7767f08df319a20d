// Builds a task's variables and substitutes them into strings.

#ifndef JACO_JOBS_MODEL_VARIABLES_H_
#define JACO_JOBS_MODEL_VARIABLES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {

// Returns the port on which a task listens.
inline uint32_t InnerPortOf(const Port& port) {
  return port.to() != 0 ? port.to() : port.number();
}
// Returns a task's CPU share on a node in MHz, including that of its cores.
uint32_t CpuLimitOf(const Task& task, const HostFacts& facts);

class Variables {
 public:
  using Values = std::map<std::string, std::string>;

  using MetaOverrides = google::protobuf::RepeatedPtrField<MetaOverride>;

  // Describes one allocation on its node. `host_id`, `facts` and `overrides`
  // must outlive the `Variables`.
  struct Place {
    absl::string_view host_id;
    const HostFacts& facts;
    absl::string_view allocation_id;
    uint32_t slot = 0;
    const google::protobuf::RepeatedPtrField<Port>& ports;
    absl::string_view address = {};  // Of the network namespace, if any.
    const MetaOverrides* overrides = nullptr;  // Of the meta in `facts`.
  };

  // Starts with `given`, then adds the NOMAD_* variables and those from meta.
  // Pass a null `task` for the variables of a group.
  Variables(const Place& place, const Job& job, const Group& group,
            const Task* task, Values given = {});

  // Adds variables. The pairs cannot refer to each other, because they are
  // unordered.
  void Add(const Pairs& pairs);
  void Add(Values values);
  // Adds a variable that can be substituted but is not part of the environment.
  void AddHidden(const std::string& name, std::string value) {
    hidden_[name] = std::move(value);
  }

  // Returns the value of `name`, which is a variable, env["NAME"], node.*,
  // attr.* or meta.*.
  std::optional<absl::string_view> Find(absl::string_view name) const;
  // Replaces each ${NAME} in `text`. Unknown names are left for a shell to
  // expand. In a job generated from a compose file, all environment variables
  // other than NOMAD_* are also left to the shell.
  std::string Replace(absl::string_view text);
  // Returns the environment as NAME=VALUE strings.
  std::vector<std::string> All() const;

 private:
  void AddNames(const Place& place, const Job& job, const Group& group,
                const Task* task);
  void AddPorts(const Place& place, const Group& group, const Task* task);
  void AddPort(absl::string_view label, const Port& port);
  void AddEndpoint(absl::string_view prefix, absl::string_view label,
                   const std::string& ip, uint32_t port);
  void AddMeta(const Pairs& meta);

  const HostFacts& facts_;
  const MetaOverrides* const overrides_;
  const absl::string_view host_id_;
  Values values_;
  const bool is_compose_;
  std::string region_;  // Empty unless the job knows its real region.
  Values hidden_;
  size_t replaced_bytes_ = 0;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_VARIABLES_H_
