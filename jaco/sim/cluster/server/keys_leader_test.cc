// Tests key-value clients during a leader election.

#include <cstddef>
#include <iterator>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "jaco/app/etcd_storage.h"
#include "jaco/app/server_cluster.h"
#include "jaco/auth/role/role_service.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/user/password_hasher.h"
#include "jaco/kv/etcd/etcd_access.h"
#include "jaco/kv/etcd/etcd_service.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/kv/service/command_limits.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/raft/codec.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"

namespace jaco::server {
namespace {

// A new leader's state lacks the end of its log until its first entry is
// committed. Clients treat "not capable" as final, so the leader must not
// return that error based on such a state.
TEST_F(KeysTest, ANewLeaderDoesNotDenyTheKeyStore) {
  FoundWithKeys(3);
  for (const NodeNumber node : {1, 2, 3}) PowerLoss(node);
  for (const NodeNumber node : {1, 2, 3}) Start(node);
  const auto errors = std::make_shared<std::set<etcd::Error>>();
  const auto written = std::make_shared<bool>(false);
  for (int i = 0; i < 5000 && !*written; ++i) {
    for (const NodeNumber node : {1, 2, 3}) {
      At(node).keys().Write(
          PutOf("k", "v"),
          [errors, written](const absl::StatusOr<kv::Response>& response) {
            *written |= response.ok();
            if (const auto error = etcd::ErrorOf(response.status())) {
              errors->insert(*error);
            }
          });
    }
    Run(Milliseconds(1));
  }
  EXPECT_TRUE(*written);
  EXPECT_TRUE(errors->contains(etcd::Error::kNoLeader));
  EXPECT_FALSE(errors->contains(etcd::Error::kNotCapable));
}

// Calls the etcd API of three servers.
class LeaderChangeTest : public KeysTest {
 protected:
  // The etcd service on top of one server.
  struct NodeApi {
    explicit NodeApi(Process& process)
        : cluster(&process.server, &process.entropy,
                  {.election_timeout = Milliseconds(300)}),
          storage(&process.server),
          passwords(&process.disk, &process.loop, {}),
          access(&process.server.Get<RoleService>(), &process.server.keys(),
                 &process.clock),
          service({.loop = &process.loop,
                   .clock = &process.clock,
                   .entropy = &process.entropy,
                   .keys = &process.server.keys(),
                   .cluster = &cluster,
                   .storage = &storage,
                   .access = &access,
                   .accounts = &process.server.Get<RoleService>(),
                   .passwords = &passwords}) {}

    ServerCluster cluster;
    app::EtcdStorage storage;
    PasswordHasher passwords;
    EtcdAccess access;
    EtcdService service;
    sim::EtcdPort port{&service};
  };

  void SetUp() override {
    FoundWithKeys(3);
    Put(1, "first", "v");
    leader_ = Leader();
    follower_ = static_cast<NodeNumber>(leader_ % 3 + 1);
    other_ = static_cast<NodeNumber>(follower_ % 3 + 1);
  }
  template <typename Request>
  void Send(NodeNumber node, const char* method, Request request) {
    NodeApi& api = ports_.try_emplace(node, *processes_.at(node)).first->second;
    calls_.emplace_back(
        &api.port, method, [this](const auto&) { ++responses_; },
        [this](const absl::Status& status) {
          if (!status.ok()) errors_.push_back(status);
        });
    calls_.back().Send(std::move(request));
  }
  void SendPut(NodeNumber node) {
    Send(node, "/etcdserverpb.KV/Put", PutOf("k", "v").put());
  }
  void Kill(NodeNumber node) {
    ports_.erase(node);
    PowerLoss(node);
    fabric_.ResetConnections(node, /*drop_in_flight=*/true);
  }
  void ExpectAllSucceeded() {
    Run(Seconds(2));
    EXPECT_EQ(errors_, Errors());
    EXPECT_EQ(responses_, calls_.size());
  }
  void ExpectEachPutAppliedOnce() {
    ExpectAllSucceeded();
    EXPECT_EQ(At(other_).keys().header().revision(), 2 + std::ssize(calls_));
  }

