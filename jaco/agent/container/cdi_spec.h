// Parses Container Device Interface (CDI) specs, in which a vendor describes
// what a container needs in order to use a device.

#ifndef JACO_AGENT_CONTAINER_CDI_SPEC_H_
#define JACO_AGENT_CONTAINER_CDI_SPEC_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/container/host_devices.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

struct CdiNode {
  TaskDevice paths;  // Empty permissions mean none.
  // If `major` is set, these three apply when the host has no such file.
  bool is_block = false;
  std::optional<uint32_t> major, minor;
  std::optional<uint32_t> mode, uid, gid;
};

// A program of the host that runc runs at one stage of a container's start.
struct CdiHook {
  std::string stage;
  std::string path;
  std::vector<std::string> args, env;
  std::optional<uint32_t> timeout_seconds;
};

struct CdiEdits {
  std::vector<std::string> env;
  std::vector<CdiNode> nodes;
  std::vector<TaskMount> mounts;
  std::vector<CdiHook> hooks;
  std::vector<uint32_t> groups;
};

struct CdiDevice {
  CdiEdits edits;
  std::map<std::string, std::string> annotations;
};

struct CdiSpec {
  CdiEdits edits;  // These apply once if any of the devices is used.
  // By qualified name, such as "nvidia.com/gpu=0".
  std::map<std::string, CdiDevice> devices;
};

// Parses YAML, or JSON if `path` ends in ".json". Fails for an edit that jaco
// cannot apply. An error names the file and the line.
absl::StatusOr<CdiSpec> ParseCdiSpec(absl::string_view path,
                                     absl::string_view text);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_CDI_SPEC_H_
