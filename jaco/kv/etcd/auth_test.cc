#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/fsm/testing.h"
#include "jaco/kv/etcd/login_queue.h"
#include "jaco/kv/etcd/required_permissions.h"
#include "jaco/kv/etcd/testing/etcd_world.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;
using testing::EtcdWorld;
using ::testing::HasSubstr;

constexpr char kDenied[] = "error 7 etcdserver: permission denied";
constexpr char kDone[] = "header { revision: 1 }";

TEST(AuthOffTest, SaysSo) {
  EtcdWorld world;
  EXPECT_EQ(world.Do("Auth/Authenticate", "name: 'a' password: 'b'"),
            "error 9 etcdserver: authentication is not enabled");
  EXPECT_EQ(world.Do("Auth/AuthStatus", ""),
            "header { revision: 1 } authRevision: 1");
  EXPECT_EQ(world.Do("KV/Put", "key: 'k'", {.token = "nonsense"}),
            "header { revision: 2 }");
}

TEST(AuthOffTest, EnablingRequiresRoot) {
  EtcdWorld world;
  EXPECT_EQ(world.Do("Auth/AuthEnable", ""),
            "error 9 etcdserver: root user does not exist");
  EXPECT_EQ(world.Do("Auth/UserAdd", "name: 'root' password: 'p'"), kDone);
  EXPECT_EQ(world.Do("Auth/AuthEnable", ""),
            "error 9 etcdserver: root user does not have root role");
  EXPECT_EQ(world.Do("Auth/UserGrantRole", "user: 'root' role: 'root'"), kDone);
  EXPECT_EQ(world.Do("Auth/AuthEnable", ""), kDone);
}

// Auth is enabled. Root's password is `p`. Ann's password is `q`; she may read
// and write the keys under a/ and read those under b/.
class AuthTest : public ::testing::Test {
 protected:
  AuthTest() {
    for (const auto& [method, request] :
         {std::pair("UserAdd", "name: 'root' password: 'p'"),
          std::pair("UserGrantRole", "user: 'root' role: 'root'"),
          std::pair("UserAdd", "name: 'ann' password: 'q'"),
          std::pair("RoleAdd", "name: 'r'"),
          std::pair("RoleGrantPermission",
                    "name: 'r' perm { permType: READWRITE key: 'a/' range_end: "
                    "'a0' }"),
          std::pair("RoleGrantPermission",
                    "name: 'r' perm { key: 'b/' range_end: 'b0' }"),
          std::pair("UserGrantRole", "user: 'ann' role: 'r'"),
          std::pair("AuthEnable", "")}) {
      EXPECT_EQ(world_.Do(absl::StrCat("Auth/", method), request), kDone);
    }
    root_.token = LogIn("root", "p");
    ann_.token = LogIn("ann", "q");
  }

  std::string LogIn(const std::string& name, const std::string& password) {
    const std::string answer = world_.Do(
        "Auth/Authenticate",
        absl::StrCat("name: '", name, "' password: '", password, "'"));
    const size_t begin = answer.find("token: '");
    if (begin == std::string::npos) return answer;
    return answer.substr(begin + 8, answer.size() - begin - 9);
  }

  std::string AsAnn(const std::string& method, const std::string& request) {
    return world_.Do(method, request, ann_);
  }
  std::string AsRoot(const std::string& method, const std::string& request) {
    return world_.Do(method, request, root_);
  }

  // The default of 30 days would take minutes to simulate.
  EtcdWorld world_{EtcdOptions{.auth_token_ttl = Seconds(3 * 3600)}};
  CallMetadata root_;
  CallMetadata ann_;
};

TEST_F(AuthTest, RequiresCredentials) {
  EXPECT_EQ(world_.Do("KV/Range", "key: 'a/'"),
            "error 3 etcdserver: user name is empty");
  EXPECT_EQ(world_.Do("KV/Range", "key: 'a/'", {.token = "nonsense"}),
            "error 16 etcdserver: invalid auth token");
  EXPECT_EQ(LogIn("ann", "wrong"),
            "error 3 etcdserver: authentication failed, invalid user ID or "
            "password");
  EXPECT_EQ(LogIn("eve", "q"), LogIn("ann", "wrong"));
  // A client certificate also identifies the user.
  EXPECT_EQ(world_.Do("KV/Range", "key: 'a/'", {.certificate_name = "ann"}),
            kDone);
  EXPECT_EQ(world_.Do("Health/Check", ""), "status: SERVING");
}

