#include "jaco/jobs/service/uploads/blob_collector.h"

#include <cstdint>
#include <set>
#include <utility>

#include "jaco/base/rare.h"
#include "jaco/fsm/feature.h"
#include "jaco/jobs/service/job_log.h"
#include "jaco/jobs/state/blob_table.h"

namespace jaco::jobs {

fsm::Command WrapBlobCommand(const BlobCommand& command) {
  fsm::Command wrapped;
  wrapped.set_needs_level(static_cast<uint32_t>(fsm::Feature::kContainers));
  return CommandWith(std::move(wrapped), BlobTable::kCommand, command);
}

void CollectBlobs(server::NodeHandle& node, Duration age) {
  const JobTables& tables = JobTablesOf(node);
  const BlobTable& blobs = tables.blobs();
  if (blobs.rows().empty() ||
      blobs.FindGarbage(tables.versions(), WallMs(node), age.milliseconds())
          .empty()) {
    return;
  }
  BlobCommand command;
  command.set_collect_after_ms(age.milliseconds());
  node.Propose({.identity = "system"}, WrapBlobCommand(command),
               [](const auto& /*reply*/, raft::LogIndex /*index*/) {});
}

BlobCollector::BlobCollector(server::NodeHandle* node, ChunkStore chunks)
    : node_(node),
      chunks_(chunks),
      task_(node, Seconds(1), [this] { return Look(); }) {
  node->WatchState([this] { OnStateMoved(); });
}

void BlobCollector::OnStateMoved() {
  if (!task_.IsLeader() || JobTablesOf(*node_).blobs().rows().empty()) {
    ticking_ = {};
  } else if (ticking_ != node_->raft()->term()) {
    ticking_ = node_->raft()->term();
    task_.Wake();
  }
}

bool BlobCollector::Look() {
  const Instant now = node_->env().clock->Now();
  const server::JobOptions& options = node_->options().jobs;
  if (task_.TakeNewLeadership()) next_collection_ = now;
  if (task_.IsSettled() && now >= next_collection_) {
    next_collection_ = now + options.collect_every;
    CollectBlobs(*node_, options.keep_allocations);
  }
  if (task_.IsSettled() && !sweeping_) Sweep();
  return !JobTablesOf(*node_).blobs().rows().empty();
}

void BlobCollector::Sweep() {
  purge_.Clear();
  for (const auto& [key, blob] : JobTablesOf(*node_).blobs().rows()) {
    if (IsDeleted(blob)) purge_.mutable_purge()->add_ids(blob.id());
  }
  if (!purge_.has_purge()) return;
  sweeping_ = true;
  chunks_.List(std::nullopt,
               [this](const absl::StatusOr<std::vector<ChunkId>>& chunks) {
                 sweeping_ = chunks.ok();
                 if (!sweeping_) return;
                 SelectOrphans(*chunks);
                 DeleteNext();
               });
}

// A delayed write may add a chunk after the row of its blob is gone, so every
// sweep deletes all chunks that have no blob. IDs are never reused.
void BlobCollector::SelectOrphans(const std::vector<ChunkId>& chunks) {
  std::set<uint64_t> live;
  for (const auto& [key, blob] : JobTablesOf(*node_).blobs().rows()) {
    if (!IsDeleted(blob)) live.insert(blob.id());
  }
  orphans_ = chunks;
  std::erase_if(orphans_, [&](const ChunkId& chunk) {
    return live.contains(chunk.blob) ||
           chunk.blob > node_->state().applied().value();
  });
}

// The store holds the values that one command deletes in memory, so each
// command deletes one chunk.
void BlobCollector::DeleteNext() {
  if (orphans_.empty() || !task_.IsLeader()) {
    sweeping_ = false;
    if (task_.IsLeader()) task_.Propose(WrapBlobCommand(purge_));
    return;
  }
  JACO_RARE("uploads: a chunk is garbage-collected");
  chunks_.Delete(orphans_.back(), [this](const absl::Status& status) {
    orphans_.pop_back();
    sweeping_ = status.ok();
    if (sweeping_) DeleteNext();
  });
}

}  // namespace jaco::jobs
