#include "jaco/server/replica/address_book.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;

class FakeClock final : public env::Clock {
 public:
  Instant Now() const override { return now; }
  absl::Time WallNow() const override { return absl::UnixEpoch(); }
  Instant now = Instant() + Seconds(100);
};

class FakeNetwork final : public env::Network {
 public:
  void Send(const env::PeerAddress&, env::FramePtr) override {}
  void Bind(env::FrameReceiver*) override {}
  void Probe(const env::PeerAddress& at,
             absl::AnyInvocable<void(bool)> done) override {
    probed.push_back(at.host_port);
    waiting.push_back(std::move(done));
  }
  void Answer(bool there) { std::exchange(waiting, {}).front()(there); }

  std::vector<std::string> probed;
  std::vector<absl::AnyInvocable<void(bool)>> waiting;
};

class AddressBookTest : public ::testing::Test {
 protected:
  AddressBookTest() { Configure("old:1"); }
  void Configure(const std::string& address) {
    raft::Configuration configuration;
    configuration.voters = {kNode};
    configuration.addresses = {{kNode, address}};
    book_.Follow(configuration);
  }
  std::string Address() { return book_.Find(kNode)->host_port; }

  static constexpr raft::NodeId kNode{7};
  FakeClock clock_;
  FakeNetwork network_;
  AddressBook book_{&clock_, &network_};
  int reached_ = 0;
};

TEST_F(AddressBookTest, AdoptsNewAddressOnceReachable) {
  EXPECT_EQ(book_.Find(raft::NodeId(8)), nullptr);
  book_.Hear(kNode, "new:1", [this] { ++reached_; });
  EXPECT_EQ(Address(), "old:1");
  network_.Answer(true);
  EXPECT_EQ(Address(), "new:1");
  EXPECT_EQ(reached_, 1);
  // A second report of an address that is already confirmed completes
  // immediately.
  book_.Hear(kNode, "new:1", [this] { ++reached_; });
  EXPECT_EQ(reached_, 2);
  EXPECT_THAT(network_.probed, ElementsAre("new:1"));
}

TEST_F(AddressBookTest, RetriesWrongAddressWithBackoff) {
  for (int i = 0; i < 60; ++i) {
    book_.Hear(kNode, "wrong:1", [this] { ++reached_; });
    if (!network_.waiting.empty()) network_.Answer(false);
    clock_.now = clock_.now + Seconds(1);
  }
  EXPECT_EQ(Address(), "old:1");
  EXPECT_EQ(reached_, 0);
  EXPECT_GT(network_.probed.size(), 12u);
  EXPECT_LT(network_.probed.size(), 20u);
  // A different address is probed without waiting for the backoff.
  book_.Hear(kNode, "right:1");
  network_.Answer(true);
  EXPECT_EQ(Address(), "right:1");
}

TEST_F(AddressBookTest, NewConfigurationOverridesLearnedAddress) {
  book_.Hear(kNode, "new:1");
  network_.Answer(true);
  Configure("old:1");
  EXPECT_EQ(Address(), "new:1") << "that is no news";
  Configure("newer:1");
  EXPECT_EQ(Address(), "newer:1");
}

TEST_F(AddressBookTest, AcceptsFirstAddressOfUnknownPeer) {
  const raft::NodeId stranger(8);
  book_.Hear(stranger, "there:1");
  EXPECT_EQ(book_.Find(stranger)->host_port, "there:1");
  EXPECT_TRUE(network_.probed.empty());
  EXPECT_FALSE(book_.WasReached(stranger, "there:1"));
}

TEST_F(AddressBookTest, ReachabilityExpires) {
  EXPECT_FALSE(book_.HasReached(kNode, "new:1"));
  network_.Answer(true);
  EXPECT_TRUE(book_.HasReached(kNode, "new:1"));
  EXPECT_FALSE(book_.WasReached(kNode, "old:1"));
  clock_.now = clock_.now + AddressBook::kReachedFor + Seconds(1);
  EXPECT_FALSE(book_.HasReached(kNode, "new:1"));
}

TEST_F(AddressBookTest, AnAnswerMayComeTooLate) {
  {
    AddressBook gone(&clock_, &network_);
    gone.HasReached(kNode, "new:1");
  }
  network_.Answer(true);
}

}  // namespace
}  // namespace jaco::server
