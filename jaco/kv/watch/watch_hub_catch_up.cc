// The part of WatchHub that serves lagging watchers from history.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/watch/history_window.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::kv {
namespace {

// A window stops growing at this size. Its last revision can exceed it, because
// revisions are never split.
constexpr int64_t kWindowBytes = int64_t{16} << 20;

// One step in this many goes to the streams in turn, and not to the oldest
// watcher. Otherwise a watcher that is slightly behind would wait for the whole
// pass, and clients that keep asking for old revisions would starve the others.
constexpr uint64_t kRoundRobinEvery = 5;

constexpr absl::string_view kRevisionTooLarge =
    "etcdserver: the events of one revision do not fit into memory";

// Returns the first ID in a set of (revision, ID) that `window` covers.
std::optional<uint64_t> FirstCovered(
    const HistoryWindow& window,
    const absl::btree_set<std::pair<Revision, uint64_t>>& set) {
  const auto it = set.lower_bound({window.from(), 0});
  if (it == set.end() || !window.Covers(it->first)) return std::nullopt;
  return it->second;
}

}  // namespace

void WatchHub::UpdateReady(WatchStreamId id, const Stream& stream) {
  const bool is_ready = !stream.behind.empty() && stream.sink->HasRoom();
  if (const auto old = ready_.find(id); old != ready_.end()) {
    if (is_ready && old->second == stream.behind.begin()->first) return;
    ready_by_revision_.erase({old->second, id});
    ready_.erase(old);
  }
  if (!is_ready) return;
  const Revision oldest = stream.behind.begin()->first;
  ready_[id] = oldest;
  ready_by_revision_.insert({oldest, id});
}

absl::Status WatchHub::Step(int64_t rows_max) {
  if (!CancelCompactedWatchers(rows_max) || ready_.empty()) {
    return absl::OkStatus();
  }
  absl::Status status = ++steps_ % kRoundRobinEvery == 0
                            ? StepRoundRobin(rows_max)
                            : StepPass(rows_max);
  // A client that has stopped reading must not pin a huge revision in memory.
  const bool is_huge =
      window_.has_value() && window_->bytes() > 2 * kWindowBytes;
  if (!status.ok() || lagging_ == 0 || (ready_.empty() && is_huge)) {
    window_.reset();
  }
  if (!status.ok() || lagging_ == 0 ||
      (large_.has_value() && large_->bytes() > 2 * kWindowBytes &&
       WaitingFor(large_->revision()).empty())) {
    large_.reset();
  }
  return status;
}

bool WatchHub::CancelCompactedWatchers(int64_t count_max) {
  for (int64_t count = 0; count < count_max; ++count) {
    if (ready_.empty()) return true;
    const auto [oldest, stream] = *ready_by_revision_.begin();
    if (oldest >= rows_.compacted()) return true;
    CancelAsCompacted(streams_.at(stream).behind.begin()->second,
                      rows_.compacted());
  }
  return false;
}

absl::Status WatchHub::StepPass(int64_t rows_max) {
  const Revision oldest = ready_by_revision_.begin()->first;
  if (large_.has_value() && large_->revision() == oldest) {
    return StepLargeRevision(rows_max);
  }
  const bool is_in_use =
      window_.has_value() &&
      (is_loading_ || FirstCovered(*window_, ready_by_revision_).has_value());
  if (!is_in_use) {
    if (window_.has_value() && window_->is_blocked() &&
        window_->until() == oldest) {
      window_.reset();
      BeginLargeRevision(oldest);
      return absl::OkStatus();
    }
    window_.emplace(oldest, limits_.part_bytes);
    is_loading_ = true;
    waiting_ = 0;
  }
  if (is_loading_) {
    absl::Status status = window_->Extend(rows_, revision_, rows_max);
    if (!status.ok() || ShouldWindowGrow()) return status;
    window_->BuildIndex();
    is_loading_ = false;
  }
  Budget budget{.rows = rows_max, .bytes = kSliceBytesMax};
  while (const auto stream = FirstCovered(*window_, ready_by_revision_)) {
    if (!Serve(*stream, *window_, budget)) break;
  }
  return absl::OkStatus();
}

