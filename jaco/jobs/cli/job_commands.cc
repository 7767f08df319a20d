#include "jaco/jobs/cli/job_commands.h"

#include "jaco/jobs/cli/alloc_commands.h"
#include "jaco/jobs/cli/catalog_commands.h"
#include "jaco/jobs/cli/child_commands.h"
#include "jaco/jobs/cli/deployment_commands.h"
#include "jaco/jobs/cli/drain_commands.h"
#include "jaco/jobs/cli/exec_commands.h"
#include "jaco/jobs/cli/host_commands.h"
#include "jaco/jobs/cli/ingress_commands.h"
#include "jaco/jobs/cli/inspect_commands.h"
#include "jaco/jobs/cli/log_commands.h"
#include "jaco/jobs/cli/namespace_commands.h"
#include "jaco/jobs/cli/restart_command.h"
#include "jaco/jobs/cli/run_commands.h"
#include "jaco/jobs/cli/scheduler_commands.h"
#include "jaco/jobs/cli/status_commands.h"
#include "jaco/jobs/cli/transfer/import.h"
#include "jaco/jobs/cli/version_commands.h"
#include "jaco/jobs/cli/volume_commands.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

int CollectGarbage(cmd::CliSession& session) {
  JobClient client(&session);
  if (!client.Put("/v1/system/gc", "")) return 1;
  return client.Say(
      "The servers are garbage-collecting finished jobs and allocations, and "
      "nodes that are down.\n");
}

}  // namespace

void AddJobCommands(cmd::CommandLine& line) {
  line.Group("job", "Run services and batch jobs");
  line.Group("alloc",
             "Manage allocations, the instances of a job that run on nodes");
  line.Group("node", "Manage servers, and the nodes that run tasks");
  line.Group("system", "Run maintenance such as garbage collection of jobs");
  AddRunCommands(line);
  AddStatusCommands(line);
  AddLogCommands(line);
  AddRestartCommand(line);
  AddVersionCommands(line);
  AddDeploymentCommands(line);
  AddChildCommands(line);
  AddCatalogCommands(line);
  AddSchedulerCommands(line);
  AddAllocCommands(line);
  AddInspectCommands(line);
  AddHostCommands(line);
  AddDrainCommands(line);
  AddNamespaceCommands(line);
  AddVolumeCommands(line);
  AddTransferCommands(line);
  AddIngressCommands(line);
  line.Add("system gc",
           "Garbage-collect finished jobs and allocations, their logs, and "
           "nodes that are down",
           "system gc", CollectGarbage);
  AddExecCommands(line);
}

}  // namespace jaco::jobs::cli
