// Tests forty client requests whose responses are easy to get wrong.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/etcd/testing/etcd_world.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;
using testing::EtcdWorld;
using ::testing::IsEmpty;

constexpr absl::string_view kDuplicate =
    "error 3 etcdserver: duplicate key given in txn request";
constexpr absl::string_view kFuture =
    "error 11 etcdserver: mvcc: required revision is a future revision";
constexpr absl::string_view kCompacted =
    "error 11 etcdserver: mvcc: required revision has been compacted";

struct Step {
  std::string method;
  std::string request;
  std::string answer;
};

struct Trap {
  std::string name;
  std::vector<Step> steps;
};

std::string At(int revision) {
  return absl::StrCat("header { revision: ", revision, " }");
}

// Returns `count` operations that put k0, k1, ...
std::string Puts(int count, absl::string_view branch) {
  std::string puts;
  for (int i = 0; i < count; ++i) {
    absl::StrAppend(&puts, branch, " { request_put { key: 'k", i, "' } } ");
  }
  return puts;
}

std::string PutAnswers(int count, int revision) {
  std::string answers =
      absl::StrCat("header { revision: ", revision, " } succeeded: true");
  for (int i = 0; i < count; ++i) {
    absl::StrAppend(&answers, " responses { response_put { ", At(revision),
                    " } }");
  }
  return answers;
}

