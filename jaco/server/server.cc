#include "jaco/server/server.h"

#include <memory>
#include <utility>

#include "jaco/resources/audit/audit_service.h"
#include "jaco/resources/backup/backup_service.h"
#include "jaco/resources/overview/overview_service.h"
#include "jaco/resources/token/token_service.h"
#include "jaco/resources/user/user_service.h"
#include "jaco/server/cluster_service.h"
#include "jaco/server/formation/bootstrap_service.h"
#include "jaco/server/formation/reunion.h"
#include "jaco/server/jobs/jobs.h"
#include "jaco/server/keys/raft_keys.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/membership/announcer.h"
#include "jaco/server/membership/autopilot.h"
#include "jaco/server/membership/etcd_urls.h"
#include "jaco/server/membership/join_service.h"
#include "jaco/server/membership/leave_service.h"
#include "jaco/server/membership/lookout.h"
#include "jaco/server/operator_service.h"
#include "jaco/server/redis/bootstrap_actions.h"
#include "jaco/server/security/certificates.h"
#include "jaco/server/service.h"

namespace jaco::server {

struct Server::Impl {
  Impl(ServerOptions options, const env::Environment& environment)
      : node(std::move(options), environment),
        keys(&node),
        services(&node),
        certificates(&node),
        cluster(&node, &certificates),
        joins(&node, &certificates),
        leaves(&node),
        autopilot(&node),
        lookout(&node, &autopilot),
        operators(&node, &leaves, &autopilot, &lookout, &certificates),
        bootstrap(&node, &cluster, &joins, &certificates),
        backups(&node, &certificates, &bootstrap, &keys),
        users(&node, &certificates, &joins),
        actions(&node, {&cluster, &joins, &backups, &bootstrap, &users}),
        announcer(&node, &certificates),
        reunion(&node) {
    if (Service* jobs = services.Find(Jobs::kName)) {
      static_cast<Jobs*>(jobs)->UseKeys(&keys);
    }
  }

  Node node;
  RaftKeys keys;
  Services services;
  Certificates certificates;
  ClusterService cluster;
  JoinService joins;
  LeaveService leaves;
  Autopilot autopilot;
  Lookout lookout;
  OperatorService operators;
  BootstrapService bootstrap;
  BackupService backups;
  UserService users;
  BootstrapActions actions;
  Announcer announcer;
  Reunion reunion;
};

Server::Server(ServerOptions options, env::Environment environment)
    : impl_(std::make_unique<Impl>(std::move(options), environment)) {
  impl_->services.Add(std::make_unique<OverviewService>(
      WatchedParts{&impl_->node, this, &impl_->keys, &impl_->certificates,
                   &impl_->autopilot}));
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

RaftKeys& Server::keys() { return impl_->keys; }

std::string Server::peer_address() const { return impl_->node.address(); }

void Server::SetEtcdUrls(EtcdUrls urls) {
  impl_->node.SetEtcdUrls(std::move(urls));
}

EtcdUrls Server::etcd_urls() const { return EtcdUrlsOf(impl_->node); }

Lifecycle Server::lifecycle() const { return impl_->node.lifecycle(); }

const raft::Raft* Server::raft() const { return impl_->node.raft(); }

const fsm::ClusterState& Server::state() const { return impl_->node.state(); }

}  // namespace jaco::server
