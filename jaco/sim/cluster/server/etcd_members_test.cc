// Tests etcd's member procedures on simulated servers. JACO_SEEDS=1..1000 runs
// more seeds of the test with faults.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "jaco/app/server_cluster.h"
#include "jaco/env/seeded_entropy.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/server/testing/bootstrap_cluster.h"
#include "jaco/sim/cluster/server/testing/seeds.h"

namespace jaco::server {
namespace {

using etcd::Error;
using etcdserverpb::Member;
// No value means success.
using Outcome = std::optional<Error>;
constexpr Outcome kDone;

class EtcdMembersTest : public BootstrapCluster {
 protected:
  using Done = EtcdCluster::Done;

  static std::string UrlOf(NodeNumber node) { return "https://" + ApiOf(node); }

  void Adjust(NodeNumber node, ServerOptions* options) override {
    BootstrapCluster::Adjust(node, options);
    options->etcd_membership = true;
    options->raft.member_quorum = true;
    options->bootstrap.listed_only = true;
    options->bootstrap.retry_max = Seconds(1);
    options->bootstrap.initial_cluster_token = cluster_tokens_[node];
  }

  void Launch(NodeNumber node) {
    Start(node);
    At(node).SetEtcdUrls({.peers = {UrlOf(node)}});
    clusters_[node] = std::make_unique<ServerCluster>(&At(node), &entropy_,
                                                      EtcdClusterOptions());
  }
  void Form(NodeNumber listed, NodeNumber started) {
    expect_ = listed;
    for (NodeNumber node = 2; node <= listed; ++node)
      retry_join_.push_back(node);
    for (NodeNumber node = 1; node <= started; ++node) Launch(node);
    Pass(Seconds(12));
    ASSERT_EQ(Members(), started) << AllProgress();
  }
  void Join(NodeNumber node) {
    expects_[node] = 0;
    Launch(node);
    Pass(Seconds(3));
  }
  void Destroy(NodeNumber node) {
    PowerLoss(node);
    files_[node] = std::make_unique<sim::SimFileSystem>(Prng(prng_.Next()));
    EXPECT_TRUE(files_[node]->CreateDirectory("/data").ok());
    EXPECT_TRUE(files_[node]->SyncDirectory("/").ok());
  }

  // Runs the servers, injects faults and checks the invariants.
  void Pass(Duration time) {
    for (const Instant end = queue_.now() + time; queue_.now() < end;) {
      Run(Milliseconds(10));
      const auto victim = static_cast<NodeNumber>(1 + prng_.Next() % 4);
      if (has_faults_ && prng_.Chance(1, 60) && processes_.contains(victim)) {
        PowerLoss(victim);
        Launch(victim);
      }
      for (const auto& [node, process] : processes_) {
        const raft::Raft* raft = process->server.raft();
        if (raft == nullptr) continue;
        const auto& voters = raft->configuration().voters;
        ASSERT_TRUE(voters.empty() || voters.size() % 2 == 1);
        for (const raft::NodeId id : voters) {
          ASSERT_FALSE(learners_.contains(id.value())) << "a learner votes";
        }
      }
    }
  }