std::vector<Trap> Traps() {
  return {
      {"01 second put",
       {{"KV/Put", "key: 'k' value: 'x'", At(2)},
        {"KV/Put", "key: 'k' value: 'x'", At(3)},
        {"KV/Range", "key: 'k'",
         "header { revision: 3 } kvs { key: 'k' create_revision: 2 "
         "mod_revision: 3 version: 2 value: 'x' } count: 1"}}},
      {"02 delete of nothing", {{"KV/DeleteRange", "key: 'k'", At(1)}}},
      {"03 transaction that deletes nothing",
       {{"KV/Txn", "success { request_delete_range { key: 'k' } }",
         "header { revision: 1 } succeeded: true responses { "
         "response_delete_range { header { revision: 1 } } }"}}},
      {"04 transaction is one revision",
       {{"KV/Txn",
         "success { request_put { key: 'k/2' } } success { request_put { key: "
         "'k/1' } } success { request_range { key: 'k/' range_end: 'k0' } }",
         "header { revision: 2 } succeeded: true responses { response_put { "
         "header { revision: 2 } } } responses { response_put { header { "
         "revision: 2 } } } responses { response_range { header { revision: 2 "
         "} kvs { key: 'k/1' create_revision: 2 mod_revision: 2 version: 1 } "
         "kvs { key: 'k/2' create_revision: 2 mod_revision: 2 version: 1 } "
         "count: 2 } }"}}},
      {"05 key put twice",
       {{"KV/Txn",
         "success { request_put { key: 'k' } } success { request_put { key: "
         "'k' } }",
         std::string(kDuplicate)}}},
      {"06 put and delete in a branch that cannot run",
       {{"KV/Txn",
         "failure { request_put { key: 'k5x' } } failure { "
         "request_delete_range { key: 'k5' range_end: 'k6' } }",
         std::string(kDuplicate)}}},
      {"07 key deleted twice",
       {{"KV/Put", "key: 'k'", At(2)},
        {"KV/Txn",
         "success { request_delete_range { key: 'k' } } success { "
         "request_delete_range { key: 'k' } }",
         "header { revision: 3 } succeeded: true responses { "
         "response_delete_range { header { revision: 3 } deleted: 1 } } "
         "responses { response_delete_range { header { revision: 3 } } }"}}},
      {"08 value of a missing key",
       {{"KV/Txn",
         "compare { key: 'k' target: VALUE result: NOT_EQUAL value: 'z' }",
         At(1)}}},
      {"09 version of a missing key",
       {{"KV/Txn",
         "compare { key: 'k' target: VERSION result: LESS version: 1 }",
         "header { revision: 1 } succeeded: true"}}},
      {"10 field that does not belong to the target",
       {{"KV/Put", "key: 'k'", At(2)},
        {"KV/Txn", "compare { key: 'k' target: VERSION mod_revision: 1 }",
         At(2)}}},
      {"11 inner comparison sees the state before",
       {{"KV/Txn",
         "success { request_put { key: 'k' } } success { request_txn { compare "
         "{ key: 'k' target: VERSION result: GREATER } } }",
         "header { revision: 2 } succeeded: true responses { response_put { "
         "header { revision: 2 } } } responses { response_txn { header { } } "
         "}"}}},
      {"12 operation without content",
       {{"KV/Txn", "success { }", "error 3 etcdserver: key not found"}}},
      {"13 unknown lease in the second put",
       {{"KV/Txn",
         "success { request_put { key: 'a' } } success { request_put { key: "
         "'b' lease: 5 } }",
         "error 5 etcdserver: requested lease not found"},
        {"KV/Range", "key: 'a'", At(1)}}},
      {"14 revision that the transaction is about to make",
       {{"KV/Txn",
         "success { request_put { key: 'k' } } success { request_range { key: "
         "'k' revision: 2 } }",
         std::string(kFuture)},
        {"KV/Range", "key: 'k'", At(1)}}},
      {"15 too many operations",
       {{"KV/Txn", Puts(129, "success"),
         "error 3 etcdserver: too many operations in txn request"},
        {"KV/Txn", Puts(128, "success") + Puts(128, "failure"),
         PutAnswers(128, 2)}}},
      {"16 count_only does not know of limits",
       {{"KV/Txn", Puts(128, "success"), PutAnswers(128, 2)},
        {"KV/Range", "key: 'k' range_end: 'l' count_only: true limit: 3",
         "header { revision: 2 } count: 128"}}},
      {"17 limit that is just enough",
       {{"KV/Put", "key: 'a'", At(2)},
        {"KV/Put", "key: 'b'", At(3)},
        {"KV/Range", "key: 'a' range_end: 'c' limit: 2 keys_only: true",
         "header { revision: 3 } kvs { key: 'a' create_revision: 2 "
         "mod_revision: 2 version: 1 } kvs { key: 'b' create_revision: 3 "
         "mod_revision: 3 version: 1 } count: 2"}}},
      {"18 end below the key",
       {{"KV/Put", "key: 'b'", At(2)},
        {"KV/Range", "key: 'b' range_end: 'a'", At(2)}}},
      {"19 empty key",
       {{"KV/Range", "range_end: '\\0'",
         "error 3 etcdserver: key is not provided"}}},
      {"20 old revision",
       {{"KV/Put", "key: 'k' value: '1'", At(2)},
        {"KV/Put", "key: 'k' value: '2'", At(3)},
        {"KV/Range", "key: 'k' revision: 2",
         "header { revision: 3 } kvs { key: 'k' create_revision: 2 "
         "mod_revision: 2 version: 1 value: '1' } count: 1"}}},
      {"21 negative revision",
       {{"KV/Put", "key: 'k' value: '1'", At(2)},
        {"KV/Range", "key: 'k' revision: -7",
         "header { revision: 2 } kvs { key: 'k' create_revision: 2 "
         "mod_revision: 2 version: 1 value: '1' } count: 1"}}},
      {"22 order by value without saying so",
       {{"KV/Put", "key: 'a' value: '2'", At(2)},
        {"KV/Put", "key: 'b' value: '1'", At(3)},
        {"KV/Range",
         "key: 'a' range_end: 'c' sort_target: VALUE keys_only: true",
         "header { revision: 3 } kvs { key: 'b' create_revision: 3 "
         "mod_revision: 3 version: 1 } kvs { key: 'a' create_revision: 2 "
         "mod_revision: 2 version: 1 } count: 2"}}},
      {"23 ignore_value",
       {{"KV/Put", "key: 'k' ignore_value: true",
         "error 3 etcdserver: key not found"},
        {"KV/Put", "key: 'k'", At(2)},
        {"KV/Put", "key: 'k' value: 'v' ignore_value: true",
         "error 3 etcdserver: value is provided"}}},
      {"24 plain put takes the key from its lease",
       {{"Lease/LeaseGrant", "ID: 7 TTL: 60",
         "header { revision: 1 } ID: 7 TTL: 60"},
        {"KV/Put", "key: 'k' lease: 7", At(2)},
        {"KV/Put", "key: 'k'", At(3)},
        {"Lease/LeaseTimeToLive", "ID: 7 keys: true",
         "header { revision: 3 } ID: 7 TTL: 60 grantedTTL: 60"}}},
      {"25 ignore_lease keeps it",
       {{"Lease/LeaseGrant", "ID: 7 TTL: 60",
         "header { revision: 1 } ID: 7 TTL: 60"},
        {"KV/Put", "key: 'k' lease: 7", At(2)},
        {"KV/Put", "key: 'k' ignore_lease: true", At(3)},
        {"Lease/LeaseTimeToLive", "ID: 7 keys: true",
         "header { revision: 3 } ID: 7 TTL: 60 grantedTTL: 60 keys: 'k'"}}},
      {"27 lease that is gone",
       {{"Lease/LeaseTimeToLive", "ID: 7",
         "header { revision: 1 } ID: 7 TTL: -1"},
        {"Lease/LeaseRevoke", "ID: 7",
         "error 5 etcdserver: requested lease not found"},
        {"Lease/LeaseKeepAlive", "ID: 7", "header { revision: 1 } ID: 7"}}},
      {"28 times of leases",
       {{"Lease/LeaseGrant", "ID: 7", "header { revision: 1 } ID: 7 TTL: 2"},
        {"Lease/LeaseGrant", "TTL: 9000000001",
         "error 11 etcdserver: too large lease TTL"}}},
      {"36 compaction",
       {{"KV/Put", "key: 'k'", At(2)},
        {"KV/Put", "key: 'k'", At(3)},
        {"KV/Compact", "revision: 3", At(3)},
        {"KV/Compact", "revision: 3", std::string(kCompacted)},
        {"KV/Compact", "revision: 4", std::string(kFuture)},
        {"KV/Range", "key: 'k' revision: 3 count_only: true",
         "header { revision: 3 } count: 1"},
        {"KV/Range", "key: 'k' revision: 2", std::string(kCompacted)}}},
  };
}

