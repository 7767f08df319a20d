// Converts changes to watch events according to a watcher's options.

#ifndef JACO_KV_WATCH_WATCH_EVENTS_H_
#define JACO_KV_WATCH_WATCH_EVENTS_H_

#include <cstdint>
#include <vector>

#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Each fragment of a response is smaller than this, unless it consists of a
// single event.
inline constexpr int64_t kFragmentBytesMax = int64_t{2} << 20;

struct EventOptions {
  bool prev_kv = false;
  bool puts = true;
  bool deletes = true;
};

EventOptions EventOptionsOf(const etcdserverpb::WatchCreateRequest& request);

// Appends an event for `change` at `revision` to `response`, unless `options`
// filter it out. Returns the approximate number of bytes added.
int64_t AddEvent(Revision revision, const Change& change,
                 const EventOptions& options,
                 etcdserverpb::WatchResponse* response);

// Splits `response` at event boundaries and returns the parts. All parts but
// the last have `fragment` set.
std::vector<etcdserverpb::WatchResponse> Fragments(
    etcdserverpb::WatchResponse response,
    int64_t bytes_max = kFragmentBytesMax);

}  // namespace jaco::kv

#endif  // JACO_KV_WATCH_WATCH_EVENTS_H_
