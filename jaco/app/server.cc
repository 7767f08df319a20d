#include "jaco/app/server.h"

#include <memory>
#include <utility>

#include "jaco/app/server_services.h"
#include "jaco/app/state_resources.h"
#include "jaco/auth/token/token_service.h"
#include "jaco/auth/user/user_service.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/membership/etcd_urls.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/backup/backup_service.h"
#include "jaco/server/basic_scheme.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {
struct Server::Impl {
  Impl(const ServerOptions& options, const env::Environment& environment)
      : node(options, fsm::StateResources(), environment),
        keys(&node, options.keys) {}

  Node node;
  ReplicatedKv keys;
};

Server::Server(ServerOptions options, env::Environment environment)
    : impl_(std::make_unique<Impl>(options, environment)) {
  AddServerServices(&impl_->node, &impl_->keys, options.integrity,
                    options.access, this);
  Get<BackupService>().BootstrapFrom(options.etcd_restore);
}

// The services use `impl_`, which is destroyed before the base class.
Server::~Server() { DestroyServices(); }

void Server::Start(absl::AnyInvocable<void(absl::Status)> started,
                   absl::AnyInvocable<void(absl::Status)> failed) {
  Get<Certificates>().Load(
      [this, started = std::move(started),
       failed = std::move(failed)](absl::Status loaded) mutable {
        if (!loaded.ok())
          return impl_->node.RefuseToStart(loaded, std::move(started));
        impl_->node.Start(
            [this, started = std::move(started)](absl::Status status) mutable {
              if (status.ok()) StartServices();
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

bool Server::HandOver() {
  return impl_->node.CheckServing().ok() &&
         impl_->node.replica()->TransferLeadership(TransferReason::kShutdown);
}

void Server::Authenticate(absl::string_view token, bool stale,
                          Reply<Caller> reply) {
  if (IsBasic(token)) {
    return Get<UserService>().Authenticate(token.substr(kBasicScheme.size()),
                                           stale, std::move(reply));
  }
  Get<TokenService>().Authenticate(token, stale, std::move(reply));
}

bool Server::Recognizes(absl::string_view token) {
  return IsBasic(token)
             ? Get<UserService>().Recognizes(token.substr(kBasicScheme.size()))
             : Get<TokenService>().Recognizes(token);
}

absl::Status Server::failure() const { return impl_->node.failure(); }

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
