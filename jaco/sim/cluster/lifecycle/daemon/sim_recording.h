// Records a simulated server as `jacod --record` does, and checks the replay.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SIM_RECORDING_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SIM_RECORDING_H_

#include <cstdint>
#include <memory>
#include <sstream>
#include <string>

#include "jaco/app/app.h"
#include "jaco/app/record/records.h"
#include "jaco/app/server_app.h"
#include "jaco/env/environment.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

class SimRecording {
 public:
  // Returns a server that records into this object, which must outlive it.
  // `files` is the file system of the environment's disk.
  std::unique_ptr<app::App> Start(const app::Settings& settings,
                                  const env::Environment& environment,
                                  SimFileSystem& files,
                                  const app::ProgramContext& context,
                                  uint64_t bytes_max);

  // Replays the inputs so far, and compares the result with `original`. Returns
  // the difference, or an empty string.
  std::string Check(app::App& original) const;

 private:
  std::ostringstream file_;
  record::Sink* writer_ = nullptr;  // Owned by the server.
  app::ProgramContext context_;
  uint64_t bytes_max_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SIM_RECORDING_H_
