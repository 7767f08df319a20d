#include "jaco/server/replica/clone_detector.h"

#include <string>

#include "gtest/gtest.h"
#include "jaco/base/error.h"

namespace jaco::server {
namespace {

// Server 3, and a clone of it at another address.
const env::PeerStart kFirst = {3, 100, "10.0.0.3:7001"};
const env::PeerStart kCopy = {3, 200, "10.0.0.4:7001"};

class PeerStartsTest : public ::testing::Test {
 protected:
  // Returns "ok" or the error code.
  std::string Check(const env::PeerStart& from) {
    const absl::Status status = starts_.Check(from, now_);
    return status.ok() ? "ok" : std::string(ErrorCodeName(CodeOf(status)));
  }
  void Pass(Duration time) { now_ = now_ + time; }

  CloneDetector starts_;
  Instant now_ = Instant() + Seconds(100);
};

TEST_F(PeerStartsTest, RejectsLaterInstancePermanently) {
  EXPECT_EQ(Check(kFirst), "ok");
  Pass(Seconds(60));
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check(kCopy), "no_leader");
  EXPECT_TRUE(starts_.Conflicts(now_).empty());
  Pass(Milliseconds(1100));
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check(kCopy), "conflict");
  const auto twins = starts_.Conflicts(now_);
  ASSERT_EQ(twins.size(), 1u);
  EXPECT_EQ(twins[0].id, 3u);
  EXPECT_EQ(twins[0].address, "10.0.0.3:7001");
  EXPECT_EQ(twins[0].refused, "10.0.0.4:7001");
  // The clone is refused even after the original has exited, because its data
  // is stale.
  starts_.OnEnded(kFirst);
  Pass(Seconds(10));
  EXPECT_EQ(Check(kCopy), "conflict");
  // The original restarts.
  EXPECT_EQ(Check({3, 300, kFirst.address}), "ok");
  Pass(CloneDetector::kNews);
  EXPECT_TRUE(starts_.Conflicts(now_).empty());
}

TEST_F(PeerStartsTest, RestartIsNotAClone) {
  EXPECT_EQ(Check(kFirst), "ok");
  // A restart at the same address is accepted regardless of the old connection.
  EXPECT_EQ(Check({3, 101, kFirst.address}), "ok");
  // The server has moved, and its exit was observed.
  starts_.OnEnded({3, 101, kFirst.address});
  EXPECT_EQ(Check(kCopy), "ok");
  // The server has moved, but its exit was not observed.
  EXPECT_EQ(Check({3, 300, kFirst.address}), "no_leader");
  Pass(CloneDetector::kSilence);
  EXPECT_EQ(Check({3, 300, kFirst.address}), "ok");
  EXPECT_TRUE(starts_.Conflicts(now_).empty());
}

// Frames of the old start are read after the hello of the new start.
TEST_F(PeerStartsTest, IgnoresLateMessagesOfStoppedInstance) {
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check(kCopy), "no_leader");
  Pass(Milliseconds(10));
  EXPECT_EQ(Check(kFirst), "ok");
  starts_.OnEnded(kFirst);
  EXPECT_EQ(Check(kCopy), "ok");
}

// Different servers see the two starts in different orders.
TEST_F(PeerStartsTest, AllAgreeOnWhichOfTwoThatStartAtOnceWasFirst) {
  EXPECT_EQ(Check(kCopy), "ok");
  Pass(Milliseconds(200));
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check(kCopy), "no_leader");
  Pass(Milliseconds(1000));
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check(kCopy), "conflict");
}

TEST_F(PeerStartsTest, CloneExitDoesNotAffectOriginal) {
  EXPECT_EQ(Check(kFirst), "ok");
  starts_.OnEnded(kCopy);
  EXPECT_EQ(Check(kCopy), "no_leader");
}

TEST_F(PeerStartsTest, TwoBehindOneAddressAreFoundOut) {
  const env::PeerStart copy = {3, 200, kFirst.address};
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check(copy), "ok");
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check(copy), "no_leader");
  Pass(Seconds(1));
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check(copy), "conflict");
}

TEST_F(PeerStartsTest, AcceptsOlderBuilds) {
  EXPECT_EQ(Check({3, 0, "10.0.0.3:7001"}), "ok");
  EXPECT_EQ(Check({3, 0, "10.0.0.4:7001"}), "ok");
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check({3, 0, "10.0.0.3:7001"}), "ok");
}

TEST_F(PeerStartsTest, ServersAreToldApart) {
  EXPECT_EQ(Check(kFirst), "ok");
  EXPECT_EQ(Check({4, 200, "10.0.0.4:7001"}), "ok");
  EXPECT_EQ(Check(kFirst), "ok");
}

}  // namespace
}  // namespace jaco::server
