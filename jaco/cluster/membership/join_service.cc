#include "jaco/cluster/membership/join_service.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/cluster/formation/admission.h"
#include "jaco/cluster/membership/etcd_urls.h"
#include "jaco/cluster/membership/zone_admission.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/validate.h"
#include "jaco/net/api/source.h"
#include "jaco/server/crypto/token.h"
#include "jaco/server/join_peer.h"

namespace jaco::server {
namespace {

// Always the same for a token and a name: whoever repeats a join after a crash
// is the same node.
raft::NodeId NodeIdOf(const JoinToken& token, absl::string_view name) {
  if (token.node_id != 0) return raft::NodeId(token.node_id);
  const std::string hash =
      HashToken(absl::StrCat("node id ", token.secret, name));
  uint64_t id = 0;
  const bool parsed =
      absl::SimpleHexAtoi(absl::string_view(hash).substr(0, 16), &id);
  JACO_CHECK(parsed);
  return raft::NodeId(std::max<uint64_t>(id, 1));
}

}  // namespace

std::string JoinToken::Text() const {
  std::string text = absl::StrCat(secret, ".", fingerprint);
  if (node_id != 0) absl::StrAppend(&text, ".", node_id);
  return text;
}

absl::StatusOr<JoinToken> JoinToken::Parse(absl::string_view text) {
  const std::vector<std::string> parts =
      absl::StrSplit(text, absl::MaxSplits('.', 2));
  uint64_t node_id = 0;
  // Both look as the hash of a token does.
  if (parts.size() < 2 || !fsm::ValidateTokenHash(parts[0]).ok() ||
      !fsm::ValidateTokenHash(parts[1]).ok() ||
      (parts.size() > 2 && !absl::SimpleAtoi(parts[2], &node_id))) {
    return MakeError(ErrorCode::kJoinTokenInvalid,
                     "invalid join token; run `jaco node issue-join-token` on "
                     "a member to get one");
  }
  return JoinToken{parts[0], parts[1], node_id};
}

bool JoinToken::IsSpent(const absl::Status& refusal) {
  switch (CodeOf(refusal)) {
    case ErrorCode::kJoinTokenConsumed:
    case ErrorCode::kJoinTokenExpired:
    case ErrorCode::kJoinTokenInvalid:
    case ErrorCode::kTokenInvalid:
      return true;
    default:
      return false;
  }
}

bool JoinToken::IsOutdated(const absl::Status& refusal) {
  return IsSpent(refusal) || CodeOf(refusal) == ErrorCode::kPeerUntrusted;
}

// ---- The member's side.

void JoinService::IssueToken(const Caller& caller,
                             IssueJoinTokenRequest request,
                             Reply<IssueJoinTokenResponse> reply) {
  auto authority = certificates_->SigningAuthority();
  if (!authority.ok()) {
    return node_->Refuse(authority.status(), std::move(reply));
  }
  const env::Environment& env = node_->env();
  auto fingerprint = env.pki->Fingerprint(authority->certificate);
  if (!fingerprint.ok()) {
    return node_->Refuse(fingerprint.status(), std::move(reply));
  }
  const JoinToken token{NewToken(*env.entropy), *std::move(fingerprint),
                        request.node_id};
  fsm::Command command;
  fsm::JoinTokenIssue& issue = *command.mutable_join_token_issue();
  issue.set_token_hash(HashToken(token.secret));
  issue.set_life_ms(absl::ToInt64Milliseconds(kTokenLife));
  issue.set_node_name(std::move(request.node_name));
  issue.set_node_id(request.node_id);
  node_->Propose(
      caller, std::move(command),
      [this, text = token.Text(), reply = std::move(reply)](
          const absl::StatusOr<std::string>& result, raft::LogIndex) mutable {
        if (!result.ok()) return reply(result.status());
        fsm::JoinToken issued;
        if (!issued.ParseFromString(*result)) {
          return reply(absl::InternalError(
              "the response does not contain a join token"));
        }
        const std::string peer = node_->api_address();
        reply(IssueJoinTokenResponse{
            std::move(text), absl::FromUnixMillis(issued.expires_at_unix_ms()),
            certificates_->Bundle(),
            fsm::ValidateAddress(peer).ok() ? peer : ""});
      });
}

// Whoever is let in at an address that leads to somebody else would wait for
// ever, and the token be used up. One that has the name of another node is
// refused by the state machine.
absl::Status JoinService::CheckPlace(const Caller& caller,
                                     const AdmitRequest& request) const {
  constexpr absl::string_view kNext =
      "; set `advertise` or cluster_addr to an address that the members can "
      "reach, and restart its jacod";
  const bool elsewhere = !IsHere(caller.address);
  for (const auto& [id, node] : node_->state().nodes()) {
    if (id == request.node_id || node.name() == request.node_name) continue;
    if (node.unstarted()) continue;
    if (elsewhere && IsLoopbackHost(HostOf(node.address()))) {
      return MakeError(
          ErrorCode::kConflict,
          absl::StrCat("node \"", node.name(), "\" advertises ", node.address(),
                       " to its peers, which no other host can reach", kNext));
    }
    if (node.address() != request.address) continue;
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("node \"", request.node_name, "\" advertises ",
                     request.address, ", which is the address of node \"",
                     node.name(), "\"", kNext, ". If ", node.name(),
                     " is permanently gone, `jaco node remove` it first"));
  }
  if (!elsewhere || !IsLoopbackHost(HostOf(request.address))) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("node \"", request.node_name, "\" advertises ",
                   request.address, ", which no other host can reach", kNext));
}

