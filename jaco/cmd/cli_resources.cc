#include "jaco/cmd/cli_resources.h"

#include "jaco/cmd/api_commands.h"
#include "jaco/cmd/bootstrap_commands.h"
#include "jaco/cmd/cluster_commands.h"
#include "jaco/cmd/doctor_commands.h"
#include "jaco/cmd/monitor_commands.h"
#include "jaco/cmd/raft_commands.h"
#include "jaco/cmd/server_commands.h"
#include "jaco/resources/backup/snapshot_commands.h"
#include "jaco/resources/command_resources.h"

namespace jaco::cmd {

// In the order of `jaco --help`.
void AddResources(CommandLine& line) {
  AddClusterCommands(line);
  AddServerCommands(line);
  AddResourceCommands(line);
  AddSnapshotCommands(line);
  AddRaftCommands(line);
  AddBootstrapCommands(line);
  AddMonitorCommands(line);
  AddDoctorCommands(line);
  AddApiCommands(line);
}

}  // namespace jaco::cmd