TEST_F(AuthTest, ServesABurstOfLogins) {
  std::vector<std::unique_ptr<testing::TestCall>> calls;
  for (int i = 0; i < 50; ++i) {
    AsRoot("Auth/UserAdd", absl::StrCat("name: 'u", i, "' password: 'p'"));
  }
  for (int i = 0; i < 1000; ++i) {
    calls.push_back(world_.Open("Auth/Authenticate"));
    calls.back()->Send(absl::StrCat("name: 'u", i % 50, "' password: 'p'"));
  }
  for (const auto& call : calls) ASSERT_EQ(call->Take().back(), "end");
}

TEST_F(AuthTest, EqualPasswordsShareOnePlaceInTheHasher) {
  PasswordHasher& hasher = *world_.context().passwords;
  size_t hashed = 0;
  for (int i = 0; i < 200; ++i) {
    hasher.Derive(i < 100 ? "same" : absl::StrCat(i), std::string(16, 's'),
                  hasher.cost(),
                  [&hashed](const auto& keys) { hashed += keys.ok(); });
  }
  world_.loop().Run();
  EXPECT_EQ(hashed, 100 + PasswordHasher::kPendingMax - 1);
}

TEST_F(AuthTest, ForgetsAChangedPassword) {
  AsRoot("Auth/UserChangePassword", "name: 'ann' password: 'new'");
  EXPECT_THAT(LogIn("ann", "q"), HasSubstr("authentication failed"));
  AsRoot("Auth/UserDelete", "name: 'ann'");
  EXPECT_THAT(LogIn("ann", "q"), HasSubstr("authentication failed"));
}

TEST_F(AuthTest, LimitsWrongPasswordsPerUser) {
  LoginQueue logins(world_.context());
  absl::Status last = absl::UnknownError("no result");
  const auto note = [&last](const absl::Status& status) { last = status; };
  logins.Check("ann", "q", note);
  logins.Check("root", "p", note);
  world_.loop().Run();
  for (size_t i = 0; i < LoginQueue::kChecksPerUserMax; ++i) {
    logins.Check("ann", absl::StrCat(i), note);
  }
  logins.Check("ann", "q", note);
  EXPECT_EQ(etcd::ErrorOf(last), etcd::Error::kTimeout);
  logins.Check("root", "p", note);
  EXPECT_TRUE(last.ok());
  world_.loop().Run();
  EXPECT_EQ(etcd::ErrorOf(last), etcd::Error::kAuthenticationFailed);
  logins.Check("ann", "q", note);
  EXPECT_TRUE(last.ok());
}

// The leader refuses a write if permissions changed after it was authorized.
TEST_F(AuthTest, ReauthorizesAfterPermissionChange) {
  const auto call = world_.Open("KV/Put", ann_);
  world_.keys().FailNextWith(etcd::MakeError(etcd::Error::kAuthRevisionOld));
  call->Send("key: 'a/1'");
  EXPECT_THAT(call->Take(), ElementsAre("header { revision: 2 }", "end"));
  world_.keys().FailWith(etcd::MakeError(etcd::Error::kAuthRevisionOld));
  const auto rejected = world_.Open("KV/Put", ann_);
  rejected->Send("key: 'a/1'");
  EXPECT_THAT(rejected->Take(), ElementsAre());
  world_.Advance(Seconds(1));
  EXPECT_THAT(rejected->Take(),
              ElementsAre("error 3 etcdserver: revision of auth store is old"));
}

TEST_F(AuthTest, ReauthorizesALock) {
  world_.keys().FailNextWith(etcd::MakeError(etcd::Error::kAuthRevisionOld));
  EXPECT_THAT(AsAnn("Lock/Lock", "name: 'a/lock'"), HasSubstr("key: 'a/lock/"));
}