absl::Status WatchHub::StepRoundRobin(int64_t rows_max) {
  const auto next = ready_.upper_bound(round_robin_);
  round_robin_ = (next != ready_.end() ? next : ready_.begin())->first;
  const Revision from = streams_.at(round_robin_).behind.rbegin()->first;
  Budget budget{.rows = rows_max, .bytes = kSliceBytesMax};
  if (window_.has_value() && !is_loading_ && window_->Covers(from)) {
    Serve(round_robin_, *window_, budget);
    return absl::OkStatus();
  }
  if (large_.has_value() && large_->revision() == from)
    return StepLargeRevision(rows_max);
  HistoryWindow slice(from, limits_.part_bytes);
  if (absl::Status s = slice.Extend(rows_, revision_, budget.rows); !s.ok()) {
    return s;
  }
  if (slice.is_blocked() && slice.until() == from &&
      (!large_.has_value() || WaitingFor(large_->revision()).empty())) {
    BeginLargeRevision(from);
    return absl::OkStatus();
  }
  slice.BuildIndex();
  Serve(round_robin_, slice, budget);
  return absl::OkStatus();
}

// Every watcher costs a lookup per window, even if nothing matches. With as
// many changes as watchers in a window, that is one lookup per change.
bool WatchHub::ShouldWindowGrow() {
  if (window_->until() > revision_ || window_->is_blocked() ||
      window_->bytes() >= kWindowBytes) {
    return false;
  }
  if (window_->changes() < waiting_) return true;
  waiting_ = 0;
  for (auto it = ready_by_revision_.lower_bound({window_->from(), 0});
       it != ready_by_revision_.end() && window_->Covers(it->first); ++it) {
    waiting_ += streams_.at(it->second).behind.size();
  }
  return window_->changes() < waiting_;
}

bool WatchHub::Serve(WatchStreamId stream_id, const HistoryWindow& window,
                     Budget& budget) {
  Stream& stream = streams_.at(stream_id);
  while (const auto id = FirstCovered(window, stream.behind)) {
    if (!stream.sink->HasRoom()) break;
    if (budget.rows <= 0 || budget.bytes <= 0) return false;
    Watcher& watcher = watchers_.at(*id);
    etcdserverpb::WatchResponse response = ResponseFor(watcher.watch_id);
    const HistoryWindow::Progress progress = window.AddEvents(
        watcher.range, watcher.next, watcher.options, &response);
    budget.rows -= 1 + progress.changes;
    budget.bytes -= progress.bytes;
    SendEvents(watcher, std::move(response));
    Leave(*id, watcher);
    watcher.next = progress.next;
    Enter(*id, watcher);
  }
  AnswerProgress(stream);
  UpdateReady(stream_id, stream);
  return true;
}

std::vector<WatcherId> WatchHub::WaitingFor(Revision revision) const {
  std::vector<WatcherId> waiting;
  for (const auto& [oldest, stream] : ready_by_revision_) {
    if (oldest > revision) break;
    const auto& behind = streams_.at(stream).behind;
    for (auto watcher = behind.lower_bound({revision, 0});
         watcher != behind.end() && watcher->first == revision; ++watcher) {
      waiting.push_back(watcher->second);
    }
  }
  return waiting;
}

void WatchHub::BeginLargeRevision(Revision revision) {
  JACO_RARE("watch: a revision is too large for a window");
  large_.emplace(revision, limits_.request_bytes / kResponseCopies);
  for (const WatcherId id : WaitingFor(revision)) {
    large_->Select(watchers_.at(id).range, watchers_.at(id).options);
  }
}

absl::Status WatchHub::StepLargeRevision(int64_t rows_max) {
  JACO_CHECK(large_.has_value());
  if (!large_->is_read()) return large_->Read(rows_, rows_max);
  const Revision revision = large_->revision();
  bool found_any = false;
  for (const WatcherId id : WaitingFor(revision)) {
    Watcher& watcher = watchers_.at(id);
    const WatchStreamId stream_id = watcher.stream;
    Stream& stream = streams_.at(stream_id);
    const auto* selection = large_->Find(watcher.range, watcher.options);
    found_any |= selection != nullptr;
    if (selection == nullptr || !stream.sink->HasRoom()) {
      UpdateReady(stream_id, stream);
    } else if (selection->state == LargeRevision::Selection::State::kTooLarge) {
      // Clients answer a compaction by reading the keys again.
      CancelAsCompacted(id, revision + 1, kRevisionTooLarge);
      if (!large_.has_value()) return absl::OkStatus();
    } else {
      etcdserverpb::WatchResponse response = ResponseFor(watcher.watch_id);
      *response.mutable_events() = selection->response.events();
      SendEvents(watcher, std::move(response));
      Leave(id, watcher);
      watcher.next = revision + 1;
      Enter(id, watcher);
      AnswerProgress(stream);
    }
  }
  const auto still_waits = [revision](const auto& stream) {
    const auto first = stream.second.behind.lower_bound({revision, 0});
    return first != stream.second.behind.end() && first->first == revision;
  };
  if (std::ranges::none_of(streams_, still_waits)) {
    large_.reset();
  } else if (!found_any) {
    BeginLargeRevision(revision);
  }
  return absl::OkStatus();
}

}  // namespace jaco::kv
