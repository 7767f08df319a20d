#include "jaco/kv/watch/watch_hub.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/watch/testing.h"

namespace jaco::kv {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class WatchHubTest : public ::testing::Test {
 protected:
  void Do(const std::string& request) {
    const std::string answer = store_.Do(request);
    ASSERT_FALSE(absl::StartsWith(answer, "error")) << answer;
    for (; published_ < store_.events().size(); ++published_) {
      hub_.Publish(*store_.events()[published_]);
    }
  }

  void Create(const std::string& text) {
    etcdserverpb::WatchCreateRequest request;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request));
    hub_.Create(stream_, request);
  }

  std::vector<std::string> Answers() {
    while (hub_.HasWork()) EXPECT_TRUE(hub_.Step(rows_max_).ok());
    return sink_.TakeLines();
  }

  testing::TestKvStore store_;
  WatchHub hub_{store_.rows()};
  testing::RecordingSink sink_;
  WatchStreamId stream_ = hub_.Open(&sink_);
  size_t published_ = 0;
  int64_t rows_max_ = 2;
};

// A "trap" is a surprising behavior of etcd that clients may depend on. The
// numbering is shared with jaco/kv/mvcc/traps_test.cc, which has the cases
// about requests.

TEST_F(WatchHubTest, LimitsTheSizeOfAllWatchedKeys) {
  WatchHub hub(store_.rows(), {.request_bytes = 10'000});
  const WatchStreamId stream = hub.Open(&sink_);
  etcdserverpb::WatchCreateRequest request;
  request.set_key(std::string(500, 'k'));
  for (int i = 0; i < 3; ++i) hub.Create(stream, request);
  EXPECT_EQ(hub.watchers(), 2U);
  hub.Cancel(stream, 0);
  hub.Create(stream, request);
  EXPECT_EQ(hub.watchers(), 2U);
}

TEST_F(WatchHubTest, Trap26LeaseEndsInOneResponseByKey) {
  Do("lease_grant { ID: 7 TTL: 60 }");
  Do("put { key: 'b' lease: 7 }");
  Do("put { key: 'a' lease: 7 }");
  Create("key: 'a' range_end: 'c'");
  sink_.Take();
  Do("lease_revoke { ID: 7 }");
  EXPECT_THAT(Answers(),
              ElementsAre("header { revision: 4 } events { type: DELETE kv { "
                          "key: 'a' mod_revision: 4 } } events { type: DELETE "
                          "kv { key: 'b' mod_revision: 4 } }"));
}

TEST_F(WatchHubTest, Trap29IdsCountFromZero) {
  Do("put { key: 'k' }");
  Create("key: 'a'");
  Create("key: 'b'");
  EXPECT_THAT(Answers(),
              ElementsAre("header { revision: 2 } created: true",
                          "header { revision: 2 } watch_id: 1 created: true"));
}

TEST_F(WatchHubTest, Trap30RangeThatIsEmpty) {
  Create("key: 'z' range_end: 'a'");
  EXPECT_THAT(Answers(),
              ElementsAre("header { revision: 1 } watch_id: -1 created: true "
                          "canceled: true cancel_reason: 'mvcc: watcher range "
                          "is empty'"));
}

TEST_F(WatchHubTest, Trap31CancelOfNothing) {
  hub_.Cancel(stream_, 55);
  EXPECT_THAT(Answers(), IsEmpty());
}

TEST_F(WatchHubTest, Trap32Progress) {
  hub_.RequestProgress(stream_);
  EXPECT_THAT(Answers(), ElementsAre("header { revision: 1 } watch_id: -1"));
}

TEST_F(WatchHubTest, Trap34BeginInTheFuture) {
  Create("key: 'k' start_revision: 4");
  hub_.RequestProgress(stream_);
  EXPECT_THAT(Answers(), ElementsAre("header { revision: 1 } created: true"));
  Do("put { key: 'k' value: '1' }");
  EXPECT_THAT(Answers(), IsEmpty()) << "no progress below the begin either";
  Do("put { key: 'k' value: '2' }");
  EXPECT_THAT(Answers(), ElementsAre("header { revision: 3 } watch_id: -1"));
  Do("put { key: 'k' value: '3' }");
  EXPECT_THAT(Answers(),
              ElementsAre("header { revision: 4 } events { kv { key: 'k' "
                          "create_revision: 2 mod_revision: 4 version: 3 "
                          "value: '3' } }"));
}

TEST_F(WatchHubTest, Trap35PreviousPairs) {
  Do("put { key: 'k' value: '1' }");
  Do("delete_range { key: 'k' }");
  Create("key: 'k' start_revision: 2 prev_kv: true");
  EXPECT_THAT(
      Answers(),
      ElementsAre("header { revision: 3 } created: true",
                  "header { revision: 3 } events { kv { key: 'k' "
                  "create_revision: 2 mod_revision: 2 version: 1 value: '1' } "
                  "} events { type: DELETE kv { key: 'k' mod_revision: 3 } "
                  "prev_kv { key: 'k' create_revision: 2 mod_revision: 2 "
                  "version: 1 value: '1' } }"));
}

TEST_F(WatchHubTest, Trap37BeginBelowTheCompaction) {
  for (int i = 0; i < 3; ++i) Do("put { key: 'k' }");
  Do("compact { revision: 3 }");
  Create("key: 'k' start_revision: 2");
  EXPECT_THAT(Answers(), ElementsAre("header { revision: 4 } created: true",
                                     "header { revision: 4 } canceled: true "
                                     "compact_revision: 3"));
}

TEST_F(WatchHubTest, DeleteAtTheCompactionIsDelivered) {
  Do("put { key: 'k' value: '1' }");
  Do("delete_range { key: 'k' }");
  Do("compact { revision: 3 }");
  Create("key: 'k' start_revision: 3");
  EXPECT_THAT(Answers(),
              ElementsAre("header { revision: 3 } created: true",
                          "header { revision: 3 } events { type: DELETE kv { "
                          "key: 'k' mod_revision: 3 } }"));
}

TEST_F(WatchHubTest, NegativeBeginIsRefused) {
  Create("key: 'k' start_revision: -1");
  EXPECT_THAT(Answers(),
              ElementsAre("header { revision: 1 } watch_id: -1 created: true "
                          "canceled: true cancel_reason: 'etcdserver: mvcc: "
                          "required revision has been compacted'"));
}

TEST_F(WatchHubTest, IdsAreChosenOnce) {
  Create("key: 'k' watch_id: 1");
  Create("key: 'k' watch_id: 1");
  Create("key: 'k'");
  Create("key: 'k'");
  EXPECT_THAT(
      Answers(),
      ElementsAre("header { revision: 1 } watch_id: 1 created: true",
                  "header { revision: 1 } watch_id: -1 created: true canceled: "
                  "true cancel_reason: 'mvcc: duplicate watch ID provided on "
                  "the WatchStream'",
                  "header { revision: 1 } created: true",
                  "header { revision: 1 } watch_id: 2 created: true"));
}

TEST_F(WatchHubTest, CancelledWatchersAreSilent) {
  Create("key: 'k'");
  Create("key: 'k' start_revision: 1");
  hub_.Cancel(stream_, 0);
  hub_.Cancel(stream_, 1);
  sink_.Take();
  Do("put { key: 'k' }");
  EXPECT_THAT(Answers(), IsEmpty());
}

TEST_F(WatchHubTest, FiltersLeaveEventsOut) {
  Create("key: 'k' filters: NOPUT");
  Create("key: 'k' filters: NODELETE");
  sink_.Take();
  Do("put { key: 'k' }");
  Do("delete_range { key: 'k' }");
  EXPECT_THAT(Answers(),
              ElementsAre("header { revision: 2 } watch_id: 1 events { kv { "
                          "key: 'k' create_revision: 2 mod_revision: 2 "
                          "version: 1 } }",
                          "header { revision: 3 } events { type: DELETE kv { "
                          "key: 'k' mod_revision: 3 } }"));
}

TEST_F(WatchHubTest, ProgressWaitsForWatchersThatAreBehind) {
  Do("put { key: 'k' }");
  Create("key: 'k' start_revision: 1");
  sink_.Take();
  hub_.RequestProgress(stream_);
  EXPECT_THAT(sink_.TakeLines(), IsEmpty());
  EXPECT_THAT(Answers(),
              ElementsAre("header { revision: 2 } events { kv { key: 'k' "
                          "create_revision: 2 mod_revision: 2 version: 1 } }",
                          "header { revision: 2 } watch_id: -1"));
}

TEST_F(WatchHubTest, NotifiesWatchersWithoutEvents) {
  Create("key: 'a' progress_notify: true");
  Create("key: 'b' progress_notify: true");
  Create("key: 'c'");
  sink_.Take();
  Do("put { key: 'a' }");
  sink_.Take();
  hub_.NotifyProgress();
  EXPECT_THAT(Answers(), ElementsAre("header { revision: 2 } watch_id: 1"));
  hub_.NotifyProgress();
  EXPECT_THAT(Answers(), ElementsAre("header { revision: 2 }",
                                     "header { revision: 2 } watch_id: 1"));
}

TEST_F(WatchHubTest, SlowStreamReadsHistoryLater) {
  testing::RecordingSink fast;
  const WatchStreamId other = hub_.Open(&fast);
  etcdserverpb::WatchCreateRequest request;
  request.set_key("k");
  hub_.Create(other, request);
  Create("key: 'k'");
  fast.Take();
  sink_.Take();
  sink_.SetWritable(1);
  for (int i = 0; i < 5; ++i) Do("put { key: 'k' }");
  EXPECT_FALSE(hub_.HasWork()) << "nothing to do until there is room";
  EXPECT_EQ(fast.Take().size(), 5);
  std::vector<int64_t> revisions;
  for (int i = 0; i < 5; ++i) {
    for (const auto& response : sink_.Take()) {
      for (const auto& event : response.events()) {
        revisions.push_back(event.kv().mod_revision());
      }
    }
    hub_.OnWritable(stream_);
    while (hub_.HasWork()) ASSERT_TRUE(hub_.Step(2).ok());
  }
  EXPECT_THAT(revisions, ElementsAre(2, 3, 4, 5, 6));
  hub_.Close(other);
}

TEST_F(WatchHubTest, OneStepServesAllWatchersThatFit) {
  for (int i = 0; i < 5; ++i) Create("key: 'k'");
  Create("key: 'k' prev_kv: true");
  sink_.Take();
  sink_.SetWritable(0);
  Do("put { key: 'k' }");
  const auto step = [&](size_t room) {
    sink_.SetWritable(room);
    hub_.OnWritable(stream_);
    EXPECT_TRUE(hub_.Step(100).ok());
    std::vector<int64_t> ids;
    for (const auto& response : sink_.Take())
      ids.push_back(response.watch_id());
    return ids;
  };
  EXPECT_THAT(step(2), ElementsAre(0, 1));
  EXPECT_THAT(step(9), ElementsAre(2, 3, 4, 5));
  EXPECT_FALSE(hub_.HasWork());
}

TEST_F(WatchHubTest, CompactionEndsAWatcherThatItPasses) {
  Create("key: 'k'");
  sink_.Take();
  sink_.SetWritable(0);
  for (int i = 0; i < 5; ++i) Do("put { key: 'k' }");
  Do("compact { revision: 5 }");
  sink_.SetWritable(1);
  hub_.OnWritable(stream_);
  EXPECT_THAT(Answers(), ElementsAre("header { revision: 6 } canceled: true "
                                     "compact_revision: 5"));
}

TEST_F(WatchHubTest, ReadsWhatASnapshotSkips) {
  Create("key: 'k' start_revision: 4");
  Create("key: 'k'");
  hub_.RequestProgress(stream_);
  sink_.Take();
  for (int i = 0; i < 2; ++i) store_.Do("put { key: 'k' }");
  published_ = store_.events().size();
  hub_.OnStoreReplaced();
  EXPECT_THAT(sink_.TakeLines(), IsEmpty()) << "progress comes after events";
  EXPECT_EQ(Answers().size(), 2);
  Do("put { key: 'k' }");
  EXPECT_EQ(Answers().size(), 2);
}

TEST_F(WatchHubTest, OneResponseFromHistoryHasAThousandRevisions) {
  for (int i = 0; i < 1500; ++i) Do("put { key: 'k' }");
  rows_max_ = 10'000;
  Create("key: 'k' start_revision: 1");
  while (hub_.HasWork()) ASSERT_TRUE(hub_.Step(rows_max_).ok());
  const auto responses = sink_.Take();
  ASSERT_EQ(responses.size(), 3);
  EXPECT_EQ(responses[1].events_size(), 1000);
  EXPECT_EQ(responses[2].events_size(), 500);
}

TEST_F(WatchHubTest, LargeResponsesComeInFragments) {
  const std::string large(900'000, 'x');
  Create("key: 'a' range_end: 'z' fragment: true");
  Create("key: 'a' range_end: 'z'");
  for (const char* key : {"a", "b", "c"}) {
    Do(absl::StrCat("put { key: '", key, "' value: '", large, "' }"));
  }
  sink_.Take();
  Do("delete_range { key: 'a' range_end: 'z' }");
  for (const char* key : {"a", "b", "c"}) {
    Do(absl::StrCat("put { key: '", key, "' value: '", large, "' }"));
  }
  sink_.Take();
  Create("key: 'a' range_end: 'z' prev_kv: true fragment: true");
  sink_.Take();
  Do("delete_range { key: 'a' range_end: 'z' }");
  std::vector<std::string> parts;
  for (const auto& response : sink_.Take()) {
    parts.push_back(absl::StrCat(response.watch_id(), " ",
                                 response.events_size(),
                                 response.fragment() ? " and more" : ""));
  }
  EXPECT_THAT(parts, ElementsAre("0 3", "1 3", "2 2 and more", "2 1"));
}

}  // namespace
}  // namespace jaco::kv