TEST_F(AuthTest, ATokenCanEndDuringALeaseLookup) {
  AsAnn("Lease/LeaseGrant", "ID: 7 TTL: 60");
  const auto put = world_.Open("KV/Put", ann_);
  put->Send("key: 'a/1' lease: 7");
  world_.loop().Post([this] {
    fsm::KeyAccessChange change;
    *change.mutable_set_password() = world_.accounts()
                                         .state()
                                         .Get<fsm::RoleState>()
                                         .users()
                                         .at("root")
                                         .user();
    change.mutable_set_password()->set_name("ann");
    world_.accounts().Change("", change, [](const absl::Status&) {});
  });
  EXPECT_THAT(put->Take(), ElementsAre(HasSubstr("invalid auth token")));
}

TEST_F(AuthTest, NoPasswordOverridesAPassword) {
  EXPECT_EQ(AsRoot("Auth/UserAdd",
                   "name: 'bob' password: 'b' options { no_password: true }"),
            kDone);
  EXPECT_THAT(LogIn("bob", "b"), HasSubstr("authentication failed"));
}

TEST_F(AuthTest, AuthorizesKeysAndRanges) {
  EXPECT_EQ(AsAnn("KV/Put", "key: 'a/1'"), "header { revision: 2 }");
  EXPECT_EQ(AsAnn("KV/Put", "key: 'b/1'"), kDenied);
  EXPECT_EQ(AsAnn("KV/Range", "key: 'b/' range_end: 'b0'"),
            "header { revision: 2 }");
  EXPECT_EQ(AsAnn("KV/Range", "key: 'a/' range_end: 'b0'"), kDenied);
  EXPECT_EQ(AsAnn("KV/Range", "key: 'a/' range_end: '\\0'"), kDenied);
  EXPECT_EQ(AsAnn("KV/RangeStream", "key: 'a/' range_end: 'b0'"), kDenied);
  EXPECT_EQ(AsAnn("KV/DeleteRange", "key: 'a/' range_end: 'a1'"), kDenied);
  EXPECT_EQ(AsRoot("KV/Put", "key: 'x'"), "header { revision: 3 }");
}

TEST_F(AuthTest, AddsUpWhatRolesAllow) {
  EXPECT_EQ(AsRoot("Auth/RoleGrantPermission",
                   "name: 'r' perm { key: 'a0' range_end: 'b/' }"),
            kDone);
  EXPECT_EQ(AsAnn("KV/Range", "key: 'a/' range_end: 'b0'"), kDone);
  EXPECT_EQ(AsRoot("Auth/RoleRevokePermission",
                   "role: 'r' key: 'a0' range_end: 'b/'"),
            kDone);
  EXPECT_EQ(AsAnn("KV/Range", "key: 'a/' range_end: 'b0'"), kDenied);
}

TEST_F(AuthTest, AuthorizesAllOfATransaction) {
  EXPECT_EQ(AsAnn("KV/Txn",
                  "compare { key: 'b/1' } success { request_put { key: 'a/1' } "
                  "}"),
            "header { revision: 2 } succeeded: true responses { response_put { "
            "header { revision: 2 } } }");
  EXPECT_EQ(AsAnn("KV/Txn", "compare { key: 'x' }"), kDenied);
  EXPECT_EQ(AsAnn("KV/Txn",
                  "compare { key: 'b/1' } failure { request_put { key: 'b/1' } "
                  "}"),
            kDenied);
  EXPECT_EQ(AsAnn("KV/Txn",
                  "success { request_txn { failure { request_delete_range { "
                  "key: 'x' } } } }"),
            kDenied);
}

TEST(RequiredPermissionsTest, ASerializableTransactionNeedsNoQuorum) {
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_range()->set_serializable(true);
  EXPECT_TRUE(PermissionsFor(txn).may_be_stale);
  txn.add_failure()->mutable_request_put();
  EXPECT_FALSE(PermissionsFor(txn).may_be_stale);
}

