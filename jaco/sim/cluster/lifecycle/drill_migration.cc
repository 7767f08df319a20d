#include "jaco/sim/cluster/lifecycle/drill_migration.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"
#include "jaco/kv/migration/etcd_users.h"
#include "jaco/kv/migration/follow_clients.h"
#include "jaco/kv/migration/follower.h"
#include "jaco/kv/migration/import_plan.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/lifecycle/drill_archives.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/drill_restore.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/cluster/world/http/api_client.h"

namespace jaco::sim {
namespace {

absl::StatusOr<kv::FollowSource::Snapshot> OpenForImport(
    DrillContext& drill, const std::string& file) {
  auto reader = OpenEtcdFile(drill, file);
  if (reader == nullptr) return absl::CancelledError("the run has ended");
  kv::EtcdAuth auth = reader->auth();
  return kv::FollowSource::Snapshot{std::move(reader), std::move(auth)};
}

// Implements the reads of `Base`, which is one side of a migration.
template <typename Base>
class DrillStoreReader : public Base {
 public:
  DrillStoreReader(DrillContext& drill, const DrillCluster& cluster)
      : drill_(drill), cluster_(cluster) {}

  absl::StatusOr<etcdserverpb::RangeResponse> Range(
      const etcdserverpb::RangeRequest& request) override {
    return Call<etcdserverpb::RangeResponse>("KV/Range", request);
  }
  absl::StatusOr<etcdserverpb::LeaseLeasesResponse> Leases() override {
    return Call<etcdserverpb::LeaseLeasesResponse>(
        "Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest());
  }

 protected:
  template <typename Response>
  absl::StatusOr<Response> Call(absl::string_view method,
                                const google::protobuf::Message& request) {
    Response response;
    const absl::Status status = drill_.client.Etcd(
        drill_.client.Pick(cluster_.servers), method, request, &response);
    if (status.ok()) return response;
    return absl::IsOutOfRange(status)
               ? status
               : absl::UnavailableError(status.message());
  }

  DrillContext& drill_;
  const DrillCluster& cluster_;
};

class DrillSource final : public DrillStoreReader<kv::FollowSource> {
 public:
  using DrillStoreReader::DrillStoreReader;

  absl::StatusOr<Snapshot> Download() override {
    return OpenForImport(drill_, DownloadEtcdSnapshot(drill_, cluster_));
  }

  absl::Status Watch(kv::Revision from) override {
    watch_.emplace(drill_.site, drill_.client.Pick(cluster_.servers),
                   "Watch/Watch", WatchAllRequest(from));
    return absl::OkStatus();
  }

  absl::StatusOr<etcdserverpb::WatchResponse> NextEvents() override {
    etcdserverpb::WatchResponse response;
    if (watch_->Read(&response).ok()) return response;
    return absl::UnavailableError("the watch has ended");
  }

  absl::StatusOr<std::vector<int64_t>> GrantedTtls(
      const std::vector<int64_t>& leases) override {
    std::vector<int64_t> ttls;
    for (const int64_t id : leases) {
      etcdserverpb::LeaseTimeToLiveRequest request;
      request.set_id(id);
      const auto lease = Call<etcdserverpb::LeaseTimeToLiveResponse>(
          "Lease/LeaseTimeToLive", request);
      if (!lease.ok()) return lease.status();
      ttls.push_back(lease->grantedttl());
    }
    return ttls;
  }

  // A drill only ever adds users.
  absl::StatusOr<std::string> UsersVersion() override {
    return std::string(cluster_.data.users.size(), '+');
  }

  absl::Status Freeze() override {
    is_frozen_ = true;
    etcdserverpb::AlarmRequest request;
    request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
    request.set_alarm(etcdserverpb::CORRUPT);
    request.set_memberid(1);
    return Call<etcdserverpb::AlarmResponse>("Maintenance/Alarm", request)
        .status();
  }

  absl::StatusOr<bool> IsFrozen() override { return is_frozen_; }

 private:
  std::optional<SiteStream> watch_;
  bool is_frozen_ = false;
};

class DrillTarget final : public DrillStoreReader<kv::FollowTarget> {
 public:
  using DrillStoreReader::DrillStoreReader;

