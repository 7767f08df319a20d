// Checks random watchers, some of them slow, against the list of all changes.

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/kv/watch/testing.h"
#include "jaco/kv/watch/watch_events.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::kv {
namespace {

using etcdserverpb::WatchCreateRequest;
using etcdserverpb::WatchResponse;

std::string AnyKey() { return std::string(1, *rc::gen::inRange('a', 'e')); }

// A watch client that checks the guarantees of the responses it receives.
class Client {
 public:
  explicit Client(WatchHub& hub) : hub_(hub), stream_(hub.Open(&sink_)) {}

  void Watch(Revision present) {
    WatchCreateRequest request;
    request.set_key(AnyKey());
    if (*rc::gen::arbitrary<bool>()) request.set_range_end("e");
    request.set_start_revision(*rc::gen::inRange<int64_t>(0, present + 3));
    request.set_prev_kv(*rc::gen::arbitrary<bool>());
    if (*rc::gen::inRange(0, 4) == 0) {
      request.add_filters(WatchCreateRequest::NOPUT);
    }
    if (IsEmpty(RangeOf(request.key(), request.range_end()))) return;
    const Revision first =
        request.start_revision() > 0 ? request.start_revision() : present + 1;
    hub_.Create(stream_, request);
    watches_.push_back({.request = request, .first = first});
  }

  void SetWritable(size_t room) {
    Read();
    sink_.SetWritable(room);
    if (room > 0) hub_.OnWritable(stream_);
  }

  void RequestProgress() { hub_.RequestProgress(stream_); }

  void Read() {
    for (const WatchResponse& response : sink_.Take()) {
      const Revision revision = response.header().revision();
      if (response.watch_id() == -1) {
        for (Watched& watch : watches_) {
          if (watch.is_created) watch.promised = revision;
        }
        continue;
      }
      Watched& watch = watches_[response.watch_id()];
      RC_ASSERT(!response.canceled());
      RC_ASSERT(watch.is_created != response.created());
      watch.is_created = true;
      Revision last = watch.last;
      for (const auto& event : response.events()) {
        RC_ASSERT(event.kv().mod_revision() > watch.last);
        RC_ASSERT(event.kv().mod_revision() > watch.promised);
        RC_ASSERT(event.kv().mod_revision() <= revision);
        last = event.kv().mod_revision();
        watch.events.push_back(testing::Line(event));
      }
      watch.last = last;
    }
  }

  void Check(const std::vector<SharedEvents>& all) const {
    for (const Watched& watch : watches_) {
      RC_ASSERT(watch.events == Expected(watch, all));
    }
  }

 private:
  struct Watched {
    WatchCreateRequest request;
    Revision first = 0;
    bool is_created = false;
    Revision last = 0;      // The last revision that had events.
    Revision promised = 0;  // The revision of the last progress notification.
    std::vector<std::string> events;
  };

  static std::vector<std::string> Expected(
      const Watched& watch, const std::vector<SharedEvents>& all) {
    const KeyRange range =
        RangeOf(watch.request.key(), watch.request.range_end());
    WatchResponse response;
    for (const SharedEvents& events : all) {
      if (events->revision < watch.first) continue;
      for (const Change& change : events->changes) {
        if (!Contains(range, change.key)) continue;
        AddEvent(events->revision, change, EventOptionsOf(watch.request),
                 &response);
      }
    }
    std::vector<std::string> lines;
    for (const auto& event : response.events()) {
      lines.push_back(testing::Line(event));
    }
    return lines;
  }

  WatchHub& hub_;
  testing::RecordingSink sink_;
  const WatchStreamId stream_;
  std::vector<Watched> watches_;  // Indexed by watch_id.
};

void WriteSomething(testing::TestKvStore& store) {
  const std::string key = AnyKey();
  const std::string put = absl::StrCat("put { key: '", key, "' }");
  switch (*rc::gen::inRange(0, 4)) {
    case 0:
      store.Do(
          absl::StrCat("delete_range { key: '", key, "' range_end: 'd' }"));
      break;
    case 1:
      store.Do(absl::StrCat("txn { success { request_", put,
                            " } success { request_put { key: 'a0' } } }"));
      break;
    default:
      store.Do(put);
  }
}

RC_GTEST_PROP(WatchProperty, EveryWatcherSeesItsChangesOnceAndInOrder, ()) {
  testing::TestKvStore store;
  WatchHub hub(store.rows());
  Client clients[] = {Client(hub), Client(hub), Client(hub)};
  size_t published = 0;
  const int steps = *rc::gen::inRange(1, 80);
  for (int i = 0; i < steps; ++i) {
    Client& client = clients[*rc::gen::inRange(0, 3)];
    switch (*rc::gen::inRange(0, 10)) {
      case 0:
        client.Watch(store.rows().revision());
        break;
      case 1:
        client.SetWritable(*rc::gen::inRange(0, 3));
        break;
      case 2:
        client.RequestProgress();
        break;
      case 3:
      case 4:
      case 5:
        RC_ASSERT(hub.Step(*rc::gen::inRange(1, 4)).ok());
        break;
      default:
        WriteSomething(store);
        for (; published < store.events().size(); ++published) {
          hub.Publish(*store.events()[published]);
        }
    }
  }
  for (Client& client : clients) client.SetWritable(1000);
  while (hub.HasWork()) RC_ASSERT(hub.Step(3).ok());
  for (Client& client : clients) {
    client.Read();
    client.Check(store.events());
  }
}

}  // namespace
}  // namespace jaco::kv
