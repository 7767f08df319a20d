#include "jaco/kv/watch/watch_hub.h"

#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/mvcc/range.h"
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

bool WantTheSame(const auto& a, const auto& b) {
  return a.next == b.next && a.range.begin == b.range.begin &&
         a.range.end == b.range.end && a.options.prev_kv == b.options.prev_kv &&
         a.options.puts == b.options.puts &&
         a.options.deletes == b.options.deletes;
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
  if (watchers_.size() >= kWatchersMax) {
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
  const WatcherId id = next_watcher_++;
  stream.watchers[watch_id] = id;
  if (request.progress_notify()) to_notify_.insert(id);
  WatchResponse response = ResponseFor(watch_id);
  response.set_created(true);
  stream.sink->Send(std::move(response));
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
    watcher.turn = next_turn_++;
    stream.behind[watcher.turn] = id;
    ReadLater(watcher.stream, stream);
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
      stream.behind.erase(watcher.turn);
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
  watchers_.erase(watcher);
  AnswerProgress(stream);
}

void WatchHub::ReadLater(WatchStreamId id, Stream& stream) {
  if (stream.is_to_read || stream.behind.empty() || !stream.sink->HasRoom()) {
    return;
  }
  stream.is_to_read = true;
  to_read_.push_back(id);
}

void WatchHub::OnWritable(WatchStreamId stream) {
  ReadLater(stream, streams_.at(stream));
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
  for (auto& [id, watcher] : watchers_) {
    Leave(id, watcher);
    if (watcher.state == State::kLive) watcher.next = revision_ + 1;
  }
  revision_ = rows_.revision();
  for (auto& [id, watcher] : watchers_) Enter(id, watcher);
  for (auto& [id, stream] : streams_) AnswerProgress(stream);
}

void WatchHub::OnHistoryDiscarded() {
  const Revision discarded = std::exchange(revision_, rows_.revision());
  while (!watchers_.empty()) {
    const auto& [id, watcher] = *watchers_.begin();
    WatchResponse response = ResponseFor(watcher.watch_id);
    response.set_canceled(true);
    response.set_compact_revision(discarded);
    streams_.at(watcher.stream).sink->Send(std::move(response));
    Remove(id);
  }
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

absl::Status WatchHub::Step(int64_t rows_max) {
  if (to_read_.empty()) return absl::OkStatus();
  const WatchStreamId id = to_read_.front();
  to_read_.pop_front();
  const auto stream = streams_.find(id);
  if (stream == streams_.end()) return absl::OkStatus();
  stream->second.is_to_read = false;
  if (stream->second.behind.empty() || !stream->second.sink->HasRoom()) {
    return absl::OkStatus();
  }
  const WatcherId first = stream->second.behind.begin()->second;
  const absl::Status status = CatchUp(first, stream->second, rows_max);
  ReadLater(id, stream->second);
  return status;
}

absl::Status WatchHub::CatchUp(WatcherId id, Stream& stream, int64_t rows_max) {
  Watcher& watcher = watchers_.at(id);
  if (watcher.next < rows_.compacted()) {
    WatchResponse response = ResponseFor(watcher.watch_id);
    response.set_canceled(true);
    response.set_compact_revision(rows_.compacted());
    stream.sink->Send(std::move(response));
    Remove(id);
    return absl::OkStatus();
  }
  absl::StatusOr<History> history = ReadHistory(watcher, rows_max);
  if (!history.ok()) return history.status();
  // Watchers of the same key fall behind together, so one read of the history
  // can serve all of them.
  const auto give = [&](WatcherId to, WatchResponse response) {
    Watcher& served = watchers_.at(to);
    response.set_watch_id(served.watch_id);
    SendEvents(served, std::move(response));
    Leave(to, served);
    served.next = history->next;
    Enter(to, served);
  };
  for (int64_t given = 1; given < rows_max && stream.behind.size() > 1;
       ++given) {
    const WatcherId next = std::next(stream.behind.begin())->second;
    if (!WantTheSame(watchers_.at(id), watchers_.at(next))) break;
    give(std::exchange(id, next), history->response);
    if (!stream.sink->HasRoom()) return absl::OkStatus();
  }
  give(id, std::move(history->response));
  AnswerProgress(stream);
  return absl::OkStatus();
}

absl::StatusOr<WatchHub::History> WatchHub::ReadHistory(const Watcher& watcher,
                                                        int64_t rows_max) {
  History history{.response = ResponseFor(watcher.watch_id),
                  .next = revision_ + 1};
  Revision last = 0;
  int64_t read = 0;
  int64_t read_bytes = 0;
  int64_t sent_bytes = 0;
  int64_t revisions = 0;  // Revisions that produced events.
  int events_before = 0;  // Events before the last revision.
  const auto visit = [&](Revision revision, const Change& change) {
    if (revision != last) {
      if (history.response.events_size() > events_before) ++revisions;
      if (revision > revision_ || read >= rows_max ||
          read_bytes >= kSliceBytesMax || sent_bytes >= kResponseBytesMax ||
          revisions == kResponseRevisionsMax) {
        history.next = revision;
        return false;
      }
      events_before = history.response.events_size();
      last = revision;
    }
    ++read;
    if (change.now.has_value()) read_bytes += BytesOf(change.key, *change.now);
    if (Contains(watcher.range, change.key)) {
      sent_bytes +=
          AddEvent(revision, change, watcher.options, &history.response);
    }
    return true;
  };
  const absl::Status replayed = rows_.Replay(watcher.next, visit);
  if (!replayed.ok()) return replayed;
  return history;
}

void WatchHub::RequestProgress(WatchStreamId id) {
  Stream& stream = streams_.at(id);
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
