#include "jaco/resources/job/job_commands.h"

#include "jaco/resources/job/alloc_commands.h"
#include "jaco/resources/job/catalog_commands.h"
#include "jaco/resources/job/child_commands.h"
#include "jaco/resources/job/command_client.h"
#include "jaco/resources/job/compose_commands.h"
#include "jaco/resources/job/deployment_commands.h"
#include "jaco/resources/job/drain_commands.h"
#include "jaco/resources/job/host_commands.h"
#include "jaco/resources/job/log_commands.h"
#include "jaco/resources/job/run_commands.h"
#include "jaco/resources/job/scheduler_commands.h"
#include "jaco/resources/job/status_commands.h"
#include "jaco/resources/job/version_commands.h"

namespace jaco::cmd {
namespace {

int CollectGarbage(CliSession& session) {
  JobClient client(&session);
  if (!client.Put("/v1/system/gc", "")) return 1;
  return client.Say(
      "The servers now forget ended jobs and allocations, and nodes that are "
      "down.\n");
}

}  // namespace

void AddJobCommands(CommandLine& line) {
  line.Group("job", "Run services and batch jobs");
  line.Group("alloc", "Manage allocations: the copies of a job on its nodes");
  line.Group("node", "Manage the cluster's nodes");
  line.Group("system", "Tidy up after jobs");
  AddRunCommands(line);
  AddStatusCommands(line);
  AddLogCommands(line);
  AddVersionCommands(line);
  AddDeploymentCommands(line);
  AddChildCommands(line);
  AddCatalogCommands(line);
  AddSchedulerCommands(line);
  AddAllocCommands(line);
  AddHostCommands(line);
  AddDrainCommands(line);
  line.Add("system gc",
           "Forget ended jobs and allocations, with their logs, and nodes that "
           "are down",
           "system gc", CollectGarbage);
  AddComposeCommands(line);
}

}  // namespace jaco::cmd