  // Sends a request to the server `via`, or to the leader if `via` is 0.
  Outcome Ask(NodeNumber via,
              const std::function<void(EtcdCluster&, Done)>& request) {
    if (via == 0) via = Leader();
    if (via == 0) return Error::kNoLeader;
    const auto result = std::make_shared<std::optional<absl::Status>>();
    request(*clusters_[via], [result](const absl::Status& s) { *result = s; });
    // A crash destroys the callback.
    while (!result->has_value() && result.use_count() > 1)
      Pass(Milliseconds(10));
    if (!result->has_value()) return Error::kTimeout;
    if ((*result)->ok()) return kDone;
    return etcd::ErrorOf(**result).value_or(Error::kStopped);
  }
  Outcome Add(NodeNumber node, bool learner = false) {
    Member member;
    member.add_peerurls(UrlOf(node));
    member.set_islearner(learner);
    return Ask(via_, [&](EtcdCluster& cluster, Done done) {
      cluster.AddMember(member,
                        [done = std::move(done)](const auto& added) mutable {
                          done(added.status());
                        });
    });
  }
  Outcome Promote(uint64_t id) {
    return Ask(via_, [id](EtcdCluster& c, Done done) {
      c.PromoteMember(id, std::move(done));
    });
  }
  Outcome Remove(uint64_t id) {
    return Ask(via_, [id](EtcdCluster& c, Done done) {
      c.RemoveMember(id, std::move(done));
    });
  }
  Outcome MoveLeader(uint64_t id) {
    return Ask(0, [id](EtcdCluster& c, Done done) {
      c.MoveLeader(id, std::move(done));
    });
  }
  Outcome Update(uint64_t id, NodeNumber to) {
    Member member;
    member.set_id(id);
    member.add_peerurls(UrlOf(to));
    return Ask(via_, [&](EtcdCluster& c, Done done) {
      c.UpdateMember(member, std::move(done));
    });
  }

  // Returns the member with the URL of `node`. Its id is 0 if there is none.
  Member Listed(NodeNumber node) {
    Member found;
    Ask(via_, [&](EtcdCluster& cluster, Done done) {
      cluster.ReadMembers([&, done = std::move(done)](
                              const auto& members) mutable {
        for (const Member& member : members.value_or(EtcdCluster::Members())) {
          if (member.peerurls(0) == UrlOf(node)) found = member;
        }
        done(members.status());
      });
    });
    return found;
  }
  uint64_t IdOf(NodeNumber node) { return clusters_[node]->self(); }
  size_t Voters() { return At(Leader()).raft()->configuration().voters.size(); }

