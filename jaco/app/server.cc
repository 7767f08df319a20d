#include "jaco/app/server.h"

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/app/service_resources.h"
#include "jaco/app/state_resources.h"
#include "jaco/auth/token/token_service.h"
#include "jaco/auth/user/user_service.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/cluster_service.h"
#include "jaco/cluster/formation/bootstrap_service.h"
#include "jaco/cluster/formation/peer_rediscovery.h"
#include "jaco/cluster/membership/announcer.h"
#include "jaco/cluster/membership/autopilot.h"
#include "jaco/cluster/membership/etcd_urls.h"
#include "jaco/cluster/membership/join_service.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/cluster/membership/peer_monitor.h"
#include "jaco/cluster/operator_service.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/audit/audit_service.h"
#include "jaco/ops/backup/backup_service.h"
#include "jaco/ops/integrity/integrity_monitor.h"
#include "jaco/ops/overview/overview_service.h"
#include "jaco/ops/redis/bootstrap_actions.h"
#include "jaco/server/basic_scheme.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/server/node/founding.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {
namespace {

// See Autopilot::KeyProbe. A server that can start a snapshot has the keys.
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
      state.Get<fsm::JobState>().tables().FindHostBySecret(hash);
  if (host == nullptr) return std::nullopt;
  return Caller{.identity = absl::StrCat("host:", host->id()),
                .agent = Caller::Agent::kHost};
}

}  // namespace

struct Server::Impl {
  Impl(const ServerOptions& options, const env::Environment& environment)
      : node(options, fsm::StateResources(), environment),
        keys(&node, options.keys),
        services(&node, ServiceResources()),
        certificates(&node),
        cluster(&node, &certificates),
        joins(&node, &certificates),
        leaves(&node),
        autopilot(&node, KeyStoreProbe),
        lookout(&node, &autopilot),
        operators(&node, &leaves, &autopilot, &lookout, &certificates),
        bootstrap(&node, &cluster, &joins, &certificates),
        backups(&node, &certificates, &bootstrap, &keys),
        users(&node, std::bind_front(&JoinService::IssueToken, &joins)),
        actions(&node, {&cluster, &joins, &backups, &bootstrap, &users}),
        announcer(&node, &certificates),
        reunion(&node) {
    services.Get<TokenService>().SetAgentLookup(AgentWithSecret);
    if (Service* jobs = services.Find(Jobs::kName)) {
      static_cast<Jobs*>(jobs)->UseKeys(&keys);
    }
  }

  Node node;
  ReplicatedKv keys;
  Services services;
  Certificates certificates;
  ClusterService cluster;
  JoinService joins;
  LeaveService leaves;
  Autopilot autopilot;
  PeerMonitor lookout;
  OperatorService operators;
  BootstrapService bootstrap;
  BackupService backups;
  UserService users;
  BootstrapActions actions;
  Announcer announcer;
  PeerRediscovery reunion;
};

Server::Server(ServerOptions options, env::Environment environment)
    : impl_(std::make_unique<Impl>(options, environment)) {
  impl_->services.Add(std::make_unique<IntegrityMonitor>(
      &impl_->node, &impl_->keys, options.integrity));
  impl_->services.Add(std::make_unique<OverviewService>(
      OverviewSources{&impl_->node, this, &impl_->keys, &impl_->certificates,
                      &impl_->autopilot, &Get<IntegrityMonitor>()}));
}

Server::~Server() = default;

void Server::Start(absl::AnyInvocable<void(absl::Status)> started,
                   absl::AnyInvocable<void(absl::Status)> failed) {
  impl_->certificates.Load(
      [impl = impl_.get(), started = std::move(started),
       failed = std::move(failed)](absl::Status loaded) mutable {
        if (!loaded.ok())
          return impl->node.RefuseToStart(loaded, std::move(started));
        impl->node.Start(
            [impl, started = std::move(started)](absl::Status status) mutable {
              if (status.ok()) {
                impl->certificates.Start();
                impl->joins.Start();
                impl->bootstrap.Start();
                impl->announcer.Start();
                impl->reunion.Start();
                impl->lookout.Start();
                impl->services.Get<IntegrityMonitor>().Start();
              }
              started(std::move(status));
            },
            std::move(failed));
      });
}

