#include <benchmark/benchmark.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/watch/testing.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::kv {
namespace {

// Publishes a write that one watcher matches, while `range(0)` watchers watch
// other keys and the same number watch other prefixes.
void BM_Publish(benchmark::State& bench) {
  MemoryStore rows;
  WatchHub hub(rows);
  testing::RecordingSink sink;
  const WatchStreamId stream = hub.Open(&sink);
  etcdserverpb::WatchCreateRequest request;
  request.set_key("key");
  hub.Create(stream, request);
  for (int64_t i = 0; i < bench.range(0); ++i) {
    request.set_key(absl::StrCat("key/", i));
    request.clear_range_end();
    hub.Create(stream, request);
    request.set_range_end(absl::StrCat("key/", i, "0"));
    hub.Create(stream, request);
  }
  sink.Take();
  Events events{.revision = rows.revision()};
  events.changes.push_back({.key = "key", .now = Row{.value = "value"}});
  for (auto _ : bench) {
    ++events.revision;
    hub.Publish(events);
    benchmark::DoNotOptimize(sink.Take());
  }
}
BENCHMARK(BM_Publish)->Arg(0)->Arg(1'000)->Arg(100'000);

}  // namespace
}  // namespace jaco::kv
