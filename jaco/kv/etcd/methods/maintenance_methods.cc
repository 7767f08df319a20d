#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd/cluster.h"
#include "jaco/kv/etcd/etcd_version.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/alarm_text.h"
#include "jaco/kv/etcd/methods/downgrade.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/etcd/methods/snapshot_call.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/server/api.h"

namespace jaco::server {
namespace {

using etcd::Error;
using etcd::MakeError;
using etcdserverpb::AlarmMember;
using etcdserverpb::AlarmRequest;
using etcdserverpb::AlarmResponse;
using etcdserverpb::AlarmType;
using etcdserverpb::DefragmentRequest;
using etcdserverpb::DefragmentResponse;
using etcdserverpb::DowngradeRequest;
using etcdserverpb::DowngradeResponse;
using etcdserverpb::HashKVRequest;
using etcdserverpb::HashKVResponse;
using etcdserverpb::HashRequest;
using etcdserverpb::HashResponse;
using etcdserverpb::MoveLeaderRequest;
using etcdserverpb::MoveLeaderResponse;
using etcdserverpb::StatusRequest;
using etcdserverpb::StatusResponse;

bool IsLearner(const EtcdCluster& cluster, uint64_t id) {
  const EtcdCluster::Members members = cluster.members();
  return std::any_of(members.begin(), members.end(),
                     [id](const etcdserverpb::Member& member) {
                       return member.id() == id && member.islearner();
                     });
}

// Returns this server's status without contacting other members.
StatusResponse StatusNow(const EtcdContext& context) {
  const EtcdCluster& cluster = *context.cluster;
  const RaftStatus raft = cluster.raft();
  StatusResponse response;
  *response.mutable_header() = context.keys->header();
  response.set_version(std::string(kEtcdVersion));
  response.set_storageversion(std::string(kEtcdClusterVersion));
  response.set_dbsize(context.storage->size_bytes());
  response.set_dbsizeinuse(context.storage->used_bytes());
  response.set_dbsizequota(context.storage->quota_bytes());
  response.set_leader(cluster.leader());
  response.set_raftterm(raft.term);
  response.set_raftindex(raft.commit_index);
  response.set_raftappliedindex(raft.applied_index);
  response.set_islearner(IsLearner(cluster, cluster.self()));
  response.mutable_downgradeinfo();
  if (cluster.leader() == 0) {
    response.add_errors(std::string(ErrorText(Error::kNoLeader)));
  }
  for (const AlarmMember& alarm : cluster.alarms()) {
    response.add_errors(AlarmText(alarm));
  }
  return response;
}

void AddStatus(const EtcdContext& context, MethodTable* table) {
  table->Add<StatusRequest, StatusResponse>(
      "/etcdserverpb.Maintenance/Status",
      {.serve = [context](const StatusRequest&, Reply<StatusResponse> reply) {
        reply(StatusNow(context));
      }});
}

// ---- Alarms.

AlarmResponse AlarmsNow(const EtcdContext& context, AlarmType wanted) {
  AlarmResponse response;
  for (const AlarmMember& alarm : context.cluster->alarms()) {
    if (wanted == AlarmType::NONE || wanted == alarm.alarm()) {
      *response.add_alarms() = alarm;
    }
  }
  return response;
}

void ChangeAlarm(const EtcdContext& context, const AlarmRequest& request,
                 Reply<AlarmResponse> reply) {
  const bool raise = request.action() == AlarmRequest::ACTIVATE;
  AlarmMember alarm;
  alarm.set_memberid(request.memberid());
  alarm.set_alarm(request.alarm());
  AlarmResponse response;
  const EtcdCluster::Alarms alarms = context.cluster->alarms();
  const bool is_raised =
      std::any_of(alarms.begin(), alarms.end(), [&](const AlarmMember& known) {
        return known.memberid() == alarm.memberid() &&
               known.alarm() == alarm.alarm();
      });
  // The response lists the alarm that was raised or cleared.
  if (raise ? alarm.alarm() != AlarmType::NONE : is_raised) {
    *response.add_alarms() = alarm;
  }
  if (is_raised == raise || response.alarms().empty()) return reply(response);
  context.cluster->SetAlarm(
      alarm, raise,
      [reply = std::move(reply), response](const absl::Status& done) mutable {
        if (!done.ok()) return reply(done);
        reply(std::move(response));
      });
}

void AddAlarm(const EtcdContext& context, MethodTable* table) {
  table->Add<AlarmRequest, AlarmResponse>(
      "/etcdserverpb.Maintenance/Alarm",
      {.serve = [context](const AlarmRequest& request,
                          Reply<AlarmResponse> reply) {
        if (request.action() == AlarmRequest::GET) {
          return reply(AlarmsNow(context, request.alarm()));
        }
        ChangeAlarm(context, request, std::move(reply));
      }});
}

// ---- Hashes.

void AddHashes(const EtcdContext& context, MethodTable* table) {
  table->Add<HashKVRequest, HashKVResponse>(
      "/etcdserverpb.Maintenance/HashKV",
      {.serve =
           [context](const HashKVRequest& request,
                     Reply<HashKVResponse> reply) {
             context.keys->Hash(request.revision(), std::move(reply));
           },
       .is_long = true});
  table->Add<HashRequest, HashResponse>(
      "/etcdserverpb.Maintenance/Hash",
      {.serve =
           [context](const HashRequest&, Reply<HashResponse> reply) {
             context.keys->Hash(
                 0, [reply = std::move(reply)](
                        const absl::StatusOr<HashKVResponse>& hash) mutable {
                   if (!hash.ok()) return reply(hash.status());
                   HashResponse response;
                   *response.mutable_header() = hash->header();
                   response.set_hash(hash->hash());
                   reply(std::move(response));
                 });
           },
       .is_long = true});
}

// ---- Leaders and versions.

void MoveLeader(const EtcdContext& context, uint64_t target,
                Reply<MoveLeaderResponse> reply) {
  EtcdCluster& cluster = *context.cluster;
  if (cluster.leader() != cluster.self()) {
    return reply(MakeError(Error::kNotLeader));
  }
  if (target == cluster.self()) return reply(MoveLeaderResponse());
  const EtcdCluster::Members members = cluster.members();
  const bool may_lead =
      std::any_of(members.begin(), members.end(),
                  [target](const etcdserverpb::Member& member) {
                    return member.id() == target && !member.islearner();
                  });
  if (!may_lead) return reply(MakeError(Error::kBadLeaderTransferee));
  cluster.MoveLeader(
      target, [reply = std::move(reply)](const absl::Status& moved) mutable {
        if (!moved.ok()) return reply(moved);
        reply(MoveLeaderResponse());
      });
}

void AddMoveLeader(const EtcdContext& context, MethodTable* table) {
  table->Add<MoveLeaderRequest, MoveLeaderResponse>(
      "/etcdserverpb.Maintenance/MoveLeader",
      {.serve = [context](const MoveLeaderRequest& request,
                          Reply<MoveLeaderResponse> reply) {
        MoveLeader(context, request.targetid(), std::move(reply));
      }});
}

void AddDefragment(const EtcdContext& context, MethodTable* table) {
  table->Add<DefragmentRequest, DefragmentResponse>(
      "/etcdserverpb.Maintenance/Defragment",
      {.serve =
           [context](const DefragmentRequest&,
                     Reply<DefragmentResponse> reply) {
             context.keys->Defragment([reply = std::move(reply)](
                                          const absl::Status& status) mutable {
               if (!status.ok()) return reply(status);
               reply(DefragmentResponse());
             });
           },
       .is_long = true});
}

void AddDowngrade(MethodTable* table) {
  table->Add<DowngradeRequest, DowngradeResponse>(
      "/etcdserverpb.Maintenance/Downgrade",
      {.serve = [](const DowngradeRequest& request,
                   Reply<DowngradeResponse> reply) {
        reply(DowngradeRefusal(request));
      }});
}

}  // namespace

void AddMaintenanceMethods(MethodTable* table) {
  const EtcdContext& context = table->context();
  AddStatus(context, table);
  AddAlarm(context, table);
  AddHashes(context, table);
  AddMoveLeader(context, table);
  AddDefragment(context, table);
  AddDowngrade(table);
  table->Add("/etcdserverpb.Maintenance/Snapshot",
             [context] { return std::make_shared<SnapshotCall>(context); });
}

}  // namespace jaco::server
