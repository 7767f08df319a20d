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

// Returns a callback that responds with the members once a change is done.
template <typename Response>
EtcdCluster::Done AnswerAfterChange(const EtcdContext& context,
                                    Reply<Response> reply) {
  return
      [context, reply = std::move(reply)](const absl::Status& changed) mutable {
        if (!changed.ok()) return reply(changed);
        reply(MembersAnswer<Response>(context, context.cluster->members()));
      };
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
                 request.id(), AnswerAfterChange(context, std::move(reply)));
           },
       .is_long = true});
}

void AddUpdate(const EtcdContext& context, MethodTable* table) {
  table->Add<MemberUpdateRequest, MemberUpdateResponse>(
      "/etcdserverpb.Cluster/MemberUpdate",
      {.check = CheckPeerUrls<MemberUpdateRequest>,
       .serve = [context](const MemberUpdateRequest& request,
                          Reply<MemberUpdateResponse> reply) {
         Member member;
         member.set_id(request.id());
         *member.mutable_peerurls() = request.peerurls();
         context.cluster->UpdateMember(
             member, AnswerAfterChange(context, std::move(reply)));
       }});
}

void AddPromote(const EtcdContext& context, MethodTable* table) {
  table->Add<MemberPromoteRequest, MemberPromoteResponse>(
      "/etcdserverpb.Cluster/MemberPromote",
      {.serve = [context](const MemberPromoteRequest& request,
                          Reply<MemberPromoteResponse> reply) {
        context.cluster->PromoteMember(
            request.id(), AnswerAfterChange(context, std::move(reply)));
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
