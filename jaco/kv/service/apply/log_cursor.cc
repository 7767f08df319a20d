#include "jaco/kv/service/apply/log_cursor.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "jaco/base/check.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/raft/raft.h"

namespace jaco::server {
namespace {

bool IsKvCommand(const raft::Entry& entry) {
  return entry.kind == raft::EntryKind::kCommand &&
         fsm::KeysPayload(entry.data).has_value();
}

}  // namespace

void LogCursor::Scan() {
  const raft::Raft& raft = *node_->raft();
  const raft::LogIndex start = raft.log().start().index;
  if (scanned_ < start) {
    scanned_ = start;
    // The compacted part of the log may have held commands that the store
    // lacks, so treat the log's start index as the last command.
    if (!HasAllCommands()) last_command_ = start;
  }
  while (scanned_ < raft.applied()) {
    scanned_ = scanned_.Next();
    const raft::Entry& entry = *raft.log().At(scanned_);
    if (!IsKvCommand(entry)) continue;
    last_command_ = scanned_;
    scanned_bytes_ += entry.data.size();
    // A store that came from another member may be ahead of the log.
    if (scanned_ <= applied_) continue;
    backlog_.emplace_back(scanned_, entry.data.size());
    backlog_bytes_ += entry.data.size();
  }
  JACO_CHECK(last_command_ <= scanned_);
}

void LogCursor::Feed(const PendingWrites& writes, ApplyBatch& batch) {
  JACO_CHECK(batch.entries.empty());
  if (HasGap()) return;
  const raft::Log& log = node_->raft()->log();
  fed_ = std::max(fed_, log.start().index);
  if (fed_ < scanned_) {
    batch.entries.reserve(std::min<size_t>(scanned_ - fed_, kBatchEntriesMax));
  }
  size_t bytes = 0;
  while (fed_ < scanned_ && batch.entries.size() < kBatchEntriesMax &&
         bytes < kBatchBytesMax) {
    fed_ = fed_.Next();
    const raft::EntryPtr& entry = log.At(fed_);
    if (!IsKvCommand(*entry)) continue;
    bytes += entry->data.size();
    batch.entries.push_back({entry, writes.Contains(fed_)});
  }
  batch.upto = fed_;
}

void LogCursor::Seek(raft::LogIndex applied) {
  fed_ = applied;
  SetApplied(applied);
}

void LogCursor::SetApplied(raft::LogIndex applied) {
  JACO_CHECK(applied <= fed_);
  applied_ = applied;
  while (!backlog_.empty() && backlog_.front().first <= applied) {
    backlog_bytes_ -= backlog_.front().second;
    backlog_.pop_front();
  }
  JACO_CHECK(backlog_.empty() == (backlog_bytes_ == 0));
}

void LogCursor::Reset() {
  scanned_ = last_command_ = fed_ = applied_ = {};
  backlog_.clear();
  backlog_bytes_ = 0;
}

bool LogCursor::HasAllCommands() const {
  const raft::LogIndex since = node_->state().keys_since();
  return since.value() == 0 || since > node_->raft()->log().start().index;
}

bool LogCursor::HasGap() const {
  return node_->raft() != nullptr && !HasAllCommands() &&
         fed_ < node_->raft()->log().start().index;
}

raft::LogIndex LogCursor::Reached() const {
  return applied_ >= last_command_ ? std::max(applied_, scanned_) : applied_;
}

void LogCursor::UpdateReplayTarget() {
  if (node_->raft() == nullptr || !node_->HasCaughtUp()) {
    replay_target_.reset();
  } else if (!replay_target_.has_value()) {
    Scan();
    replay_target_ = last_command_;
  }
}

std::optional<raft::LogIndex> LogCursor::ReplayTarget() const {
  if (!replay_target_.has_value()) return std::nullopt;
  return std::min(*replay_target_, last_command_);
}

bool LogCursor::HasReplayed() const {
  const std::optional<raft::LogIndex> target = ReplayTarget();
  return target.has_value() && applied_ >= *target;
}

}  // namespace jaco::server