  NodeNumber via_ = 1;
  bool has_faults_ = false;
  std::map<NodeNumber, std::string> cluster_tokens_;
  std::set<uint64_t> learners_;  // Members that must not vote.
  env::SeededEntropy entropy_;
  std::map<NodeNumber, std::unique_ptr<ServerCluster>> clusters_;
};

TEST_F(EtcdMembersTest, ServersWithDifferentTokensFormNoCluster) {
  cluster_tokens_ = {{1, "a"}, {2, "a"}, {3, "b"}};
  retry_join_ = {1, 2, 3};
  for (const NodeNumber node : retry_join_) Launch(node);
  Pass(Seconds(12));
  EXPECT_EQ(Members(), 0U);
  for (const NodeNumber node : retry_join_) {
    EXPECT_TRUE(absl::StrContains(Progress(node), "--initial-cluster-token"))
        << AllProgress();
  }
  PowerLoss(3);
  cluster_tokens_[3] = "a";
  Launch(3);
  Pass(Seconds(12));
  EXPECT_EQ(Members(), 3U) << AllProgress();
}

TEST_F(EtcdMembersTest, ALateServerWithAnotherTokenDoesNotJoin) {
  cluster_tokens_ = {{1, "a"}, {2, "a"}, {3, "b"}};
  Form(3, 2);
  Launch(3);
  Pass(Seconds(12));
  EXPECT_EQ(Members(), 2U);
  EXPECT_TRUE(absl::StrContains(Progress(3), "--initial-cluster-token"))
      << AllProgress();
}

TEST_F(EtcdMembersTest, AServerWithoutATokenMatchesAnyToken) {
  cluster_tokens_ = {{1, "a"}, {2, "a"}};
  Form(3, 3);
}

TEST_F(EtcdMembersTest, TheTokenOfAnAddedMemberIsNotCompared) {
  cluster_tokens_ = {{1, "a"}, {2, "a"}, {3, "b"}};
  Form(2, 2);
  ASSERT_EQ(Add(3), kDone);
  Join(3);
  EXPECT_EQ(Members(), 3U) << AllProgress();
}

TEST_F(EtcdMembersTest, ALearnerKeepsItsIdAndVotesOnlyAfterItsPromotion) {
  Form(2, 2);
  EXPECT_FALSE(Listed(1).islearner() || Listed(2).islearner());
  ASSERT_EQ(Add(3, /*learner=*/true), kDone);
  EXPECT_EQ(Add(3), Error::kPeerUrlsExist);
  const uint64_t id = Listed(3).id();
  learners_ = {id};
  EXPECT_EQ(Listed(3).name(), "");
  EXPECT_EQ(Promote(id), Error::kLearnerNotReady);
  Join(3);
  Pass(Seconds(12));
  EXPECT_EQ(IdOf(3), id);
  EXPECT_EQ(Listed(3).name(), "n3");
  EXPECT_EQ(MoveLeader(id), Error::kBadLeaderTransferee);
  PowerLoss(3);
  Pass(Seconds(3));
  EXPECT_EQ(Promote(id), Error::kLearnerNotReady);
  Join(3);
  learners_.clear();
  EXPECT_EQ(Promote(id), kDone);
  EXPECT_EQ(Voters(), 3);
  EXPECT_EQ(Promote(id), Error::kNotALearner);
  EXPECT_EQ(Promote(77), Error::kMemberNotFound);
}

TEST_F(EtcdMembersTest, EveryFullMemberCanLead) {
  Form(1, 1);
  for (const NodeNumber node : {2, 3, 4}) {
    ASSERT_EQ(Add(node), kDone);
    Join(node);
    EXPECT_EQ(MoveLeader(IdOf(node)), kDone);
    Pass(Seconds(1));
    EXPECT_EQ(Leader(), node);
  }
}

TEST_F(EtcdMembersTest, AFailedMemberReturnsOnlyThroughRemoveAndAdd) {
  Form(3, 3);
  const uint64_t failed = IdOf(3);
  Destroy(3);
  Launch(3);
  Pass(Seconds(5));
  EXPECT_TRUE(absl::StrContains(Progress(3), "already been bootstrapped"));
  EXPECT_EQ(Remove(IdOf(2)), Error::kUnhealthyCluster);
  ASSERT_EQ(Remove(failed), kDone);
  Pass(Seconds(3));
  EXPECT_EQ(IdOf(3), 0);
  ASSERT_EQ(Add(3), kDone);
  const uint64_t id = Listed(3).id();
  Pass(Seconds(5));
  EXPECT_EQ(IdOf(3), id);
  EXPECT_EQ(Voters(), 3);
}

TEST_F(EtcdMembersTest, UpdatesAndRemovesMembersThatHaveNotStarted) {
  Form(1, 1);
  ASSERT_EQ(Add(2), kDone);
  const uint64_t id = Listed(2).id();
  EXPECT_EQ(Remove(IdOf(1)), Error::kNotEnoughStartedMembers);
  EXPECT_EQ(Update(id, 1), Error::kPeerUrlsExist);
  EXPECT_EQ(Update(id, 3), kDone);
  EXPECT_EQ(Update(IdOf(1), 4), kDone);
  Join(2);
  EXPECT_EQ(IdOf(2), 0);
  EXPECT_EQ(Listed(4).id(), IdOf(1));
  EXPECT_EQ(Listed(3).id(), id);
  EXPECT_EQ(Remove(id), kDone);
  EXPECT_EQ(Remove(id), Error::kMemberNotFound);
}

TEST_F(EtcdMembersTest, AMajorityOfTheInitialClusterIsEnough) {
  Form(3, 2);
  Launch(4);
  Launch(3);
  Pass(Seconds(5));
  EXPECT_EQ(Voters(), 3);
  EXPECT_EQ(IdOf(4), 0);
  EXPECT_EQ(ClusterIds().size(), 1);
}

TEST_F(EtcdMembersTest, AMajorityDoesNotIgnoreAServerThatRefuses) {
  retry_join_ = {3, 4, 5};
  Launch(3);
  retry_join_ = {1, 2, 3};
  Launch(1);
  Launch(2);
  Pass(Seconds(20));
  EXPECT_EQ(Members(), 0);
}

TEST_F(EtcdMembersTest, AStoppedLearnerDoesNotBlockWrites) {
  Form(1, 1);
  ASSERT_EQ(Add(2, /*learner=*/true), kDone);
  Join(2);
  PowerLoss(2);
  Issue(1);
  Pass(Seconds(1));
  EXPECT_EQ(acknowledged_.size(), 1);
}

// A read is the test of `/health`.
TEST_F(EtcdMembersTest, ALearnerCannotReadWhileItsOnlyVoterCannotWrite) {
  Form(2, 2);
  ASSERT_EQ(Add(3, /*learner=*/true), kDone);
  Join(3);
  const NodeNumber nonvoter = 3 - Leader();
  via_ = 3;
  ASSERT_NE(Listed(3).id(), 0);
  PowerLoss(nonvoter);
  Pass(Seconds(5));
  EXPECT_EQ(Listed(3).id(), 0);
  Launch(nonvoter);
  Pass(Seconds(5));
  EXPECT_NE(Listed(3).id(), 0);
}

TEST_F(EtcdMembersTest, AClusterWithAnOlderBuildUsesAPlaceholder) {
  levels_[1] = 7;
  Form(1, 1);
  ASSERT_EQ(Add(2), kDone);
  EXPECT_FALSE(At(1).state().nodes().at(Listed(2).id()).unstarted());
  Join(2);
  Pass(Seconds(3));
  EXPECT_EQ(At(1).state().nodes().size(), 2);
  EXPECT_EQ(Listed(2).id(), IdOf(2));
  EXPECT_EQ(Update(IdOf(2), 3), Error::kNotCapable);
}

// Replaces members while servers lose power and join requests are lost.
class MemberReplacements final : public EtcdMembersTest {
 public:
  explicit MemberReplacements(uint64_t seed) { prng_ = Prng(seed); }

