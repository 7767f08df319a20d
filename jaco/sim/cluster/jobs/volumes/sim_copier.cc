#include "jaco/sim/cluster/jobs/volumes/sim_copier.h"

#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/sim/cluster/jobs/volumes/volume_node.h"

namespace jaco::sim {
namespace {

constexpr int kConnectAttemptsMax = 10;

jobs::VolumeResult ListVolumeBackups(const VolumeSite& site,
                                     const jobs::BackupRepository& repository) {
  jobs::VolumeResult result;
  std::vector<std::string> ids;
  for (const auto& backup : std::views::reverse(site.backups)) {
    *result.add_snapshots() = backup.snapshot;
    ids.push_back(backup.snapshot.id());
  }
  *result.mutable_changes() = jobs::CompareBackups(repository, ids, {});
  JACO_CHECK_MSG(result.changes().lost().empty(),
                 "the servers expect a backup that was never stored");
  return result;
}

}  // namespace

void SimCopier::Reset(env::EventLoop* loop) {
  loop_ = loop;
  grants_.clear();
  transfers_.clear();
}

void SimCopier::Run(jobs::VolumeStep step, Done done) {
  const std::string id = step.operation_id();
  JACO_CHECK_MSG(!transfers_.contains(id), "runs twice: ", id);
  Transfer& transfer = transfers_[id] = {std::move(step), std::move(done)};
  loop_->After(prng_.Tail(Milliseconds(20)),
               [this, &transfer] { Begin(transfer); });
}

void SimCopier::Cancel(const std::string& operation_id) {
  transfers_.at(operation_id).is_cancelled = true;
}

jobs::VolumeResult SimCopier::ProgressOf(const std::string& operation_id) {
  jobs::VolumeResult progress;
  for (const VolumeData& data : transfers_.at(operation_id).data)
    progress.set_bytes_total(progress.bytes_total() + data.writes.size());
  return progress;
}

bool SimCopier::Is(const jobs::TransferPeer& peer) const {
  const jobs::HostFacts& facts = node_.host().facts();
  return peer.address() == facts.address() &&
         peer.key() == *jobs::FindValue(facts.attributes(), jobs::kTransferKey);
}

bool SimCopier::Grants(const jobs::VolumeStep& step,
                       const SimCopier& client) const {
  return absl::c_any_of(grants_, [&](const jobs::VolumeGrant& grant) {
    return grant.operation_id() == step.operation_id() &&
           client.Is(grant.peer()) &&
           grant.repository() == step.repository().name() &&
           absl::c_all_of(step.items(), [&](const auto& item) {
             return item.peer_directory().empty() ||
                    absl::c_linear_search(grant.directories(),
                                          item.peer_directory());
           });
  });
}

SimCopier* SimCopier::Connect(const jobs::VolumeStep& step) {
  if (!step.has_peer()) return this;
  if (node_.host().route().IsCut()) return nullptr;
  for (const auto& node : site_.nodes) {
    SimCopier& peer = node->copier();
    if (peer.Is(step.peer()) && !node->host().route().IsCut() &&
        peer.Grants(step, *this))
      return &peer;
  }
  return nullptr;
}

std::optional<VolumeData> SimCopier::Read(const std::string& directory,
                                          bool freezes) {
  if (!node_.Has(directory)) return std::nullopt;
  VolumeData data = site_.ledger.At(directory).data;
  std::vector<agent::ProcessId> frozen;
  if (freezes) frozen = find_({directory});
  for (const auto& [id, mounted] : node_.processes()) {
    if (absl::c_linear_search(mounted, directory) &&
        !absl::c_linear_search(frozen, id))
      data.is_whole = false;
  }
  return data;
}

std::optional<VolumeData> SimCopier::SourceOf(
    const jobs::VolumeStep& step, const jobs::VolumeStep::Item& item,
    SimCopier& peer) {
  if (jobs::CopiesFromPeer(step.kind()))
    return peer.Read(item.peer_directory(),
                     step.kind() == jobs::COPY_KIND_REFRESH);
  if (step.kind() == jobs::COPY_KIND_BACKUP)
    return Read(item.volume().directory(), /*freezes=*/true);
  for (const auto& backup : std::views::reverse(site_.backups)) {
    if (backup.snapshot.volume().name() == item.volume().name() &&
        (item.snapshot().empty() || item.snapshot() == backup.snapshot.id()))
      return backup.data;
  }
  return std::nullopt;
}

void SimCopier::Begin(Transfer& transfer) {
  const jobs::VolumeStep& step = transfer.step;
  if (step.has_repository() && step.repository().secrets() != "passphrase")
    return End(transfer, absl::PermissionDeniedError("wrong passphrase"));
  SimCopier* peer = Connect(step);
  if (peer == nullptr) {
    if (transfer.is_cancelled || ++transfer.attempts == kConnectAttemptsMax)
      return End(transfer, absl::UnavailableError("cannot reach the peer"));
    loop_->After(Milliseconds(200), [this, &transfer] { Begin(transfer); });
    return;
  }
  for (const jobs::VolumeStep::Item& item : step.items()) {
    std::optional<VolumeData> data = SourceOf(step, item, *peer);
    if (!data.has_value())
      return End(transfer, absl::NotFoundError("there is nothing to copy"));
    transfer.data.push_back(*data);
    if (step.kind() == jobs::COPY_KIND_BACKUP) continue;
    data->writes.resize(data->writes.size() / 2);
    data->is_whole = false;
    site_.Ledger().Fill(item.volume().directory(), *std::move(data));
  }
  const bool is_slow = !site_.is_healed && prng_.Chance(1, 8);
  loop_->After(prng_.Tail(Milliseconds(is_slow ? 1500 : 150)),
               [this, &transfer] { Complete(transfer); });
}

// A step may also complete just after it was cancelled.
void SimCopier::Complete(Transfer& transfer) {
  const jobs::VolumeStep& step = transfer.step;
  if (Connect(step) == nullptr || node_.IsFull() ||
      (!site_.is_healed && prng_.Chance(1, transfer.is_cancelled ? 2 : 12)))
    return End(transfer, absl::AbortedError("the copy was interrupted"));
  if (step.kind() == jobs::COPY_KIND_OPEN ||
      step.kind() == jobs::COPY_KIND_PRUNE)
    return End(transfer, ListVolumeBackups(site_, step.repository()));
  jobs::VolumeResult result;
  for (int i = 0; i < step.items_size(); ++i) {
    const jobs::Volume& label = step.items(i).volume();
    if (step.kind() != jobs::COPY_KIND_BACKUP) {
      site_.Ledger().Fill(label.directory(), transfer.data[i]);
      continue;
    }
    jobs::VolumeSnapshot& snapshot = *result.add_snapshots();
    snapshot.set_id(absl::StrCat(site_.backups.size()));
    *snapshot.mutable_volume() = label;
    snapshot.mutable_volume()->clear_history();
    site_.backups.push_back({snapshot, transfer.data[i]});
  }
  End(transfer, std::move(result));
}

void SimCopier::End(Transfer& transfer,
                    absl::StatusOr<jobs::VolumeResult> result) {
  transfers_.extract(transfer.step.operation_id())
      .mapped()
      .done(std::move(result));
}

}  // namespace jaco::sim
