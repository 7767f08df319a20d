#include "jaco/app/server_routes.h"

#include "jaco/auth/acl/acl_routes.h"
#include "jaco/auth/token/token_routes.h"
#include "jaco/auth/user/user_routes.h"
#include "jaco/cluster/formation/formation_routes.h"
#include "jaco/cluster/http/autopilot_routes.h"
#include "jaco/cluster/http/cluster_routes.h"
#include "jaco/cluster/http/node_routes.h"
#include "jaco/cluster/http/raft_routes.h"
#include "jaco/compose/http/compose_routes.h"
#include "jaco/jobs/http/exec_routes.h"
#include "jaco/jobs/http/job_routes.h"
#include "jaco/kv/etcd/kv_routes.h"
#include "jaco/ops/audit/audit_routes.h"
#include "jaco/ops/backup/backup_routes.h"
#include "jaco/ops/events/event_routes.h"
#include "jaco/ops/monitor/agent_routes.h"
#include "jaco/ops/monitor/browser_ca_routes.h"
#include "jaco/ops/monitor/metrics_routes.h"
#include "jaco/ops/overview/overview_routes.h"
#include "jaco/ops/redis/bootstrap_routes.h"
#include "jaco/ops/redis/node_list_routes.h"
#include "jaco/ops/ui/page_routes.h"
#include "jaco/regions/authority/authority_routes.h"
#include "jaco/regions/federation_routes.h"
#include "jaco/regions/region_sessions.h"
#include "jaco/variables/variable_routes.h"

namespace jaco::net {

const RouteTable& ServerRoutes() {
  static const auto& table = *new RouteTable({
      ClusterRoutes(),
      SnapshotRoutes(),
      FormationRoutes(),
      AgentRoutes(),
      RaftRoutes(),
      BootstrapRoutes(),
      MetricsRoutes(),
      jobs::http::AgentCallRoutes(),
      NodeListRoutes(),
      NodeRoutes(),
      TokenRoutes(),
      UserRoutes(),
      AuditRoutes(),
      AutopilotRoutes(),
      BackupRoutes(),
      KvRoutes(),
      jobs::http::JobRoutes(),
      AclRoutes(),
      VariableRoutes(),
      EventRoutes(),
      OverviewRoutes(),
      PageRoutes(),
      compose::ComposeRoutes(),
      jobs::http::ExecRoutes(),
      BrowserCaRoutes(),
      regions::FederationRoutes(),
      regions::AuthorityRoutes(),
      regions::RegionSessionRoutes(),
  });
  return table;
}

}  // namespace jaco::net
