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
Response MembersAnswer(const EtcdContext& context,
                       const EtcdCluster::Members& members) {
  Response response;
  *response.mutable_header() = context.keys->header();
  response.mutable_header()->clear_revision();
  for (const Member& member : members) *response.add_members() = member;
  return response;
}

template <typename Response>
void AnswerWithMembers(const EtcdContext& context, Reply<Response> reply) {
  context.cluster->ReadMembers(
      [context, reply = std::move(reply)](
          const absl::StatusOr<EtcdCluster::Members>& members) mutable {
        if (!members.ok()) return reply(members.status());
        reply(MembersAnswer<Response>(context, *members));
      });
}

// Calls `next` with the member `id`, or replies that the member does not exist.
template <typename Response>
void WithMember(const EtcdContext& context, uint64_t id, Reply<Response> reply,
                absl::AnyInvocable<void(const Member&, Reply<Response>)> next) {
  context.cluster->ReadMembers(
      [id, reply = std::move(reply), next = std::move(next)](
          const absl::StatusOr<EtcdCluster::Members>& members) mutable {
        if (!members.ok()) return reply(members.status());
        for (const Member& member : *members) {
          if (member.id() == id) return next(member, std::move(reply));
        }
        reply(MakeError(Error::kMemberNotFound));
      });
}

void AddList(const EtcdContext& context, MethodTable* table) {
  table->Add<MemberListRequest, MemberListResponse>(
      "/etcdserverpb.Cluster/MemberList",
      {.serve = [context](const MemberListRequest& request,
                          Reply<MemberListResponse> reply) {
        if (request.linearizable()) {
          return AnswerWithMembers(context, std::move(reply));
        }
        reply(MembersAnswer<MemberListResponse>(context,
                                                context.cluster->members()));
      }});
}

template <typename Request>
absl::Status CheckPeerUrls(const Request& request) {
  const auto& urls = request.peerurls();
  const bool valid =
      !urls.empty() && std::all_of(urls.begin(), urls.end(), IsMemberUrl);
  return valid ? absl::OkStatus() : MakeError(Error::kMemberUrlsInvalid);
}

// Builds the response to MemberAdd. It lists the new member even if this server
// has not applied the addition yet, because clients build the new server's
// configuration from the response.
MemberAddResponse AddAnswer(const EtcdContext& context, Member added) {
  auto response =
      MembersAnswer<MemberAddResponse>(context, context.cluster->members());
  const auto& members = response.members();
  const bool is_there = std::any_of(
      members.begin(), members.end(),
      [&added](const auto& member) { return member.id() == added.id(); });
  if (!is_there) *response.add_members() = added;
  *response.mutable_member() = std::move(added);
  return response;
}

void AddAdd(const EtcdContext& context, MethodTable* table) {
  table->Add<MemberAddRequest, MemberAddResponse>(
      "/etcdserverpb.Cluster/MemberAdd",
      {.check = CheckPeerUrls<MemberAddRequest>,
       .serve =
           [context](const MemberAddRequest& request,
                     Reply<MemberAddResponse> reply) {
             Member member;
             *member.mutable_peerurls() = request.peerurls();
             member.set_islearner(request.islearner());
             context.cluster->AddMember(
                 std::move(member), [context, reply = std::move(reply)](
                                        absl::StatusOr<Member> added) mutable {
                   if (!added.ok()) return reply(added.status());
                   reply(AddAnswer(context, *std::move(added)));
                 });
           },
       .is_long = true});
}

void AddRemove(const EtcdContext& context, MethodTable* table) {
  table->Add<MemberRemoveRequest, MemberRemoveResponse>(
      "/etcdserverpb.Cluster/MemberRemove",
      {.serve =
           [context](const MemberRemoveRequest& request,
                     Reply<MemberRemoveResponse> reply) {
             context.cluster->RemoveMember(
                 request.id(), [context, reply = std::move(reply)](
                                   const absl::Status& removed) mutable {
                   if (!removed.ok()) return reply(removed);
                   reply(MembersAnswer<MemberRemoveResponse>(
                       context, context.cluster->members()));
                 });
           },
       .is_long = true});
}

// Servers announce their own addresses, so an update succeeds only if it
// changes nothing.
void AddUpdate(const EtcdContext& context, MethodTable* table) {
  table->Add<MemberUpdateRequest, MemberUpdateResponse>(
      "/etcdserverpb.Cluster/MemberUpdate",
      {.check = CheckPeerUrls<MemberUpdateRequest>,
       .serve = [context](const MemberUpdateRequest& request,
                          Reply<MemberUpdateResponse> reply) {
         const std::string& url = request.peerurls(0);
         WithMember<MemberUpdateResponse>(
             context, request.id(), std::move(reply),
             [context, url](const Member& member,
                            Reply<MemberUpdateResponse> reply) {
               const auto& known = member.peerurls();
               if (std::find(known.begin(), known.end(), url) == known.end()) {
                 return reply(MakeError(Error::kNotCapable));
               }
               AnswerWithMembers(context, std::move(reply));
             });
       }});
}

// The leader promotes learners automatically as soon as they have caught up.
void AddPromote(const EtcdContext& context, MethodTable* table) {
  table->Add<MemberPromoteRequest, MemberPromoteResponse>(
      "/etcdserverpb.Cluster/MemberPromote",
      {.serve = [context](const MemberPromoteRequest& request,
                          Reply<MemberPromoteResponse> reply) {
        WithMember<MemberPromoteResponse>(
            context, request.id(), std::move(reply),
            [](const Member& member, Reply<MemberPromoteResponse> reply) {
              reply(MakeError(member.islearner() ? Error::kLearnerNotReady
                                                 : Error::kNotALearner));
            });
      }});
}

}  // namespace

void AddClusterMethods(MethodTable* table) {
  const EtcdContext& context = table->context();
  AddList(context, table);
  AddAdd(context, table);
  AddRemove(context, table);
  AddUpdate(context, table);
  AddPromote(context, table);
}

}  // namespace jaco::server
