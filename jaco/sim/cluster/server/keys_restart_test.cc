// Tests servers that restart with a key-value store that is older than the rest
// of their state.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/watch/testing.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;

// The follower's Raft state is current, so no new entry prompts it to catch up.
TEST_F(DiskKeysTest, ARestartedFollowerReadsWhatWasWrittenBefore) {
  tune_ = [](ServerOptions& options) { options.store.flush_entries = 1; };
  FoundWithKeys(3);
  Put(1, "k", "v");
  Run(Seconds(1));
  const auto follower = static_cast<NodeNumber>(1 + Leader() % 3);
  PowerLoss(follower);
  Start(follower);
  Run(Seconds(1));
  EXPECT_EQ(All(follower), expected_);
}

// The leader needs the other server to commit, and that server needs the keys
// first.
TEST_F(DiskKeysTest, ARestartedLeaderSendsASnapshotBeforeItCommits) {
  tune_ = [](ServerOptions& options) { options.store.flush_entries = 1; };
  FoundWithKeys(3);
  const NodeNumber first = Leader();
  const auto lost = static_cast<NodeNumber>(1 + first % 3);
  const auto behind = static_cast<NodeNumber>(1 + lost % 3);
  PowerLoss(behind);
  for (int i = 0; i < 60; ++i) Put(first, absl::StrCat("k", i), "v");
  RunPastFlush();
  for (int i = 0; i < 60; ++i) Put(first, absl::StrCat("k", i), "later");
  PowerLoss(lost);
  PowerLoss(first);
  Start(first);
  Start(behind);
  Run(Seconds(10));
  EXPECT_EQ(All(behind), expected_);
}

// Nothing in the follower's log shows that there were keys before.
TEST_F(KeysTest, AFollowerWithoutItsKeysAnswersOnceItHasThem) {
  FoundWithKeys(3);
  for (int i = 0; i < 40; ++i) Put(1, absl::StrCat("k", i), "v");
  RunPastFlush();
  Issue(40);
  RunPastFlush();
  Issue(20);
  const auto follower = static_cast<NodeNumber>(1 + Leader() % 3);
  PowerLoss(follower);
  sim::SimFileSystem& files = *files_[follower];
  ASSERT_TRUE(files.Remove("/data/keys/rows").ok());
  ASSERT_TRUE(files.SyncDirectory("/data/keys").ok());
  files.SetCapacity(0);  // No space for a snapshot.
  Start(follower);
  Run(Seconds(1));
  ASSERT_GT(At(follower).raft()->log().start().index,
            At(follower).state().keys_since());
  etcdserverpb::RangeRequest request;
  request.set_key("k");
  request.set_range_end("l");
  std::optional<absl::StatusOr<etcdserverpb::RangeResponse>> answer;
  At(follower).keys().Range(
      request, [&answer](auto response) { answer = std::move(response); });
  Run(Seconds(1));
  EXPECT_FALSE(answer.has_value()) << answer->status();
  files.SetCapacity(uint64_t{1} << 40);
  Run(Seconds(5));
  ASSERT_TRUE(answer.has_value());
  ASSERT_TRUE(answer->ok()) << answer->status();
  EXPECT_EQ((*answer)->kvs_size(), 40);
}

// The server is already fetching a snapshot when it becomes the leader.
TEST_F(KeysTest, ALeaderWithoutItsKeysHandsOver) {
  FoundWithKeys(3);
  for (int i = 0; i < 60; ++i) Put(1, absl::StrCat("k", i), "v");
  RunPastFlush();
  PowerLoss(2);
  Run(Seconds(2));
  Put(1, "k", "later");  // Keeps server 2 from being elected.
  PowerLoss(1);
  PowerLoss(3);
  ASSERT_TRUE(files_[1]->Remove("/data/keys/rows").ok());
  ASSERT_TRUE(files_[1]->SyncDirectory("/data/keys").ok());
  Start(1);
  const auto opened = Await<etcdserverpb::HashKVResponse>(
      [&](auto done) { At(1).keys().Hash(0, std::move(done)); });
  EXPECT_EQ(opened.value().header().revision(), 1);
  Run(Seconds(1));
  Start(2);
  Run(Seconds(10));
  EXPECT_EQ(All(1), expected_);
  EXPECT_EQ(Leader(), 2);
}