TEST_F(AuthTest, PreviousValueRequiresReadPermission) {
  AsRoot("Auth/RoleAdd", "name: 'w'");
  AsRoot("Auth/RoleGrantPermission",
         "name: 'w' perm { permType: WRITE key: 'w' }");
  AsRoot("Auth/UserGrantRole", "user: 'ann' role: 'w'");
  EXPECT_EQ(AsAnn("KV/Put", "key: 'w'"), "header { revision: 2 }");
  EXPECT_EQ(AsAnn("KV/Put", "key: 'w' prev_kv: true"), kDenied);
  EXPECT_EQ(AsAnn("KV/DeleteRange", "key: 'w' prev_kv: true"), kDenied);
}

TEST_F(AuthTest, AuthorizesLeasesByTheirKeys) {
  EXPECT_THAT(AsAnn("Lease/LeaseGrant", "ID: 7 TTL: 60"), HasSubstr("ID: 7"));
  EXPECT_EQ(AsAnn("KV/Put", "key: 'a/1' lease: 7"), "header { revision: 2 }");
  EXPECT_THAT(AsAnn("Lease/LeaseLeases", ""), HasSubstr("ID: 7"));
  AsRoot("KV/Put", "key: 'b/1' lease: 7");
  EXPECT_EQ(AsAnn("KV/Put", "key: 'a/2' lease: 7"), kDenied);
  EXPECT_EQ(AsAnn("Lease/LeaseRevoke", "ID: 7"), kDenied);
  EXPECT_THAT(AsAnn("Lease/LeaseTimeToLive", "ID: 7"), HasSubstr("TTL: 60"));
  AsRoot("KV/Put", "key: 'x' lease: 7");
  EXPECT_EQ(AsAnn("Lease/LeaseTimeToLive", "ID: 7"), kDenied);
  EXPECT_EQ(AsAnn("Lease/LeaseLeases", ""), kDenied);
}

TEST_F(AuthTest, RenewingALeaseNeedsWriteAccessToItsKeys) {
  const auto renew = [this](const CallMetadata& caller, const char* request) {
    const auto call = world_.Open("Lease/LeaseKeepAlive", caller);
    call->Send(request);
    return call->Take();
  };
  for (const char* lease : {"ID: 7 TTL: 60", "ID: 8 TTL: 60"})
    AsAnn("Lease/LeaseGrant", lease);
  AsAnn("KV/Put", "key: 'a/1' lease: 7");
  AsRoot("KV/Put", "key: 'b/1' lease: 8");
  EXPECT_THAT(renew({}, "ID: 7"), ElementsAre(HasSubstr("user name is empty")));
  EXPECT_THAT(renew(ann_, "ID: 8"), ElementsAre(kDenied));
  EXPECT_THAT(renew(root_, "ID: 8"), ElementsAre(HasSubstr("TTL: 60")));

  const auto early = world_.Open("Lease/LeaseKeepAlive", ann_);
  early->Send("ID: 9");
  early->Take();
  AsRoot("Lease/LeaseGrant", "ID: 9 TTL: 60");
  AsRoot("KV/Put", "key: 'x' lease: 9");
  early->Send("ID: 9");
  EXPECT_THAT(early->Take(), ElementsAre(kDenied));

  const auto stream = world_.Open("Lease/LeaseKeepAlive", ann_);
  for (int i = 0; i < 2; ++i) {
    stream->Send("ID: 7");
    EXPECT_THAT(stream->Take(), ElementsAre(HasSubstr("TTL: 60")));
  }
  AsRoot("Auth/UserRevokeRole", "name: 'ann' role: 'r'");
  stream->Send("ID: 7");
  EXPECT_THAT(stream->Take(), ElementsAre(kDenied));
}

