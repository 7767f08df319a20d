// Creates the server of a jacod, with or without input recording, and
// initializes the cluster for `--dev`.

#ifndef JACO_CMD_DAEMON_DAEMON_APP_H_
#define JACO_CMD_DAEMON_DAEMON_APP_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/app/config/config.h"
#include "jaco/app/server_app.h"
#include "jaco/cmd/daemon/daemon.h"
#include "jaco/env/file_system.h"

namespace jaco::cmd {

// Creates the server, which records its inputs if record_dir is set. `files`
// must be the file system of the environment's disk. Returns the errors of
// record::Recorder::Open and of loading the recording key.
absl::StatusOr<std::unique_ptr<app::App>> OpenApp(
    const Config& config, DaemonMode mode, const app::Settings& settings,
    const env::Environment& environment, env::FileSystem& files,
    app::ProgramContext surroundings);

// Bootstraps a cluster, then prints `address` and a privileged token.
void InitialiseDev(app::App* app, const std::string& address,
                   const std::function<void(const absl::Status&)>& fail);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_DAEMON_APP_H_