// The only server that could take over is also waiting for the keys.
TEST_F(KeysTest, ALeaderWithoutItsKeysCopiesThemDuringAChange) {
  FoundWithKeys(3);
  const NodeNumber first = Leader();
  const auto heir = static_cast<NodeNumber>(1 + first % 3);
  const auto other = static_cast<NodeNumber>(1 + heir % 3);
  raft::Configuration target = At(first).raft()->configuration();
  target.learners = std::exchange(target.voters, {At(heir).raft()->id()});
  std::erase(target.learners, target.voters[0]);
  PowerLoss(heir);
  for (int i = 0; i < 60; ++i) Put(first, absl::StrCat("k", i), "v");
  RunPastFlush();
  PowerLoss(other);
  At(first).ChangeConfiguration(target, [](const absl::Status&) {});
  Run(Milliseconds(50));
  ASSERT_TRUE(At(first).raft()->configuration().IsJoint());
  PowerLoss(first);
  ASSERT_TRUE(files_[first]->Remove("/data/keys/rows").ok());
  ASSERT_TRUE(files_[first]->SyncDirectory("/data/keys").ok());
  Start(first);
  Start(heir);
  Run(Seconds(1));
  Start(other);
  Run(Seconds(30));
  EXPECT_EQ(All(heir), expected_);
  EXPECT_EQ(Leader(), heir);
}

TEST_F(DiskKeysTest, StaleReadsDoNotGoBackWithARestart) {
  FoundWithKeys(3);
  Put(1, "k", "v");
  for (const NodeNumber node : {1, 2, 3}) PowerLoss(node);
  Start(1);
  Run(Seconds(3));
  etcdserverpb::RangeRequest request;
  request.set_key("k");
  request.set_serializable(true);
  EXPECT_FALSE(Await<etcdserverpb::RangeResponse>([&](auto done) {
                 At(1).keys().Range(request, std::move(done));
               }).ok());
  Start(2);
  Run(Seconds(5));
  PowerLoss(2);
  Run(Seconds(5));
  EXPECT_EQ(All(1, /*serializable=*/true), expected_);
}

TEST_F(DiskKeysTest, AServerThatWaitsForItsLogIsAlive) {
  FoundWithKeys(3);
  Put(1, "k", "v");
  for (const NodeNumber node : {1, 2, 3}) PowerLoss(node);
  Start(1);
  Run(Seconds(1));
  std::optional<absl::Status> alive;
  At(1).keys().Probe([&alive](const absl::Status& status) { alive = status; });
  Run(Milliseconds(100));
  EXPECT_EQ(alive, absl::OkStatus());
}

class RestartedWatchTest : public DiskKeysTest {
 protected:
  void WatchFromNow(NodeNumber node) {
    sink_.SetWritable(100);
    const kv::WatchStreamId stream = At(node).keys().OpenWatches(&sink_);
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key("k");
    At(node).keys().AskWatches(stream, request);
  }
  std::vector<std::string> Heard() {
    std::vector<std::string> heard;
    for (const auto& response : sink_.Take()) {
      if (response.created()) {
        heard.push_back(absl::StrCat("at ", response.header().revision()));
      }
      for (const auto& event : response.events()) {
        heard.push_back(event.kv().value());
      }
    }
    return heard;
  }

  kv::testing::RecordingSink sink_;
};

TEST_F(RestartedWatchTest, OldChangesAreNotReportedAgain) {
  FoundWithKeys(3);
  Put(1, "k", "old");
  for (const NodeNumber node : {1, 2, 3}) PowerLoss(node);
  Start(1);
  Run(Seconds(1));
  WatchFromNow(1);
  Run(Seconds(1));
  Start(2);
  Run(Seconds(5));
  Put(1, "k", "new");
  Run(Seconds(1));
  EXPECT_THAT(Heard(), ElementsAre("at 2", "new"));
}

// No new entry arrives to prompt the follower to catch up.
TEST_F(RestartedWatchTest, AQuietClusterBeginsIt) {
  tune_ = [](ServerOptions& options) { options.store.flush_entries = 1; };
  FoundWithKeys(3);
  Put(1, "k", "old");
  Run(ReplicatedKv::kFlushAfter + Seconds(1));
  const auto follower = static_cast<NodeNumber>(1 + Leader() % 3);
  PowerLoss(follower);
  Start(follower);
  WatchFromNow(follower);
  Run(Seconds(1));
  EXPECT_THAT(Heard(), ElementsAre("at 2"));
}

}  // namespace
}  // namespace jaco::server
