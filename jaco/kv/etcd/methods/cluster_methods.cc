#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd/cluster.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/member_url.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/server/api.h"

namespace jaco::server {
namespace {

using etcd::Error;
using etcd::MakeError;
using etcdserverpb::Member;
using etcdserverpb::MemberAddRequest;
using etcdserverpb::MemberAddResponse;
using etcdserverpb::MemberListRequest;
using etcdserverpb::MemberListResponse;
using etcdserverpb::MemberPromoteRequest;
using etcdserverpb::MemberPromoteResponse;
using etcdserverpb::MemberRemoveRequest;
using etcdserverpb::MemberRemoveResponse;
using etcdserverpb::MemberUpdateRequest;
using etcdserverpb::MemberUpdateResponse;

// The header of a Cluster response has no revision.
template <typename Response>
Response MembersAnswer(const EtcdContext& parts,
                       const EtcdCluster::Members& members) {
  Response response;
  *response.mutable_header() = parts.keys->header();
  response.mutable_header()->clear_revision();
  for (const Member& member : members) *response.add_members() = member;
  return response;
}

template <typename Response>
void AnswerWithMembers(const EtcdContext& parts, Reply<Response> reply) {
  parts.cluster->ReadMembers(
      [parts, reply = std::move(reply)](
          const absl::StatusOr<EtcdCluster::Members>& members) mutable {
        if (!members.ok()) return reply(members.status());
        reply(MembersAnswer<Response>(parts, *members));
      });
}

// Calls `next` with the member `id`, or replies that the member does not exist.
template <typename Response>
void WithMember(const EtcdContext& parts, uint64_t id, Reply<Response> reply,
                absl::AnyInvocable<void(const Member&, Reply<Response>)> next) {
  parts.cluster->ReadMembers(
      [id, reply = std::move(reply), next = std::move(next)](
          const absl::StatusOr<EtcdCluster::Members>& members) mutable {
        if (!members.ok()) return reply(members.status());
        for (const Member& member : *members) {
          if (member.id() == id) return next(member, std::move(reply));
        }
        reply(MakeError(Error::kMemberNotFound));
      });
}

void AddList(const EtcdContext& parts, MethodTable* table) {
  table->Add<MemberListRequest, MemberListResponse>(
      "/etcdserverpb.Cluster/MemberList",
      {.serve = [parts](const MemberListRequest& request,
                        Reply<MemberListResponse> reply) {
        if (request.linearizable()) {
          return AnswerWithMembers(parts, std::move(reply));
        }
        reply(
            MembersAnswer<MemberListResponse>(parts, parts.cluster->members()));
      }});
}

template <typename Request>
absl::Status CheckPeerUrls(const Request& request) {
  const auto& urls = request.peerurls();
  const bool valid =
      !urls.empty() && std::all_of(urls.begin(), urls.end(), IsMemberUrl);
  return valid ? absl::OkStatus() : MakeError(Error::kMemberUrlsInvalid);
}

// Includes the new member even if this server has not applied its addition yet,
// because clients build the new server's configuration from the response.
MemberAddResponse AddAnswer(const EtcdContext& parts, Member added) {
  auto response =
      MembersAnswer<MemberAddResponse>(parts, parts.cluster->members());
  const auto& members = response.members();
  const bool is_there = std::any_of(
      members.begin(), members.end(),
      [&added](const auto& member) { return member.id() == added.id(); });
  if (!is_there) *response.add_members() = added;
  *response.mutable_member() = std::move(added);
  return response;
}

void AddAdd(const EtcdContext& parts, MethodTable* table) {
  table->Add<MemberAddRequest, MemberAddResponse>(
      "/etcdserverpb.Cluster/MemberAdd",
      {.check = CheckPeerUrls<MemberAddRequest>,
       .serve =
           [parts](const MemberAddRequest& request,
                   Reply<MemberAddResponse> reply) {
             Member member;
             *member.mutable_peerurls() = request.peerurls();
             member.set_islearner(request.islearner());
             parts.cluster->AddMember(
                 std::move(member), [parts, reply = std::move(reply)](
                                        absl::StatusOr<Member> added) mutable {
                   if (!added.ok()) return reply(added.status());
                   reply(AddAnswer(parts, *std::move(added)));
                 });
           },
       .is_long = true});
}

void AddRemove(const EtcdContext& parts, MethodTable* table) {
  table->Add<MemberRemoveRequest, MemberRemoveResponse>(
      "/etcdserverpb.Cluster/MemberRemove",
      {.serve =
           [parts](const MemberRemoveRequest& request,
                   Reply<MemberRemoveResponse> reply) {
             parts.cluster->RemoveMember(
                 request.id(), [parts, reply = std::move(reply)](
                                   const absl::Status& removed) mutable {
                   if (!removed.ok()) return reply(removed);
                   reply(MembersAnswer<MemberRemoveResponse>(
                       parts, parts.cluster->members()));
                 });
           },
       .is_long = true});
}

// Servers announce their own addresses, so an update succeeds only if it
// changes nothing.
void AddUpdate(const EtcdContext& parts, MethodTable* table) {
  table->Add<MemberUpdateRequest, MemberUpdateResponse>(
      "/etcdserverpb.Cluster/MemberUpdate",
      {.check = CheckPeerUrls<MemberUpdateRequest>,
       .serve = [parts](const MemberUpdateRequest& request,
                        Reply<MemberUpdateResponse> reply) {
         const std::string url = request.peerurls(0);
         WithMember<MemberUpdateResponse>(
             parts, request.id(), std::move(reply),
             [parts, url](const Member& member,
                          Reply<MemberUpdateResponse> reply) {
               const auto& known = member.peerurls();
               if (std::find(known.begin(), known.end(), url) == known.end()) {
                 return reply(MakeError(Error::kNotCapable));
               }
               AnswerWithMembers(parts, std::move(reply));
             });
       }});
}

// The leader promotes learners automatically as soon as they have caught up.
void AddPromote(const EtcdContext& parts, MethodTable* table) {
  table->Add<MemberPromoteRequest, MemberPromoteResponse>(
      "/etcdserverpb.Cluster/MemberPromote",
      {.serve = [parts](const MemberPromoteRequest& request,
                        Reply<MemberPromoteResponse> reply) {
        WithMember<MemberPromoteResponse>(
            parts, request.id(), std::move(reply),
            [](const Member& member, Reply<MemberPromoteResponse> reply) {
              reply(MakeError(member.islearner() ? Error::kLearnerNotReady
                                                 : Error::kNotALearner));
            });
      }});
}

}  // namespace

void AddClusterMethods(MethodTable* table) {
  const EtcdContext& parts = table->parts();
  AddList(parts, table);
  AddAdd(parts, table);
  AddRemove(parts, table);
  AddUpdate(parts, table);
  AddPromote(parts, table);
}

}  // namespace jaco::server
