#ifndef JACO_AGENT_CONTAINER_CDI_REGISTRY_H_
#define JACO_AGENT_CONTAINER_CDI_REGISTRY_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/container/cdi_spec.h"
#include "jaco/agent/container/host_devices.h"

namespace jaco::agent {

// Returns true for a name such as "nvidia.com/gpu=0", and false for a path.
bool IsCdiName(absl::string_view device);

// Returns the node's type, numbers and mode, or kNotFound.
absl::StatusOr<HostDevice> FindCdiNode(const CdiNode& node);

// The devices in a host's CDI specs.
class CdiRegistry {
 public:
  // Reads the specs, and blocks. A later definition of a device replaces an
  // earlier one.
  explicit CdiRegistry(const std::vector<std::string>& directories = {
                           "/etc/cdi", "/var/run/cdi"});

  // Returns why files were skipped.
  const std::vector<std::string>& errors() const { return errors_; }

  // Returns one name for each present device that a task can have to itself.
  // Names with the same device nodes are aliases. A name that covers another
  // device, such as "all", is left out.
  std::vector<std::string> Instances() const;
  // `name` must be one of `Instances`.
  const CdiDevice& Device(const std::string& name) const {
    return specs_.at(name)->devices.at(name);
  }

  // Returns the edits for a container with these devices, or kNotFound.
  absl::StatusOr<CdiEdits> EditsFor(
      const std::vector<std::string>& names) const;

 private:
  void Read(const std::string& path);

  std::map<std::string, std::shared_ptr<const CdiSpec>> specs_;  // By device.
  std::vector<std::string> errors_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_CDI_REGISTRY_H_
