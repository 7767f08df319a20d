// Gives the checkers of the etcd API correct and incorrect responses.

#include "jaco/sim/cluster/kv/model/call_checker.h"

#include <google/protobuf/text_format.h>
#include <google/protobuf/unknown_field_set.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/alarm/alarm_state.pb.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/error_table.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/snapshot_checker.h"
#include "jaco/sim/cluster/kv/model/watch_checker.h"
#include "jaco/sim/cluster/lifecycle/etcd_file.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"

namespace jaco::sim::key_api {
namespace {

template <typename T>
T Proto(const std::string& text) {
  T message;
  JACO_CHECK_MSG(google::protobuf::TextFormat::ParseFromString(text, &message),
                 text);
  return message;
}

template <typename T>
Outcome Response(int64_t revision, const std::string& text = "") {
  return Success(Proto<T>(text), revision);
}

class EtcdCheckerTest : public ::testing::Test {
 protected:
  void CommitBytes(const std::string& data) {
    raft::Entry entry;
    entry.id.index = raft::LogIndex(++index_);
    entry.id.term = raft::Term(1);
    entry.kind = raft::EntryKind::kCommand;
    entry.data = data;
    checker_.OnCommitted(entry, now_);
  }
  void Commit(const std::string& command) {
    const std::string bytes = Proto<kv::Command>(command).SerializeAsString();
    CommitBytes(fsm::BeginKeysCommand(bytes.size()) + bytes);
  }
  void CommitField(int number, const Message& message) {
    google::protobuf::UnknownFieldSet fields;
    fields.AddLengthDelimited(number, message.SerializeAsString());
    std::string bytes;
    fields.SerializeToString(&bytes);
    CommitBytes(bytes);
  }
  void Change(const std::string& text) {
    CommitField(fsm::RoleState::kCommand, Proto<fsm::KeyAccessChange>(text));
  }
  template <typename Request>
  CallPtr Invoke(const std::string& text = "") {
    auto call = std::make_shared<CallRecord>();
    call->request = Share(Proto<Request>(text));
    call->token = token_;
    call->invoked = now_;
    call->server.applied = index_;
    checker_.OnInvoke(call);
    return call;
  }
  // These return the violated invariant, or an empty string.
  std::string Violated() {
    const Findings findings = std::exchange(findings_, {});
    if (!findings.first().has_value()) return "";
    evidence_ = findings.first()->evidence;
    return findings.first()->invariant;
  }
  std::string Return(const CallPtr& call, const Outcome& outcome) {
    call->returned = now_;
    call->outcome = outcome;
    if (outcome.ok()) call->header = HeaderOf(*outcome.response);
    checker_.OnReturn(call);
    return Violated();
  }
  template <typename Request>
  std::string Call(const std::string& text, const Outcome& outcome) {
    return Return(Invoke<Request>(text), outcome);
  }
  std::string Deliver(int64_t revision, const std::string& text) {
    stream_.OnResponse(Response<pb::WatchResponse>(revision, text).response,
                       now_);
    return Violated();
  }
  // Writes "a" at revisions 2 and 3, and watches it from revision 2.
  void WatchTwoWrites() {
    Commit("put { key: 'a' }");
    Commit("delete_range { key: 'a' }");
    stream_.OnRequest(
        Invoke<pb::WatchCreateRequest>("key: 'a' start_revision: 2"));
    ASSERT_EQ(Deliver(3, "created: true"), "");
  }

  static constexpr char kPutEvent[] =
      "events { kv { key: 'a' create_revision: 2 mod_revision: 2 version: 1 } "
      "}";
  static constexpr char kDeleteEvent[] =
      "events { type: DELETE kv { key: 'a' mod_revision: 3 } }";

