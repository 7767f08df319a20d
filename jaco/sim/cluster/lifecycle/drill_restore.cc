#include "jaco/sim/cluster/lifecycle/drill_restore.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server_app.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/base/version.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/server/crypto/sealed_file.h"
#include "jaco/sim/cluster/lifecycle/backup_client.h"
#include "jaco/sim/cluster/lifecycle/drill_archives.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_entropy.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::sim {
namespace {

constexpr char kDrillRestoreRoute[] = "/v1/cluster/restore";

// Sends `archive` in up to four requests. Returns the last status.
int UploadInPieces(DrillContext& drill, NodeNumber server,
                   absl::string_view route, const std::string& archive) {
  // The first piece must show the format.
  const size_t piece = archive.size() / drill.prng.Between(1, 4) + 64;
  for (size_t offset = 0;; offset += piece) {
    const bool more = offset + piece < archive.size();
    const int status =
        drill.client
            .Http(server, {"POST",
                           absl::StrCat(route, "?offset=", offset,
                                        more ? "&more=true" : ""),
                           archive.substr(offset, piece)})
            .status;
    if (status != 200 || !more) return status;
  }
}

// A flipped bit may be harmless, for example in gzip's header. If the server
// accepts the file, the checks of the data decide.
void UploadCorruptArchive(DrillContext& drill, NodeNumber server,
                          std::string archive) {
  Prng& prng = drill.prng;
  const size_t reach =
      prng.Chance(1, 2) ? archive.size() : std::min<size_t>(archive.size(), 40);
  const size_t position = archive.size() - 1 - prng.Below(reach);
  const bool truncates = prng.Chance(1, 2);
  if (truncates) {
    archive.resize(position);
  } else {
    archive[position] =
        static_cast<char>(archive[position] ^ (1 << prng.Below(8)));
  }
  const int status = UploadInPieces(drill, server, kDrillRestoreRoute, archive);
  drill.Expect(
      !truncates || (status != 200 && !drill.site.at(server).IsMember()),
      "operator_response", "a truncated archive was restored");
}

// Restores `archive` on the only server of a planned cluster.
void RestoreOnServer(DrillContext& drill, const DrillCluster& cluster,
                     const std::string& archive, bool is_backup) {
  DrillSite& site = drill.site;
  if (!site.ok()) return;
  const NodeNumber server = cluster.servers[0];
  const bool from_file =
      is_backup && cluster.setup.formation == Formation::kBootstrapApi;
  if (from_file) {
    SimEntropy entropy(drill.prng.Next());
    const auto sealed =
        server::SealWithPassphrase(entropy, "passphrase", {1, 8}, archive);
    JACO_CHECK(storage::ReplaceFile(site.at(server).computer().files(),
                                    SiteServer::kDataDirectory, "backup",
                                    sealed.value())
                   .ok());
  }
  site.TurnOn(server);
  site.Sleep(Milliseconds(20));
  drill.ArmFaults();
  if (drill.prng.Chance(1, 3)) UploadCorruptArchive(drill, server, archive);
  site.Repeat("an archive is restored", [&] {
    if (from_file) {
      RunBootstrapAction(
          drill, server, "recover_cluster",
          R"({"recovery_filename":"/jaco/backup","passphrase":"passphrase"})");
    } else if (UploadInPieces(drill, server, kDrillRestoreRoute, archive) ==
               200) {
      return true;
    }
    RestartIfExcluded(drill, server);
    return site.at(server).IsMember();
  });
  if (drill.prng.Chance(1, 3))
    site.Crash(server, StopKind::kPowerLoss, Milliseconds(10));
  AwaitQuiet(drill, cluster);
}

// Checks that an unfinished restore leaves nothing in a cluster that is
// initialized instead.
void AbandonRestore(DrillContext& drill, const std::string& archive) {
  drill.site.Narrate("abandon a restore");
  DrillCluster cluster = PlanCluster(drill, 1, Formation::kJoinTokens);
  drill.site.TurnOn(cluster.servers[0]);
  drill.client.HttpUntilDone(
      cluster.servers,
      {"POST", absl::StrCat(kDrillRestoreRoute, "?more=true"), archive});
  const bool waits_first = drill.prng.Chance(1, 2);
  if (waits_first) drill.site.Leap(Seconds(400));
  FormCluster(drill, cluster);
  PutKeys(drill, cluster);
  if (!waits_first) drill.site.Leap(Seconds(400));
  AwaitQuiet(drill, cluster);
  VerifyData(drill, cluster);
  DestroyCluster(drill, cluster);
}

void ReplaceWithArchive(DrillContext& drill, DrillCluster& cluster,
                        const std::string& archive, const DrillData& saved,
                        bool is_backup) {
  WriteData(drill, cluster);
  DestroyCluster(drill, cluster);
  if (drill.prng.Chance(1, 8)) AbandonRestore(drill, archive);
  drill.site.Narrate(is_backup ? "restore a backup"
                               : "restore an etcd snapshot");
  cluster = PlanCluster(drill, 1);
  cluster.data = saved;
  {
    const AtomicityProbe probe(
        drill, cluster.servers,
        {{saved.store.keys()}, drill.revision_seen + 1, /*serializable=*/true});
    RestoreOnServer(drill, cluster, archive, is_backup);
  }
  ExpectJump(drill, cluster);
  VerifyData(drill, cluster);
  AwaitRestoredLease(drill, cluster);
}

// Starts all members from the file, as after `etcdutl snapshot restore`.
void BootstrapFromEtcdFile(DrillContext& drill, DrillCluster& cluster,
                           const std::string& file, const DrillData& saved,
                           bool keep_revision) {
  const auto reader = OpenEtcdFile(drill, file);
  if (!keep_revision) WriteData(drill, cluster);
  DestroyCluster(drill, cluster);
  if (!drill.site.ok()) return;
  drill.site.Narrate("start from an etcd snapshot");
  cluster = PlanCluster(drill, drill.prng.Between(1, 3), Formation::kEtcd);
  cluster.data = saved;
  const std::string hash = reader->HashContents().value();
  for (const NodeNumber number : cluster.servers) {
    SiteServer& node = drill.site.at(number);
    JACO_CHECK(storage::ReplaceFile(node.computer().files(),
                                    SiteServer::kDataDirectory, "db", file)
                   .ok());
    node.setup().etcd_restore = {"/jaco/db", hash, keep_revision};
  }
  {
    const AtomicityProbe probe(
        drill, cluster.servers,
        {{saved.store.keys()},
         keep_revision ? saved.store.revision() : drill.revision_seen + 1,
         /*serializable=*/true});
    FormCluster(drill, cluster);
  }
  if (!keep_revision) ExpectJump(drill, cluster);
  VerifyData(drill, cluster);
  AwaitRestoredLease(drill, cluster);
}

// Leases may expire at any time, so this reads the first revision after the
// restore. The operator's routes need no etcd user.
void VerifyWorldKeys(DrillContext& drill, const DrillCluster& cluster,
                     const etcdserverpb::RangeResponse& saved) {
  kv::ImportStatus status;
  const std::string json =
      drill.client
          .HttpUntilDone(cluster.servers, {"POST", "/v1/etcd/kv/import/status"})
          .body;
  ParseResponseJson(json, &status);
  drill.Expect(status.compact_revision() > saved.header().revision(),
               "revision_continuity",
               "the restored history starts at revision ",
               status.compact_revision(), ", but clients have seen ",
               saved.header().revision());
  etcdserverpb::RangeResponse range;
  ParseResponseJson(
      drill.client
          .HttpUntilDone(cluster.servers,
                         SampleKeysRequest(status.compact_revision()))
          .body,
      &range);
  KeyModel::Keys keys;
  for (const mvccpb::KeyValue& kv : saved.kvs()) keys[kv.key()] = kv;
  const std::string difference = KeyDifference(keys, range);
  drill.Expect(difference.empty() && range.count() == saved.count(),
               "data_preserved", range.count(), " of ", saved.count(),
               " keys were restored: ", difference);
}

}  // namespace

