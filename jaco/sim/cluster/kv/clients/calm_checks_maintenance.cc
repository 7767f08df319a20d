// The part of CalmChecks for alarms, snapshots, metrics and compaction.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/server_app.h"
#include "jaco/base/metrics.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/kv/service/retention.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/sim/cluster/kv/clients/calm_checks.h"
#include "jaco/sim/cluster/kv/clients/random_requests.h"
#include "jaco/sim/cluster/kv/clients/watch_client.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/snapshot_checker.h"
#include "jaco/sim/cluster/wire/etcd/page_probe.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim::key_api {

// The quota is one byte, so that the size of RocksDB's files does not matter.
bool CalmChecks::QuotaRaisesAlarm() {
  pb::TxnRequest txn;
  txn.add_compare()->set_key("za");
  *txn.add_failure()
       ->mutable_request_txn()
       ->add_success()
       ->mutable_request_put() = PutOf("zb", "");
  const MessagePtr writes[] = {Share(PutOf("za", "")), Share(std::move(txn)),
                               GrantOf(0, 2)};
  const MessagePtr& write = writes[prng_.Below(3)];
  context_.checker().ExpectAlarm(pb::NOSPACE);
  return Eventually([&]() -> std::string {
    const NodeNumber leader = world_.Leader();
    if (leader == kWorld) return "a leader is elected";
    SimNode& node = world_.node(leader);
    const uint64_t quota = node.server()->keys().space().quota_bytes();
    node.server()->keys().SetQuota(1);
    const bool is_exact = Try(Random().For("etcd-delete")) && last_.ok() &&
                          Try(Share(pb::TxnRequest())) && last_.ok() &&
                          Try(write, context_.DrawServer(prng_)) &&
                          last_.FailedWith(Error::kNoSpace);
    if (node.up()) node.server()->keys().SetQuota(quota);
    if (!is_exact) return "the quota rejects exactly the writes that add data";
    for (const auto& [alarm, automatic] : *latest().alarms) {
      if (alarm.first == pb::NOSPACE && alarm.second != 0 && !automatic)
        return "";
    }
    return "the quota raises an alarm that names a member";
  });
}

bool CalmChecks::PageIsRight(std::string target) {
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld) return true;
  const SimNode& node = world_.node(leader);
  const uint64_t starts = node.starts();
  const Evidence request = {"etcd health", world_.now(), std::nullopt, target};
  etcd_wire::PageProbe probe(world_, leader, std::move(target),
                             Prng(prng_.Next()));
  if (!Await("a health check ends", [&] {
        return !node.up() || node.starts() != starts || probe.Poll();
      })) {
    return false;
  }
  const auto& violation = probe.rig().site().findings.first();
  if (!violation.has_value()) return true;
  world_.findings().Report(violation->invariant, violation->detail, {request});
  return false;
}

// Several alarms are raised at once, and then cleared one by one.
bool CalmChecks::AlarmsWork() {
  context_.set_keeps_alarms(true);
  const absl::Cleanup release = [this] { context_.set_keeps_alarms(false); };
  if (prng_.Chance(1, 2) && !QuotaRaisesAlarm()) return false;
  for (int i = 0; i < 4; ++i) {
    constexpr pb::AlarmType kTypes[] = {pb::NOSPACE, pb::NOSPACE, pb::NOSPACE,
                                        pb::CORRUPT, pb::NONE};
    const pb::AlarmType type = kTypes[prng_.Below(5)];
    const auto action =
        i == 3 ? pb::AlarmRequest::DEACTIVATE : pb::AlarmRequest::ACTIVATE;
    if (!Do(AlarmOf(action, type, kAlarmMember + prng_.Below(2)))) return false;
  }
  for (const char* target :
       {"/health?exclude=NOSPACE", "/health?exclude=CORRUPT&exclude=NOSPACE",
        "/health?serializable=true", "/livez", "/readyz"}) {
    if (prng_.Chance(1, 2) && !PageIsRight(target)) return false;
  }
  return ClearAlarms("all alarms are cleared", [this](pb::AlarmType type) {
    return Do(Share(pb::StatusRequest())) && Try(DrawRequest()) &&
           Try(DrawRequest()) && Do(AlarmOf(pb::AlarmRequest::GET, type, 0));
  });
}

bool CalmChecks::ClearAlarms(absl::string_view goal,
                             absl::FunctionRef<bool(pb::AlarmType)> before) {
  return Eventually([&] {
    const State::Alarms alarms = *latest().alarms;
    for (const auto& [alarm, automatic] : alarms) {
      if (!before(alarm.first) ||
          !Do(AlarmOf(pb::AlarmRequest::DEACTIVATE, alarm.first, alarm.second)))
        break;
    }
    // The put follows every alarm that is still on its way to the log.
    const bool is_cleared = Try(Share(PutOf("za", "disarmed"))) && last_.ok() &&
                            latest().alarms->empty();
    return std::string(is_cleared ? "" : goal);
  });
}

