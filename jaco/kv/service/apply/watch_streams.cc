#include "jaco/kv/service/apply/watch_streams.h"

#include <iterator>
#include <utility>

#include "jaco/base/check.h"

namespace jaco::server {

WatchStreams::WatchStreams(env::EventLoop* loop,
                           absl::AnyInvocable<void()> schedule)
    : schedule_(std::move(schedule)),
      progress_timer_(loop),
      pacer_(loop, [this] {
        pause_ended_ = true;
        schedule_();
      }) {}

kv::WatchStreamId WatchStreams::Open(kv::WatchSink* sink) {
  JACO_CHECK(sink != nullptr);
  const kv::WatchStreamId id = next_id_++;
  streams_[id].sink = sink;
  Enqueue({.kind = WatchOp::Kind::kOpen, .stream = id});
  ArmProgressTimer();
  return id;
}

void WatchStreams::Request(kv::WatchStreamId id,
                           etcdserverpb::WatchRequest request, bool replayed) {
  if (!streams_.contains(id)) return;
  const bool is_from_now = request.has_create_request() &&
                           request.create_request().start_revision() == 0;
  if (request.has_create_request() &&
      std::exchange(streams_[id].has_had_watch, true) && !is_from_now &&
      request.create_request().start_revision() <= revision_) {
    pacer_.OnWatchResumed();
  }
  WatchOp op{
      .kind = WatchOp::Kind::kAsk, .stream = id, .request = std::move(request)};
  if (held_.contains(id) || (is_from_now && !replayed)) {
    return held_[id].push_back(std::move(op));
  }
  Enqueue(std::move(op));
}

void WatchStreams::Resume(kv::WatchStreamId id) {
  const auto it = streams_.find(id);
  if (it == streams_.end() || !std::exchange(it->second.paused, false)) return;
  Enqueue({.kind = WatchOp::Kind::kRoom, .stream = id});
}

void WatchStreams::Close(kv::WatchStreamId id) {
  if (streams_.erase(id) == 0) return;
  held_.erase(id);
  Enqueue({.kind = WatchOp::Kind::kClose, .stream = id});
}

void WatchStreams::ReleaseHeld() {
  for (auto& [id, ops] : held_) {
    JACO_CHECK(streams_.contains(id));
    std::move(ops.begin(), ops.end(), std::back_inserter(ops_));
  }
  held_.clear();
}

void WatchStreams::Deliver(kv::WatchStreamId id,
                           etcdserverpb::WatchResponse response) {
  auto stream = streams_.find(id);
  if (stream == streams_.end()) return;
  stream->second.sink->Send(std::move(response));
  stream = streams_.find(id);  // `Send` may have closed the stream.
  if (stream == streams_.end() || stream->second.sink->HasRoom()) return;
  if (std::exchange(stream->second.paused, true)) return;
  ops_.push_back({.kind = WatchOp::Kind::kNoRoom, .stream = id});
}

void WatchStreams::Feed(ApplyBatch& batch) {
  batch.watch_ops = std::exchange(ops_, {});
  batch.notify_progress = std::exchange(notify_progress_, false);
  size_t written_bytes = 0;
  for (const KeyEntry& entry : batch.entries)
    written_bytes += entry.entry->data.size();
  batch.catch_up = pacer_.BeginBatch(written_bytes);
  pause_ended_ = false;
}

void WatchStreams::Reset() {
  streams_.clear();
  ops_.clear();
  held_.clear();
}

void WatchStreams::Enqueue(WatchOp op) {
  ops_.push_back(std::move(op));
  schedule_();
}

void WatchStreams::ArmProgressTimer() {
  if (progress_timer_.armed() || streams_.empty()) return;
  progress_timer_.Start(progress_interval_, [this] {
    notify_progress_ = true;
    ArmProgressTimer();
    schedule_();
  });
}

}  // namespace jaco::server
