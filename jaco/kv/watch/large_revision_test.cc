#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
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

// Revision kDeletion deletes the keys 100 to 199, which have 1,000 bytes each,
// and the next one puts 150. The events of about 60 such values fit into
// memory.
class LargeRevisionTest : public ::testing::Test {
 protected:
  static constexpr Revision kDeletion = 102;

  LargeRevisionTest() {
    for (int key = 100; key < 200; ++key) {
      store_.Do(absl::StrCat("put { key: '", key, "' value: '",
                             std::string(1000, 'v'), "' }"));
    }
    store_.Do("delete_range { key: '1' range_end: '2' }");
    store_.Do("put { key: '150' }");
    hub_.OnStoreReplaced();
  }

  void Watch(const std::string& key, const std::string& end, bool prev_kv,
             Revision from = kDeletion) {
    etcdserverpb::WatchCreateRequest request;
    request.set_key(key);
    request.set_range_end(end);
    request.set_prev_kv(prev_kv);
    request.set_start_revision(from);
    hub_.Create(stream_, request);
    ASSERT_TRUE(sink_.Take().at(0).created());
    received_.emplace_back();
  }

  // Runs the hub with a client that takes one response at a time.
  void CatchUp() {
    sink_.SetWritable(1);
    for (; hub_.HasWork(); ++steps_) {
      ASSERT_LT(steps_, 1000);
      ASSERT_TRUE(hub_.Step(10).ok());
      for (const auto& response : sink_.Take()) {
        std::string& text =
            received_.at(static_cast<size_t>(response.watch_id()));
        if (response.canceled()) {
          absl::StrAppend(&text, "[compacted ", response.compact_revision(),
                          "]");
        } else {
          absl::StrAppend(&text, "[", response.events_size(), " at ",
                          response.events(0).kv().mod_revision(), "]");
        }
      }
      hub_.OnWritable(stream_);
    }
  }

  testing::TestKvStore store_;
  WatchHub hub_{
      store_.rows(),
      {.part_bytes = 10'000, .request_bytes = 70'000 * kResponseCopies}};
  testing::RecordingSink sink_;
  const WatchStreamId stream_ = hub_.Open(&sink_);
  std::vector<std::string> received_;
  int steps_ = 0;
};

TEST_F(LargeRevisionTest, OnlyAWatcherWhoseEventsDoNotFitIsCancelled) {
  Watch("1", "2", /*prev_kv=*/true);
  Watch("1", "2", /*prev_kv=*/false);
  Watch("100", "150", /*prev_kv=*/true);
  Watch("150", "200", /*prev_kv=*/true);
  Watch("199", "", /*prev_kv=*/true, kDeletion - 1);
  Watch("other", "", /*prev_kv=*/true);
  CatchUp();
  EXPECT_THAT(
      received_,
      ElementsAre("[compacted 103]", "[100 at 102][1 at 103]", "[50 at 102]",
                  "[50 at 102][1 at 103]", "[1 at 101][1 at 102]", ""));
}

TEST_F(LargeRevisionTest, EqualWatchersShareOnePass) {
  for (int i = 0; i < 20; ++i) Watch("100", "150", /*prev_kv=*/true);
  CatchUp();
  EXPECT_THAT(received_, ::testing::Each("[50 at 102]"));
  EXPECT_LT(steps_, 50);  // A pass takes 10 steps, and a response one.
}

}  // namespace
}  // namespace jaco::kv
