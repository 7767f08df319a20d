// Certificate authorities and clocks: see decision 0010.

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/app/server.h"
#include "jaco/base/error.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/membership/leave_api.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/server/crypto/secrets.h"
#include "jaco/sim/cluster/server/testing/joining_cluster.h"

namespace jaco::server {
namespace {

using ::testing::AnyOf;
using ::testing::HasSubstr;
using ::testing::SizeIs;

constexpr int64_t kDay = 24 * 3600;

class CertificatesTest : public JoiningClusterTest {
 protected:
  void GrowToThree() {
    for (const NodeNumber node : {NodeNumber{2}, NodeNumber{3}}) {
      Start(node);
      ASSERT_EQ(Join(node, 1, NewJoinToken()), "ok");
      Run(Seconds(8));
    }
    // What there is now is no news to a clock that is behind.
    Run(Seconds(1000));
    ASSERT_EQ(Voters(), 3u);
    ASSERT_EQ(Leader(), 1);
  }
  void Jump(NodeNumber node, int64_t seconds) {
    processes_.at(node)->clock.JumpWall(Seconds(seconds));
  }

  // So many days pass in which those that run do nothing to speak of.
  void SkipDays(int64_t days) {
    calendar_ = calendar_ + Seconds(days * kDay);
    for (const auto& [node, process] : processes_) Jump(node, days * kDay);
  }
  void ExpectWell() {
    const NodeNumber leader = Leader();
    ASSERT_NE(leader, 0);
    Issue(1);
    EXPECT_THAT(acknowledged_, ::testing::Contains(absl::StrCat("t", issued_)));
    Run(Seconds(2));
    for (const auto& [node, process] : processes_) {
      EXPECT_EQ(At(node).raft()->leader(), At(leader).raft()->id())
          << int{node};
      EXPECT_EQ(At(node).state().digest(), At(leader).state().digest());
      EXPECT_EQ(At(node).Get<ClusterApi>().Status().certificate, "")
          << int{node};
    }
  }

  // How many authorities are trusted afterwards, or the code of the error.
  template <typename Call>
  std::string Ask(Call call) {
    auto outcome = std::make_shared<std::string>("none");
    call([outcome](const absl::StatusOr<AuthoritiesResponse>& response) {
      *outcome = response.ok()
                     ? absl::StrCat(response->trusted)
                     : std::string(ErrorCodeName(CodeOf(response.status())));
    });
    Run(Seconds(3));
    return *outcome;
  }
  std::string Rotate(NodeNumber through) {
    return Ask([&](auto reply) {
      At(through).Get<OperatorApi>().RotateAuthority({}, std::move(reply));
    });
  }
  size_t Authorities(NodeNumber node) {
    return static_cast<size_t>(
        At(node).state().cluster()->authorities().size());
  }
  std::string Retire(NodeNumber through) {
    return Ask([&](auto reply) {
      At(through).Get<OperatorApi>().RetireAuthorities({}, {},
                                                       std::move(reply));
    });
  }