  Findings findings_;
  std::vector<Evidence> evidence_;
  CallChecker checker_{{.token_ttl = Seconds(8)}, findings_};
  WatchChecker stream_{"watcher", checker_, findings_};
  std::shared_ptr<Token> token_;
  uint64_t index_ = 0;
  Instant now_;
};

TEST_F(EtcdCheckerTest, OnlySerializableAndConcurrentReadsMayMissAWrite) {
  const Outcome empty = Response<pb::RangeResponse>(1);
  const CallPtr concurrent = Invoke<pb::RangeRequest>("key: 'a'");
  Commit("put { key: 'a' }");
  EXPECT_EQ(Return(concurrent, empty), "");
  EXPECT_EQ(Call<pb::RangeRequest>("key: 'a' serializable: true", empty), "");
  EXPECT_EQ(Call<pb::RangeRequest>("key: 'a'", empty), "key_history");
  EXPECT_EQ(evidence_.size(), 2u);
}

TEST_F(EtcdCheckerTest, PredictsErrors) {
  Commit("put { key: 'a' }");
  Invoke<pb::CompactionRequest>("revision: 2");
  Commit("compact { revision: 2 }");
  const Outcome compacted = Failure(Error::kCompacted);
  EXPECT_EQ(Call<pb::RangeRequest>("key: 'a' revision: 1", compacted), "");
  EXPECT_EQ(Call<pb::RangeRequest>("key: 'a' revision: 2", compacted),
            "key_history");
  EXPECT_EQ(Call<pb::RangeRequest>("", Response<pb::RangeResponse>(2)),
            "key_history");
}

TEST_F(EtcdCheckerTest, ErrorsHaveTheCodesAndTextsOfEtcd) {
  for (const absl::Status& wrong :
       {absl::UnknownError("etcdserver: no leader"),
        absl::UnavailableError("etcdserver: request timed out.")}) {
    EXPECT_EQ(Call<pb::RangeRequest>("key: 'a'", {wrong, nullptr}),
              "key_error");
  }
  for (int i = 0; i <= static_cast<int>(Error::kElectionLeaderMissing); ++i) {
    EXPECT_EQ(ErrorProblem("", etcd::MakeError(static_cast<Error>(i))), "")
        << i;
  }
}

TEST_F(EtcdCheckerTest, ACallWaitsForTheNextLeader) {
  const CallPtr call = Invoke<pb::RangeRequest>("key: 'a'");
  call->waits_for_leader = true;
  EXPECT_EQ(Return(call, Failure(Error::kNoLeader)), "key_error");
  now_ = now_ + Seconds(5);
  EXPECT_EQ(Return(call, Failure(Error::kNoLeader)), "");
}

TEST_F(EtcdCheckerTest, AutomaticCompactionKeepsItsRevisions) {
  WatchTwoWrites();
  checker_.KeepRevisions(1);
  Commit("compact { revision: 2 }");
  EXPECT_EQ(Violated(), "");
  Commit("compact { revision: 3 }");
  EXPECT_EQ(Violated(), "key_write");
}

TEST_F(EtcdCheckerTest, ProgressIsNotBehindAnEarlierResponse) {
  Commit("put { key: 'a' }");
  const CallPtr request = Invoke<pb::WatchProgressRequest>();
  request->server.revision = 2;
  stream_.OnRequest(request);
  EXPECT_EQ(Deliver(1, "watch_id: -1"), "watch");
}

TEST_F(EtcdCheckerTest, ACancelRequestGetsAResponseWithAHeader) {
  const CallPtr create = Invoke<pb::WatchCreateRequest>("key: 'a'");
  create->server.member = 3;
  stream_.OnRequest(create);
  ASSERT_EQ(Deliver(1, "created: true"), "");
  stream_.OnRequest(Invoke<pb::WatchCancelRequest>());
  EXPECT_FALSE(stream_.IsUpToDate());
  EXPECT_EQ(Deliver(1, "canceled: true"), "watch");
}

TEST_F(EtcdCheckerTest, AWriteHappensOnceAndNotAfterARefusal) {
  EXPECT_EQ(Call<pb::PutRequest>("key: 'za'", Failure(Error::kTimeout)), "");
  Commit("put { key: 'za' }");
  EXPECT_EQ(Violated(), "");
  Commit("put { key: 'za' }");
  EXPECT_EQ(Violated(), "key_write");
  EXPECT_EQ(Call<pb::PutRequest>("key: 'zb'", Failure(Error::kNoLeader)), "");
  Commit("put { key: 'zb' }");
  EXPECT_EQ(Violated(), "key_write");
  EXPECT_EQ(Call<pb::PutRequest>("key: 'zc'", Response<pb::PutResponse>(2)),
            "key_write");
}

TEST_F(EtcdCheckerTest, ARenewedLeaseLasts) {
  Invoke<pb::LeaseGrantRequest>("ID: 1 TTL: 2");
  Commit("lease_grant { ID: 1 TTL: 2 }");
  now_ = now_ + Seconds(1);
  EXPECT_EQ(
      Call<pb::LeaseKeepAliveRequest>(
          "ID: 1", Response<pb::LeaseKeepAliveResponse>(1, "ID: 1 TTL: 2")),
      "");
  now_ = now_ + Seconds(1);
  EXPECT_EQ(
      Call<pb::LeaseTimeToLiveRequest>(
          "ID: 1", Response<pb::LeaseTimeToLiveResponse>(1, "ID: 1 TTL: -1")),
      "key_lease");
  Commit("leases_expired { term: 1 ids: 1 }");
  EXPECT_EQ(Violated(), "lease_time");
}

TEST_F(EtcdCheckerTest, AWaiterWithoutItsLeaseDoesNotGetTheLock) {
  const Outcome first = Response<v3lockpb::LockResponse>(2, "key: 'l/aaaaa'");
  Commit("lease_grant { ID: 0xaaaaa }");
  Commit("put { key: 'l/aaaaa' lease: 0xaaaaa }");
  EXPECT_EQ(Call<v3lockpb::LockRequest>("name: 'l' lease: 0xaaaaa", first), "");
  Commit("lease_revoke { ID: 0xaaaaa }");
  EXPECT_EQ(Call<v3lockpb::LockRequest>("name: 'l' lease: 0xaaaaa", first),
            "lock");
}

TEST_F(EtcdCheckerTest, FollowsPermissionsAndPasswords) {
  Change("add_user { name: 'ann' }");
  token_ = std::make_shared<Token>(Token{"", "ann", {index_}});
  Change("add_role: 'r'");
  Change("grant_role { user: 'ann' role: 'r' }");
  Change("grant_permission { role: 'r' permission { key: 'a' } }");
  Change("enable: true");
  const Outcome served = Response<pb::RangeResponse>(1);
  EXPECT_EQ(Call<pb::RangeRequest>("key: 'a'", served), "");
  EXPECT_EQ(
      Call<pb::RangeRequest>("key: 'a'", Failure(Error::kPermissionDenied)),
      "key_access");
  EXPECT_EQ(Call<pb::RangeRequest>("key: 'a' range_end: 'b'", served),
            "key_access");
  Change("set_password { name: 'ann' }");
  EXPECT_EQ(Call<pb::RangeRequest>("key: 'a'", served), "key_access");
}

TEST_F(EtcdCheckerTest, AuthAppliesToLaggingMembersAndUnansweredWrites) {
  Invoke<pb::PutRequest>("key: 'a'");
  Invoke<v3lockpb::LockRequest>("name: 'l' lease: 1");
  Change("enable: true");
  Commit("put { key: 'a' }");
  EXPECT_EQ(Violated(), "key_access");
  Commit(
      "txn { compare { key: 'l/1' } success { request_put { key: 'l/1' } } }");
  EXPECT_EQ(Violated(), "key_access");
  const CallPtr read = Invoke<pb::RangeRequest>("key: 'b'");
  read->server.applied = 0;
  EXPECT_EQ(Return(read, Response<pb::RangeResponse>(3)), "key_access");
}

TEST_F(EtcdCheckerTest, AuthNeedsRoot) {
  Invoke<pb::AuthEnableRequest>();
  Change("enable: true");
  EXPECT_EQ(Violated(), "key_access");
}

TEST_F(EtcdCheckerTest, ARevocationNeedsPermissionForTheKeysThatItDeletes) {
  Change("add_user { name: 'ann' }");
  token_ = std::make_shared<Token>(Token{"", "ann", {index_}});
  Change("enable: true");
  Commit("lease_grant { ID: 0xaaaaa }");
  Commit("put { key: 'a' lease: 0xaaaaa }");
  const CallPtr revoke = Invoke<pb::LeaseRevokeRequest>("ID: 0xaaaaa");
  Commit("lease_revoke { ID: 0xaaaaa }");
  EXPECT_EQ(Return(revoke, Response<pb::LeaseRevokeResponse>(3)), "key_access");
}

TEST_F(EtcdCheckerTest, ARenewalNeedsPermissionUnlessItIsExempt) {
  Change("add_user { name: 'ann' }");
  token_ = std::make_shared<Token>(Token{"", "ann", {index_}});
  Invoke<pb::LeaseGrantRequest>("ID: 1 TTL: 60");
  Commit("lease_grant { ID: 1 TTL: 60 }");
  Invoke<pb::PutRequest>("key: 'a' lease: 1");
  Commit("put { key: 'a' lease: 1 }");
  Change("enable: true");
  const auto renew = [this](bool is_exempt, const Outcome& outcome) {
    const CallPtr call = Invoke<pb::LeaseKeepAliveRequest>("ID: 1");
    call->server.exempts_renewals = is_exempt;
    return Return(call, outcome);
  };
  const Outcome renewed =
      Response<pb::LeaseKeepAliveResponse>(2, "ID: 1 TTL: 60");
  EXPECT_EQ(renew(true, renewed), "");
  EXPECT_EQ(renew(false, Failure(Error::kPermissionDenied)), "");
  EXPECT_EQ(renew(false, renewed), "key_access");
  EXPECT_EQ(renew(true, Failure(Error::kPermissionDenied)), "key_access");
}

TEST_F(EtcdCheckerTest, OnlyAUseExtendsAToken) {
  const auto at = [](int seconds) { return absl::FromUnixSeconds(seconds); };
  Change("add_user { name: 'ann' }");
  token_ = std::make_shared<Token>(Token{"t", "ann", {index_}, at(8), at(8)});
  Change("enable: true");
  const auto use = [&](int seconds) {
    const CallPtr call = Invoke<pb::LeaseLeasesRequest>("");
    call->server.wall_from = call->server.wall_until = at(seconds);
    return Return(call, Response<pb::LeaseLeasesResponse>(1));
  };
  EXPECT_EQ(use(7), "");
  EXPECT_EQ(use(14), "");
  EXPECT_EQ(use(1000), "key_access");
}

TEST_F(EtcdCheckerTest, AnAlarmStopsPuts) {
  CommitField(fsm::AlarmState::kCommand,
              Proto<fsm::KeyAlarmSet>("alarm { type: 1 } raised: true"));
  EXPECT_EQ(Call<pb::PutRequest>("key: 'a'", Failure(Error::kNoSpace)), "");
  const CallPtr put = Invoke<pb::PutRequest>("key: 'a'");
  Commit("put { key: 'a' }");
  EXPECT_EQ(Return(put, Response<pb::PutResponse>(2)), "key_alarm");
}

TEST_F(EtcdCheckerTest, TheHeaderOfTheLatestHashHasItsRevision) {
  const CallPtr right = Invoke<pb::HashKVRequest>();
  const CallPtr wrong = Invoke<pb::HashKVRequest>();
  const CallPtr put = Invoke<pb::PutRequest>("key: 'a'");
  Commit("put { key: 'a' }");
  EXPECT_EQ(Return(right, Response<pb::HashKVResponse>(1, "hash_revision: 1")),
            "");
  EXPECT_EQ(Return(wrong, Response<pb::HashKVResponse>(2, "hash_revision: 1")),
            "key_digest");
}

TEST_F(EtcdCheckerTest, ChecksHashesAndHeaders) {
  EXPECT_EQ(Call<pb::HashKVRequest>(
                "revision: 1",
                Response<pb::HashKVResponse>(1, "hash: 1 hash_revision: 1")),
            "");
  EXPECT_EQ(Call<pb::HashKVRequest>(
                "revision: 1",
                Response<pb::HashKVResponse>(1, "hash: 2 hash_revision: 1")),
            "key_digest");
  EXPECT_EQ(
      Call<pb::HashKVRequest>("", Response<pb::HashKVResponse>(1, "hash: 1")),
      "key_digest");
  const CallPtr status = Invoke<pb::StatusRequest>();
  status->server.member = 3;
  EXPECT_EQ(Return(status, Response<pb::StatusResponse>(1, "leader: 3")),
            "key_status");
}

TEST_F(EtcdCheckerTest, ASnapshotHasTheKeysOfOneState) {
  Commit("put { key: 'a' value: 'right' }");
  for (const std::string value : {"right", "wrong"}) {
    KeyModel store;
    store.BeginRevision();
    store.Put("a", value, 0);
    Prng prng(1);
    const std::string file = WriteLikeEtcd(store, {}, prng);
    if (store.oldest() == 2) Commit("compact { revision: 2 }");
    EXPECT_EQ(SnapshotProblem(file, checker_.model(), 2).empty(),
              value == "right");
    EXPECT_NE(SnapshotProblem(file, checker_.model(), 3), "");
  }
}

TEST_F(EtcdCheckerTest, AWatchGetsEachEventOnce) {
  WatchTwoWrites();
  EXPECT_EQ(Deliver(3, kDeleteEvent), "watch");
  EXPECT_EQ(evidence_.size(), 3u);  // The write, the watch and the delivery.
  EXPECT_EQ(Deliver(3, kPutEvent), "");
  EXPECT_EQ(Deliver(3, kPutEvent), "watch");
  EXPECT_FALSE(stream_.IsUpToDate());
  EXPECT_EQ(Deliver(3, kDeleteEvent), "");
  EXPECT_TRUE(stream_.IsUpToDate());
}

TEST_F(EtcdCheckerTest, NothingComesBetweenFragments) {
  stream_.OnRequest(Invoke<pb::WatchCreateRequest>("key: 'a' fragment: true"));
  stream_.OnRequest(Invoke<pb::WatchCreateRequest>("key: 'b'"));
  ASSERT_EQ(Deliver(1, "created: true"), "");
  Commit("put { key: 'a' }");
  EXPECT_EQ(Deliver(2, std::string(kPutEvent) + " fragment: true"), "");
  EXPECT_EQ(Deliver(2, "created: true watch_id: 1"), "watch");
}

TEST_F(EtcdCheckerTest, ProgressIsNotAheadOfEvents) {
  WatchTwoWrites();
  stream_.OnRequest(Invoke<pb::WatchProgressRequest>());
  EXPECT_EQ(Deliver(3, "watch_id: -1"), "watch");
}

TEST_F(EtcdCheckerTest, AWatchMayStartAtTheCompactedRevision) {
  WatchTwoWrites();
  Invoke<pb::CompactionRequest>("revision: 2");
  Commit("compact { revision: 2 }");
  EXPECT_EQ(Deliver(3, "canceled: true compact_revision: 2"), "watch");
}

TEST_F(EtcdCheckerTest, NotificationsFollowTheirInterval) {
  stream_.OnRequest(
      Invoke<pb::WatchCreateRequest>("key: 'a' progress_notify: true"));
  ASSERT_EQ(Deliver(1, "created: true"), "");
  EXPECT_EQ(Deliver(1, ""), "");
  EXPECT_FALSE(stream_.has_kept_pace());
  EXPECT_EQ(Deliver(1, ""), "");
  EXPECT_TRUE(stream_.has_kept_pace());
  EXPECT_EQ(Deliver(1, ""), "watch");
}

TEST_F(EtcdCheckerTest, AResponsiveMemberDeliversEvents) {
  WatchTwoWrites();
  for (int i = 0; i < WatchChecker::kRoundsMax; ++i) stream_.OnRoundTrip();
  EXPECT_EQ(Violated(), "");
  stream_.OnRoundTrip();
  EXPECT_EQ(Violated(), "watch");
}

}  // namespace

}  // namespace jaco::sim::key_api