void AwaitRestoredLease(DrillContext& drill, DrillCluster& cluster) {
  if (cluster.servers.size() > 1 ||
      !cluster.data.store.leases().contains(kDrillShortLease) ||
      drill.prng.Chance(1, 2))
    return;
  drill.site.Narrate("let a lease expire");
  drill.site.Leap(Seconds(kDrillShortTtl - 600));
  drill.site.Sleep(Seconds(1));
  drill.Expect(!ObserveExpiry(drill, cluster), "timely_expiry",
               "a restored lease did not get its full TTL");
  drill.site.Leap(Seconds(1200));
  drill.site.Repeat("a restored lease expires",
                    [&] { return ObserveExpiry(drill, cluster); });
}

void RestoreBackup(DrillContext& drill, DrillCluster& cluster) {
  drill.site.Narrate("take a backup");
  drill.ArmFaults();
  WriteKeys(drill, cluster);
  const std::string archive =
      DownloadArchive(drill, cluster, "/v1/cluster/backup");
  const DrillData saved = cluster.data;
  for (int left = drill.prng.Chance(1, 4) ? 2 : 1; left > 0; --left) {
    ReplaceWithArchive(drill, cluster, archive, saved, /*is_backup=*/true);
  }
  for (uint64_t left = drill.prng.Below(3); left > 0; --left)
    AddServer(drill, cluster);
}

