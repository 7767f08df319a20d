#include "jaco/kv/watch/watch_hub.h"

#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/rare.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/kv/watch/watch_events.h"
#include "jaco/kv/watch/watch_index.h"

namespace jaco::kv {
namespace {

using etcdserverpb::WatchCreateRequest;
using etcdserverpb::WatchResponse;

// The watch ID in responses that do not belong to a watcher.
constexpr int64_t kNoWatchId = -1;

constexpr absl::string_view kRangeIsEmpty = "mvcc: watcher range is empty";
constexpr absl::string_view kIdInUse =
    "mvcc: duplicate watch ID provided on the WatchStream";

KeyRange RangeOfRequest(const WatchCreateRequest& request) {
  const std::string first_key(1, '\0');
  return RangeOf(request.key().empty() ? first_key : request.key(),
                 request.range_end());
}

int64_t KeyBytes(const KeyRange& range) {
  return std::ssize(range.begin) + (range.end ? std::ssize(*range.end) : 0);
}

}  // namespace

WatchStreamId WatchHub::Open(WatchSink* sink) {
  const WatchStreamId id = next_stream_++;
  streams_[id].sink = sink;
  return id;
}

void WatchHub::Close(WatchStreamId id) {
  Stream& stream = streams_.at(id);
  stream.wants_progress = false;
  while (!stream.watchers.empty()) Remove(stream.watchers.begin()->second);
  streams_.erase(id);
}

WatchResponse WatchHub::ResponseFor(int64_t watch_id) const {
  WatchResponse response;
  response.mutable_header()->set_revision(revision_);
  response.set_watch_id(watch_id);
  return response;
}

absl::string_view WatchHub::Refusal(const Stream& stream, const KeyRange& range,
                                    const WatchCreateRequest& request) const {
  if (request.start_revision() < 0) {
    return etcd::ErrorText(etcd::Error::kCompacted);
  }
  if (IsEmpty(range)) return kRangeIsEmpty;
  if (request.watch_id() != 0 && stream.watchers.contains(request.watch_id())) {
    return kIdInUse;
  }
  // The hub keeps two copies of each range.
  if (watchers_.size() >= kWatchersMax ||
      key_bytes_ + KeyBytes(range) > limits_.request_bytes / 4) {
    return etcd::ErrorText(etcd::Error::kTooManyRequests);
  }
  return "";
}

void WatchHub::Refuse(WatchStreamId stream, absl::string_view reason) {
  WatchResponse response = ResponseFor(kNoWatchId);
  response.set_created(true);
  response.set_canceled(true);
  response.set_cancel_reason(std::string(reason));
  streams_.at(stream).sink->Send(std::move(response));
}

void WatchHub::Create(WatchStreamId stream_id,
                      const WatchCreateRequest& request) {
  Stream& stream = streams_.at(stream_id);
  KeyRange range = RangeOfRequest(request);
  const absl::string_view refusal = Refusal(stream, range, request);
  if (!refusal.empty()) return Refuse(stream_id, refusal);
  int64_t watch_id = request.watch_id();
  if (watch_id == 0) {
    while (stream.watchers.contains(stream.next_watch_id)) {
      ++stream.next_watch_id;
    }
    watch_id = stream.next_watch_id++;
  }
  if (rows_.compacted() > 0 && request.start_revision() == rows_.compacted()) {
    JACO_RARE("watch: starts at the compacted revision");
  }
  const WatcherId id = next_watcher_++;
  stream.watchers[watch_id] = id;
  if (request.progress_notify()) to_notify_.insert(id);
  WatchResponse response = ResponseFor(watch_id);
  response.set_created(true);
  stream.sink->Send(std::move(response));
  key_bytes_ += KeyBytes(range);
  Watcher& watcher = watchers_[id];
  watcher = {.stream = stream_id,
             .watch_id = watch_id,
             .range = std::move(range),
             .options = EventOptionsOf(request),
             .fragment = request.fragment(),
             .next = request.start_revision() > 0 ? request.start_revision()
                                                  : revision_ + 1};
  Enter(id, watcher);
}

void WatchHub::Cancel(WatchStreamId stream_id, int64_t watch_id) {
  Stream& stream = streams_.at(stream_id);
  const auto watcher = stream.watchers.find(watch_id);
  if (watcher == stream.watchers.end()) return;
  WatchResponse response = ResponseFor(watch_id);
  response.set_canceled(true);
  stream.sink->Send(std::move(response));
  Remove(watcher->second);
}

void WatchHub::Enter(WatcherId id, Watcher& watcher) {
  Stream& stream = streams_.at(watcher.stream);
  if (watcher.next <= revision_) {
    watcher.state = State::kBehind;
    stream.behind.insert({watcher.next, id});
    ++lagging_;
    UpdateReady(watcher.stream, stream);
  } else if (watcher.next == revision_ + 1) {
    watcher.state = State::kLive;
    index_.Add(watcher.range, id);
  } else {
    watcher.state = State::kFuture;
    future_.insert({watcher.next, id});
    ++stream.future;
  }
}

void WatchHub::Leave(WatcherId id, const Watcher& watcher) {
  Stream& stream = streams_.at(watcher.stream);
  switch (watcher.state) {
    case State::kLive:
      index_.Remove(watcher.range, id);
      break;
    case State::kBehind:
      stream.behind.erase({watcher.next, id});
      --lagging_;
      UpdateReady(watcher.stream, stream);
      break;
    case State::kFuture:
      future_.erase({watcher.next, id});
      --stream.future;
      break;
  }
}

void WatchHub::Remove(WatcherId id) {
  const auto watcher = watchers_.find(id);
  JACO_CHECK(watcher != watchers_.end());
  Leave(id, watcher->second);
  Stream& stream = streams_.at(watcher->second.stream);
  stream.watchers.erase(watcher->second.watch_id);
  to_notify_.erase(id);
  key_bytes_ -= KeyBytes(watcher->second.range);
  watchers_.erase(watcher);
  if (lagging_ == 0) {
    window_.reset();
    large_.reset();
  }
  AnswerProgress(stream);
}

void WatchHub::CancelAsCompacted(WatcherId id, Revision compacted,
                                 absl::string_view reason) {
  const Watcher& watcher = watchers_.at(id);
  WatchResponse response = ResponseFor(watcher.watch_id);
  response.set_canceled(true);
  if (watcher.had_events) {
    JACO_RARE("watch: compaction overtakes a watcher");
  }
  response.set_compact_revision(compacted);
  if (!reason.empty()) response.set_cancel_reason(std::string(reason));
  streams_.at(watcher.stream).sink->Send(std::move(response));
  Remove(id);
}

void WatchHub::OnWritable(WatchStreamId stream) {
  UpdateReady(stream, streams_.at(stream));
}

void WatchHub::Publish(const Events& events) {
  JACO_CHECK_MSG(events.revision == revision_ + 1, "revision ",
                 events.revision);
  absl::btree_map<WatcherId, std::vector<const Change*>> concerned;
  for (const Change& change : events.changes) {
    index_.Find(change.key,
                [&](WatcherId id) { concerned[id].push_back(&change); });
  }
  revision_ = events.revision;
  for (const auto& [id, changes] : concerned) {
    Watcher& watcher = watchers_.at(id);
    if (!streams_.at(watcher.stream).sink->HasRoom()) {
      Leave(id, watcher);
      watcher.next = revision_;
      Enter(id, watcher);
      continue;
    }
    WatchResponse response = ResponseFor(watcher.watch_id);
    for (const Change* change : changes) {
      AddEvent(revision_, *change, watcher.options, &response);
    }
    SendEvents(watcher, std::move(response));
  }
  while (!future_.empty() && future_.begin()->first == revision_ + 1) {
    const WatcherId id = future_.begin()->second;
    Watcher& watcher = watchers_.at(id);
    Leave(id, watcher);
    Enter(id, watcher);
    AnswerProgress(streams_.at(watcher.stream));
  }
}

void WatchHub::OnStoreReplaced() {
  JACO_CHECK(rows_.revision() >= revision_);
  window_.reset();
  for (auto& [id, watcher] : watchers_) {
    Leave(id, watcher);
    JACO_RARE("watch: a snapshot replaces the store of a watcher");
    if (watcher.state == State::kLive) watcher.next = revision_ + 1;
  }
  revision_ = rows_.revision();
  for (auto& [id, watcher] : watchers_) Enter(id, watcher);
  for (auto& [id, stream] : streams_) AnswerProgress(stream);
}

void WatchHub::OnHistoryDiscarded() {
  const Revision discarded = std::exchange(revision_, rows_.revision());
  while (!watchers_.empty()) {
    CancelAsCompacted(watchers_.begin()->first, discarded);
  }
  JACO_CHECK(!window_.has_value());
}

void WatchHub::SendEvents(Watcher& watcher, WatchResponse response) {
  if (response.events().empty()) return;
  watcher.had_events = true;
  WatchSink* sink = streams_.at(watcher.stream).sink;
  if (!watcher.fragment) return sink->Send(std::move(response));
  for (WatchResponse& part : Fragments(std::move(response))) {
    sink->Send(std::move(part));
  }
}

void WatchHub::RequestProgress(WatchStreamId id) {
  Stream& stream = streams_.at(id);
  if (!stream.behind.empty() && stream.future > 0) {
    JACO_RARE("watch: progress waits for past and future watchers");
  }
  stream.wants_progress = true;
  AnswerProgress(stream);
}

void WatchHub::AnswerProgress(Stream& stream) {
  if (!stream.wants_progress || !stream.behind.empty() || stream.future > 0) {
    return;
  }
  stream.wants_progress = false;
  stream.sink->Send(ResponseFor(kNoWatchId));
}

void WatchHub::NotifyProgress() {
  for (const WatcherId id : to_notify_) {
    Watcher& watcher = watchers_.at(id);
    WatchSink* sink = streams_.at(watcher.stream).sink;
    const bool had_events = std::exchange(watcher.had_events, false);
    if (watcher.state != State::kLive || had_events || !sink->HasRoom()) {
      continue;
    }
    sink->Send(ResponseFor(watcher.watch_id));
  }
}

}  // namespace jaco::kv
