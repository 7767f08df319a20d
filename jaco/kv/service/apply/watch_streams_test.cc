#include "jaco/kv/service/apply/watch_streams.h"

#include <cstdint>
#include <memory>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/service/testing/manual_loop.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::server {
namespace {

// The fixture is also the client, whose buffer is always full.
class WatchStreamsTest : public ::testing::Test, public kv::WatchSink {
 protected:
  using Kind = WatchOp::Kind;

  bool HasRoom() const override { return false; }
  void Send(etcdserverpb::WatchResponse /*response*/) override { ++received_; }

  void WatchDuringReplay(int64_t revision) {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_start_revision(revision);
    streams_.Request(id_, request, /*replayed=*/false);
  }
  std::vector<Kind> NextOps() {
    ApplyBatch batch;
    streams_.Feed(batch);
    std::vector<Kind> kinds;
    kinds.reserve(batch.watch_ops.size());
    for (const WatchOp& op : batch.watch_ops) kinds.push_back(op.kind);
    return kinds;
  }
  bool CatchesUp() {
    ApplyBatch batch;
    streams_.Feed(batch);
    return batch.catch_up;
  }

  testing::ManualLoop loop_;
  WatchStreams streams_{&loop_, [] {}};
  kv::WatchStreamId id_ = streams_.Open(this);
  int received_ = 0;
};

TEST_F(WatchStreamsTest, HoldsAWatchFromNowAndLaterRequests) {
  for (const int64_t revision : {3, 0, 4}) WatchDuringReplay(revision);
  EXPECT_EQ(NextOps(), (std::vector{Kind::kOpen, Kind::kAsk}));
  EXPECT_FALSE(streams_.HasWork());
  streams_.ReleaseHeld();
  EXPECT_TRUE(streams_.HasWork());
  EXPECT_EQ(NextOps(), (std::vector{Kind::kAsk, Kind::kAsk}));
}

TEST_F(WatchStreamsTest, PausesCatchUpWhileAClientResumesItsWatches) {
  streams_.SetRevision(3);
  WatchDuringReplay(3);
  WatchDuringReplay(4);
  EXPECT_TRUE(CatchesUp());
  WatchDuringReplay(3);
  loop_.Advance(Seconds(1));  // The previous batch takes long.
  EXPECT_FALSE(CatchesUp());
  EXPECT_FALSE(streams_.HasWork());
  loop_.Advance(CatchUpPacer::kQuietTime);
  EXPECT_TRUE(streams_.HasWork());
  EXPECT_TRUE(CatchesUp());
}

TEST_F(WatchStreamsTest, CatchesUpEvenIfWatchesKeepResuming) {
  streams_.SetRevision(3);
  int batches = 0;
  for (int i = 0; i < 1100; ++i) {
    WatchDuringReplay(3);
    if (CatchesUp()) ++batches;
    loop_.Advance(Milliseconds(1));
  }
  EXPECT_EQ(batches, 6);
  ApplyBatch writes;
  auto entry = std::make_shared<raft::Entry>();
  entry->data.resize(CatchUpPacer::kTurnAfterBytes);
  writes.entries.emplace_back().entry = entry;
  streams_.Feed(writes);
  EXPECT_TRUE(writes.catch_up);
}

TEST_F(WatchStreamsTest, ReportsEachChangeOfBackpressureOnce) {
  streams_.Deliver(id_, {});
  streams_.Deliver(id_, {});
  streams_.Resume(id_);
  streams_.Resume(id_);
  EXPECT_EQ(received_, 2);
  EXPECT_EQ(NextOps(), (std::vector{Kind::kOpen, Kind::kNoRoom, Kind::kRoom}));
}

TEST_F(WatchStreamsTest, IgnoresAClosedStream) {
  WatchDuringReplay(0);
  streams_.Close(id_);
  streams_.ReleaseHeld();
  WatchDuringReplay(3);
  streams_.Deliver(id_, {});
  EXPECT_EQ(received_, 0);
  EXPECT_EQ(NextOps(), (std::vector{Kind::kOpen, Kind::kClose}));
}

}  // namespace
}  // namespace jaco::server
