#include "jaco/cluster/cluster_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "jaco/base/error.h"
#include "jaco/base/hash.h"
#include "jaco/fsm/validate.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

// By the rules of the machine: a founding that it refuses would be durable
// already.
absl::Status Validate(const InitRequest& request, const Node& node) {
  absl::Status status;
  if (!request.cluster_name.empty()) {
    status = fsm::ValidateName("cluster name", request.cluster_name);
  }
  if (status.ok()) {
    status = fsm::ValidateName("node name", node.options().node_name);
  }
  if (status.ok()) status = fsm::ValidateAddress(node.address());
  if (status.ok() && node.options().non_voter) {
    return MakeError(ErrorCode::kConfigMismatch,
                     "this server has non_voting_server set, but the first "
                     "server of a cluster must vote; create the cluster on "
                     "another server and join it");
  }
  return status;
}

}  // namespace

// "NODE_STATUS_READY" is shown as "READY".
std::string ShownStatus(const fsm::Node& node) {
  constexpr absl::string_view kPrefix = "NODE_STATUS_";
  if (node.leaving() != fsm::NODE_LEAVING_NO) return "LEAVING";
  return fsm::NodeStatus_Name(node.status()).substr(kPrefix.size());
}

void ClusterService::Init(InitRequest request, std::optional<fsm::User> user,
                          Reply<InitResponse> reply) {
  Found(std::move(request), std::move(user),
        raft::NodeId(NewNodeId(*node_->env().entropy)), {},
        [this, reply = std::move(reply)](
            absl::StatusOr<InitResponse> response) mutable {
          if (!response.ok()) return reply(std::move(response));
          node_->WhenFounded([response = std::move(response),
                              reply = std::move(reply)]() mutable {
            reply(std::move(response));
          });
        });
}

InitialMember ClusterService::Ourselves(raft::NodeId self) const {
  const NodeOptions& options = node_->options();
  return {self, options.node_name, node_->address(), options.version,
          node_->ToldLevel()};
}

void ClusterService::Found(InitRequest request, std::optional<fsm::User> user,
                           raft::NodeId self, std::vector<InitialMember> others,
                           Reply<InitResponse> reply) {
  absl::Status status = CheckInit(request);
  if (!status.ok()) return node_->Refuse(std::move(status), std::move(reply));
  env::Entropy& entropy = *node_->env().entropy;
  InitResponse response;
  response.cluster_id = NewUuid(entropy);
  // etcd clients see this hash. etcdctl pads one of less than 16 hex digits
  // with spaces, which breaks programs that match its output.
  while (node_->options().etcd_membership &&
         Murmur3(response.cluster_id).low >> 60 == 0) {
    response.cluster_id = NewUuid(entropy);
  }
  response.operator_token = NewToken(entropy);

  Founding founding;
  founding.cluster_id = response.cluster_id;
  founding.cluster_name = request.cluster_name.empty()
                              ? response.cluster_id
                              : std::move(request.cluster_name);
  founding.token_hash = HashToken(response.operator_token);
  founding.user = std::move(user);
  founding.time_unix_ms = absl::ToUnixMillis(node_->env().clock->WallNow());
  founding.members = std::move(others);
  founding.members.insert(founding.members.begin(), Ourselves(self));
  founding.members[0].zone = std::move(request.zone);
  founding.rack_aware = request.rack_aware;
  std::optional<Secrets> secrets;
  if (node_->env().pki != nullptr) {
    auto created = certificates_->Create(response.cluster_id, self);
    if (!created.ok()) {
      return node_->Refuse(created.status(), std::move(reply));
    }
    founding.members[0].authority_fingerprint =
        node_->env()
            .pki->Fingerprint(created->authority.certificate())
            .value_or("");
    founding.authorities.push_back(std::move(created->authority));
    founding.secrets = certificates_->Encode(created->secrets);
    secrets = std::move(created->secrets);
  }
  Create(self, std::move(founding),
         [this, response = std::move(response), secrets = std::move(secrets),
          reply = std::move(reply)](absl::Status status) mutable {
           if (!status.ok()) {
             reply(std::move(status));
             return;
           }
           if (secrets) certificates_->Adopt(*std::move(secrets));
           reply(std::move(response));
         });
}

void ClusterService::Create(raft::NodeId self, Founding founding,
                            absl::AnyInvocable<void(absl::Status)> done) {
  if (initial_data_.bootstrap == nullptr) {
    return node_->Found(self, std::move(founding), std::move(done));
  }
  if (!initial_data_.cluster_name.empty()) {
    founding.cluster_name = initial_data_.cluster_name;
  }
  initial_data_.bootstrap(self, std::move(founding), std::move(done));
}

std::string ClusterService::RestoredFrom() const {
  if (node_->raft() == nullptr) return initial_data_.cluster_name;
  const auto& cluster = node_->KnownState().cluster();
  return cluster.has_value() &&
                 absl::StartsWith(cluster->name(), kRestoredClusterPrefix)
             ? cluster->name()
             : "";
}

absl::Status ClusterService::CheckInit(const InitRequest& request) const {
  return Validate(request, *node_);
}

std::string ClusterService::SuffrageOf(raft::NodeId id) const {
  const raft::Raft* raft = node_->raft();
  if (raft->role() != raft::Role::kLeader) return "?";
  const raft::Configuration& configuration = raft->configuration();
  if (configuration.IsVoter(id)) return "VOTER";
  return configuration.Contains(id) ? "NONVOTER" : "?";
}

StatusResponse ClusterService::Status() const {
  StatusResponse response;
  response.lifecycle = node_->lifecycle();
  response.node_name = node_->name();
  const raft::Raft* raft = node_->raft();
  if (raft == nullptr) return response;
  response.initialized = true;
  response.leader = node_->LeaderName();
  response.raft_index = raft->last().index.value();
  response.raft_term = raft->term().value();
  response.repair = node_->Repair();
  const fsm::ClusterState& known = node_->KnownState();
  if (node_->KnowsFromLogOnly()) {
    response.as_of_index = known.applied().value();
  }
  response.feature_level = known.feature_level();
  if (const auto& cluster = known.cluster()) {
    response.cluster_id = cluster->id();
    response.cluster_name = cluster->name();
    response.rack_aware = cluster->rack_aware();
    response.created_at = absl::FromUnixMillis(cluster->created_at_unix_ms());
  }
  for (const auto& [id, node] : known.nodes()) {
    response.nodes.push_back({.hostname = node.name(),
                              .address = node.address(),
                              .status = ShownStatus(node),
                              .suffrage = SuffrageOf(raft::NodeId(id)),
                              .version = node.version(),
                              .feature_level = node.feature_level(),
                              .id = id,
                              .create_index = node.create_index(),
                              .zone = node.zone(),
                              .non_voter = node.non_voter()});
  }
  std::sort(response.nodes.begin(), response.nodes.end(),
            [](const NodeStatus& a, const NodeStatus& b) {
              return a.hostname < b.hostname;
            });
  return response;
}

}  // namespace jaco::server
