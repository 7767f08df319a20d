// The interface for running your own server in the simulator: what the server
// receives at startup and what it must implement.

#ifndef JACO_SIM_PROCESS_PROCESS_H_
#define JACO_SIM_PROCESS_PROCESS_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "jaco/env/environment.h"
#include "jaco/env/file_system.h"
#include "jaco/env/network.h"
#include "jaco/sim/observer.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// The startup parameters of a process. The context outlives the process.
struct ProcessContext {
  // The clock, event loop, network, disk, entropy and logger for this start.
  env::Environment env;
  // Servers are numbered from 1 to `servers`. The network uses this number as
  // the PeerId and needs no address.
  env::PeerId self = 0;
  env::PeerId servers = 0;
  // The absolute path of a directory that exists and is durable.
  std::string data_dir;
  // Options generated from the seed, such as the election timeout.
  // `options.custom` has a value for each of Plan::options.
  const SwarmOptions& options;
  // Call this where the real program would call exit(1) because it cannot
  // continue. The process is destroyed after the current event and then
  // restarted. The failure is a violation unless a disk fault caused it, so
  // pass file system errors on unchanged.
  std::function<void(const absl::Status&)> fail;
  // A blocking view of the files behind `env.disk`. Calls take no simulated
  // time, but are subject to disk errors and crashes. After a crash in a call,
  // all calls fail and nothing that the process sends is delivered.
  env::FileSystem* files = nullptr;
  // Servers 1 to `initial_members` bootstrap the cluster. The others wait to be
  // added. Equal to `servers` unless Plan::membership is set.
  env::PeerId initial_members = 0;
};

// A server from its start until it crashes. It may be destroyed between any two
// events, so anything that it needs after a restart must be on disk.
class Process {
 public:
  virtual ~Process() = default;

  // Returns the server's protocol state for traces and reports. Called after
  // each event, so keep it cheap. Fill in the fields that your protocol has.
  // Faults aimed at the leader hit the server with the role "leader" and the
  // highest term.
  virtual Standing standing() const { return {}; }
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_PROCESS_H_
