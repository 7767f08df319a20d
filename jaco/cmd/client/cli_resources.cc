#include "jaco/cmd/client/cli_resources.h"

#include "jaco/auth/cli/acl_commands.h"
#include "jaco/auth/cli/token_commands.h"
#include "jaco/auth/cli/user_commands.h"
#include "jaco/cluster/cli/autopilot_commands.h"
#include "jaco/cluster/cli/cluster_commands.h"
#include "jaco/cluster/cli/node_commands.h"
#include "jaco/cluster/cli/server_commands.h"
#include "jaco/cmd/client/api_commands.h"
#include "jaco/cmd/repair/doctor_commands.h"
#include "jaco/cmd/repair/raft_commands.h"
#include "jaco/cmd/repair/restore_commands.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/jobs/cli/job_commands.h"
#include "jaco/kv/cli/alarm_commands.h"
#include "jaco/kv/cli/kv_commands.h"
#include "jaco/kv/cli/role_commands.h"
#include "jaco/ops/cli/audit_commands.h"
#include "jaco/ops/cli/backup_commands.h"
#include "jaco/ops/cli/bootstrap_commands.h"
#include "jaco/ops/cli/copy_commands.h"
#include "jaco/ops/cli/monitor_commands.h"
#include "jaco/ops/cli/nomad/import_command.h"
#include "jaco/ops/cli/snapshot_commands.h"
#include "jaco/ops/cli/ui_commands.h"
#include "jaco/regions/cli/region_commands.h"
#include "jaco/variables/cli/variable_commands.h"

namespace jaco::cmd {

// The commands are added in the order in which `jaco --help` lists them.
void AddResources(CommandLine& line) {
  AddClusterCommands(line);
  AddServerCommands(line);
  AddNodeCommands(line);
  regions::cli::AddRegionCommands(line);
  jobs::cli::AddJobCommands(line);
  nomad::AddImportCommand(line);
  compose::cli::AddComposeCommands(line);
  compose::cli::AddComposeExecCommand(line);
  AddTokenCommands(line);
  AddAclCommands(line);
  AddUserCommands(line);
  AddRoleCommands(line);
  AddKvCommands(line);
  AddCopyCommands(line);
  AddVariableCommands(line);
  AddAlarmCommands(line);
  AddBackupCommands(line);
  AddRestoreCommands(line);
  AddAutopilotCommands(line);
  AddAuditCommands(line);
  AddSnapshotCommands(line);
  AddRaftCommands(line);
  AddBootstrapCommands(line);
  AddMonitorCommands(line);
  AddUiCommands(line);
  AddDoctorCommands(line);
  AddApiCommands(line);
}

}  // namespace jaco::cmd