  void TestBody() override {
    const auto size = static_cast<NodeNumber>(2 + prng_.Next() % 3);
    Form(size, size);
    has_faults_ = true;
    loss_percent_ = 10;
    for (int round = 0; round < 2 && !HasFailure(); ++round) {
      const auto node = static_cast<NodeNumber>(1 + prng_.Next() % size);
      via_ = static_cast<NodeNumber>(node % size + 1);
      Replace(node);
    }
    has_faults_ = false;
    Pass(Seconds(8));
    ASSERT_NE(Leader(), 0);
    EXPECT_EQ(Voters(), size == 2 ? 1 : 3);
    EXPECT_EQ(At(1).state().nodes().size(), size);
    for (NodeNumber node = 2; node <= size; ++node) ExpectSameLogs(1, node);
    for (const std::string& name : acknowledged_) {
      EXPECT_TRUE(At(1).state().Get<fsm::TokenState>().tokens().contains(name));
    }
  }

 private:
  void Retry(const char* step, const std::function<bool()>& succeeds) {
    for (int attempt = 0; !HasFailure() && !succeeds(); ++attempt) {
      ASSERT_LT(attempt, 200) << step << "\n" << AllProgress();
      Pass(Milliseconds(300));
    }
    if (Leader() != 0) Issue(1);
  }

  void Replace(NodeNumber node) {
    uint64_t id = IdOf(node);
    Retry("remove", [&] { return Remove(id) == Error::kMemberNotFound; });
    Destroy(node);
    Retry("add", [&] {
      Add(node, /*learner=*/true);
      id = Listed(node).id();
      return id != 0;
    });
    learners_ = {id};
    Join(node);
    Retry("join", [&] { return IdOf(node) == id; });
    Pass(Seconds(1));
    learners_.clear();
    Retry("promote", [&] { return Promote(id) == Error::kNotALearner; });
    Retry("move leader", [&] { return MoveLeader(id) == kDone; });
    Retry("settle", [&] { return IdOf(node) == id; });
  }
};

TEST(EtcdMembersSwarmTest, ReplacesMembersUnderFaults) {
  const auto [first, last] = sim::SeedsToRun({1, 8});
  for (uint64_t seed = first; seed <= last && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    MemberReplacements(seed).TestBody();
  }
}

}  // namespace
}  // namespace jaco::server
