#ifndef JACO_APP_CONFIG_RAFT_SETTINGS_H_
#define JACO_APP_CONFIG_RAFT_SETTINGS_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/raft/raft.h"

namespace jaco::cmd {

// kInvalidArgument when they do not fit together.
absl::Status CheckRaft(const raft::Options& options);

// In one line, for the log.
std::string DescribeRaft(const raft::Options& options);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_RAFT_SETTINGS_H_