TEST_F(AuthTest, ATokenExpiresOnlyIfItIsNotUsed) {
  const Duration pause = Seconds(2 * 3600);
  AsAnn("Lease/LeaseGrant", "ID: 7 TTL: 9000000");
  const auto stream = world_.Open("Lease/LeaseKeepAlive", ann_);
  for (int i = 0; i < 4; ++i) {
    world_.Advance(pause);
    stream->Send("ID: 7");
    EXPECT_THAT(stream->Take(), ElementsAre(HasSubstr("TTL: 9000000")));
  }
  for (int i = 0; i < 2; ++i) {
    world_.Advance(pause);
    EXPECT_EQ(AsAnn("KV/Range", "key: 'a/'"), kDone);
  }
  const auto is_invalid = HasSubstr("invalid auth token");
  EXPECT_THAT(AsRoot("KV/Range", "key: 'a/'"), is_invalid);
  world_.Advance(pause + pause);
  // A stream that outlives the token does not revive it.
  stream->Send("ID: 7");
  stream->Take();
  EXPECT_THAT(AsAnn("KV/Range", "key: 'a/'"), is_invalid);
}

TEST_F(AuthTest, RefusesWatchesOneByOne) {
  const auto watch = world_.Open("Watch/Watch", ann_);
  watch->Send("create_request { key: 'x' }");
  EXPECT_THAT(
      watch->Take(),
      ElementsAre("header { revision: 1 } watch_id: -1 created: true canceled: "
                  "true cancel_reason: 'rpc error: code = PermissionDenied "
                  "desc = etcdserver: permission denied'"));
  watch->Send("create_request { key: 'a/1' }");
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 1 } created: true"));
  const auto nobody = world_.Open("Watch/Watch");
  nobody->Send("create_request { key: 'a/1' }");
  EXPECT_THAT(nobody->Take(),
              ElementsAre(HasSubstr("rpc error: code = InvalidArgument desc = "
                                    "etcdserver: user name is empty")));
}

// Clients match responses to requests by their order.
TEST_F(AuthTest, AnswersWatchesInTheirOrder) {
  const auto watch = world_.Open("Watch/Watch", ann_);
  watch->Send("create_request { key: 'a/1' watch_id: 5 }");
  watch->Send("create_request { key: 'x' }");
  watch->Send("create_request { key: 'a/2' watch_id: 6 }");
  EXPECT_THAT(watch->Take(),
              ElementsAre(HasSubstr("watch_id: 5 created: true"),
                          HasSubstr("permission denied"),
                          HasSubstr("watch_id: 6 created: true")));
}

TEST_F(AuthTest, ClusterOperationsRequireRoot) {
  EXPECT_THAT(AsAnn("Maintenance/Status", ""), HasSubstr("version"));
  EXPECT_THAT(AsAnn("Cluster/MemberList", ""), HasSubstr("node-1"));
  EXPECT_EQ(AsAnn("Maintenance/Alarm", ""), "");
  for (const char* method :
       {"KV/Compact", "Maintenance/Defragment", "Maintenance/HashKV",
        "Maintenance/Snapshot", "Maintenance/MoveLeader", "Auth/UserList",
        "Auth/AuthDisable", "Cluster/MemberRemove"}) {
    EXPECT_EQ(AsAnn(method, ""), kDenied) << method;
  }
  EXPECT_EQ(AsAnn("Maintenance/Alarm", "action: DEACTIVATE"), kDenied);
  EXPECT_EQ(AsAnn("Auth/UserGet", "name: 'ann'"),
            "header { revision: 1 } roles: 'r'");
  EXPECT_EQ(AsAnn("Auth/UserGet", "name: 'root'"), kDenied);
  EXPECT_THAT(AsAnn("Auth/RoleGet", "role: 'r'"),
              HasSubstr("perm { permType: READWRITE key: 'a/' range_end: 'a0' "
                        "} perm { key: 'b/' range_end: 'b0' }"));
}

TEST_F(AuthTest, AuthorizesLocksAndElections) {
  EXPECT_EQ(AsAnn("Lock/Lock", "name: 'x'"), kDenied);
  EXPECT_THAT(AsAnn("Lock/Lock", "name: 'a/lock'"), HasSubstr("key: 'a/lock/"));
  EXPECT_EQ(AsAnn("Election/Leader", "name: 'x'"), kDenied);
  EXPECT_EQ(AsAnn("Election/Leader", "name: 'b/e'"),
            "error 2 election: no leader");
}

