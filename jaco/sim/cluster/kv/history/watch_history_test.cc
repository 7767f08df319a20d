#include "jaco/sim/cluster/kv/history/watch_history.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

class WatchHistoryTest : public ::testing::Test {
 protected:
  // Creates a revision that puts each key in `keys`.
  void Put(const std::string& keys) {
    etcdserverpb::TxnRequest request;
    for (const char key : keys) {
      request.add_success()->mutable_request_put()->set_key(
          std::string(1, key));
    }
    KeyChanges changes;
    store_.Run(request, ++revision_, &changes);
    history_.OnChanges(revision_, changes, 0, findings_);
  }
  // Delivers the changes of `keys` at `revision` in one response.
  void See(int64_t revision, const std::string& keys) {
    etcdserverpb::WatchResponse response;
    for (const char key : keys) {
      mvccpb::Event& event = *response.add_events();
      event = history_.ChangesOf(revision).at(std::string(1, key));
      event.clear_prev_kv();
    }
    watch_.OnResponse(response, findings_);
  }
  bool HasAll() { return watch_.HasAll(history_, findings_); }
  bool Found() const { return findings_.first().has_value(); }

  KeyState store_;
  int64_t revision_ = 1;
  KeyHistory history_;
  Findings findings_;
  WatchHistory watch_{"test", "b", "d", /*prev_kv=*/false};
};

TEST_F(WatchHistoryTest, AllChangesOnceAndInOrderAreRight) {
  Put("abc");
  Put("a");
  Put("c");
  EXPECT_FALSE(HasAll());
  See(2, "bc");
  EXPECT_FALSE(HasAll());
  watch_.OnStart(watch_.next());
  See(4, "c");
  EXPECT_TRUE(HasAll());
  EXPECT_FALSE(Found());
}

TEST_F(WatchHistoryTest, AGapIsDetected) {
  Put("b");
  Put("b");
  See(3, "b");
  HasAll();
  EXPECT_TRUE(Found());
}

TEST_F(WatchHistoryTest, AHalfRevisionIsDetected) {
  Put("bc");
  Put("b");
  See(2, "b");
  See(3, "b");
  HasAll();
  EXPECT_TRUE(Found());
}

TEST_F(WatchHistoryTest, APartThatComesLaterIsDetected) {
  Put("bc");
  See(2, "b");
  See(2, "c");
  EXPECT_TRUE(Found());
}

TEST_F(WatchHistoryTest, ARepetitionIsDetected) {
  Put("b");
  Put("b");
  See(2, "b");
  See(3, "b");
  See(2, "b");
  EXPECT_TRUE(Found());
}

TEST_F(WatchHistoryTest, ZeroRangeEndIsUnbounded) {
  WatchHistory endless("endless", "b", std::string(1, '\0'),
                       /*prev_kv=*/false);
  Put("a");
  EXPECT_TRUE(endless.HasAll(history_, findings_));
  Put("z");
  EXPECT_FALSE(endless.HasAll(history_, findings_));
}

TEST_F(WatchHistoryTest, AnotherClientsChangeIsDetected) {
  Put("a");
  See(2, "a");
  HasAll();
  EXPECT_TRUE(Found());
}

}  // namespace
}  // namespace jaco::sim