  using Errors = std::vector<absl::Status>;
  NodeNumber leader_ = 0, follower_ = 0, other_ = 0;
  std::map<NodeNumber, NodeApi> ports_;
  std::list<sim::EtcdCall> calls_;
  size_t responses_ = 0;
  Errors errors_;
};

TEST_F(LeaderChangeTest, ForwardedWritesSurviveAKilledLeader) {
  for (int i = 0; i < 100; ++i) {
    SendPut(i % 2 == 0 ? follower_ : other_);
    Run(Microseconds(200));
    if (i == 70) Kill(leader_);
  }
  ExpectEachPutAppliedOnce();
}

TEST_F(LeaderChangeTest, WritesSurviveATransfer) {
  for (int i = 0; i < 100; ++i) {
    SendPut(static_cast<NodeNumber>(1 + i % 3));
    Run(Microseconds(200));
    if (i == 30) {
      ASSERT_TRUE(At(leader_).HandOver());
    }
  }
  ExpectEachPutAppliedOnce();
}

TEST_F(LeaderChangeTest, WritesSurviveAnAbortedTransfer) {
  const raft::Term term = At(leader_).raft()->term();
  for (const NodeNumber node : {follower_, other_}) {
    fabric_.KeepBack(leader_, node,
                     raft::EncodeMessage(raft::TimeoutNow()).substr(0, 2));
  }
  ASSERT_TRUE(At(leader_).HandOver());
  SendPut(follower_);
  ExpectEachPutAppliedOnce();
  EXPECT_EQ(At(leader_).raft()->term(), term);
}

TEST_F(LeaderChangeTest, ADeposedLeaderRepeatsWhatWasLost) {
  for (const NodeNumber node : {follower_, other_}) fabric_.Cut(leader_, node);
  for (int i = 0; i < 10; ++i) SendPut(leader_);
  Run(Seconds(2));
  fabric_.HealAll();
  ExpectEachPutAppliedOnce();
}

TEST_F(LeaderChangeTest, AWriteInsideASnapshotIsNotRepeated) {
  RunPastFlush();
  fabric_.Cut(leader_, follower_);
  SendPut(follower_);
  Run(Milliseconds(50));
  fabric_.Cut(other_, follower_);
  ASSERT_TRUE(At(leader_).HandOver());
  Run(Milliseconds(500));
  Issue(60);
  Run(Seconds(1));
  ASSERT_GT(At(other_).raft()->log().start().index,
            At(follower_).raft()->last().index);
  fabric_.HealAll();
  Run(Seconds(4));
  EXPECT_EQ(errors_, Errors{etcd::MakeError(etcd::Error::kTimeout)});
  EXPECT_EQ(At(other_).keys().header().revision(), 3);
}

TEST_F(LeaderChangeTest, OtherRequestsWaitForTheNextLeader) {
  Grant(leader_, 7, 60);
  // The grant is committed, but the leader's response is lost.
  fabric_.KeepBack(leader_, follower_, "F");
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(60);
  Send(follower_, "/etcdserverpb.Lease/LeaseGrant", grant);
  Run(Milliseconds(100));
  EXPECT_EQ(responses_, 0);
  Kill(leader_);
  etcdserverpb::RangeRequest range;
  range.set_key("k");
  Send(follower_, "/etcdserverpb.KV/Range", range);
  etcdserverpb::LeaseKeepAliveRequest renewal;
  renewal.set_id(7);
  Send(follower_, "/etcdserverpb.Lease/LeaseKeepAlive", renewal);
  etcdserverpb::LeaseTimeToLiveRequest ttl;
  ttl.set_id(7);
  Send(follower_, "/etcdserverpb.Lease/LeaseTimeToLive", ttl);
  etcdserverpb::AuthRoleAddRequest role;
  role.set_name("r");
  Send(follower_, "/etcdserverpb.Auth/RoleAdd", role);
  v3lockpb::LockRequest lock;
  lock.set_name("lock");
  Send(follower_, "/v3lockpb.Lock/Lock", lock);
  ExpectAllSucceeded();
}

TEST_F(LeaderChangeTest, ErrorsTellWhetherAWriteMayHaveHappened) {
  Kill(follower_);
  Kill(other_);
  SendPut(leader_);
  Run(Seconds(1));
  SendPut(leader_);
  Run(Seconds(7));
  ASSERT_EQ(errors_.size(), 2);
  EXPECT_EQ(etcd::ErrorOf(errors_[0]), etcd::Error::kTimeout);
  EXPECT_EQ(etcd::ErrorOf(errors_[1]), etcd::Error::kNoLeader);
  Start(other_);
  Run(Seconds(2));
  EXPECT_EQ(At(other_).keys().header().revision(), 3);
}

// ---- Requests that race with AuthEnable.

class AuthEnableTest : public LeaderChangeTest {
 protected:
  void SetUp() override {
    LeaderChangeTest::SetUp();
    SendText(leader_, "/etcdserverpb.Auth/UserAdd", "name: 'root'");
    Run(Milliseconds(500));
    SendText(leader_, "/etcdserverpb.Auth/UserGrantRole",
             "user: 'root' role: 'root'");
    ExpectAllSucceeded();
  }
  void SendText(NodeNumber node, const char* method, const std::string& text) {
    const auto request = etcd::NewMessage(
        (*etcd::FindGrpcMethod(method))->descriptor->input_type());
    ASSERT_TRUE(
        google::protobuf::TextFormat::ParseFromString(text, request.get()));
    Send<google::protobuf::Message&>(node, method, *request);
  }
  void Enable() { SendText(leader_, "/etcdserverpb.Auth/AuthEnable", ""); }
  const fsm::RoleState& RolesAt(NodeNumber node) {
    return At(node).state().Get<fsm::RoleState>();
  }
};

TEST_F(AuthEnableTest, ALaggingMemberRequiresCredentials) {
  constexpr std::pair<const char*, const char*> kRequests[] = {
      {"/etcdserverpb.KV/Put", "key: 'k'"},
      {"/etcdserverpb.KV/Range", "key: 'k'"},
      {"/etcdserverpb.KV/RangeStream", "key: 'k'"},
      {"/etcdserverpb.KV/Txn", "success { request_range { key: 'k' } }"},
      {"/etcdserverpb.Lease/LeaseTimeToLive", "ID: 1"},
      {"/etcdserverpb.Auth/AuthDisable", ""},
      {"/etcdserverpb.Cluster/MemberRemove", "ID: 99"},
      {"/etcdserverpb.Maintenance/Alarm", "action: ACTIVATE alarm: NOSPACE"},
      {"/v3lockpb.Lock/Lock", "name: 'l'"},
      {"/v3lockpb.Lock/Unlock", "key: 'first'"},
      {"/v3electionpb.Election/Campaign", "name: 'e' lease: 1"},
      {"/v3electionpb.Election/Proclaim", "leader { key: 'first' rev: 2 }"},
      {"/v3electionpb.Election/Resign", "leader { key: 'first' rev: 2 }"}};
  processes_.at(follower_)->disk.StallUntil(env::Lane::kLog,
                                            queue_.now() + Milliseconds(200));
  Enable();
  Run(Milliseconds(100));
  ASSERT_EQ(responses_, calls_.size());
  ASSERT_FALSE(RolesAt(follower_).enabled());
  const raft::LogIndex last = At(leader_).raft()->last().index;
  for (const auto& [method, text] : kRequests)
    SendText(follower_, method, text);
  Run(Seconds(2));
  EXPECT_EQ(errors_, Errors(std::size(kRequests),
                            etcd::MakeError(etcd::Error::kUserNameEmpty)));
  EXPECT_EQ(At(leader_).raft()->last().index, last);
}

TEST_F(AuthEnableTest, FailsBehindTheDeletionOfRoot) {
  SendText(leader_, "/etcdserverpb.Auth/UserDelete", "name: 'root'");
  Enable();
  Run(Seconds(2));
  EXPECT_EQ(errors_, Errors{etcd::MakeError(etcd::Error::kRootUserMissing)});
  EXPECT_FALSE(RolesAt(leader_).enabled());
}

TEST_F(AuthEnableTest, ProtectsRootBeforeItIsCommitted) {
  Enable();
  SendText(leader_, "/etcdserverpb.Auth/UserRevokeRole",
           "name: 'root' role: 'root'");
  SendText(leader_, "/etcdserverpb.Auth/UserDelete", "name: 'root'");
  Run(Seconds(2));
  ASSERT_EQ(errors_, Errors(2, etcd::MakeError(etcd::Error::kUserNameEmpty)));
  EXPECT_EQ(RolesAt(leader_).users().at("root").roles_size(), 1);
}

// ---- The limits of what a leader appends.

TEST_F(KeysTest, LargeRequestsWaitForTheLastUpgrade) {
  levels_[3] = 7;
  FoundWithKeys(3);
  kv::Command txn;
  for (int i = 0; i < 200; ++i) {
    txn.mutable_txn()->add_success()->mutable_request_put()->set_key(
        absl::StrCat(i));
  }
  const kv::Command put = PutOf("k", std::string(5 << 20, 'v'));
  EXPECT_EQ(etcd::ErrorOf(Write(1, txn).status()),
            etcd::Error::kTooManyOperations);
  EXPECT_EQ(etcd::ErrorOf(Write(1, put).status()),
            etcd::Error::kRequestTooLarge);
  PowerLoss(3);
  levels_.clear();
  Start(3);
  Run(Seconds(5));
  EXPECT_EQ(Write(1, txn).status(), absl::OkStatus());
  EXPECT_EQ(Write(1, put).status(), absl::OkStatus());
  EXPECT_EQ(etcd::ErrorOf(Write(1, PutOf(put.put().value(), "")).status()),
            etcd::Error::kRequestTooLarge);
  ExpectSameEverywhere();
}

TEST_F(KeysTest, ATransactionThatMembersCannotParseIsRejected) {
  FoundWithKeys(1);
  kv::Command command;
  etcdserverpb::RequestOp* operation = command.mutable_txn()->add_success();
  for (int i = 0; i < kTxnNestingMax; ++i) {
    operation = operation->mutable_request_txn()->add_success();
  }
  operation->mutable_request_put()->set_key("k");
  EXPECT_EQ(Write(1, command).status(), absl::OkStatus());
  operation = operation->mutable_request_txn()->add_success();
  operation->mutable_request_put()->set_key("k");
  EXPECT_EQ(etcd::ErrorOf(Write(1, command).status()),
            etcd::Error::kTooManyOperations);
}

}  // namespace
}  // namespace jaco::server
