// Tests automatic compaction. History must never be compacted earlier than
// configured, whichever server leads, and not much later.

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/service/auto_compaction.h"
#include "jaco/kv/service/retention.h"
#include "jaco/kv/watch/testing.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

constexpr Duration kStep = Milliseconds(100);
constexpr Duration kKept = Seconds(60);
// Two check intervals, plus the time to write and apply the compaction.
constexpr Duration kLate = Seconds(60 / 10 * 2 + 2);

class CompactionTest : public DiskKeysTest {
 protected:
  void FoundWithRetention(int servers, const RetentionOptions& retention) {
    retention_ = retention;
    FoundWithKeys(servers);
    for (const auto& [node, process] : processes_) {
      At(node).keys().SetRetention(retention_);
    }
  }
  void Restart(NodeNumber node) {
    PowerLoss(node);
    Start(node);
    At(node).keys().SetRetention(retention_);
  }

  // Runs for `time` and records when the store reaches each revision.
  void Pass(Duration time) {
    for (const Instant end = queue_.now() + time; queue_.now() < end;) {
      Run(kStep);
      for (const auto& [node, process] : processes_) {
        latest_ = std::max(latest_, At(node).keys().header().revision());
      }
      revisions_[queue_.now()] = latest_;
    }
  }
  // Writes once a second through an arbitrary server.
  void WriteFor(Duration time) {
    for (const Instant end = queue_.now() + time; queue_.now() < end;) {
      const auto writer =
          std::next(processes_.begin(),
                    static_cast<int64_t>(prng_.Below(processes_.size())));
      PutSoon(writer->first, "counter", absl::StrCat(++written_));
      Pass(Seconds(1));
    }
  }
  // Returns the revision that the store had `time` ago.
  kv::Revision RevisionAgo(Duration time) const {
    auto seen = revisions_.upper_bound(queue_.now() - time);
    return seen == revisions_.begin() ? kv::kFirstRevision
                                      : std::prev(seen)->second;
  }

  kv::Revision Compacted(NodeNumber node) {
    const auto hash = Await<etcdserverpb::HashKVResponse>(
        [&](auto done) { At(node).keys().Hash(0, std::move(done)); });
    EXPECT_TRUE(hash.ok()) << hash.status();
    return hash.ok() ? hash->compact_revision() : -1;
  }
  void ExpectKeepsItsPromise() {
    for (const auto& [node, process] : processes_) {
      EXPECT_LE(Compacted(node), RevisionAgo(kKept - kStep * 3)) << int{node};
    }
  }
  void ExpectForgets() {
    for (const auto& [node, process] : processes_) {
      EXPECT_GE(Compacted(node), RevisionAgo(kKept + kLate)) << int{node};
    }
  }

  RetentionOptions retention_;
  std::map<Instant, kv::Revision> revisions_;
  kv::Revision latest_ = kv::kFirstRevision;
  int written_ = 0;
};

TEST_F(CompactionTest, AllIsKeptUnlessAnOperatorSaysHowLong) {
  FoundWithKeys(1);
  WriteFor(kKept * 3);
  EXPECT_EQ(Compacted(1), 0);
}

TEST_F(CompactionTest, HistoryIsKeptForItsTime) {
  FoundWithRetention(3, {.time = kKept});
  WriteFor(kKept - Seconds(5));
  for (const NodeNumber node : {1, 2, 3}) EXPECT_EQ(Compacted(node), 0);
  for (int i = 0; i < 15; ++i) {
    WriteFor(Seconds(7));
    ExpectKeepsItsPromise();
  }
  ExpectForgets();
  ExpectSameEverywhere();
}

// Followers also track the age of revisions.
TEST_F(CompactionTest, ANewLeaderKnowsHowOldHistoryIs) {
  FoundWithRetention(3, {.time = kKept});
  WriteFor(kKept * 2);
  const NodeNumber old = Leader();
  PowerLoss(old);
  WriteFor(kLate + Seconds(5));
  EXPECT_NE(Leader(), old);
  ExpectKeepsItsPromise();
  ExpectForgets();
}

TEST_F(CompactionTest, AServerThatRestartsOftenStillCompacts) {
  FoundWithRetention(1, {.time = kKept});
  for (int i = 0; i < 8; ++i) {
    Restart(1);
    WriteFor(kKept / 3);
    ExpectKeepsItsPromise();
  }
  EXPECT_GE(Compacted(1), RevisionAgo(kKept * 2));
}

