// Tests requests that are larger than a server's memory or its free disk space.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/watch/watch_hub.h"
#include "jaco/ops/integrity/integrity_options.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

constexpr int kKeys = 200;
constexpr int64_t kLease = 7;

struct EventCounter final : kv::WatchSink {
  bool HasRoom() const override { return true; }
  void Send(etcdserverpb::WatchResponse response) override {
    events += response.events_size();
    if (!response.events().empty()) ++responses;
  }
  int events = 0;
  int responses = 0;
};

class KeysMemoryTest : public DiskKeysTest {
 protected:
  void Adjust(NodeNumber node, ServerOptions* options) override {
    DiskKeysTest::Adjust(node, options);
    kv::RocksDbStoreOptions& keys = options->keys;
    keys.flush_bytes = 40'000;
    keys.waiting_bytes_max = 3 * keys.flush_bytes;
    keys.db.sizes.file_bytes = 16'000;
    keys.db.sizes.level_bytes = 64'000;
    keys.db.sizes.rewrite_bytes = 32'000;
    keys.memory = {.part_bytes = 20'000,
                   .request_bytes = 400'000,
                   .ordinary_response_bytes = 20'000,
                   .small_response_bytes = 1000};
  }

  // Writes 800 kB below the prefix "k".
  void Fill(int servers) {
    FoundWithKeys(servers);
    Grant(1, kLease, 100'000);
    for (int i = 0; i < kKeys; ++i) {
      ASSERT_TRUE(Write(Leader(), PutOf(absl::StrCat("k", 100 + i),
                                        std::string(4000, 'v'), kLease))
                      .ok());
    }
    Put(1, "other", "v");
    Run(ReplicatedKv::kFlushAfter + Seconds(2));
  }
  static kv::Command Deletion(bool by_lease) {
    kv::Command command;
    if (by_lease) {
      command.mutable_lease_revoke()->set_id(kLease);
    } else {
      command.mutable_delete_range()->set_key("k");
      command.mutable_delete_range()->set_range_end("l");
    }
    return command;
  }
  void CompactAll() {
    kv::Command command;
    command.mutable_compact()->set_revision(
        At(Leader()).keys().counts().revision);
    ASSERT_TRUE(Write(Leader(), command).ok());
  }
  static etcdserverpb::RangeRequest ListOf(int keys) {
    etcdserverpb::RangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    request.set_limit(keys);
    return request;
  }
  absl::StatusOr<etcdserverpb::RangeResponse> Read(
      const etcdserverpb::RangeRequest& request) {
    return Await<etcdserverpb::RangeResponse>(
        [&](auto done) { At(1).keys().Range(request, std::move(done)); });
  }
  void Watch(EventCounter& sink) {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key("k");
    request.mutable_create_request()->set_range_end("l");
    At(1).keys().AskWatches(At(1).keys().OpenWatches(&sink), request);
    Run(Seconds(1));
  }

  EventCounter sink_;
};

class KeysDeletionTest : public KeysMemoryTest,
                         public ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(ByLease, KeysDeletionTest, ::testing::Bool());

TEST_P(KeysDeletionTest, IsOneRevisionForReadersAndWatchers) {
  Fill(3);
  Watch(sink_);
  const kv::Revision before = At(1).keys().counts().revision;
  At(1).keys().Write(Deletion(GetParam()), [](const auto&) {});
  etcdserverpb::RangeRequest count = ListOf(0);
  count.set_count_only(true);
  count.set_serializable(true);
  int64_t left = kKeys;
  while (left == kKeys) left = Read(count).value().count();
  EXPECT_EQ(left, 0);
  count.set_revision(before);
  EXPECT_EQ(Read(count).value().count(), kKeys);
  Run(Seconds(1));
  EXPECT_EQ(sink_.responses, 1);
  EXPECT_EQ(sink_.events, kKeys);
  ExpectSameEverywhere();
  EXPECT_EQ(At(1).keys().counts().revision, before + 1);
}

TEST_P(KeysDeletionTest, ResumesAfterAPowerLoss) {
  Fill(3);
  const NodeNumber follower = static_cast<NodeNumber>(1 + Leader() % 3);
  // The store does not apply the entries of elections by themselves.
  const NodeNumber third = static_cast<NodeNumber>(1 + follower % 3);
  const NodeNumber first = Leader();
  for (const NodeNumber next : {third, first}) {
    ASSERT_TRUE(At(Leader()).TransferLeadership(raft::NodeId(next)).ok());
    Run(Seconds(1));
  }
  At(Leader()).keys().Write(Deletion(GetParam()), [](const auto&) {});
  const kv::Revision before = At(follower).keys().counts().revision;
  // The size changes with each flush of some parts.
  uint64_t bytes = 0;
  sim::Event event;
  for (int changes = 0; changes < 8 && queue_.Pop(&event);) {
    event.task();
    const uint64_t now = At(follower).keys().space().bytes();
    if (std::exchange(bytes, now) != now) ++changes;
  }
  ASSERT_EQ(At(follower).keys().counts().revision, before);
  PowerLoss(follower);
  Start(follower);
  Run(Seconds(5));
  ExpectSameEverywhere();
  EXPECT_EQ(All(follower).size(), 1U);
  EXPECT_TRUE(processes_[follower]->logger.errors.empty());
}

TEST_P(KeysDeletionTest, CuresADiskThatCannotHoldTheValuesTwice) {
  Fill(1);
  const uint64_t full = files_[1]->used_bytes();
  files_[1]->SetCapacity(full + 150'000);
  At(1).keys().Defragment([](const absl::Status&) {});
  Run(Seconds(3));
  ASSERT_EQ(etcd::ErrorOf(Write(1, PutOf("a", "v")).status()),
            etcd::Error::kNoSpace);
  // It is too large for the memory, and its client may time out.
  At(1).keys().Write(Deletion(GetParam()), [](const auto&) {});
  Run(Seconds(60));
  ASSERT_EQ(All(1).size(), 1U);
  CompactAll();
  Run(Seconds(30));
  Put(1, "a", "v");
  Run(Seconds(120));
  EXPECT_LT(At(1).keys().space().bytes(), 100'000U);
}

TEST_F(KeysMemoryTest, ACompactionWaitsForTheWatchersOfALargeDeletion) {
  Fill(1);
  Watch(sink_);
  kv::Command compaction;
  compaction.mutable_compact()->set_revision(At(1).keys().counts().revision +
                                             2);
  At(1).keys().Write(Deletion(/*by_lease=*/false), [](const auto&) {});
  At(1).keys().Write(PutOf("a", "v"), [](const auto&) {});
  ASSERT_TRUE(Write(1, compaction).ok());
  Run(Seconds(1));
  EXPECT_EQ(sink_.events, kKeys);
}

TEST_F(KeysMemoryTest, SpaceComesBackWhileClientsWrite) {
  Fill(1);
  const SpaceGuard& space = At(1).keys().space();
  EXPECT_GT(space.used_bytes(), 800'000U);
  ASSERT_TRUE(Write(1, Deletion(/*by_lease=*/false)).ok());
  CompactAll();
  bool was_reported = false;
  for (int i = 0; i < 30; ++i) {
    Put(1, "a", "v");
    Run(Seconds(5));
    was_reported |= space.bytes() > 700'000 && space.used_bytes() < 100'000;
  }
  EXPECT_TRUE(was_reported);
  EXPECT_LT(space.bytes(), 100'000U);
}

// Its scrub takes hours, in steps of a few seconds.
class KeysScrubTest : public KeysMemoryTest {
 protected:
  void Adjust(NodeNumber node, ServerOptions* options) override {
    KeysMemoryTest::Adjust(node, options);
    options->keys.db.sizes.export_chunk_bytes = 1;
    options->integrity.scrub_bytes_per_second = 400;
  }
  void DeleteDuringScrub() {
    Fill(1);
    PowerLoss(1);
    Start(1);
    Run(IntegrityOptions().initial_delay + Seconds(10));
    ASSERT_TRUE(Write(1, Deletion(/*by_lease=*/false)).ok());
    Put(1, "a", "v");
    CompactAll();
  }
};

TEST_F(KeysScrubTest, HurriesForSpaceThatItHolds) {
  DeleteDuringScrub();
  Run(Seconds(150));
  EXPECT_LT(At(1).keys().space().bytes(), 100'000U);
}

TEST_F(KeysScrubTest, GivesWayNearTheQuota) {
  DeleteDuringScrub();
  At(1).keys().SetQuota(2'000'000);
  Run(Seconds(100));
  EXPECT_LT(At(1).keys().space().bytes(), 100'000U);
}

TEST_F(KeysMemoryTest, ReadsAndWatchesWaitForUnsentResponses) {
  Fill(1);
  Watch(sink_);
  EXPECT_EQ(etcd::ErrorOf(Read(ListOf(kKeys)).status()),
            etcd::Error::kAnswerTooLarge);
  At(1).keys().SetUnsentBytes(500'000);
  int lists = 0;
  for (int i = 0; i < 5; ++i) {
    At(1).keys().Range(ListOf(25), [&](const auto& list) {
      lists += list.ok() && list->kvs_size() == 25;
    });
    etcdserverpb::TxnRequest txn;
    *txn.add_success()->mutable_request_range() = ListOf(25);
    At(1).keys().Read(txn, [&](const auto& list) {
      lists +=
          list.ok() && list->responses(0).response_range().kvs_size() == 25;
    });
  }
  Put(1, "k", "v");
  EXPECT_EQ(Read(ListOf(1)).value().kvs_size(), 1);
  Run(Seconds(30));
  EXPECT_EQ(lists, 0);
  EXPECT_EQ(sink_.events, 0);
  At(1).keys().SetUnsentBytes(0);
  Run(Milliseconds(500));
  EXPECT_EQ(lists, 10);
  EXPECT_EQ(sink_.events, 1);
}

TEST_F(KeysMemoryTest, AReadIsRefusedAfterALongWait) {
  Fill(1);
  At(1).keys().SetUnsentBytes(500'000);
  absl::Status status;
  At(1).keys().Range(ListOf(25),
                     [&](const auto& list) { status = list.status(); });
  Run(Seconds(140));
  EXPECT_EQ(etcd::ErrorOf(status), etcd::Error::kTooManyRequests);
}

class KeysBurstTest : public KeysTest {
 protected:
  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    options->limits.forward_bytes = 100'000;
  }
};

TEST_F(KeysBurstTest, WritesWaitOnAFollowerAndKeepTheirOrder) {
  FoundWithKeys(3);
  const auto follower = static_cast<NodeNumber>(1 + Leader() % 3);
  std::map<int64_t, int> by_revision;
  for (int i = 0; i < 20; ++i) {
    At(follower).keys().Write(
        PutOf("k", std::string(70'000, 'v')), [&, i](const auto& put) {
          ASSERT_TRUE(put.ok()) << put.status();
          by_revision
              [std::get<etcdserverpb::PutResponse>(*put).header().revision()] =
                  i;
        });
  }
  Run(Seconds(3));
  ASSERT_EQ(by_revision.size(), 20U);
  for (const auto& [revision, i] : by_revision) EXPECT_EQ(revision, i + 2);
}

}  // namespace
}  // namespace jaco::server
