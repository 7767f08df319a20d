#include "jaco/sim/cluster/lifecycle/backup_client.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/snapshot.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/raft/types.h"
#include "jaco/server/crypto/parted_archive.h"
#include "jaco/sim/cluster/lifecycle/drill_archives.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

WorldBackup::Rows RestorableRows(const fsm::ClusterState& state) {
  WorldBackup::Rows rows =
      fsm::DecodeSnapshot(state.TakeSnapshot()()).value().rows;
  // docs/internals/formats.md lists the rows.
  std::erase_if(rows, [](const auto& row) {
    const std::string table = row.first.substr(0, 2);
    return table == "c" || table == "a/" || table == "j/" || table == "n/" ||
           table == "p/" || table == "r/" || row.first == "var/m";
  });
  return rows;
}

ApiRequest SampleKeysRequest(int64_t revision) {
  return {"POST", "/v1/etcd/kv/range",
          absl::StrCat(
              R"({"key":"AA==","range_end":"AA==","limit":300,"revision":")",
              revision, "\"}")};
}

int64_t CheckBackup(const WorldBackup& backup, raft::LogIndex committed,
                    int64_t revision_before, Findings& findings) {
  if (backup.index < committed) {
    findings.Report(
        "backup_is_whole",
        absl::StrCat("a backup ends at index ", backup.index.value(), ", but ",
                     committed.value(), " was committed before it began"));
  }
  if (!server::IsPartedArchive(backup.archive) && revision_before <= 1)
    return 0;
  SimFileSystem files(Prng(0));
  const auto history = ReadArchiveKeys(files, backup.archive);
  if (history.ok() && (*history)->summary().revision >= revision_before)
    return (*history)->summary().revision;
  findings.Report(
      "backup_is_whole",
      absl::StrCat(
          "a backup lacks the keys of revision ", revision_before,
          ", which was read before it began: ", history.status().ToString()));
  return 0;
}

ClientKind BackupClientKind(const SwarmOptions& options) {
  return {"backups",
          options.restore ? 1 : 0,
          std::max(options.fault_time / 4, Milliseconds(100)),
          {{"backup-save", 2}, {"backup-schedule", 1}}};
}

BackupClient::BackupClient(World& world,
                           const std::vector<Operation>& operations)
    : world_(world), client_(world, "backups") {
  for (const Operation& operation : operations) {
    if (!operation.what.starts_with("backup-")) continue;
    const auto server =
        static_cast<NodeNumber>(1 + operation.draw % world.servers());
    world.queue().Schedule(operation.at, kWorldOwner, {EventKind::kClient},
                           [this, server, operation] {
                             operation.what == "backup-save"
                                 ? Begin(server)
                                 : Schedule(server, Prng(operation.draw));
                           });
  }
}

// The first operation starts the schedule, and later ones make its disk fail.
void BackupClient::Schedule(NodeNumber server, Prng prng) {
  if (is_finished_) return;
  if (schedule_.has_value()) return schedule_->FailDisk(prng);
  schedule_.emplace(world_, server, prng);
}

void BackupClient::AfterEvent() {
  if (schedule_.has_value()) schedule_->AfterEvent();
}

void BackupClient::Finish() {
  is_finished_ = true;
  if (schedule_.has_value()) schedule_->Heal();
}

bool BackupClient::AwaitSchedule(Runner& runner) {
  if (!schedule_.has_value()) return true;
  if (!PollUntil(runner, world_, world_.options().liveness_time * 2,
                 Milliseconds(250), "scheduled backups resume",
                 [this] { return schedule_->WhyNotCurrent(); }))
    return false;
  schedule_->Stop();
  const std::string& archive = schedule_->archive();
  if (!backup_.has_value() && !archive.empty())
    backup_ = {archive,
               raft::LogIndex(server::DecodeBackup(archive)->meta.index)};
  return true;
}

void BackupClient::Begin(NodeNumber server) {
  if (is_finished_ || client_.busy()) return;
  if (!world_.options().keys) return Download(server, 0);
  client_.Call(server, SampleKeysRequest(0),
               [this, server](const absl::StatusOr<ApiResponse>& response) {
                 etcdserverpb::RangeResponse range;
                 if (response.ok() && response->status == 200)
                   ParseResponseJson(response->body, &range);
                 Download(server, range.header().revision());
               });
}

void BackupClient::Download(NodeNumber server, int64_t revision_before) {
  const raft::LogIndex committed = world_.checkers().committed().last();
  client_.Call(
      server, {.target = "/v1/cluster/backup"},
      [=, this](const absl::StatusOr<ApiResponse>& response) {
        if (!response.ok() || response->status != 200) return;
        // An error ends the stream early.
        const auto content = server::DecodeBackup(response->body);
        if (!content.ok()) return;
        backup_ = {response->body, raft::LogIndex(content->meta.index)};
        ReadKeys(server, CheckBackup(*backup_, committed, revision_before,
                                     world_.findings()));
      });
}

void BackupClient::ReadKeys(NodeNumber server, int64_t revision) {
  if (revision == 0) return;
  client_.Call(server, SampleKeysRequest(revision),
               [this](const absl::StatusOr<ApiResponse>& response) {
                 if (response.ok() && response->status == 200)
                   ParseResponseJson(response->body, &backup_->keys.emplace());
               });
}

std::optional<WorldBackup> BackupClient::TakeResult() {
  if (!backup_.has_value()) return std::nullopt;
  fsm::ClusterState state = world_.checkers().state().machine().MakeEmpty();
  const auto& log = world_.checkers().committed();
  while (state.applied() < std::min(backup_->index, log.last())) {
    const raft::Entry& entry = *log.At(state.applied().Next()).entry;
    if (entry.kind == raft::EntryKind::kCommand) {
      JACO_CHECK(state.Apply(entry.id.index, entry.data).ok());
    } else {
      state.AdvanceTo(entry.id.index);
    }
  }
  backup_->rows = RestorableRows(state);
  backup_->archive = WithoutCompression(backup_->archive);
  return std::exchange(backup_, std::nullopt);
}

}  // namespace jaco::sim