class TrapsTest : public ::testing::TestWithParam<Trap> {};

TEST_P(TrapsTest, AnswersAsEtcdDoes) {
  EtcdWorld world;
  for (const Step& step : GetParam().steps) {
    EXPECT_EQ(world.Do(step.method, step.request), step.answer)
        << step.method << " " << step.request.substr(0, 200);
  }
}

std::string NameOf(const ::testing::TestParamInfo<Trap>& info) {
  std::string name = "Trap_";
  for (const char c : info.param.name) {
    name.push_back(absl::ascii_isalnum(c) ? c : '_');
  }
  return name;
}

INSTANTIATE_TEST_SUITE_P(All, TrapsTest, ::testing::ValuesIn(Traps()), NameOf);

// ---- Watches.

TEST(WatchTrapsTest, Trap26TellsOfALeasesKeysTogetherAndInOrder) {
  EtcdWorld world;
  world.Do("Lease/LeaseGrant", "ID: 7 TTL: 60");
  world.Do("KV/Put", "key: 'b' lease: 7");
  world.Do("KV/Put", "key: 'a' lease: 7");
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'a' range_end: 'c' }");
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 3 } created: true"));
  EXPECT_EQ(world.Do("Lease/LeaseRevoke", "ID: 7"), At(4));
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 4 } events { type: DELETE kv { "
                          "key: 'a' mod_revision: 4 } } events { type: DELETE "
                          "kv { key: 'b' mod_revision: 4 } }"));
}

