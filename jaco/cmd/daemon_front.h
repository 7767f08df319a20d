// The server of a jacod: plain or recorded, and the cluster of `--dev`.

#ifndef JACO_CMD_DAEMON_FRONT_H_
#define JACO_CMD_DAEMON_FRONT_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/cmd/config.h"
#include "jaco/cmd/daemon.h"
#include "jaco/env/file_system.h"
#include "jaco/front/server_front.h"

namespace jaco::cmd {

// `files` are those of the environment's disk. The errors are those of
// record::Recorder::Open and of the key of recordings.
absl::StatusOr<std::unique_ptr<front::Front>> OpenFront(
    const Config& config, DaemonMode mode, const front::Settings& settings,
    const env::Environment& environment, env::FileSystem& files,
    front::Surroundings surroundings);

// Founds a cluster, and prints `address` and a token that may do everything.
void InitialiseDev(front::Front* front, const std::string& address,
                   const std::function<void(const absl::Status&)>& fail);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_FRONT_H_
