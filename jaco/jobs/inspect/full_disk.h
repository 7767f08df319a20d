// What the health report needs to know about disks.

#ifndef JACO_JOBS_INSPECT_FULL_DISK_H_
#define JACO_JOBS_INSPECT_FULL_DISK_H_

#include <cstdint>
#include <string>

namespace jaco::jobs {

// A volume, or a node's disk for allocations, that is at least 80 % full.
struct FullDisk {
  std::string host_id;
  std::string volume_id;    // Empty for a static volume and the node's disk.
  std::string volume_name;  // Empty for the node's disk.
  // The highest used share of bytes, inodes and the volume's capacity_max.
  uint32_t percent = 0;
  uint64_t free_bytes = 0;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_INSPECT_FULL_DISK_H_