bool JoinService::IsHere(absl::string_view source) const {
  env::Host* const host = node_->env().host;
  if (source.empty() || host == nullptr || IsLoopbackHost(source)) return true;
  const std::vector<env::HostAddress> own = host->Addresses();
  return std::any_of(own.begin(), own.end(), [source](const auto& at) {
    return net::SourceOf(at.address) == source;
  });
}

void JoinService::Admit(const Caller& caller, AdmitRequest request,
                        Reply<AdmitResponse> reply) {
  if (caller.join_token_hash.empty()) {
    return node_->Refuse(
        MakeError(ErrorCode::kPermissionDenied, "a join token is required"),
        std::move(reply));
  }
  absl::Status fits =
      CheckSameRegion(node_->options(), request.node_name, request.region);
  fits.Update(CheckPlace(caller, request));
  fits.Update(CheckZoneAdmission(node_->state(), request));
  if (!fits.ok()) return node_->Refuse(std::move(fits), std::move(reply));
  auto authority = certificates_->SigningAuthority();
  if (!authority.ok()) {
    return node_->Refuse(authority.status(), std::move(reply));
  }
  const env::Environment& env = node_->env();
  const fsm::Cluster& cluster = *node_->state().cluster();
  // Whatever the request asks for: only what the token and the address allow.
  const env::NodeNames names{cluster.id(),
                             request.node_id,
                             request.node_name,
                             {HostOf(request.address)}};
  auto certificate = env.pki->Issue(*authority, request.certificate_request,
                                    names, env.clock->WallNow());
  if (!certificate.ok()) {
    return node_->Refuse(certificate.status(), std::move(reply));
  }
  AdmitResponse response = certificates_->Welcome(*std::move(certificate));
  fsm::Command command;
  fsm::NodeJoin& join = *command.mutable_node_join();
  join.set_token_hash(caller.join_token_hash);
  join.mutable_node()->set_id(request.node_id);
  join.mutable_node()->set_name(std::move(request.node_name));
  join.mutable_node()->set_address(std::move(request.address));
  join.mutable_node()->set_version(std::move(request.version));
  join.mutable_node()->set_feature_level(request.feature_level);
  if (node_->state().Has(fsm::Feature::kZones)) {
    join.mutable_node()->set_zone(std::move(request.zone));
    join.mutable_node()->set_non_voter(request.non_voter);
  }
  join.mutable_node()->set_authority_fingerprint(
      env.pki->Fingerprint(authority->certificate).value_or(""));
  join.mutable_node()->set_certificate_fingerprint(
      env.pki->Fingerprint(response.certificates).value_or(""));
  // Nothing of it leaves before the command has taken effect.
  node_->Propose(
      caller, std::move(command),
      [response = std::move(response), reply = std::move(reply)](
          const absl::StatusOr<std::string>& result, raft::LogIndex) mutable {
        if (!result.ok()) return reply(result.status());
        reply(std::move(response));
      });
}