void Server::Found(raft::NodeId self, Founding founding,
                   absl::AnyInvocable<void(absl::Status)> done) {
  impl_->node.Found(self, std::move(founding), std::move(done));
}

void Server::Join(raft::NodeId self,
                  absl::AnyInvocable<void(absl::Status)> done) {
  impl_->node.Join(self, impl_->node.options().node_name, {}, std::move(done));
}

void Server::ChangeConfiguration(raft::Configuration target,
                                 absl::AnyInvocable<void(absl::Status)> done) {
  impl_->node.ChangeConfiguration(std::move(target), std::move(done));
}

bool Server::HasCaughtUp() const {
  return raft() != nullptr && impl_->node.HasCaughtUp() &&
         raft()->ConfigurationAt(raft()->applied()).Contains(raft()->id());
}

size_t Server::open_requests() const { return impl_->node.open_requests(); }

void Server::SendSnapshot(raft::NodeId follower) {
  impl_->node.SendSnapshot(follower);
}

absl::Status Server::TransferLeadership(raft::NodeId target) {
  return impl_->node.TransferLeadership(target);
}

// The successor need not count as healthy: under load all lack many entries,
// and the hand-over waits for them.
bool Server::HandOver() {
  if (raft() == nullptr || raft()->progress() == nullptr) return false;
  const raft::Progress* best = nullptr;
  for (const raft::Progress& peer : *raft()->progress()) {
    if (peer.silent || !raft()->configuration().IsVoter(peer.id)) continue;
    if (best == nullptr || std::pair(peer.match, peer.last_contact) >
                               std::pair(best->match, best->last_contact)) {
      best = &peer;
    }
  }
  return best != nullptr && TransferLeadership(best->id).ok();
}

void Server::AddNonvoter(raft::NodeId id, std::string address,
                         absl::AnyInvocable<void(absl::Status)> done) {
  impl_->autopilot.AddNonvoter(id, std::move(address), std::move(done));
}

void Server::Authenticate(absl::string_view token, bool stale,
                          Reply<Caller> reply) {
  if (IsBasic(token)) {
    return impl_->users.Authenticate(token.substr(kBasicScheme.size()), stale,
                                     std::move(reply));
  }
  impl_->services.Get<TokenService>().Authenticate(token, stale,
                                                   std::move(reply));
}

bool Server::Recognizes(absl::string_view token) {
  return IsBasic(token)
             ? impl_->users.Recognizes(token.substr(kBasicScheme.size()))
             : impl_->services.Get<TokenService>().Recognizes(token);
}

void Server::AddNode(raft::NodeId id, std::string name, std::string address,
                     absl::AnyInvocable<void(absl::Status)> done) {
  impl_->leaves.Add(id, std::move(name), std::move(address), std::move(done));
}

void Server::Leave(Reply<RemoveNodeResponse> reply) {
  impl_->leaves.Leave(std::move(reply));
}

void Server::RemoveNode(const Caller& caller, RemoveNodeRequest request,
                        Reply<RemoveNodeResponse> reply) {
  impl_->leaves.Remove(caller, std::move(request), std::move(reply));
}

void Server::WatchCredentials(
    absl::AnyInvocable<void(const Credentials&)> changed) {
  impl_->certificates.Watch(std::move(changed));
}

void Server::ReloadCredentials(absl::AnyInvocable<void(absl::Status)> done) {
  impl_->certificates.Load(std::move(done));
}

absl::StatusOr<Caller> Server::Reauthenticate(const Caller& caller) {
  return impl_->services.Get<TokenService>().Reauthorize(caller);
}

bool Server::IsOpenForBootstrap() { return impl_->actions.IsOpen(); }

OperatorApi& Server::operators() { return impl_->operators; }

BootstrapApi& Server::bootstrap() { return impl_->actions; }

UserApi& Server::users() { return impl_->users; }

Service* Server::FindService(absl::string_view name) {
  return impl_->services.Find(name);
}

AuditApi& Server::audit() { return impl_->services.Get<AuditService>(); }

void Server::Init(const Caller& /*caller*/, InitRequest request,
                  Reply<InitResponse> reply) {
  if (absl::Status status = impl_->bootstrap.CheckMayInit(); !status.ok()) {
    return impl_->node.Refuse(std::move(status), std::move(reply));
  }
  impl_->cluster.Init(std::move(request), std::nullopt, std::move(reply));
}