TEST(WatchTrapsTest, Traps29To32AnswerRequestsOfAStream) {
  EtcdWorld world;
  world.Do("KV/Put", "key: 'k'");
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'a' }");
  watch->Send("create_request { key: 'b' }");
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 2 } created: true",
                          "header { revision: 2 } watch_id: 1 created: true"));
  watch->Send("create_request { key: 'z' range_end: 'a' }");
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 2 } watch_id: -1 created: true "
                          "canceled: true cancel_reason: 'mvcc: watcher range "
                          "is empty'"));
  watch->Send("cancel_request { watch_id: 55 }");
  EXPECT_THAT(watch->Take(), IsEmpty());
  watch->Send("progress_request { }");
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 2 } watch_id: -1"));
}

TEST(WatchTrapsTest, Trap33ContinuesAfterTheClientsLastRequest) {
  EtcdWorld world;
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'k' }");
  watch->HalfClose();
  watch->Take();
  world.Do("KV/Put", "key: 'k'");
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 2 } events { kv { key: 'k' "
                          "create_revision: 2 mod_revision: 2 version: 1 } }"));
}

TEST(WatchTrapsTest, Trap34BeginsInTheFuture) {
  EtcdWorld world;
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'k' start_revision: 4 }");
  watch->Take();
  for (int i = 0; i < 3; ++i) world.Do("KV/Put", "key: 'k'");
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 4 } events { kv { key: 'k' "
                          "create_revision: 2 mod_revision: 4 version: 3 } }"));
}

TEST(WatchTrapsTest, Trap35IncludesPreviousValue) {
  EtcdWorld world;
  world.Do("KV/Put", "key: 'k' value: '1'");
  world.Do("KV/DeleteRange", "key: 'k'");
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'k' start_revision: 2 prev_kv: true }");
  EXPECT_THAT(
      watch->Take(),
      ElementsAre("header { revision: 3 } created: true",
                  "header { revision: 3 } events { kv { key: 'k' "
                  "create_revision: 2 mod_revision: 2 version: 1 value: '1' } "
                  "} events { type: DELETE kv { key: 'k' mod_revision: 3 } "
                  "prev_kv { key: 'k' create_revision: 2 mod_revision: 2 "
                  "version: 1 value: '1' } }"));
}

TEST(WatchTrapsTest, Trap37EndsBelowTheCompaction) {
  EtcdWorld world;
  world.Do("KV/Put", "key: 'k'");
  world.Do("KV/Put", "key: 'k'");
  world.Do("KV/Compact", "revision: 3");
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'k' start_revision: 2 }");
  EXPECT_THAT(
      watch->Take(),
      ElementsAre("header { revision: 3 } created: true",
                  "header { revision: 3 } canceled: true compact_revision: 3"));
}

// ---- Sizes and the JSON gateway. The transport rejects even larger messages.

TEST(SizeTrapsTest, Trap38RefusesLargeRequests) {
  EtcdWorld world;
  const std::string value(1'572'864, 'v');
  EXPECT_EQ(world.Do("KV/Put", absl::StrCat("key: 'k' value: '", value, "'")),
            "error 3 etcdserver: request is too large");
  const std::string smaller(1'572'764, 'v');
  EXPECT_EQ(world.Do("KV/Put", absl::StrCat("key: 'k' value: '", smaller, "'")),
            At(2));
}

TEST(GatewayTrapsTest, Traps39And40LeaveOutDefaults) {
  EtcdWorld world;
  world.Do("KV/Put", "key: 'f'");
  constexpr absl::string_view kHeader =
      R"({"header":{"cluster_id":"77","member_id":"1","revision":"2",)"
      R"("raft_term":"2"})";
  EXPECT_EQ(world.Post("/kv/range",
                       R"({"key":"Zg==","sortOrder":"DESCEND","limit":"1",)"
                       R"("nosuch":7})"),
            absl::StrCat(kHeader,
                         R"(,"kvs":[{"key":"Zg==","create_revision":"2",)"
                         R"("mod_revision":"2","version":"1"}],"count":"1"})"));
  EXPECT_EQ(world.Post("/kv/txn",
                       R"({"compare":[{"target":"CREATE","key":"Zg==",)"
                       R"("create_revision":0}],"success":[{"request_put":)"
                       R"({"key":"Zg=="}}]})"),
            absl::StrCat(kHeader, "}"));
}

}  // namespace
}  // namespace jaco::server