// ---- The joining server's side.

struct JoinService::Joining {
  raft::NodeId id;
  std::string name;
  std::string peer;
  JoinToken token;
  std::string key;  // secret
  std::string cluster_id;
  Reply<JoinResponse> reply;
};

absl::Status JoinService::CheckMayJoin() const {
  if (node_->lifecycle() != Lifecycle::kUninitialized &&
      node_->lifecycle() != Lifecycle::kRemoved && !node_->IsNewcomer()) {
    return MakeError(
        ErrorCode::kClusterAlreadyInitialized,
        "this server is already a member of a cluster or is joining one");
  }
  if (node_->env().pki == nullptr || node_->options().join_peer == nullptr) {
    return MakeError(ErrorCode::kConflict,
                     "this server does not support joining a cluster");
  }
  absl::Status status =
      fsm::ValidateName("node name", node_->options().node_name);
  if (!status.ok()) return status;
  return fsm::ValidateAddress(node_->address());
}

void JoinService::Join(const Caller& /*caller*/, JoinRequest request,
                       Reply<JoinResponse> reply) {
  auto token = JoinToken::Parse(request.join_token);
  absl::Status status = CheckMayJoin();
  if (status.ok()) status = token.status();
  if (status.ok() && joining_) {
    status = MakeError(ErrorCode::kConflict, "another join is in progress");
  }
  if (!status.ok()) return node_->Refuse(std::move(status), std::move(reply));
  joining_ = true;
  auto done = [this, reply = std::move(reply)](
                  absl::StatusOr<JoinResponse> response) mutable {
    joining_ = false;
    reply(std::move(response));
  };
  if (!asking_) {
    return BeginJoin(request.peer, *std::move(token), std::move(done));
  }
  next_ = [this, peer = std::move(request.peer), token = *std::move(token),
           done = std::move(done)]() mutable {
    BeginJoin(peer, std::move(token), std::move(done));
  };
}

void JoinService::BeginJoin(const std::string& peer, JoinToken token,
                            Reply<JoinResponse> reply) {
  // The leader may have been heard meanwhile.
  if (absl::Status status = CheckMayJoin(); !status.ok()) {
    return node_->Refuse(std::move(status), std::move(reply));
  }
  if (node_->IsNewcomer()) {
    JACO_RARE("join: an admitted server joins again");
    return JoinAgain(peer, std::move(token), std::move(reply));
  }
  Ask(peer, std::move(token), std::move(reply));
}

bool JoinService::IsSelf(raft::NodeId id) const {
  return node_->lifecycle() == Lifecycle::kMember && node_->raft()->id() == id;
}

void JoinService::Ask(const std::string& peer, JoinToken token,
                      Reply<JoinResponse> reply) {
  const NodeOptions& options = node_->options();
  const bool again = IsSelf(NodeIdOf(token, node_->name()));
  std::string name = again ? node_->name() : options.node_name;
  const raft::NodeId id = NodeIdOf(token, name);
  // The cluster's id is not known yet; the issuer puts it in.
  auto made = node_->env().pki->CreateRequest(
      {"joining", id.value(), name, {HostOf(node_->address())}});
  if (!made.ok()) return node_->Refuse(made.status(), std::move(reply));
  auto joining = std::make_shared<Joining>(
      Joining{id, std::move(name), peer, std::move(token), std::move(made->key),
              "", std::move(reply)});
  SendRequest(joining,
              {id.value(), joining->name,
               respells_address_ ? RespelledAddress(node_->address())
                                 : node_->address(),
               std::move(made->request), options.version, options.feature_level,
               zone_->name(), options.non_voter, options.region.name});
}

