#include "jaco/app/server_cluster.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/etcd_member_service.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/base/host_port.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/feature.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/etcd/methods/member_url.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/etcd_errors.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/raft/raft.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

using etcdserverpb::AlarmMember;
using etcdserverpb::Member;

Caller Nobody() {
  return Caller{.identity = std::string(RoleService::kNobody)};
}

fsm::MemberChange ChangeOf(fsm::MemberChange::Kind kind, const Member& member) {
  fsm::MemberChange change;
  change.set_kind(kind);
  change.set_id(member.id());
  *change.mutable_peer_urls() = member.peerurls();
  change.set_learner(member.islearner());
  return change;
}

}  // namespace

ServerCluster::ServerCluster(Server* server, env::Entropy* entropy,
                             EtcdClusterOptions options)
    : server_(server), entropy_(entropy), options_(std::move(options)) {}

// ---- Raft.

bool ServerCluster::has_self() const {
  const Lifecycle lifecycle = server_->lifecycle();
  return lifecycle != Lifecycle::kRemoved &&
         lifecycle != Lifecycle::kUninitialized;
}

uint64_t ServerCluster::self() const {
  const raft::Raft* raft = server_->raft();
  return raft == nullptr ? 0 : raft->id().value();
}

bool ServerCluster::is_starting() const {
  return has_self() && server_->lifecycle() != Lifecycle::kFailed &&
         !server_->HasCaughtUp();
}

uint64_t ServerCluster::leader() const {
  const raft::Raft* raft = server_->raft();
  return raft == nullptr ? 0 : raft->leader().value();
}

RaftStatus ServerCluster::raft() const {
  const raft::Raft* raft = server_->raft();
  if (raft == nullptr) return {};
  return {.term = raft->term().value(),
          .commit_index = raft->commit().value(),
          .applied_index = raft->applied().value(),
          .lacks_member_quorum = server_->keys().LacksMemberQuorum()};
}

// ---- Members.

// Guesses the client URLs of a server that has announced none, because it runs
// an older version or does not serve etcd clients. Most clusters use the same
// port on all servers.
std::vector<std::string> ServerCluster::GuessClientUrls(
    const RaftPeer& peer) const {
  const EtcdUrls urls = server_->etcd_urls();
  if (urls.clients.empty()) return {};
  const absl::string_view url = urls.clients[0];
  const auto own = ParseHostPort(AddressOfUrl(url));
  const auto other = ParseHostPort(peer.address);
  if (!own.ok() || !other.ok()) return {};
  const absl::string_view scheme = url.substr(0, url.find(':'));
  return {absl::StrCat(scheme, "://", JoinHostPort(other->host, own->port))};
}

EtcdUrls ServerCluster::UrlsOf(const RaftPeer& peer) const {
  EtcdUrls urls;
  const auto& nodes = server_->state().nodes();
  const auto node = nodes.find(peer.id);
  const bool is_self = peer.id == self();
  if (is_self) urls = server_->etcd_urls();
  if (node != nodes.end()) {
    const fsm::Node& row = node->second;
    if (!is_self) {
      urls.clients = {row.client_urls().begin(), row.client_urls().end()};
    }
    if (!is_self || row.peer_urls_assigned()) {
      urls.peers = {row.peer_urls().begin(), row.peer_urls().end()};
    }
  }
  if (urls.clients.empty()) urls.clients = GuessClientUrls(peer);
  if (urls.peers.empty()) {
    urls.peers = {absl::StrCat(options_.peer_scheme, "://", peer.address)};
  }
  return urls;
}

Member ServerCluster::MemberOf(const RaftPeer& peer) const {
  Member member;
  member.set_id(peer.id);
  const EtcdUrls urls = UrlsOf(peer);
  for (const std::string& url : urls.peers) member.add_peerurls(url);
  const auto& nodes = server_->state().nodes();
  const auto node = nodes.find(peer.id);
  member.set_islearner(node != nodes.end() && node->second.learner());
  // A member that has never started has no name and no client URLs.
  const bool has_started = peer.id == self() || node == nodes.end() ||
                           !node->second.client_urls().empty() ||
                           node->second.status() != fsm::NODE_STATUS_JOINING;
  if (!has_started) return member;
  member.set_name(peer.node);
  for (const std::string& url : urls.clients) member.add_clienturls(url);
  return member;
}

