// Tests the cost and the fairness of catching up. A step reads a limited number
// of changes, so the number of steps bounds the work.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/watch/testing.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::kv {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr int kKeys = 1000;
constexpr Revision kLast = 3000;
constexpr int64_t kRowsPerStep = 50;
constexpr int64_t kStepsPerPass = kLast / kRowsPerStep;

std::string Key(int64_t number) {
  return absl::StrCat(absl::Dec(number % kKeys, absl::kZeroPad3));
}

// Revision r of the store puts Key(r).
class CatchUpTest : public ::testing::Test {
 protected:
  struct Client {
    testing::RecordingSink sink;
    WatchStreamId stream = 0;
  };

  CatchUpTest() {
    for (Revision r = kFirstRevision + 1; r <= kLast; ++r) {
      store_.Do(absl::StrCat("put { key: '", Key(r), "' }"));
    }
    hub_.OnStoreReplaced();
  }

  Client& Connect() {
    Client& client = clients_.emplace_back();
    client.stream = hub_.Open(&client.sink);
    return client;
  }

  void Watch(Client& client, Revision from, const std::string& key,
             const std::string& range_end = "") {
    etcdserverpb::WatchCreateRequest request;
    request.set_key(key);
    request.set_range_end(range_end);
    request.set_start_revision(from);
    hub_.Create(client.stream, request);
  }

  // Returns the number of steps taken.
  int64_t Advance(int64_t steps_max = 1'000'000) {
    int64_t steps = 0;
    for (; steps < steps_max && hub_.HasWork(); ++steps) {
      EXPECT_TRUE(hub_.Step(kRowsPerStep).ok());
    }
    return steps;
  }

  static std::vector<Revision> Received(Client& client) {
    std::vector<Revision> revisions;
    for (const auto& response : client.sink.Take()) {
      for (const auto& event : response.events()) {
        revisions.push_back(event.kv().mod_revision());
      }
    }
    return revisions;
  }

  testing::TestKvStore store_;
  std::deque<Client> clients_;
  WatchHub hub_{store_.rows()};
};

TEST_F(CatchUpTest, StreamsAtDifferentRevisionsShareOnePass) {
  for (int i = 0; i < 500; ++i) Watch(Connect(), 2 + i, Key(500 + i));
  EXPECT_LE(Advance(), 4 * kStepsPerPass);
  for (int i = 0; i < 500; ++i) {
    EXPECT_THAT(Received(clients_[i]),
                ElementsAre(500 + i, 1500 + i, 2500 + i));
  }
}

TEST_F(CatchUpTest, WatchersOfASlowStreamShareOnePass) {
  Client& client = Connect();
  for (int i = 0; i < kKeys; ++i) Watch(client, 1, Key(i));
  client.sink.Take();
  client.sink.SetWritable(100);
  int64_t steps = 0;
  int64_t events = 0;
  while (hub_.HasWork()) {
    steps += Advance();
    events += std::ssize(Received(client));
    hub_.OnWritable(client.stream);
  }
  EXPECT_EQ(events, kLast - 1);
  EXPECT_LE(steps, 8 * kStepsPerPass);
}

TEST_F(CatchUpTest, NarrowRangeGetsItsEventsInOrderFromItsRevision) {
  // These make the window cover the whole history.
  Client& crowd = Connect();
  for (int i = 0; i < kLast; ++i) Watch(crowd, 1, "quiet");
  Client& client = Connect();
  Watch(client, 11, Key(10), Key(12));
  Advance();
  EXPECT_THAT(Received(client), ElementsAre(11, 1010, 1011, 2010, 2011));
}

TEST_F(CatchUpTest, WatcherThatIsSlightlyBehindDoesNotWaitForThePass) {
  Client& client = Connect();
  Watch(client, 1, "quiet");
  Watch(client, kLast, Key(kLast));
  Advance(10);
  EXPECT_THAT(Received(client), ElementsAre(kLast));
}

TEST_F(CatchUpTest, WindowWithManyEventsDoesNotStarveOthers) {
  Client& crowd = Connect();
  for (int i = 0; i < 500; ++i) Watch(crowd, 1, "0", "a");
  Advance(60);
  Client& client = Connect();
  Watch(client, kLast, Key(kLast));
  Advance(10);
  EXPECT_THAT(Received(client), ElementsAre(kLast));
}

TEST_F(CatchUpTest, NewWatchersOfOldRevisionsDoNotStarveOthers) {
  Client& client = Connect();
  Watch(client, 2900, Key(2999));
  Client& greedy = Connect();
  for (int i = 0; i < 40; ++i) {
    Watch(greedy, 1, "quiet");
    Advance(1);
    hub_.Cancel(greedy.stream, i);
  }
  EXPECT_THAT(Received(client), ElementsAre(2999));
}

TEST_F(CatchUpTest, StalledStreamDelaysNobodyAndLosesNothing) {
  Client& stalled = Connect();
  Watch(stalled, 1, Key(7));
  stalled.sink.SetWritable(0);
  Client& client = Connect();
  Watch(client, 1, Key(7));
  Advance();
  EXPECT_THAT(Received(client), ElementsAre(7, 1007, 2007));
  EXPECT_THAT(Received(stalled), IsEmpty());
  stalled.sink.SetWritable(10);
  hub_.OnWritable(stalled.stream);
  Advance();
  EXPECT_THAT(Received(stalled), ElementsAre(7, 1007, 2007));
}

TEST_F(CatchUpTest, CompactionWhileTheWindowLoadsCancelsOnlyOlderWatchers) {
  Client& old = Connect();
  for (int i = 0; i < 500; ++i) Watch(old, 1, Key(i));
  old.sink.Take();
  Client& client = Connect();
  Watch(client, 120, Key(130));
  Advance(2);
  store_.Do("compact { revision: 120 }");
  Advance();
  EXPECT_THAT(Received(client), ElementsAre(130, 1130, 2130));
  const auto responses = old.sink.Take();
  EXPECT_THAT(responses, SizeIs(500));
  for (const auto& response : responses) {
    EXPECT_EQ(response.compact_revision(), 120);
  }
}

}  // namespace
}  // namespace jaco::kv