// A cluster of an older release admits this server without its zone, which is
// announced after the upgrade. Such a cluster would let a nonvoter vote.
void JoinService::SendRequest(const std::shared_ptr<Joining>& joining,
                              const AdmitRequest& request) {
  node_->options().join_peer->Admit(
      joining->peer, joining->token.fingerprint, joining->token.secret, request,
      [this, joining,
       again = request](absl::StatusOr<AdmitResponse> admitted) mutable {
        if (IsRefusalOfZoneFields(admitted.status())) {
          if (again.non_voter) {
            return joining->reply(NonvotersUnsupportedError());
          }
          if (!std::exchange(again.zone, "").empty()) {
            return SendRequest(joining, again);
          }
        }
        OnAdmitted(joining, std::move(admitted));
      });
}

void JoinService::OnAdmitted(std::shared_ptr<Joining> joining,
                             absl::StatusOr<AdmitResponse> admitted) {
  if (IsPlaceholderConflict(admitted.status())) respells_address_ = true;
  // The member runs a release without regions.
  if (!node_->options().region.name.empty() &&
      absl::StrContains(admitted.status().message(),
                        "unknown field \"region\"")) {
    return joining->reply(CheckSameRegion(node_->options(), joining->peer, ""));
  }
  if (!admitted.ok()) return joining->reply(admitted.status());
  absl::StatusOr<Secrets> secrets = Accept(*joining, *admitted);
  if (!secrets.ok()) return joining->reply(secrets.status());
  joining->cluster_id = std::move(admitted->cluster_id);
  TakeUp(std::move(joining), *std::move(secrets));
}

// As the node that it is already, or as a new one.
void JoinService::TakeUp(std::shared_ptr<Joining> joining, Secrets secrets) {
  const NodeOptions& options = node_->options();
  BootstrapRecord record;
  record.set_server_id(joining->id.value());
  record.set_join_token(joining->token.Text());
  record.set_cluster_id(joining->cluster_id);
  record.add_addresses(joining->peer);
  SecretFiles files = certificates_->Encode(secrets);
  files.emplace_back(kJoinRecordName, EncodeBootstrapRecord(SealJoinToken(
                                          record, options.seal_key.get(),
                                          *node_->env().entropy)));
  const bool again = IsSelf(joining->id);
  auto done = [this, joining, again, record = std::move(record),
               secrets = std::move(secrets)](absl::Status status) mutable {
    if (!status.ok()) return joining->reply(std::move(status));
    certificates_->Adopt(std::move(secrets));
    if (!again) {
      Watch(std::move(record), kAskFirst);
    } else if (record_.has_value()) {
      record_ = std::move(record);
    }
    joining->reply(JoinResponse{std::move(joining->cluster_id)});
  };
  if (!again) {
    return node_->Join(joining->id, joining->name, std::move(files),
                       std::move(done));
  }
  node_->env().disk->Submit(
      env::Lane::kLog,
      [path = options.data_dir, files = std::move(files)](env::FileSystem& fs) {
        return WriteSecretFiles(fs, path, files);
      },
      std::move(done));
}

// What the member sent must be of the cluster that the token is of, and for us.
absl::StatusOr<Secrets> JoinService::Accept(
    const Joining& joining, const AdmitResponse& admitted) const {
  const env::Environment& env = node_->env();
  const auto info = env.pki->VerifyNode(admitted.certificates, admitted.bundle,
                                        env.clock->WallNow());
  if (!info.ok()) return info.status();
  if (info->names.cluster_id != admitted.cluster_id ||
      info->names.node_id != joining.id.value() ||
      info->names.node_name != joining.name) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     "the member responded with another node's certificate");
  }
  auto keyring = Keyring::Decode(admitted.keyring);
  if (!keyring.ok()) return keyring.status();
  return Secrets{
      .keyring = *std::move(keyring),
      .credentials = {joining.key, admitted.certificates, admitted.bundle},
      .sealed = node_->options().seal_key != nullptr};
}

}  // namespace jaco::server