TEST_F(CompactionTest, NothingMakesHistoryOlderThanItIs) {
  overwritten_ = true;
  FoundWithRetention(3, {.time = kKept});
  for (int i = 0; i < 40; ++i) {
    const auto victim = static_cast<NodeNumber>(1 + prng_.Below(3));
    switch (prng_.Below(4)) {
      case 0:
        Restart(victim);
        break;
      case 1:
        Restart(Leader() == 0 ? victim : Leader());
        break;
      case 2:
        processes_.at(victim)->clock.JumpWall(
            Seconds(3600 * (static_cast<int64_t>(prng_.Below(2000)) - 1000)));
        break;
      default:
        fabric_.Cut(victim, static_cast<NodeNumber>(1 + victim % 3));
    }
    WriteFor(Seconds(static_cast<int64_t>(prng_.Below(20))));
    fabric_.HealAll();
    Pass(Seconds(2));
    ExpectKeepsItsPromise();
  }
  WriteFor(kKept + kLate);
  ExpectKeepsItsPromise();
  ExpectForgets();
  ExpectSameEverywhere();
}

TEST_F(CompactionTest, ACountOfRevisionsMayBeKeptInstead) {
  FoundWithRetention(1, {.time = kKept, .revisions = 20});
  WriteFor(AutoCompaction::kFirstCheckAfter);
  EXPECT_EQ(Compacted(1), 0);
  WriteFor(Seconds(40));
  const kv::Revision revision = At(1).keys().header().revision();
  EXPECT_LE(Compacted(1), revision - 20);
  EXPECT_GE(Compacted(1), revision - 20 - 40);
}

// Keys deleted by the last revision can only be freed by a later compaction.
TEST_F(CompactionTest, AQuietStoreGivesItsSpaceBack) {
  FoundWithRetention(3, {.time = kKept});
  for (int i = 0; i < 100; ++i) {
    Put(1, absl::StrCat("k", i), std::string(3000, 'v'));
  }
  kv::Command all;
  all.mutable_delete_range()->set_key("k");
  all.mutable_delete_range()->set_range_end("l");
  ASSERT_TRUE(Write(1, std::move(all)).ok());
  expected_.clear();
  Run(kKept + kLate + Seconds(100));
  EXPECT_GT(At(1).keys().space().bytes(), 250'000u);
  Run(AutoCompaction::kDefragmentAfter);
  for (const auto& [node, process] : processes_) {
    EXPECT_LT(At(node).keys().space().bytes(), 20'000u) << int{node};
    EXPECT_EQ(Compacted(node), At(node).keys().header().revision());
  }
  const raft::EntryId last = At(1).raft()->last();
  Run(kKept * 10);
  EXPECT_EQ(At(1).raft()->last(), last);
  ExpectSameEverywhere();
}

TEST_F(CompactionTest, WatchesContinue) {
  FoundWithRetention(3, {.time = kKept});
  kv::testing::RecordingSink sink;
  const kv::WatchStreamId stream = At(2).keys().OpenWatches(&sink);
  const auto watch = [&](const std::string& key, kv::Revision from) {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_start_revision(from);
    At(2).keys().AskWatches(stream, request);
    Run(Seconds(1));
  };
  watch("quiet", 0);
  WriteFor(kKept * 3);
  ASSERT_GT(Compacted(2), 0);
  // History within the retention time can still be watched.
  const kv::Revision from = RevisionAgo(kKept - Seconds(2));
  sink.Take();
  watch("counter", from);
  Put(1, "quiet", "v");
  Run(Seconds(1));
  std::map<int64_t, int> events;
  for (const auto& response : sink.Take()) {
    EXPECT_FALSE(response.canceled());
    events[response.watch_id()] += response.events_size();
  }
  EXPECT_EQ(events[0], 1);
  EXPECT_GT(events[1], 50);
  At(2).keys().CloseWatches(stream);
}

// The data is kept so that an operator can investigate.
TEST_F(CompactionTest, CorruptKeysAreLeftAsTheyAre) {
  FoundWithRetention(1, {.time = kKept});
  Put(1, "k", "v");
  Run(Seconds(1));
  fsm::KeyAlarm alarm;
  alarm.set_node_id(1);
  alarm.set_type(etcdserverpb::AlarmType::CORRUPT);
  At(1).Get<AlarmService>().Set(
      alarm, true, [](const absl::Status& s) { EXPECT_TRUE(s.ok()) << s; });
  WriteFor(kKept * 2);
  EXPECT_EQ(Compacted(1), 0);
}

}  // namespace
}  // namespace jaco::server