EtcdCluster::Members ServerCluster::members() const {
  Members members;
  for (const RaftPeer& peer :
       server_->Get<OperatorApi>().Agent().configuration.peers) {
    members.push_back(MemberOf(peer));
  }
  // Added members enter the Raft configuration only after they have started.
  for (const auto& [id, node] : server_->state().nodes()) {
    if (node.status() == fsm::NODE_STATUS_JOINING &&
        node.leaving() == fsm::NODE_LEAVING_NO &&
        std::ranges::count(members, id, &Member::id) == 0) {
      members.push_back(
          MemberOf({.id = id, .node = node.name(), .address = node.address()}));
    }
  }
  std::ranges::sort(members, {}, &Member::id);
  return members;
}

void ServerCluster::ReadMembers(Reply<Members> reply) {
  server_->Get<OperatorApi>().ListPeers(
      Nobody(), /*stale=*/false,
      [this, reply = std::move(reply)](
          const absl::StatusOr<RaftPeers>& peers) mutable {
        if (!peers.ok()) return reply(EtcdErrorOf(peers.status()));
        reply(members());
      });
}

void ServerCluster::AddMember(Member member, Reply<Member> reply) {
  member.set_id(NewNodeId(*entropy_));
  Done done = [member,
               reply = std::move(reply)](const absl::Status& added) mutable {
    if (!added.ok()) return reply(EtcdErrorOf(added));
    reply(std::move(member));
  };
  // A server that has just started may not know the feature level yet.
  ReadMembers([this, member = std::move(member), done = std::move(done)](
                  const absl::StatusOr<Members>& read) mutable {
    if (!read.ok()) return done(read.status());
    if (!server_->state().Has(fsm::Feature::kEtcdMembers)) {
      return AddPlaceholder(member, std::move(done));
    }
    server_->Get<EtcdMemberService>().Change(
        ChangeOf(fsm::MemberChange::ADD, member), std::move(done));
  });
}

// Adds a member in a way that older builds understand. The new server joins
// with another id and then removes the placeholder.
void ServerCluster::AddPlaceholder(const Member& member, Done done) {
  const std::string address = AddressOfUrl(member.peerurls(0));
  for (const Member& other : members()) {
    for (const std::string& url : other.peerurls()) {
      if (AddressOfUrl(url) != address) continue;
      return done(etcd::MakeError(etcd::Error::kPeerUrlsExist));
    }
  }
  server_->Get<LeaveService>().Add(
      raft::NodeId(member.id()),
      absl::StrCat("member-", absl::Hex(member.id())), address,
      std::move(done));
}

void ServerCluster::UpdateMember(const Member& member, Done done) {
  ReadMembers([this, member, done = std::move(done)](
                  const absl::StatusOr<Members>& members) mutable {
    if (!members.ok()) return done(members.status());
    const auto known = std::ranges::find(*members, member.id(), &Member::id);
    if (known == members->end()) {
      return done(etcd::MakeError(etcd::Error::kMemberNotFound));
    }
    // An update that changes nothing succeeds at any feature level.
    if (std::equal(known->peerurls().begin(), known->peerurls().end(),
                   member.peerurls().begin(), member.peerurls().end())) {
      return done(absl::OkStatus());
    }
    server_->Get<EtcdMemberService>().Change(
        ChangeOf(fsm::MemberChange::UPDATE, member), std::move(done));
  });
}

void ServerCluster::PromoteMember(uint64_t id, Done done) {
  server_->Get<EtcdMemberService>().Promote(id, std::move(done));
}

void ServerCluster::RemoveMember(uint64_t id, Done done) {
  server_->Get<EtcdMemberService>().Remove(id, std::move(done));
}

void ServerCluster::MoveLeader(uint64_t target, Done done) {
  server_->Get<EtcdMemberService>().MoveLeader(target, std::move(done));
}

// ---- Alarms.

EtcdCluster::Alarms ServerCluster::alarms() const {
  Alarms alarms;
  const auto& rows = server_->state().Get<fsm::AlarmState>().alarms();
  for (const auto& [key, row] : rows) {
    AlarmMember& alarm = alarms.emplace_back();
    alarm.set_memberid(row.node_id());
    alarm.set_alarm(static_cast<etcdserverpb::AlarmType>(row.type()));
  }
  return alarms;
}

void ServerCluster::SetAlarm(AlarmMember alarm, bool raised, Done done) {
  fsm::KeyAlarm row;
  row.set_node_id(alarm.memberid());
  row.set_type(alarm.alarm());
  server_->Get<AlarmService>().Set(
      std::move(row), raised,
      [done = std::move(done)](const absl::Status& status) mutable {
        done(EtcdErrorOf(status));
      });
}

}  // namespace jaco::server
