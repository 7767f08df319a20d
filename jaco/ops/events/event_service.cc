#include "jaco/ops/events/event_service.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "jaco/base/error.h"

namespace jaco::server {
namespace {

// Streams end after this long without a leader, so that readers move to a
// server that is not partitioned.
constexpr Duration kLeaderlessMax = Seconds(5);

// The key prefixes of the tables whose changes are streamed. event_json.cc
// defines an event for each of these tables.
constexpr absl::string_view kShownRows[] = {"job/",    "var/v/", "t/",
                                            "policy/", "n/",     "a/"};

bool IsShown(const fsm::RowChange& change) {
  const std::string& key = change.key();
  return std::ranges::any_of(kShownRows, [&key](absl::string_view prefix) {
    return key[0] == prefix[0] && absl::StartsWith(key, prefix);
  });
}

size_t BytesOf(const fsm::SharedRow& row) {
  constexpr size_t kBesides = 128;
  return row == nullptr ? 0 : row->first.size() + row->second.size() + kBesides;
}

}  // namespace

EventService::EventService(NodeHandle* node) : node_(node) {
  node->WatchRows("", [this](raft::LogIndex index,
                             absl::Span<const fsm::RowChange> changes) {
    OnChanges(index.value(), changes);
  });
}

absl::Status EventService::CheckServing() const {
  if (ended_) return MakeError(ErrorCode::kNoLeader, "this server is stopping");
  absl::Status status = node_->CheckServing();
  const std::optional<Instant> since = node_->LeaderlessSince();
  if (since && node_->env().clock->Now() - *since > kLeaderlessMax) {
    status.Update(MakeError(ErrorCode::kNoLeader, "this server has no leader"));
  }
  return status;
}

uint64_t EventService::lost_until() const {
  const uint64_t applied = state().applied().value();
  return std::max(std::min(dropped_, applied), state().taken_at().value());
}

const ChangeBatch* EventService::From(uint64_t index) const {
  const auto it = std::partition_point(
      kept_.begin(), kept_.end(),
      [index](const Kept& kept) { return kept.batch.index < index; });
  if (it == kept_.end() || it->batch.index > state().applied().value())
    return nullptr;
  return &it->batch;
}

// Drops the buffered changes in two cases: after a snapshot is loaded, because
// the changes that led to it are unknown, and after the server joins another
// cluster, because the indexes start over.
void EventService::OnChanges(uint64_t index,
                             absl::Span<const fsm::RowChange> changes) {
  const bool is_snapshot = index == state().taken_at().value();
  if (is_snapshot ||
      index <= (kept_.empty() ? dropped_ : kept_.back().batch.index)) {
    kept_.clear();
    bytes_ = dropped_ = 0;
  }
  WakeSoon();
  if (is_snapshot) return;
  Kept kept{.batch = {.index = index}};
  kept.batch.changes.reserve(std::ranges::count_if(changes, IsShown));
  for (const fsm::RowChange& change : changes) {
    if (!IsShown(change)) continue;
    kept.batch.changes.push_back(change);
    kept.bytes += BytesOf(change.before) + BytesOf(change.after);
  }
  if (kept.bytes == 0) return;
  bytes_ += kept.bytes;
  kept_.push_back(std::move(kept));
  for (; bytes_ > kBytesMax; kept_.pop_front()) {
    dropped_ = kept_.front().batch.index;
    bytes_ -= kept_.front().bytes;
  }
}

uint64_t EventService::Open() {
  if (streams_.size() >= kStreamsMax) return 0;
  streams_[++numbers_];
  return numbers_;
}

void EventService::Notify(uint64_t stream, absl::AnyInvocable<void()> ready) {
  streams_[stream] = std::move(ready);
}

void EventService::WakeSoon() {
  if (streams_.empty() || std::exchange(waking_, true)) return;
  node_->env().loop->Post([this] {
    waking_ = false;
    std::vector<absl::AnyInvocable<void()>> woken;
    for (auto& [number, ready] : streams_) {
      if (ready != nullptr) woken.push_back(std::exchange(ready, nullptr));
    }
    for (auto& ready : woken) ready();
  });
}

void EventService::EndWaits() {
  ended_ = true;
  WakeSoon();
}

void EventService::Collect(Metrics* metrics) {
  AddGauge("jaco_event_streams", "Number of open event streams.",
           streams_.size(), metrics);
  AddGauge("jaco_event_kept_bytes",
           "Bytes of changes buffered for event streams.", bytes_, metrics);
}

}  // namespace jaco::server
