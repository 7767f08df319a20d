#ifndef JACO_ENV_POSIX_RUNC_CONFIG_H_
#define JACO_ENV_POSIX_RUNC_CONFIG_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/env/posix/image_text.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// All that differs between the containers of tasks.
struct Container {
  struct Bind {
    std::string source;
    std::string target;
    bool is_writable = false;
  };

  std::vector<std::string> command;
  std::vector<std::string> env;
  std::string work_dir;
  Account account;
  std::vector<Bind> binds;
  std::vector<std::string> hidden;
  Isolation isolation;
  uint32_t core_mhz = 0;  // see IsolationOptions
  std::string cgroup;     // its name
  pid_t keeper = 0;       // the first process of its name space of pids
};

// The config.json of the OCI runtime specification, for a bundle with a rootfs/
// and for the cgroups of this host.
std::string RuncConfigOf(const Container& container);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_RUNC_CONFIG_H_
