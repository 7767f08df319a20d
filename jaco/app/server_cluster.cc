#include "jaco/app/server_cluster.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/etcd/methods/member_url.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/etcd_errors.h"
#include "jaco/raft/raft.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

using etcdserverpb::AlarmMember;
using etcdserverpb::Member;

Caller Nobody() {
  return Caller{.identity = std::string(RoleService::kNobody)};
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
          .applied_index = raft->applied().value()};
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
  if (peer.id == self()) {
    urls = server_->etcd_urls();
  } else if (node != nodes.end()) {
    const fsm::Node& row = node->second;
    urls.clients = {row.client_urls().begin(), row.client_urls().end()};
    urls.peers = {row.peer_urls().begin(), row.peer_urls().end()};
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
  member.set_islearner(!peer.voter);
  // A member that has never started has no name and no client URLs.
  const auto& nodes = server_->state().nodes();
  const auto node = nodes.find(peer.id);
  const bool has_started = peer.id == self() || node == nodes.end() ||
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
  return members;
}

void ServerCluster::ReadMembers(Reply<Members> reply) {
  server_->Get<OperatorApi>().ListPeers(
      Nobody(), /*stale=*/false,
      [this, reply = std::move(reply)](
          const absl::StatusOr<RaftPeers>& peers) mutable {
        if (!peers.ok()) return reply(EtcdErrorOf(peers.status()));
        Members members;
        for (const RaftPeer& peer : peers->peers) {
          members.push_back(MemberOf(peer));
        }
        reply(std::move(members));
      });
}

// The leader adds the member as a non-voter and promotes it once it has caught
// up.
void ServerCluster::AddMember(Member member, Reply<Member> reply) {
  const std::string address = AddressOfUrl(member.peerurls(0));
  for (const Member& other : members()) {
    for (const std::string& url : other.peerurls()) {
      if (AddressOfUrl(url) != address) continue;
      return reply(etcd::MakeError(etcd::Error::kPeerUrlsExist));
    }
  }
  const raft::NodeId id(NewNodeId(*entropy_));
  member.set_id(id.value());
  server_->Get<LeaveService>().Add(
      id, absl::StrCat("member-", absl::Hex(id.value())), address,
      [member = std::move(member),
       reply = std::move(reply)](const absl::Status& added) mutable {
        if (!added.ok()) return reply(EtcdErrorOf(added));
        reply(std::move(member));
      });
}

void ServerCluster::RemoveMember(uint64_t id, Done done) {
  server_->Get<OperatorApi>().RemovePeer(
      Nobody(), {.id = id},
      [done =
           std::move(done)](const absl::StatusOr<RaftPeer>& removed) mutable {
        if (removed.ok()) return done(absl::OkStatus());
        const bool is_needed = CodeOf(removed.status()) == ErrorCode::kConflict;
        done(is_needed ? etcd::MakeError(etcd::Error::kNotEnoughStartedMembers)
                       : EtcdErrorOf(removed.status()));
      });
}

void ServerCluster::MoveLeader(uint64_t target, Done done) {
  server_->Get<OperatorApi>().TransferLeadership(
      Nobody(), {.id = target},
      [done = std::move(done)](
          const absl::StatusOr<TransferResponse>& moved) mutable {
        done(EtcdErrorOf(moved.status()));
      });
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