  // What is in force.
  Credentials Of(NodeNumber node) {
    const auto secrets = LoadSecrets(*files_[node], "/data", nullptr);
    EXPECT_TRUE(secrets.ok() && secrets->has_value());
    return (*secrets)->credentials;
  }
  // Whether `by`, with its clock, takes `node` for what it is.
  bool IsTrusted(NodeNumber node, NodeNumber by) {
    Process& judge = *processes_.at(by);
    return judge.pki
        .VerifyNode(Of(node).certificates, Of(by).bundle, judge.clock.WallNow())
        .ok();
  }
  // The place in the list of whose certificate it has said to have.
  int AuthorityOf(NodeNumber node) {
    const fsm::ClusterState& state = At(1).state();
    const std::string& said =
        state.nodes().at(At(node).raft()->id().value()).authority_fingerprint();
    for (int i = 0; i < state.cluster()->authorities_size(); ++i) {
      const auto& authority = state.cluster()->authorities(i);
      if (*processes_.at(1)->pki.Fingerprint(authority.certificate()) == said) {
        return i;
      }
    }
    return -1;
  }
  // The one whose clock is wrong has another certificate than the others; all
  // trust both.
  void ExpectApart(NodeNumber wrong, int its, int others) {
    for (NodeNumber node = 1; node <= 3; ++node) {
      EXPECT_EQ(AuthorityOf(node), node == wrong ? its : others) << int{node};
      EXPECT_EQ(Of(node).bundle,
                At(1).state().cluster()->authorities(0).certificate() +
                    At(1).state().cluster()->authorities(1).certificate());
    }
  }
  void ExpectTrust() {
    for (NodeNumber node = 1; node <= 3; ++node) {
      for (NodeNumber by = 1; by <= 3; ++by) {
        EXPECT_TRUE(IsTrusted(node, by)) << int{node} << " by " << int{by};
      }
    }
  }
  void ExpectTogether(int authority) {
    for (NodeNumber node = 1; node <= 3; ++node) {
      EXPECT_EQ(AuthorityOf(node), authority) << int{node};
    }
    ExpectTrust();
  }
};

TEST_F(CertificatesTest, AWrongClockDatesNoAuthority) {
  GrowToThree();
  const fsm::Digest before = At(1).state().digest();
  for (const int64_t seconds : {600, -1200}) {
    Jump(2, seconds);
    EXPECT_EQ(Rotate(2), "conflict");
  }
  EXPECT_EQ(At(1).state().digest(), before);
  ExpectTogether(0);
  Jump(2, 660);  // A minute ahead is near enough.
  EXPECT_EQ(Rotate(2), "2");
  ExpectTogether(1);
}

// The applied state may be from before all of them: what is behind it in the
// log counts, too.
TEST_F(CertificatesTest, AStartBehindSeveralRotationsForgetsNone) {
  GrowToThree();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(Rotate(Leader()), "2");
    Run(Seconds(200));
    EXPECT_EQ(Retire(Leader()), "1");
  }
  for (const std::set<NodeNumber>& down :
       {std::set<NodeNumber>{3}, std::set<NodeNumber>{1, 2},
        std::set<NodeNumber>{1, 2, 3}}) {
    for (const NodeNumber node : down) PowerLoss(node);
    Run(Seconds(10));
    for (const NodeNumber node : down) Start(node);
    Run(Seconds(100));
    ExpectWell();
    ExpectTogether(0);
  }
}

// Whoever hears that nothing was done rotates again, and those that were away
// meanwhile have missed two.
TEST_F(CertificatesTest, ARotationThatIsDoneIsNotToBeRepeated) {
  GrowToThree();
  int cut_off = 0;
  for (int delay = 0; delay < 20; ++delay) {
    SCOPED_TRACE(delay);
    ASSERT_EQ(Authorities(Leader()), 1u);
    const auto asked = static_cast<NodeNumber>(Leader() % 3 + 1);
    auto outcome = std::make_shared<std::string>("none");
    At(asked).Get<OperatorApi>().RotateAuthority(
        {}, [outcome](const auto& response) {
          *outcome =
              response.ok()
                  ? "ok"
                  : std::string(ErrorCodeName(CodeOf(response.status())));
        });
    for (int i = 0; i < 10'000 && Authorities(asked) == 1; ++i) {
      Run(Microseconds(50));
    }
    ASSERT_EQ(Authorities(asked), 2u);
    Run(Microseconds(100 * delay));
    for (NodeNumber node = 1; node <= 3; ++node) {
      if (node != asked) PowerLoss(node);
    }
    Run(Seconds(15));
    EXPECT_THAT(*outcome, AnyOf("ok", "timeout"));
    if (*outcome == "timeout") ++cut_off;
    for (NodeNumber node = 1; node <= 3; ++node) {
      if (node != asked) Start(node);
    }
    Run(Seconds(200));
    ASSERT_EQ(Retire(Leader()), "1");
    Run(Seconds(5));
  }
  EXPECT_GT(cut_off, 0);
}

TEST_F(CertificatesTest, AnAuthorityOfTheFutureHasToWait) {
  GrowToThree();
  Jump(1, 600);
  EXPECT_EQ(Rotate(1), "2");
  ExpectApart(1, 1, 0);
  // The majority is together. What the others do not take is only the leader's
  // new certificate, which is for new connections.
  EXPECT_TRUE(IsTrusted(2, 3));
  EXPECT_TRUE(IsTrusted(2, 1));
  EXPECT_FALSE(IsTrusted(1, 2));
  EXPECT_EQ(Retire(1), "conflict");
  EXPECT_EQ(Retire(2), "conflict");
  Run(Seconds(200));
  ExpectApart(1, 1, 0);
  Run(Seconds(200));
  ExpectTogether(1);
  EXPECT_EQ(Retire(2), "1");
  ExpectTogether(0);
}

TEST_F(CertificatesTest, WhoIsBehindRenewsWhenItsClockAllows) {
  GrowToThree();
  Jump(3, -600);
  EXPECT_EQ(Rotate(1), "2");
  ExpectApart(3, 0, 1);
  EXPECT_TRUE(IsTrusted(3, 1));
  EXPECT_EQ(Retire(1), "conflict");
  EXPECT_EQ(Retire(3), "conflict");
  Run(Seconds(400));
  ExpectTogether(1);
  EXPECT_EQ(Retire(3), "1");
  ExpectTogether(0);
}

// Before the authority itself: no certificate that it could issue is of use.
TEST_F(CertificatesTest, AClockThatIsYearsBehindSpoilsNoCertificate) {
  const Credentials before = Of(1);
  Jump(1, -400 * kDay);
  Run(Seconds(200));
  EXPECT_EQ(Of(1), before);
  Jump(1, 400 * kDay);
  Run(Seconds(200));
  EXPECT_EQ(Of(1), before);
}

// Servers that want to join would wait for a leader with such a certificate.
TEST_F(CertificatesTest, ACertificateOfTheFutureIsSoonReplaced) {
  Start(2);
  for (const NodeNumber node : {NodeNumber{1}, NodeNumber{2}}) Jump(node, 3600);
  ASSERT_EQ(Join(2, 1, NewJoinToken()), "ok");
  for (const NodeNumber node : {NodeNumber{1}, NodeNumber{2}}) {
    Jump(node, -3600);
  }
  EXPECT_THAT(At(2).Get<ClusterApi>().Status().certificate,
              HasSubstr("is valid from"));
  Run(Seconds(12));
  EXPECT_EQ(At(2).Get<ClusterApi>().Status().certificate, "");
}

// Nobody takes the certificates that there are, and the leader that could be
// asked for others is one of them.
TEST_F(CertificatesTest, AllMayBeOffForLongerThanCertificatesAreGood) {
  GrowToThree();
  for (const int64_t days : {366, 3 * 365}) {
    SCOPED_TRACE(days);
    for (NodeNumber node = 1; node <= 3; ++node) PowerLoss(node);
    SkipDays(days);
    for (NodeNumber node = 1; node <= 3; ++node) Start(node);
    // At once, before they hear each other.
    ExpectTrust();
    Run(Seconds(5));
    ExpectWell();
  }
}

TEST_F(CertificatesTest, OneMayBeOffWhileTheOthersRotate) {
  GrowToThree();
  PowerLoss(3);
  SkipDays(200);
  Run(Seconds(100));
  EXPECT_EQ(Rotate(1), "2");
  SkipDays(200);
  Run(Seconds(100));
  Start(3);
  Run(Seconds(5));
  ExpectWell();
  Run(Seconds(100));
  ExpectTogether(1);
}

// Members take the certificates of members alone when their time is over.
TEST_F(CertificatesTest, ARemovedServerHearsOfItAfterYearsToo) {
  GrowToThree();
  for (const NodeNumber node : {NodeNumber{1}, NodeNumber{2}}) {
    fabric_.Cut(node, 3);
    fabric_.Cut(3, node);
  }
  PowerLoss(3);
  Start(3);
  Run(Seconds(5));
  auto removed = std::make_shared<std::string>("none");
  At(1).Get<LeaveApi>().Remove({}, {.node_name = "n3", .force = true},
                               [removed](const auto& response) {
                                 *removed = response.status().ToString();
                               });
  Run(Seconds(20));
  ASSERT_EQ(*removed, "OK");
  for (const NodeNumber node : {NodeNumber{1}, NodeNumber{2}}) PowerLoss(node);
  SkipDays(400);
  for (const NodeNumber node : {NodeNumber{1}, NodeNumber{2}}) Start(node);
  Run(Seconds(100));
  fabric_.HealAll();
  Run(Seconds(20));
  EXPECT_EQ(At(3).lifecycle(), Lifecycle::kRemoved);
}

// Its state is empty yet: it has a certificate, and not what it takes to make
// one.
TEST_F(CertificatesTest, WhoCannotRenewAloneIsLetIn) {
  GrowToThree();
  Start(4);
  for (NodeNumber node = 1; node <= 3; ++node) {
    fabric_.Cut(node, 4);
    fabric_.Cut(4, node);
  }
  ASSERT_EQ(Join(4, 1, NewJoinToken()), "ok");
  PowerLoss(4);
  SkipDays(366);
  Run(Seconds(100));
  Start(4);
  Run(Seconds(5));
  EXPECT_THAT(At(4).Get<ClusterApi>().Status().certificate,
              AllOf(HasSubstr("is valid from 2023-11-14 to 2024-11-13 only"),
                    HasSubstr("jaco node remove")));
  EXPECT_THAT(
      processes_.at(4)->logger.errors,
      ::testing::Contains(HasSubstr("the certificate of this server is")));
  fabric_.HealAll();
  Run(Seconds(10));
  ExpectWell();
}

// Its peers say nothing to it, and are well.
TEST_F(CertificatesTest, AMemberWithoutItsSecretsSaysSo) {
  GrowToThree();
  PowerLoss(3);
  ASSERT_TRUE(files_[3]->Remove("/data/node/secrets").ok());
  for (const NodeNumber other : {NodeNumber{1}, NodeNumber{2}}) {
    fabric_.Cut(other, 3);
    fabric_.Cut(3, other);
  }
  Start(3);
  const auto problem =
      AllOf(HasSubstr("/data/node/secrets is missing"),
            HasSubstr("Put the file back"), HasSubstr("`jaco node remove`"));
  EXPECT_THAT(processes_.at(3)->logger.errors, ::testing::Contains(problem));
  Run(Seconds(10));
  EXPECT_THAT(At(3).Get<ClusterApi>().Status().certificate, problem);
  EXPECT_EQ(At(1).Get<ClusterApi>().Status().certificate, "");
}

// As an operator may help a cluster of an older build.
TEST_F(CertificatesTest, ClocksMayBeSetBackForAWhile) {
  GrowToThree();
  for (const int64_t days : {366, -6, 6}) {
    SCOPED_TRACE(days);
    for (NodeNumber node = 1; node <= 3; ++node) PowerLoss(node);
    SkipDays(days);
    for (NodeNumber node = 1; node <= 3; ++node) Start(node);
    Run(Seconds(100));
    ExpectTogether(0);
    ExpectWell();
  }
}

// Members know each other all the same; clients do not, until it is replaced.
TEST_F(CertificatesTest, AnAuthorityThatHasExpiredIsReplaced) {
  GrowToThree();
  for (NodeNumber node = 1; node <= 3; ++node) PowerLoss(node);
  SkipDays(3700);
  for (NodeNumber node = 1; node <= 3; ++node) Start(node);
  Run(Seconds(5));
  EXPECT_THAT(At(1).Get<ClusterApi>().Status().authority_end,
              AllOf(HasSubstr("has expired on 2033-11-11"),
                    HasSubstr("jaco cluster rotate-ca")));
  EXPECT_EQ(Rotate(2), "2");
  Run(Seconds(100));
  ExpectTogether(1);
  EXPECT_EQ(Retire(2), "1");
  EXPECT_EQ(At(1).Get<ClusterApi>().Status().authority_end, "");
  ExpectWell();
}

// The host's clock was fast when the cluster was founded, and was put right.
TEST_F(CertificatesTest, AnAuthorityOfTheFutureIsReplaced) {
  Jump(1, -3 * kDay);
  Run(Seconds(100));
  EXPECT_THAT(At(1).Get<ClusterApi>().Status().authority_end,
              AllOf(HasSubstr("is not valid before 2023-11-14"),
                    HasSubstr("jaco cluster rotate-ca")));
  EXPECT_EQ(Rotate(1), "2");
  EXPECT_EQ(Retire(1), "1");
  EXPECT_EQ(At(1).Get<ClusterApi>().Status().authority_end, "");
  EXPECT_TRUE(IsTrusted(1, 1));
}

TEST_F(CertificatesTest, TheEndOfTheAuthorityIsAnnounced) {
  const auto warnings = [this] {
    int count = 0;
    for (const std::string& error : processes_.at(1)->logger.errors) {
      if (error.find("authority expires on 2033-11-11") != error.npos) ++count;
    }
    return count;
  };
  Jump(1, 3280 * kDay);
  Run(Seconds(200));
  EXPECT_EQ(At(1).Get<ClusterApi>().Status().authority_end, "");
  EXPECT_EQ(warnings(), 0);
  Jump(1, 10 * kDay);
  Run(Seconds(200));
  EXPECT_THAT(At(1).Get<ClusterApi>().Status().authority_end,
              AllOf(HasSubstr("expires on 2033-11-11"),
                    HasSubstr("jaco cluster rotate-ca")));
  EXPECT_EQ(warnings(), 1);
  Run(Seconds(kDay));
  EXPECT_EQ(warnings(), 2);
  EXPECT_EQ(Rotate(1), "2");
  Run(Seconds(kDay));
  EXPECT_EQ(At(1).Get<ClusterApi>().Status().authority_end, "");
  EXPECT_EQ(warnings(), 2);
}

}  // namespace
}  // namespace jaco::server
