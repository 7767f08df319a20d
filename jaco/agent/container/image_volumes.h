// Decides where a container keeps the data of each VOLUME of its image.

#ifndef JACO_AGENT_CONTAINER_IMAGE_VOLUMES_H_
#define JACO_AGENT_CONTAINER_IMAGE_VOLUMES_H_

#include <sys/types.h>

#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/task/task_protocol.h"

namespace jaco::agent {

class ImageVolumeMounts {
 public:
  // `launch_spec` and the task's `mounts` must outlive this object.
  ImageVolumeMounts(const LaunchSpec& launch_spec, const std::string& bundle,
                    std::vector<TaskMount>& mounts)
      : launch_spec_(launch_spec),
        isolation_(*launch_spec.spec.isolation),
        bundle_(bundle),
        rootfs_(bundle + "/rootfs"),
        mounts_(mounts) {}

  // Adds a mount for each of `volumes` that needs one. One of the job's
  // `inner_volumes` that has no mount counts as a VOLUME too. The task must be
  // a Docker container. Blocks.
  absl::Status Add(const std::vector<std::string>& volumes);

  // Creates the VOLUMEs that are left to an enclosing mount, once that is
  // mounted.
  void MakeInnerDirectories() const;

 private:
  bool IsInLastingMount(const std::string& target) const;
  bool KeepInOuterMount(const std::string& target);
  void DropInnerVolume(const std::string& target);

  const LaunchSpec& launch_spec_;
  const Isolation& isolation_;
  const std::string bundle_, rootfs_;
  std::vector<TaskMount>& mounts_;
  std::vector<std::tuple<std::string, uid_t, gid_t>> inner_volumes_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_IMAGE_VOLUMES_H_
