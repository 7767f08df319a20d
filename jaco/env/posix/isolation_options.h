#ifndef JACO_ENV_POSIX_ISOLATION_OPTIONS_H_
#define JACO_ENV_POSIX_ISOLATION_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

namespace jaco::env {

// The settings of a host for all its isolated tasks.
struct IsolationOptions {
  // The rate of one core. With it a task gets no more than its MHz; with 0 it
  // may also use what others leave.
  uint32_t core_mhz = 0;
  // Files and directories that no task sees, even among the host's programs.
  std::vector<std::string> hidden;
  // The only place from which archives and layouts of images are read.
  std::string image_dir;
  uint64_t image_cache_bytes = uint64_t{10} << 30;
  // HOST[:PORT] of registries with plain HTTP, or with any certificate.
  std::vector<std::string> insecure_registries;
  std::string registry_auth_file;  // empty: no credentials are shown
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_ISOLATION_OPTIONS_H_
