#include "jaco/kv/watch/watch_events.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

using etcdserverpb::WatchCreateRequest;
using etcdserverpb::WatchResponse;

// Allowances for the tag and length of an event, and for the response header.
constexpr int64_t kEventFrameBytes = 8;
constexpr int64_t kHeaderBytes = 128;

}  // namespace

EventOptions EventOptionsOf(const WatchCreateRequest& request) {
  EventOptions options{.prev_kv = request.prev_kv()};
  for (const int filter : request.filters()) {
    if (filter == WatchCreateRequest::NOPUT) options.puts = false;
    if (filter == WatchCreateRequest::NODELETE) options.deletes = false;
  }
  return options;
}

int64_t AddEvent(Revision revision, const Change& change,
                 const EventOptions& options, WatchResponse* response) {
  const bool is_put = change.now.has_value();
  if (is_put ? !options.puts : !options.deletes) return 0;
  mvccpb::Event* event = response->add_events();
  int64_t bytes = 0;
  if (is_put) {
    Fill(change.key, *change.now, event->mutable_kv());
    bytes += BytesOf(change.key, *change.now);
  } else {
    event->set_type(mvccpb::Event::DELETE);
    event->mutable_kv()->set_key(change.key);
    event->mutable_kv()->set_mod_revision(revision);
    bytes += BytesOf(change.key, Row());
  }
  if (options.prev_kv && change.before.has_value()) {
    Fill(change.key, *change.before, event->mutable_prev_kv());
    bytes += BytesOf(change.key, *change.before);
  }
  return bytes;
}

std::vector<WatchResponse> Fragments(WatchResponse response,
                                     int64_t bytes_max) {
  std::vector<WatchResponse> parts;
  if (static_cast<int64_t>(response.ByteSizeLong()) < bytes_max) {
    parts.push_back(std::move(response));
    return parts;
  }
  int64_t bytes = bytes_max;  // Makes the first event start a new part.
  for (mvccpb::Event& event : *response.mutable_events()) {
    const auto event_bytes =
        static_cast<int64_t>(event.ByteSizeLong()) + kEventFrameBytes;
    if (bytes + event_bytes >= bytes_max) {
      if (!parts.empty()) parts.back().set_fragment(true);
      WatchResponse& part = parts.emplace_back();
      *part.mutable_header() = response.header();
      part.set_watch_id(response.watch_id());
      bytes = kHeaderBytes;
    }
    bytes += event_bytes;
    *parts.back().add_events() = std::move(event);
  }
  return parts;
}

}  // namespace jaco::kv
