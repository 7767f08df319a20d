#include "jaco/app/server_services.h"

#include <functional>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/app/etcd_member_service.h"
#include "jaco/app/server_gate.h"
#include "jaco/auth/acl/acl_service.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/auth/session/access_audit.h"
#include "jaco/auth/session/session_service.h"
#include "jaco/auth/token/token_service.h"
#include "jaco/auth/user/user_service.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/cluster_endpoint.h"
#include "jaco/cluster/cluster_service.h"
#include "jaco/cluster/formation/bootstrap_service.h"
#include "jaco/cluster/formation/peer_rediscovery.h"
#include "jaco/cluster/membership/announcer.h"
#include "jaco/cluster/membership/autopilot.h"
#include "jaco/cluster/membership/join_service.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/cluster/membership/own_zone.h"
#include "jaco/cluster/membership/peer_monitor.h"
#include "jaco/cluster/membership/removal_guard.h"
#include "jaco/cluster/operator_service.h"
#include "jaco/jobs/service/exec_service.h"
#include "jaco/jobs/service/images/image_service.h"
#include "jaco/jobs/service/job_service.h"
#include "jaco/jobs/service/lookups/workload_token.h"
#include "jaco/jobs/service/parse_queue.h"
#include "jaco/jobs/service/uploads/upload_service.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/audit/audit_service.h"
#include "jaco/ops/backup/backup_service.h"
#include "jaco/ops/backup/import_service.h"
#include "jaco/ops/events/event_service.h"
#include "jaco/ops/integrity/integrity_monitor.h"
#include "jaco/ops/monitor/daemon_status.h"
#include "jaco/ops/overview/overview_service.h"
#include "jaco/ops/redis/bootstrap_actions.h"
#include "jaco/regions/authority/authority_service.h"
#include "jaco/regions/federation_service.h"
#include "jaco/regions/multiregion/multiregion_service.h"
#include "jaco/regions/region_calls.h"
#include "jaco/regions/region_monitor.h"
#include "jaco/regions/region_sessions.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/server/node/founding.h"
#include "jaco/server/node/node.h"
#include "jaco/variables/variable_service.h"

namespace jaco::server {

namespace {

// See Autopilot::KeyProbe. The probe asks for a key store snapshot, because a
// server that can start one must have the keys.
std::string KeyStoreProbe(raft::LogIndex upto) {
  KeysCall fetch;
  fetch.mutable_fetch()->set_least(upto.value());
  LeaderCall call;
  call.set_keys(fetch.SerializeAsString());
  return call.SerializeAsString();
}

// See TokenService::AgentLookup.
std::optional<Caller> AgentWithSecret(const fsm::ClusterState& state,
                                      const std::string& hash) {
  const jobs::Host* const host =
      state.Get<jobs::JobState>().tables().FindHostBySecret(hash);
  if (host == nullptr) return std::nullopt;
  return Caller{.identity = absl::StrCat("host:", host->id()),
                .agent = Caller::Agent::kHost};
}

// See VariableService::NamespaceLookup.
bool HasNamespace(const fsm::ClusterState& state, absl::string_view name) {
  return state.Get<jobs::JobState>().tables().HasNamespace(name);
}

}  // namespace

// The order determines the order of watchers and timers, so changing it changes
// the simulator's traces.
void AddServerServices(Node* node, ReplicatedKv* keys,
                       const IntegrityOptions& integrity,
                       const AccessOptions& access, Services* services) {
  services->Add<AccessSettings>(access);
  services->Add<DaemonStatus>();
  services->Add<AuditService>(node);
  auto& tokens = services->Add<TokenService>(
      node, AgentWithSecret,
      TokenService::WorkloadLookup{jobs::VerifyWorkloadToken,
                                   jobs::FindWorkloadCaller});
  services->Add<RoleService>(node);
  auto& alarms = services->Add<AlarmService>(node);
  services->Add<jobs::JobService>(node, keys, access);
  services->Add<jobs::ImageService>(node, &services->Get<jobs::Jobs>(), access);
  services->Add<jobs::ParseQueue>(node->env().disk);
  services->Add<AclService>(node);
  services->Add<SessionService>(node);
  services->Add<AccessAudit>(node);
  services->Add<VariableService>(node, HasNamespace);
  services->Add<EventService>(node);
  services->Add<jobs::UploadService>(node, keys, &keys->space());

  auto& certificates = services->Add<Certificates>(node);
  auto& cluster = services->Add<ClusterService>(node, &certificates);
  auto& zone = services->Add<OwnZone>(node);
  auto& joins = services->Add<JoinService>(node, &certificates, &zone);
  auto& leaves = services->Add<LeaveService>(node);
  auto& autopilot = services->Add<Autopilot>(
      node, KeyStoreProbe, RemovalGuard(node, [keys] {
        return keys->CanRebuildFromLog() || keys->HasRows();
      }));
  auto& bootstrap =
      services->Add<BootstrapService>(node, &cluster, &joins, &certificates);
  services->Add<Announcer>(node, &certificates, &zone);
  services->Add<PeerRediscovery>(node);
  auto& peers = services->Add<PeerMonitor>(node, &autopilot);
  auto& operators = services->Add<OperatorService>(node, &leaves, &autopilot,
                                                   &peers, &certificates);
  services->Add<EtcdMemberService>(node, &autopilot, &leaves, &operators);

  auto& backups = services->Add<BackupService>(node, &certificates, &cluster,
                                               &bootstrap, keys);
  services->Add<ImportService>(node, keys);
  auto& users = services->Add<UserService>(
      node, std::bind_front(&JoinService::IssueToken, &joins));
  auto& actions = services->Add<BootstrapActions>(
      node,
      BootstrapDoors{&cluster, &joins, &backups, &bootstrap, &users, &zone});
  auto& endpoint = services->Add<ClusterEndpoint>(ClusterEndpoint::Dependencies{
      node, &cluster, &bootstrap, &joins, &certificates, &peers,
      std::bind_front(&BootstrapActions::UnderWay, &actions)});
  auto& monitor =
      services->Add<IntegrityMonitor>(node, keys, &alarms, integrity);
  backups.SetIntegrityCheck([&monitor] { return monitor.CheckFitForBackup(); });
  auto& region_calls = services->Add<regions::RegionCalls>(node);
  services->Add<regions::FederationService>(node, &region_calls);
  services->Add<regions::RegionMonitor>(node, &region_calls, &operators);
  services->Add<regions::AuthorityService>(
      node, &region_calls, &services->Get<regions::RegionMonitor>(), &tokens);
  services->Add<regions::RegionSessions>(node, &region_calls,
                                         &services->Get<SessionService>());
  services->Add<OverviewService>(OverviewSources{
      node, &endpoint, &operators, &services->Get<regions::RegionMonitor>(),
      keys, &certificates, &autopilot, &monitor, &services->Get<jobs::Jobs>(),
      &services->Get<DaemonStatus>(), &zone});
  services->Add<ServerGate>(node, &tokens, &bootstrap, &actions, &region_calls);
  services->Add<jobs::ExecService>(node, &services->Get<jobs::Jobs>(),
                                   &services->Get<AccessAudit>());
  services->Add<regions::MultiregionService>(
      node, &region_calls, &services->Get<jobs::Jobs>(), &tokens, access);
}

}  // namespace jaco::server