// The store changes while the client is not reading.
bool CalmChecks::SnapshotIsComplete() {
  const NodeNumber preferred = context_.DrawServer(prng_);
  return Eventually([&]() -> std::string {
    std::string goal = "a snapshot is saved";
    if (!Do(Share(RequestFor<pb::RangeRequest>({"za"})), preferred))
      return goal;
    EtcdPort* port = world_.node(clients_.front().settings().server).etcd();
    if (port == nullptr) return goal;
    const int64_t oldest = HeaderOf(*last_.response).revision();
    const Instant start = world_.now();
    std::string file;
    uint64_t remaining = 0;
    bool has_digest = false;
    std::optional<absl::Status> end;
    EtcdCall call(
        port, "/etcdserverpb.Maintenance/Snapshot",
        [&](const Message& message) {
          const auto& chunk = static_cast<const pb::SnapshotResponse&>(message);
          has_digest = std::exchange(remaining, chunk.remaining_bytes()) == 0 &&
                       chunk.blob().size() == 32;
          file += chunk.blob();
        },
        [&](const absl::Status& status) { end = status; });
    call.Send(pb::SnapshotRequest());
    call.SetWritable(false);
    if (!Do(Random().For("etcd-txn")) || !Do(Random().For("etcd-compact")))
      return goal;
    call.SetWritable(true);
    if (!Await(goal, [&] { return end.has_value(); }) || !end->ok())
      return goal;
    // The drills check jaco's format, which servers use below feature level 8.
    if (server::IsPartedArchive(file)) return "";
    const std::string problem =
        has_digest ? SnapshotProblem(file, context_.model(), oldest)
                   : "its checksum does not follow the last chunk";
    if (!problem.empty()) {
      world_.findings().Report(
          "backup_is_whole", "an etcd snapshot is wrong: " + problem,
          {{"etcd operator", start, world_.now(), "Snapshot"}});
    }
    return "";
  });
}

// This also finds watches, calls and proposals that were never released.
bool CalmChecks::MetricsAreRight(NodeNumber node) {
  return Eventually([&]() -> std::string {
    if (!context_.IsMember(node) || !world_.node(node).up()) return "";
    Metrics metrics;
    world_.node(node).app()->Collect(&metrics);
    std::map<std::string, int64_t> sums;
    for (const Metric& metric : metrics)
      sums[metric.name] += static_cast<int64_t>(metric.value);
    const bool leads = node == world_.Leader();
    std::map<std::string, int64_t> expected = {
        {"etcd_debugging_mvcc_current_revision", latest().revision},
        {"etcd_debugging_mvcc_compact_revision", latest().compacted},
        {"etcd_server_has_leader", 1},
        {"etcd_server_is_leader", leads},
        {"etcd_server_proposals_pending", 0},
        {"etcd_server_quota_backend_bytes",
         world_.node(node).server()->keys().space().quota_bytes()},
        {"jaco_keys_backlog", 0},
        {"jaco_keys_leases", leads ? latest().leases->size() : 0}};
    // These other workloads have streams of their own.
    if (!world_.options().http_api && world_.options().bulk_keys == 0) {
      int64_t& streams = expected["etcd_debugging_mvcc_watch_stream_total"];
      int64_t& watches = expected["etcd_debugging_mvcc_watcher_total"];
      for (const WatchClient& watcher : watchers_) {
        if (watcher.server() != node) continue;
        ++streams;
        watches += std::ssize(watcher.checker().watches());
      }
      expected["grpc_server_started_total"] =
          sums["grpc_server_handled_total"] + streams;
    }
    for (const auto& [name, value] : expected) {
      if (sums[name] == value) continue;
      return absl::StrCat(name, " of node ", node, " is ", value, ", not ",
                          sums[name]);
    }
    return "";
  });
}

bool CalmChecks::MembersAgree() {
  pb::HashKVRequest hash;
  hash.set_revision(latest().revision);
  for (NodeNumber node = 1; node <= world_.servers(); ++node) {
    if (!context_.IsMember(node)) continue;
    for (const MessagePtr& request :
         {Share(RequestFor<pb::RangeRequest>({kLockKeys, NoEnd()})),
          Share(pb::LeaseLeasesRequest()), Share(hash)}) {
      if (!Do(request, node)) return false;
    }
    if (!MetricsAreRight(node)) return false;
  }
  return true;
}

bool CalmChecks::HistoryIsCompacted() {
  int64_t kept = 0;
  const auto configure = [&](const server::RetentionOptions& retention) {
    for (NodeNumber node = 1; node <= world_.servers(); ++node) {
      if (auto* server = world_.node(node).server()) {
        server->keys().SetRetention(retention);
      }
    }
  };
  if (context_.profile().retention == Duration()) {
    if (prng_.Chance(7, 8)) return true;
    kept = static_cast<int64_t>(prng_.Between(1, 3));
    context_.checker().KeepRevisions(kept);
    // A short period brings the first check forward, which is due in a minute.
    configure({.time = Seconds(1)});
    configure({.revisions = kept});
  }
  const int64_t goal = latest().revision - kept;
  const bool passed = Await("old revisions are compacted",
                            [&] { return latest().compacted >= goal; });
  if (kept > 0) configure({});
  return passed;
}

}  // namespace jaco::sim::key_api
