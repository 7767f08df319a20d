#include "jaco/sim/cluster/kv/store/bulk_workload.h"

#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/version.h"
#include "jaco/fsm/feature.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/sim/cluster/kv/store/bulk_checks.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"

namespace jaco::sim {
namespace {

using google::protobuf::Message;

constexpr uint32_t kBulkWriter = 900;
constexpr uint32_t kBulkReader = 901;
constexpr absl::string_view kBulkWatcher = "bulk watcher";

// Returns the bytes that RocksDB has returned to all servers so far. Unlike CPU
// time, this is the same in every run.
uint64_t BytesFromRocksDb() {
  const rocksdb::PerfContext& counts = *rocksdb::get_perf_context();
  return counts.iter_read_bytes + counts.get_read_bytes +
         counts.multiget_read_bytes;
}

// Without the voter policy, a removed server keeps its row. If it has never
// announced its feature level, the cluster's level cannot rise.
bool IsLevelHeldBack(World& world) {
  if (world.options().voter_policy || world.Leader() == kWorld) return false;
  const server::Server& leader = *world.node(world.Leader()).server();
  return std::ranges::any_of(leader.state().nodes(), [&](const auto& row) {
    return row.second.feature_level() < kFeatureLevel &&
           !leader.raft()->configuration().Contains(raft::NodeId(row.first));
  });
}

}  // namespace

BulkWorkload::BulkWorkload(World& world,
                           const std::vector<Operation>& operations,
                           IntegrityWorkload* integrity)
    : world_(world),
      integrity_(integrity),
      model_(world.options().bulk_keys),
      writes_(operations, ClusterClientKinds(world.options()).bulk_writes),
      reads_(operations, ClusterClientKinds(world.options()).bulk_reads),
      writer_(world, kBulkWriter),
      reader_(world, kBulkReader) {
  rocksdb::SetPerfLevel(rocksdb::kEnableCount);
  if (writes_.clients() > 0) AwaitWrite();
  if (reads_.clients() > 0) AwaitRead();
}

void BulkWorkload::AwaitWrite() {
  if (finishing_) return;
  writer_.Await(writes_, 0, [this](const Operation& operation) {
    if (finishing_) return;
    if (operation.what == "bulk-write") return Write();
    operation.what == "bulk-compact" ? Compact() : Defragment();
  });
}

void BulkWorkload::AwaitRead() {
  if (finishing_) return;
  reader_.Await(reads_, 0, [this](const Operation& operation) {
    if (finishing_) return;
    Prng& prng = reader_.prng();
    reader_.TurnTo(static_cast<NodeNumber>(prng.Between(1, world_.servers())));
    if (operation.what == "bulk-list") return List(DrawPage());
    if (operation.what == "bulk-corrupt" && integrity_ != nullptr) {
      return WatchCorruptFiles();
    }
    const int count = 1 << prng.Below(3);
    Watch(reader_.server(), count, DrawRevision(prng));
    AwaitRead();
  });
}

// Defragmenting leaves one level of many files, none of them cached. The watch
// then reads the flipped bit before a scrub finds it.
void BulkWorkload::WatchCorruptFiles() {
  constexpr NodeNumber kServer = 1;  // See World::MayRotKeys.
  reader_.TurnTo(kServer);
  reader_.Call("/etcdserverpb.Maintenance/Defragment",
               etcdserverpb::DefragmentRequest(),
               world_.options().client_timeout,
               [this](const Message*, const absl::Status&) {
                 reader_.Sleep(Duration(), [this] {
                   if (finishing_) return;
                   integrity_->Corrupt(kServer, "keys", reader_.prng());
                   Watch(kServer, /*count=*/1, compacted_);
                   AwaitRead();
                 });
               });
}

void BulkWorkload::Write() {
  if (!unconfirmed_.has_value())
    unconfirmed_ = model_.NextWrite(writer_.prng());
  writer_.Call("/etcdserverpb.KV/Txn", *unconfirmed_,
               world_.options().client_timeout,
               [this](const Message* response, const absl::Status&) {
                 // If the comparison failed, an earlier attempt has taken
                 // effect.
                 succeeded_ = response != nullptr;
                 if (succeeded_) {
                   unconfirmed_.reset();
                   acknowledged_ = model_.revision();
                 }
                 AwaitWrite();
               });
}

void BulkWorkload::Compact() {
  compacted_ = DrawRevision(writer_.prng());
  etcdserverpb::CompactionRequest request;
  request.set_revision(compacted_);
  writer_.Call("/etcdserverpb.KV/Compact", request,
               world_.options().client_timeout,
               [this](const Message*, const absl::Status&) { AwaitWrite(); });
}

void BulkWorkload::Defragment() {
  writer_.Call("/etcdserverpb.Maintenance/Defragment",
               etcdserverpb::DefragmentRequest(),
               world_.options().client_timeout,
               [this](const Message* response, const absl::Status&) {
                 succeeded_ = response != nullptr;
                 AwaitWrite();
               });
}

int64_t BulkWorkload::DrawRevision(Prng& prng) const {
  if (prng.Chance(1, 4)) return compacted_;
  return static_cast<int64_t>(prng.Between(
      static_cast<uint64_t>(compacted_), static_cast<uint64_t>(acknowledged_)));
}

etcdserverpb::RangeRequest BulkWorkload::DrawPage() {
  Prng& prng = reader_.prng();
  etcdserverpb::RangeRequest request;
  request.set_key(BulkModel::Key(
      static_cast<int>(prng.Below(static_cast<uint64_t>(model_.keys())))));
  request.set_range_end(BulkModel::Key(model_.keys()));
  request.set_limit((int64_t{1} << prng.Below(9)) - 1);
  if (prng.Chance(1, 2)) request.set_revision(DrawRevision(prng));
  request.set_serializable(prng.Chance(1, 2));
  request.set_keys_only(prng.Chance(1, 4));
  request.set_count_only(prng.Chance(1, 8));
  return request;
}

void BulkWorkload::List(const etcdserverpb::RangeRequest& request) {
  reader_.Call(
      "/etcdserverpb.KV/Range", request, world_.options().client_timeout,
      [this, request, acknowledged = acknowledged_](const Message* response,
                                                    const absl::Status&) {
        succeeded_ = response != nullptr;
        if (succeeded_) {
          CheckBulkPage(
              model_, request,
              static_cast<const etcdserverpb::RangeResponse&>(*response),
              acknowledged, world_.findings());
        }
        AwaitRead();
      });
}

void BulkWorkload::Watch(NodeNumber server, int count, int64_t from) {
  stream_ = nullptr;
  watches_.clear();
  events_due_ = std::ssize(model_.Events(
      BulkModel::Key(0), BulkModel::Key(model_.keys()), from, acknowledged_));
  EtcdPort* port = world_.node(server).etcd();
  if (port == nullptr || world_.queue().IsPaused(server)) return;
  world_.trace().ShowOn(
      kBulkWatcher, EventKind::kWatch, server,
      absl::StrCat("created ", count, " watches from revision ", from));
  stream_ = std::make_unique<EtcdCall>(
      port, "/etcdserverpb.Watch/Watch",
      [this](const Message& response) {
        OnWatchResponse(
            static_cast<const etcdserverpb::WatchResponse&>(response));
      },
      [](const absl::Status&) {});
  count = std::min(count, model_.keys());
  for (int i = 0; i < count; ++i) {
    etcdserverpb::WatchCreateRequest& watch = watches_.emplace_back();
    watch.set_key(BulkModel::Key(model_.keys() * i / count));
    watch.set_range_end(BulkModel::Key(model_.keys() * (i + 1) / count));
    watch.set_start_revision(from);
    etcdserverpb::WatchRequest request;
    *request.mutable_create_request() = watch;
    stream_->Send(std::move(request));
  }
}

void BulkWorkload::OnWatchResponse(
    const etcdserverpb::WatchResponse& response) {
  if (response.created() || response.canceled()) return;
  events_due_ -= response.events_size();
  world_.trace().ShowOn(
      kBulkWatcher, EventKind::kWatch, kWorld,
      absl::StrCat("received ", response.events_size(), " events for watch ",
                   response.watch_id()));
  CheckBulkEvents(model_, response,
                  watches_.at(static_cast<size_t>(response.watch_id())),
                  world_.findings());
}

bool BulkWorkload::Recover(Runner& runner) {
  constexpr int kWatches = 32;
  stream_ = nullptr;
  const auto enabled = [this] {
    return world_.checkers().state().machine().Has(fsm::Feature::kKeys);
  };
  if (!runner.RunUntil(world_.now() + world_.options().liveness_time * 2,
                       "the key store is enabled",
                       [&] { return enabled() || IsLevelHeldBack(world_); }))
    return false;
  if (!enabled()) return true;
  const auto write = [this] { Write(); };
  do {
    if (!Repeat(runner, write)) return false;
  } while (!model_.filled());
  etcdserverpb::RangeRequest page;
  page.set_key(BulkModel::Key(0));
  page.set_range_end(BulkModel::Key(model_.keys()));
  page.set_revision(acknowledged_);
  const auto list = [&] { return Repeat(runner, [&] { List(page); }); };
  // Defragmenting moves everything to table files.
  if (!Repeat(runner, write) || !Repeat(runner, [this] { Defragment(); }) ||
      !list()) {
    return false;
  }

  // A page also reads the row after its last one, and a few index entries.
  // It finds an old row through the current one, which may be much larger.
  page.set_limit(3);
  const uint64_t rows = model_.Range(page, page.revision()).ByteSizeLong();
  const uint64_t current = model_.Range(page, acknowledged_).ByteSizeLong();
  page.set_limit(2);
  if (!CheckWork(runner, "a page of two keys at an old revision",
                 4 * rows + current + 2048, list))
    return false;

  // Replaying a change reads its history row, an index entry and the new row.
  // Over a byte stream, watches may arrive too far apart to share a pass.
  uint64_t pass = 0;
  for (const mvccpb::Event& event :
       model_.Events(page.key(), page.range_end(), 1, acknowledged_)) {
    pass += 2 * event.ByteSizeLong() + 64;
  }
  const auto resume = [&] { return ResumeWatches(runner, kWatches); };
  return world_.options().client_streams
             ? resume()
             : CheckWork(runner,
                         absl::StrCat("resuming ", kWatches, " watches"),
                         4 * pass + 2048, resume);
}

bool BulkWorkload::Repeat(Runner& runner, absl::FunctionRef<void()> call) {
  constexpr absl::string_view kGoal = "a call for many keys succeeds";
  const Instant deadline = world_.now() + world_.options().liveness_time * 2;
  const auto ready = [&] {
    return world_.now() < deadline && !writer_.busy() && !reader_.busy() &&
           world_.Leader() != kWorld;
  };
  while (runner.RunUntil(deadline, kGoal, ready)) {
    writer_.TurnTo(world_.Leader());
    reader_.TurnTo(world_.Leader());
    call();
    if (!runner.RunUntil(deadline, kGoal, ready)) return false;
    if (succeeded_) return true;
    if (!Pause(runner, Milliseconds(200))) return false;
  }
  return false;
}

bool BulkWorkload::ResumeWatches(Runner& runner, int count) {
  bool running = true;
  const bool resumed = Repeat(runner, [&] {
    Watch(world_.Leader(), count, compacted_);
    running = runner.RunUntil(world_.now() + world_.options().liveness_time / 2,
                              "", [this] { return events_due_ == 0; });
    succeeded_ = events_due_ == 0 || !running;
  });
  stream_ = nullptr;
  return resumed && running;
}

// Loading an index or sending a snapshot also reads rows. Such work ends, so a
// request is too expensive only if every attempt is.
bool BulkWorkload::CheckWork(Runner& runner, absl::string_view what,
                             uint64_t bytes_max,
                             absl::FunctionRef<bool()> request) {
  constexpr int kAttempts = 8;
  uint64_t least = ~uint64_t{0};
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const uint64_t before = BytesFromRocksDb();
    if (!request()) return false;
    least = std::min(least, BytesFromRocksDb() - before);
    if (least <= bytes_max) return true;
    if (!Pause(runner, Seconds(2))) return false;
  }
  world_.findings().Report(
      "work_bound",
      absl::StrCat(what, " read ", least, " bytes from a store with ",
                   model_.keys(), " keys; the bound is ", bytes_max));
  return false;
}

bool BulkWorkload::Pause(Runner& runner, Duration time) {
  reader_.Sleep(time, [] {});
  return runner.RunUntil(world_.now() + time, "", [] { return false; });
}

}  // namespace jaco::sim