StatusResponse Server::Status() {
  StatusResponse response = impl_->cluster.Status();
  response.bootstrap = impl_->bootstrap.progress();
  response.joining = impl_->joins.progress();
  response.authority_end = impl_->certificates.AuthorityEnd();
  if (response.authority_end.empty()) {
    response.certificate = impl_->certificates.CertificateProblem();
  }
  response.leaderless = impl_->lookout.Leaderless();
  response.conflicts = impl_->lookout.Conflicts();
  for (NodeStatus& node : response.nodes) {
    const auto down = impl_->lookout.DownFor(raft::NodeId(node.id));
    if (down) node.down_for = absl::Nanoseconds(down->nanoseconds());
  }
  if (response.lifecycle != Lifecycle::kMember &&
      response.lifecycle != Lifecycle::kFailed) {
    response.lifecycle = impl_->actions.UnderWay().value_or(response.lifecycle);
  }
  return response;
}

void Server::IssueToken(const Caller& caller, IssueTokenRequest request,
                        Reply<IssueTokenResponse> reply) {
  impl_->services.Get<TokenService>().Issue(caller, std::move(request),
                                            std::move(reply));
}

void Server::RevokeToken(const Caller& caller, RevokeTokenRequest request,
                         Reply<RevokeTokenResponse> reply) {
  impl_->services.Get<TokenService>().Revoke(caller, std::move(request),
                                             std::move(reply));
}

void Server::ListTokens(const Caller& caller, Reply<ListTokensResponse> reply) {
  impl_->services.Get<TokenService>().List(caller, std::move(reply));
}

void Server::IssueJoinToken(const Caller& caller, IssueJoinTokenRequest request,
                            Reply<IssueJoinTokenResponse> reply) {
  impl_->joins.IssueToken(caller, std::move(request), std::move(reply));
}

void Server::Admit(const Caller& caller, AdmitRequest request,
                   Reply<AdmitResponse> reply) {
  impl_->joins.Admit(caller, std::move(request), std::move(reply));
}

void Server::Join(const Caller& caller, JoinRequest request,
                  Reply<JoinResponse> reply) {
  impl_->joins.Join(caller, std::move(request), std::move(reply));
}

void Server::Backup(const Caller& caller, Reply<ArchiveResponse> reply) {
  impl_->backups.Backup(caller, std::move(reply));
}

void Server::SaveSnapshot(const Caller& caller, bool stale,
                          Reply<ArchiveResponse> reply) {
  impl_->backups.SaveSnapshot(caller, stale, std::move(reply));
}

void Server::Restore(const Caller& caller, RestoreRequest request,
                     Reply<RestoreResponse> reply) {
  impl_->backups.Restore(caller, std::move(request), std::move(reply));
}

void Server::RestoreSnapshot(const Caller& caller, RestoreRequest request,
                             Reply<RestoreSnapshotResponse> reply) {
  impl_->backups.RestoreSnapshot(caller, std::move(request), std::move(reply));
}

void Server::CopyKeys(Reply<std::shared_ptr<ByteSource>> reply) {
  impl_->backups.CopyKeys(std::move(reply));
}

void Server::Hello(const Caller& caller, HelloRequest request,
                   Reply<HelloResponse> reply) {
  impl_->bootstrap.Hello(caller, std::move(request), std::move(reply));
}

void Server::JoinServers(const Caller& /*caller*/, JoinServersRequest request,
                         Reply<JoinServersResponse> reply) {
  impl_->bootstrap.JoinServers(std::move(request), std::move(reply));
}

absl::Status Server::failure() const { return impl_->node.failure(); }

void Server::EndWaits() { impl_->services.EndWaits(); }

void Server::Collect(Metrics* metrics) { impl_->services.Collect(metrics); }

ReplicatedKv& Server::keys() { return impl_->keys; }

std::string Server::peer_address() const { return impl_->node.address(); }

void Server::SetEtcdUrls(EtcdUrls urls) {
  impl_->node.SetEtcdUrls(std::move(urls));
}

EtcdUrls Server::etcd_urls() const { return EtcdUrlsOf(impl_->node); }

Lifecycle Server::lifecycle() const { return impl_->node.lifecycle(); }

const raft::Raft* Server::raft() const { return impl_->node.raft(); }

const fsm::ClusterState& Server::state() const { return impl_->node.state(); }

}  // namespace jaco::server