TEST_F(AuthTest, PasswordChangeInvalidatesTokens) {
  EXPECT_EQ(AsRoot("Auth/UserChangePassword", "name: 'ann' password: 'new'"),
            kDone);
  EXPECT_EQ(AsAnn("KV/Range", "key: 'a/'"),
            "error 16 etcdserver: invalid auth token");
  ann_.token = LogIn("ann", "new");
  EXPECT_EQ(AsAnn("KV/Range", "key: 'a/'"), kDone);
  EXPECT_EQ(AsRoot("Auth/UserDelete", "name: 'ann'"), kDone);
  EXPECT_EQ(AsAnn("KV/Range", "key: 'a/'"),
            "error 16 etcdserver: invalid auth token");
}

TEST_F(AuthTest, RefusesChangesThatMakeNoSense) {
  constexpr char kManagement[] = "error 3 etcdserver: invalid auth management";
  EXPECT_EQ(AsRoot("Auth/UserAdd", "name: 'ann' password: 'x'"),
            "error 9 etcdserver: user name already exists");
  EXPECT_EQ(AsRoot("Auth/UserAdd", "password: 'x'"),
            "error 3 etcdserver: user name is empty");
  EXPECT_EQ(AsRoot("Auth/UserDelete", "name: 'eve'"),
            "error 9 etcdserver: user name not found");
  EXPECT_EQ(AsRoot("Auth/UserDelete", "name: 'root'"), kManagement);
  EXPECT_EQ(AsRoot("Auth/UserRevokeRole", "name: 'root' role: 'root'"),
            kManagement);
  EXPECT_EQ(AsRoot("Auth/UserRevokeRole", "name: 'ann' role: 'x'"),
            "error 9 etcdserver: role is not granted to the user");
  EXPECT_EQ(AsRoot("Auth/UserGrantRole", "user: 'ann' role: 'x'"),
            "error 9 etcdserver: role name not found");
  EXPECT_EQ(AsRoot("Auth/RoleAdd", "name: 'r'"),
            "error 9 etcdserver: role name already exists");
  EXPECT_EQ(AsRoot("Auth/RoleAdd", ""),
            "error 3 etcdserver: role name is empty");
  EXPECT_EQ(AsRoot("Auth/RoleGrantPermission", "name: 'r'"),
            "error 3 etcdserver: permission not given");
  EXPECT_EQ(AsRoot("Auth/RoleRevokePermission", "role: 'r' key: 'x'"),
            "error 9 etcdserver: permission is not granted to the role");
}

TEST_F(AuthTest, TakesARoleFromEverybodyWhoHasIt) {
  EXPECT_EQ(AsRoot("Auth/RoleDelete", "role: 'r'"), kDone);
  EXPECT_EQ(AsRoot("Auth/UserGet", "name: 'ann'"), kDone);
  EXPECT_EQ(AsAnn("KV/Range", "key: 'a/'"), kDenied);
}

// Cluster operators may do everything, and the etcd API cannot change them.
TEST_F(AuthTest, KnowsOperators) {
  fsm::Command command = fsm::testing::FromLocal();
  fsm::User& user = *command.mutable_user_set()->mutable_user();
  user =
      world_.accounts().state().Get<fsm::RoleState>().users().at("ann").user();
  user.set_name("boss");
  EXPECT_TRUE(
      fsm::testing::ApplyNext(world_.accounts().mutable_state(), command)
          .status.ok());
  const std::string token = LogIn("boss", "q");
  EXPECT_EQ(world_.Do("KV/Put", "key: 'x'", {.token = token}),
            "header { revision: 2 }");
  EXPECT_THAT(AsRoot("Auth/UserList", ""),
              HasSubstr("users: 'ann' users: 'boss' users: 'root'"));
  // A command for this grant could undo a concurrent change.
  const auto applied = world_.accounts().state().applied();
  EXPECT_EQ(AsRoot("Auth/UserGrantRole", "user: 'boss' role: 'root'"),
            "header { revision: 2 }");
  EXPECT_EQ(world_.accounts().state().applied(), applied);
  EXPECT_EQ(AsRoot("Auth/UserDelete", "name: 'boss'"),
            "error 3 etcdserver: invalid auth management");
}

}  // namespace
}  // namespace jaco::server