void RestoreEtcdSnapshot(DrillContext& drill, DrillCluster& cluster) {
  drill.site.Narrate("save an etcd snapshot");
  drill.ArmFaults();
  DrillData saved = cluster.data;
  const std::string file = SaveEtcdFile(drill, cluster, saved.store);
  saved.records.clear();
  const int times = drill.prng.Chance(1, 4) ? 2 : 1;
  for (int i = 0; i < times; ++i) {
    if (drill.prng.Chance(1, 3)) {
      ReplaceWithArchive(drill, cluster, file, saved, /*is_backup=*/false);
    } else {
      BootstrapFromEtcdFile(
          drill, cluster, file, saved,
          /*keep_revision=*/i == 0 && drill.prng.Chance(1, 2));
    }
  }
}

void UpgradeFromRelease(DrillContext& drill, DrillCluster& cluster) {
  DrillSite& site = drill.site;
  DestroyCluster(drill, cluster);
  site.Narrate("install feature level 7");
  cluster = PlanCluster(drill, drill.prng.Between(1, 2));
  cluster.setup.feature_level = 7;
  for (const NodeNumber number : cluster.servers)
    site.at(number).setup() = cluster.setup;
  FormCluster(drill, cluster);
  WriteKeys(drill, cluster);
  AddRecord(drill, cluster);
  AddServer(drill, cluster);
  const uint64_t way = drill.prng.Below(3);
  if (way == 0) return RestoreBackup(drill, cluster);
  if (way == 1) {
    const std::string file = DownloadEtcdSnapshot(drill, cluster);
    return ReplaceWithArchive(drill, cluster, file,
                              {.store = cluster.data.store},
                              /*is_backup=*/false);
  }
  cluster.setup.feature_level = kFeatureLevel;
  for (const NodeNumber number : cluster.servers) {
    if (!site.ok()) return;
    SiteServer& node = site.at(number);
    site.Narrate("upgrade " + node.name());
    node.app().EndWaits();
    if (node.app().HandOver()) site.Sleep(Milliseconds(100));
    node.setup().feature_level = kFeatureLevel;
    site.Crash(number, StopKind::kKill, Milliseconds(10));
    WriteKeys(drill, cluster);
    AwaitQuiet(drill, cluster);
  }
}

void RollBackCluster(DrillContext& drill, DrillCluster& cluster) {
  constexpr char kRoute[] = "/v1/operator/snapshot";
  drill.site.Narrate("save a snapshot");
  const char* const query = drill.prng.Chance(1, 2) ? "?stale" : "";
  std::string archive =
      DownloadArchive(drill, cluster, absl::StrCat(kRoute, query));
  if (!drill.site.ok()) return;
  if (server::IsPartedArchive(archive)) {
    drill.Expect(
        drill.client
                .HttpUntilDone(cluster.servers, {"PUT", kRoute, archive}, 400)
                .status == 400,
        "operator_response", "a snapshot with keys was accepted");
    archive = WithoutCompression(
        server::EncodeBackup(server::DecodeBackup(archive).value()).value());
  }
  const std::set<size_t> records = cluster.data.records;
  // Keys and members are not rolled back.
  AddRecord(drill, cluster);
  WriteKeys(drill, cluster);
  if (drill.prng.Chance(1, 3)) AddServer(drill, cluster);
  AwaitQuiet(drill, cluster);
  drill.site.Narrate("roll back to the snapshot");
  drill.ArmFaults();
  drill.site.Repeat("a snapshot is restored", [&] {
    return UploadInPieces(drill, drill.client.Pick(cluster.servers), kRoute,
                          archive) == 200;
  });
  cluster.data.records = records;
}

void RestoreWorldBackup(DrillContext& drill, const WorldBackup& backup) {
  drill.site.Narrate("restore a backup of the first cluster");
  DrillCluster cluster = PlanCluster(drill, 1);
  // The leader soon changes jobs and locks, so this takes its first state.
  std::optional<WorldBackup::Rows> rows;
  drill.site.SetObserver([&rows](SiteServer& node) {
    if (!rows.has_value() && node.IsMember())
      rows = RestorableRows(node.server().state());
  });
  RestoreOnServer(drill, cluster, backup.archive, /*is_backup=*/true);
  drill.site.SetObserver(nullptr);
  if (!drill.site.ok()) return;
  const auto [restored, saved] = std::ranges::mismatch(*rows, backup.rows);
  if (restored != rows->end() || saved != backup.rows.end()) {
    drill.site.Report(
        "data_preserved",
        "the restored state differs from the committed one at row " +
            absl::CHexEscape(saved != backup.rows.end() ? saved->first
                                                        : restored->first));
  }
  if (backup.keys.has_value()) VerifyWorldKeys(drill, cluster, *backup.keys);
  DestroyCluster(drill, cluster);
}

}  // namespace jaco::sim
