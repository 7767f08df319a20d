#include "jaco/cluster/formation/initial_members.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/cluster/membership/voter_policy.h"
#include "jaco/fsm/validate.h"
#include "jaco/server/join_messages.h"
#include "jaco/server/node/founding.h"

namespace jaco::server {
namespace {

// The initial log of a cluster has two entries.
constexpr uint64_t kFoundingEntries = 2;

std::string HostOf(const std::string& address) {
  const auto parsed = ParseHostPort(address);
  return parsed.ok() ? parsed->host : address;
}

bool IsFit(const HelloResponse& answer) {
  return answer.granted() && answer.has_candidate() &&
         answer.server_id() != 0 &&
         fsm::ValidateName("node name", answer.node_name()).ok() &&
         fsm::ValidateAddress(answer.candidate().peer_address()).ok();
}

}  // namespace

std::vector<InitialMember> ChooseInitialMembers(
    const InitialMember& founder, const std::vector<HelloResponse>& accepted) {
  std::set<std::string> taken = {founder.name, founder.address};
  std::set<uint64_t> ids = {founder.id.value()};
  std::vector<InitialMember> members;
  for (const HelloResponse& answer : accepted) {
    if (!IsFit(answer) || !ids.insert(answer.server_id()).second) continue;
    const Candidate& candidate = answer.candidate();
    if (!taken.insert(answer.node_name()).second ||
        !taken.insert(candidate.peer_address()).second) {
      continue;
    }
    members.push_back({raft::NodeId(answer.server_id()), answer.node_name(),
                       candidate.peer_address(), candidate.version(),
                       candidate.feature_level()});
  }
  std::sort(members.begin(), members.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  members.resize(VotersFor(members.size() + 1) - 1);
  return members;
}

bool HasOlderBuild(const std::vector<HelloResponse>& accepted) {
  return std::any_of(accepted.begin(), accepted.end(),
                     [](const HelloResponse& answer) {
                       return answer.granted() && !answer.has_candidate();
                     });
}

void InitialMembers::Describe(HelloResponse* response) const {
  // Tests lower the feature level to simulate older builds.
  if (node_->env().pki == nullptr || node_->options().feature_level < 2) return;
  Candidate& candidate = *response->mutable_candidate();
  candidate.set_peer_address(node_->address());
  candidate.set_version(node_->options().version);
  candidate.set_feature_level(node_->options().feature_level);
}

// ---- The member's side.

bool InitialMembers::IsFor(const HelloRequest& request) const {
  const auto& nodes = node_->KnownState().nodes();
  const auto row = nodes.find(request.server_id());
  return row != nodes.end() && row->second.name() == request.node_name() &&
         node_->raft()->configuration().Contains(
             raft::NodeId(request.server_id()));
}

// A server discards its bootstrap id once it has become a member. A request
// with the id of a member that was already heard from therefore comes from a
// clone.
absl::StatusOr<FoundingPart> InitialMembers::Give(
    const HelloRequest& request) const {
  const fsm::ClusterState& known = node_->KnownState();
  const fsm::Node& row = known.nodes().at(request.server_id());
  const raft::NodeId id(request.server_id());
  if (row.announce_index() != 0 || node_->replica()->HeardFrom(id)) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("another server is already running as ", row.name(),
                     ", and this server is a clone of it: remove this server's "
                     "data directory"));
  }
  const auto authority = certificates_->SigningAuthority();
  if (!authority.ok()) return authority.status();
  const env::Environment& env = node_->env();
  auto certificate = env.pki->Issue(
      *authority, request.certificate_request(),
      {known.cluster()->id(), id.value(), row.name(), {HostOf(row.address())}},
      env.clock->WallNow());
  if (!certificate.ok()) return certificate.status();
  AdmitResponse welcome = certificates_->Welcome(*std::move(certificate));
  FoundingPart part;
  part.set_certificates(std::move(welcome.certificates));
  part.set_bundle(std::move(welcome.bundle));
  part.set_keyring(std::move(welcome.keyring));
  const raft::Log& log = node_->raft()->log();
  if (log.start().index.value() > 0) return part;
  for (uint64_t i = 1; i <= kFoundingEntries; ++i) {
    part.add_founding(log.At(raft::LogIndex(i))->data);
  }
  return part;
}

// ---- The waiting server's side.

absl::Status InitialMembers::Prepare(HelloRequest* request,
                                     std::string* key) const {
  const NodeOptions& options = node_->options();
  if (node_->env().pki == nullptr) return absl::OkStatus();
  // The cluster id is not known yet; the issuer fills it in.
  auto made = node_->env().pki->CreateRequest({"joining",
                                               request->server_id(),
                                               options.node_name,
                                               {HostOf(node_->address())}});
  if (!made.ok()) return made.status();
  request->set_certificate_request(std::move(made->request));
  *key = std::move(made->key);
  return absl::OkStatus();
}

absl::StatusOr<Secrets> InitialMembers::Open(
    raft::NodeId self, const std::string& key,
    const HelloResponse& answer) const {
  const env::Environment& env = node_->env();
  const FoundingPart& part = answer.part();
  const auto info = env.pki->VerifyNode(part.certificates(), part.bundle(),
                                        env.clock->WallNow());
  if (!info.ok()) return info.status();
  if (info->names.cluster_id != answer.cluster_id() ||
      info->names.node_id != self.value() ||
      info->names.node_name != node_->options().node_name) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     "the member responded with another node's certificate");
  }
  auto keyring = Keyring::Decode(part.keyring());
  if (!keyring.ok()) return keyring.status();
  return Secrets{.keyring = *std::move(keyring),
                 .credentials = {key, part.certificates(), part.bundle()},
                 .sealed = node_->options().seal_key != nullptr};
}

void InitialMembers::Take(raft::NodeId self, const std::string& key,
                          const HelloResponse& answer,
                          absl::AnyInvocable<void(absl::Status)> done) {
  auto secrets = Open(self, key, answer);
  if (!secrets.ok()) return done(secrets.status());
  SecretFiles files = certificates_->Encode(*secrets);
  const auto& founding = answer.part().founding();
  node_->TakePart(self, {founding.begin(), founding.end()}, std::move(files),
                  [this, secrets = *std::move(secrets),
                   done = std::move(done)](absl::Status status) mutable {
                    if (status.ok()) certificates_->Adopt(std::move(secrets));
                    done(std::move(status));
                  });
}

}  // namespace jaco::server