  absl::StatusOr<kv::ImportStatus> ReadStatus() override {
    return Post<kv::ImportStatus>("/status", kv::ImportStep());
  }
  absl::StatusOr<etcdserverpb::TxnResponse> Apply(
      const kv::ImportStep& step) override {
    return Post<etcdserverpb::TxnResponse>("", step);
  }
  absl::Status ReplaceUsers(const kv::EtcdAuth& auth) override {
    fsm::KeyAccessChange change;
    *change.mutable_replace_all() = kv::KeyAccessOf(auth);
    return Post<etcdserverpb::TxnResponse>("/users", change).status();
  }

  // Applies `step`, sometimes twice, and checks whether it is accepted.
  void Expect(const kv::ImportStep& step, bool accepted) {
    for (int left = drill_.prng.Chance(1, 4) ? 2 : 1; left > 0; --left) {
      const auto response = Apply(step);
      drill_.Expect(response.ok() && response->succeeded() == accepted,
                    "operator_response", "a step of an import is ",
                    accepted ? "refused" : "accepted");
    }
  }

 private:
  template <typename Response>
  absl::StatusOr<Response> Post(const std::string& path,
                                const google::protobuf::Message& message) {
    ApiRequest request{"POST", "/v1/etcd/kv/import" + path};
    etcd::AppendGatewayJson(message, &request.body);
    Response response;
    if (ParseResponseJson(
            drill_.client.HttpUntilDone(cluster_.servers, request).body,
            &response) &&
        drill_.site.ok())
      return response;
    return absl::InternalError("no valid response");
  }
};

// Stages `history` in much smaller pieces than the command would, so that
// revisions span pieces. Returns the step that commits them.
kv::ImportStep StageHistory(DrillContext& drill, DrillTarget& target,
                            kv::History& history, bool with_history) {
  history.Rewind();
  kv::ImportPlan plan =
      kv::ImportPlan::Make(&history, {.with_history = with_history}).value();
  kv::ImportStep step;
  step.set_id(static_cast<uint64_t>(drill.NextNumber()));
  int64_t pieces = 0;
  const auto send = [&] {
    step.mutable_piece()->set_number(pieces++);
    target.Expect(step, /*accepted=*/true);
    step.clear_piece();
  };
  while (!plan.done()) {
    const kv::ImportPiece whole = plan.NextPiece().value();
    JACO_CHECK(whole.continuations() == 0);
    *step.mutable_piece()->mutable_leases() = whole.leases();
    for (const mvccpb::Event& event : whole.events()) {
      if (drill.prng.Chance(2, static_cast<uint64_t>(whole.events_size())))
        send();
      *step.mutable_piece()->add_events() = event;
    }
    send();
  }
  *step.mutable_commit() = plan.commit();
  step.mutable_commit()->set_pieces(pieces);
  return step;
}

// Stages an import and has it discarded, which must change nothing.
void DiscardImport(DrillContext& drill, const DrillCluster& cluster,
                   kv::History& history) {
  drill.site.Narrate("discard an import");
  DrillTarget target(drill, cluster);
  const kv::ImportStep commit =
      StageHistory(drill, target, history, /*with_history=*/false);
  if (cluster.servers.size() == 1) {
    for (int i = 0; i < 2; ++i) {
      drill.site.Leap(Seconds(601));
      drill.site.Sleep(Seconds(1));
    }
  } else {
    kv::ImportStep abort = commit;
    abort.set_abort(true);
    target.Expect(abort, /*accepted=*/true);
  }
  target.Expect(commit, /*accepted=*/false);
  AwaitQuiet(drill, cluster);
  VerifyData(drill, cluster);
}

// Saves the keys of `cluster` in either format. Removes from `saved` what the
// format lacks.
absl::StatusOr<kv::FollowSource::Snapshot> SaveForImport(
    DrillContext& drill, const DrillCluster& cluster, DrillData& saved) {
  saved.records.clear();
  if (saved.store.keys().empty() || drill.prng.Chance(2, 3)) {
    return OpenForImport(drill, SaveEtcdFile(drill, cluster, saved.store));
  }
  saved = {.store = saved.store};
  auto history =
      ReadArchiveKeys(drill.operator_files,
                      DownloadArchive(drill, cluster, "/v1/cluster/backup"));
  if (!history.ok()) return history.status();
  return kv::FollowSource::Snapshot{*std::move(history), {}};
}

void ExpectReadOnly(DrillContext& drill, const DrillCluster& cluster,
                    etcd::Error error) {
  etcdserverpb::PutRequest put;
  put.set_key("stray");
  drill.Expect(!drill.client.EtcdUntilDone(cluster.servers, "KV/Put", put,
                                           nullptr, error),
               "one_cluster", "both clusters of a migration accept writes");
}

// Runs one command of a live migration while a client writes to the source.
void RunFollower(DrillContext& drill, DrillCluster& from,
                 const DrillCluster& to, kv::Follower::Phase goal) {
  DrillSource source(drill, from);
  DrillTarget target(drill, to);
  kv::Follower follower(
      &source, &target,
      {.id = static_cast<uint64_t>(drill.NextNumber()) << 32,
       .switch_over = goal == kv::Follower::Phase::kSwitched},
      [&drill](const std::string& line) { drill.site.Narrate(line); });
  uint64_t bursts = drill.prng.Below(5);
  drill.ArmFaults();
  drill.site.Repeat("a live migration makes progress", [&] {
    if (bursts > 0 && !*source.IsFrozen()) {
      --bursts;
      WriteKeys(drill, from);
    }
    const absl::Status status = follower.Step(/*poll=*/drill.prng.Chance(1, 3));
    drill.Expect((status.ok() || absl::IsUnavailable(status)) &&
                     follower.phase() != kv::Follower::Phase::kReplaced,
                 "data_preserved", "the migration stops: ", status.ToString());
    return follower.phase() == goal;
  });
  AwaitQuiet(drill, to);
}

}  // namespace

void ImportIntoCluster(DrillContext& drill, DrillCluster& cluster) {
  drill.site.Narrate("save the keys for an import");
  drill.ArmFaults();
  DrillData saved = cluster.data;
  const auto file = SaveForImport(drill, cluster, saved);
  if (!drill.Expect(file.ok(), "backup_is_whole", file.status().message()))
    return;
  const bool is_used = drill.prng.Chance(1, 3);
  const bool is_outdated = !is_used && drill.prng.Chance(1, 3);
  if (is_outdated) WriteKeys(drill, cluster);
  DestroyCluster(drill, cluster);
  cluster = PlanCluster(drill, drill.prng.Between(1, 3));
  FormCluster(drill, cluster);
  for (uint64_t left = is_used ? drill.prng.Between(1, 8) : 0; left > 0; --left)
    PutKeys(drill, cluster);
  if (drill.prng.Chance(1, 4)) DiscardImport(drill, cluster, *file->history);

  drill.site.Narrate(absl::StrCat("import revision ", saved.store.revision(),
                                  " into a ", is_used ? "used" : "new",
                                  " cluster"));
  const KeyModel before = cluster.data.store;
  cluster.data = saved;
  if (is_used) {
    cluster.data.store = before;
    cluster.data.store.Merge(saved.store);
  }
  DrillTarget target(drill, cluster);
  drill.ArmFaults();
  kv::ImportStep step =
      StageHistory(drill, target, *file->history, /*with_history=*/!is_used);
  target.ReplaceUsers(file->auth)
      .IgnoreError();  // The users are checked later.
  kv::ImportCommit& commit = *step.mutable_commit();
  if (is_outdated) {
    commit.set_revision(kv::RevisionAfterLoss(
        commit.revision(), absl::ToUnixMicros(drill.site.WallNow())));
    commit.set_compact_revision(commit.revision());
  } else if (is_used && before.revision() >= commit.revision()) {
    commit.set_renumber(true);
    commit.clear_compact_revision();
  }
  {
    const AtomicityProbe probe(
        drill, cluster.servers,
        {.allowed = {before.keys(), cluster.data.store.keys()},
         .serializable = !is_used});
    drill.ArmFaults();
    target.Expect(step, /*accepted=*/true);
    AwaitQuiet(drill, cluster);
  }
  if (is_outdated) ExpectJump(drill, cluster);
  AwaitRestoredLease(drill, cluster);
}

void FollowCluster(DrillContext& drill, DrillCluster& cluster) {
  DrillCluster target = PlanCluster(drill, drill.prng.Between(1, 3));
  FormCluster(drill, target);
  drill.site.Narrate("follow the old cluster");
  RunFollower(drill, cluster, target, kv::Follower::Phase::kVerified);
  ExpectReadOnly(drill, target, etcd::Error::kFollowing);
  WriteData(drill, cluster);
  RunFollower(drill, cluster, target, kv::Follower::Phase::kSwitched);
  ExpectReadOnly(drill, cluster, etcd::Error::kCorrupt);
  DestroyCluster(drill, cluster);
  target.data = cluster.data;
  target.data.records.clear();
  cluster = std::move(target);
  AwaitRestoredLease(drill, cluster);
}

}  // namespace jaco::sim
