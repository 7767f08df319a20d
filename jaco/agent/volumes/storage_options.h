#ifndef JACO_AGENT_VOLUMES_STORAGE_OPTIONS_H_
#define JACO_AGENT_VOLUMES_STORAGE_OPTIONS_H_

#include <cstdint>
#include <string>

#include "jaco/base/time.h"

namespace jaco::agent {

// The directory for temporary files, below StorageOptions::root.
inline constexpr char kScratchDirectory[] = "/scratch";

// The limits for one artifact. The download and the unpacked files both count.
struct ArtifactLimits {
  uint64_t bytes_max = uint64_t{100} << 30;
  uint64_t files_max = 200'000;
  Duration timeout = Seconds(1800);
};

struct StorageOptions {
  std::string root;  // The same directory as PosixProcessesOptions::root.
  // The directory that holds the volumes. Its parent must exist.
  std::string volume_dir;
  ArtifactLimits artifacts;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_STORAGE_OPTIONS_H_
