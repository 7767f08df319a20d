// Tests surprising behavior of etcd ("traps") that clients may depend on. Each
// case was observed on etcd itself. Every case starts with an empty store at
// revision 1.

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/testing.h"

namespace jaco::kv {
namespace {

constexpr absl::string_view kDuplicate =
    "error 3 etcdserver: duplicate key given in txn request";
constexpr absl::string_view kCompacted =
    "error 11 etcdserver: mvcc: required revision has been compacted";
constexpr absl::string_view kFuture =
    "error 11 etcdserver: mvcc: required revision is a future revision";

struct Step {
  std::string request;
  std::string answer;
};

struct Trap {
  std::string name;
  std::vector<Step> steps;
};

Step Fine(const std::string& request, int revision) {
  return {request, absl::StrCat("header { revision: ", revision, " }")};
}

Step Refused(const std::string& request, absl::string_view error) {
  return {request, std::string(error)};
}

// Returns `count` put operations for a transaction's `branch`. The keys are
// `prefix` followed by 0, 1 and so on.
std::string Puts(int count, absl::string_view prefix,
                 absl::string_view branch) {
  std::string puts;
  for (int i = 0; i < count; ++i) {
    absl::StrAppend(&puts, branch, " { request_put { key: '", prefix, i,
                    "' } } ");
  }
  return puts;
}

// Returns the responses to `count` puts in one transaction.
std::string PutAnswers(int count, int revision) {
  std::string answers;
  for (int i = 0; i < count; ++i) {
    absl::StrAppend(&answers,
                    " responses { response_put { header { revision: ", revision,
                    " } } }");
  }
  return answers;
}

std::vector<Trap> Traps() {
  return {
      {"01 second put",
       {Fine("put { key: 'k' value: 'x' }", 2),
        Fine("put { key: 'k' value: 'x' }", 3),
        {"range { key: 'k' }",
         "header { revision: 3 } kvs { key: 'k' create_revision: 2 "
         "mod_revision: 3 version: 2 value: 'x' } count: 1"}}},
      {"02 delete of nothing", {Fine("delete_range { key: 'k' }", 1)}},
      {"03 transaction that deletes nothing",
       {{"txn { success { request_delete_range { key: 'k' } } }",
         "header { revision: 1 } succeeded: true responses { "
         "response_delete_range { header { revision: 1 } } }"}}},
      {"04 transaction is one revision and sees its own writes",
       {{"txn { success { request_put { key: 'k/2' } } success { request_put { "
         "key: 'k/1' } } success { request_range { key: 'k/' range_end: 'k0' } "
         "} }",
         "header { revision: 2 } succeeded: true responses { response_put { "
         "header { revision: 2 } } } responses { response_put { header { "
         "revision: 2 } } } responses { response_range { header { revision: 2 "
         "} kvs { key: 'k/1' create_revision: 2 mod_revision: 2 version: 1 } "
         "kvs { key: 'k/2' create_revision: 2 mod_revision: 2 version: 1 } "
         "count: 2 } }"}}},
      {"05 key put twice",
       {Refused("txn { success { request_put { key: 'k' } } success { "
                "request_put { key: 'k' } } }",
                kDuplicate)}},
      {"06 put and delete in a branch that cannot run",
       {Refused("txn { failure { request_put { key: 'k5x' } } failure { "
                "request_delete_range { key: 'k5' range_end: 'k6' } } }",
                kDuplicate)}},
      {"07 key deleted twice",
       {Fine("put { key: 'k' }", 2),
        {"txn { success { request_delete_range { key: 'k' } } success { "
         "request_delete_range { key: 'k' } } }",
         "header { revision: 3 } succeeded: true responses { "
         "response_delete_range { header { revision: 3 } deleted: 1 } } "
         "responses { response_delete_range { header { revision: 3 } } }"}}},
      {"08 value of a missing key",
       {{"txn { compare { key: 'k' target: VALUE result: NOT_EQUAL value: 'z' "
         "} }",
         "header { revision: 1 }"}}},
      {"09 version of a missing key",
       {{"txn { compare { key: 'k' target: VERSION result: LESS version: 1 } }",
         "header { revision: 1 } succeeded: true"}}},
      {"10 field that does not belong to the target",
       {Fine("put { key: 'k' }", 2),
        {"txn { compare { key: 'k' target: VERSION mod_revision: 1 } }",
         "header { revision: 2 }"}}},
      {"11 inner comparison sees the state before",
       {{"txn { success { request_put { key: 'k' } } success { request_txn { "
         "compare { key: 'k' target: VERSION result: GREATER } } } }",
         "header { revision: 2 } succeeded: true responses { response_put { "
         "header { revision: 2 } } } responses { response_txn { header { } } "
         "}"}}},
      {"12 operation without content",
       {Refused("txn { success { } }", "error 3 etcdserver: key not found")}},
      {"13 unknown lease in the second put",
       {Refused("txn { success { request_put { key: 'a' } } success { "
                "request_put { key: 'b' lease: 5 } } }",
                "error 5 etcdserver: requested lease not found"),
        Fine("range { key: 'a' }", 1)}},
      {"14 revision that the transaction is about to make",
       {Refused("txn { success { request_put { key: 'k' } } success { "
                "request_range { key: 'k' revision: 2 } } }",
                kFuture),
        Fine("range { key: 'k' }", 1)}},
      {"15 too many operations",
       {Refused(absl::StrCat("txn {", Puts(129, "k", "success"), "}"),
                "error 3 etcdserver: too many operations in txn request"),
        {absl::StrCat("txn {", Puts(128, "k", "success"),
                      Puts(128, "k", "failure"), "}"),
         absl::StrCat("header { revision: 2 } succeeded: true",
                      PutAnswers(128, 2))}}},
      {"16 count_only does not know of limits",
       {{absl::StrCat("txn {", Puts(128, "k", "success"), "}"),
         absl::StrCat("header { revision: 2 } succeeded: true",
                      PutAnswers(128, 2))},
        {"range { key: 'k' range_end: 'l' count_only: true limit: 3 }",
         "header { revision: 2 } count: 128"}}},
      {"17 limit that is just enough",
       {Fine("put { key: 'a' }", 2),
        Fine("put { key: 'b' }", 3),
        {"range { key: 'a' range_end: 'c' limit: 2 keys_only: true }",
         "header { revision: 3 } kvs { key: 'a' create_revision: 2 "
         "mod_revision: 2 version: 1 } kvs { key: 'b' create_revision: 3 "
         "mod_revision: 3 version: 1 } count: 2"}}},
      {"18 end below the key",
       {Fine("put { key: 'b' }", 2),
        Fine("range { key: 'b' range_end: 'a' }", 2)}},
      {"19 empty key",
       {Refused("range { key: '' range_end: '\\0' }",
                "error 3 etcdserver: key is not provided")}},
      {"20 old revision",
       {Fine("put { key: 'k' value: '1' }", 2),
        Fine("put { key: 'k' value: '2' }", 3),
        {"range { key: 'k' revision: 2 }",
         "header { revision: 3 } kvs { key: 'k' create_revision: 2 "
         "mod_revision: 2 version: 1 value: '1' } count: 1"}}},
      {"21 negative revision",
       {Fine("put { key: 'k' value: '1' }", 2),
        {"range { key: 'k' revision: -7 }",
         "header { revision: 2 } kvs { key: 'k' create_revision: 2 "
         "mod_revision: 2 version: 1 value: '1' } count: 1"}}},
      {"22 order by value without saying so",
       {Fine("put { key: 'a' value: '2' }", 2),
        Fine("put { key: 'b' value: '1' }", 3),
        {"range { key: 'a' range_end: 'c' sort_target: VALUE }",
         "header { revision: 3 } kvs { key: 'b' create_revision: 3 "
         "mod_revision: 3 version: 1 value: '1' } kvs { key: 'a' "
         "create_revision: 2 mod_revision: 2 version: 1 value: '2' } count: "
         "2"}}},
      {"23 ignore_value",
       {Refused("put { key: 'k' ignore_value: true }",
                "error 3 etcdserver: key not found"),
        Fine("put { key: 'k' }", 2),
        Refused("put { key: 'k' value: 'v' ignore_value: true }",
                "error 3 etcdserver: value is provided")}},
      {"24 plain put takes the key from its lease",
       {{"lease_grant { ID: 7 TTL: 60 }",
         "header { revision: 1 } ID: 7 TTL: 60"},
        Fine("put { key: 'k' lease: 7 }", 2),
        Fine("put { key: 'k' }", 3),
        {"range { key: 'k' }",
         "header { revision: 3 } kvs { key: 'k' create_revision: 2 "
         "mod_revision: 3 version: 2 } count: 1"},
        Fine("lease_revoke { ID: 7 }", 3)}},
      {"25 ignore_lease keeps it",
       {{"lease_grant { ID: 7 TTL: 60 }",
         "header { revision: 1 } ID: 7 TTL: 60"},
        Fine("put { key: 'k' lease: 7 }", 2),
        Fine("put { key: 'k' ignore_lease: true }", 3),
        Fine("lease_revoke { ID: 7 }", 4),
        Fine("range { key: 'k' }", 4)}},
      {"lease of a key in a comparison",
       {{"lease_grant { ID: 7 TTL: 60 }",
         "header { revision: 1 } ID: 7 TTL: 60"},
        Fine("put { key: 'k' lease: 7 }", 2),
        {"txn { compare { key: 'k' target: LEASE lease: 7 } compare { key: "
         "'none' target: LEASE } }",
         "header { revision: 2 } succeeded: true"}}},
      {"27 revocation of a lease that is gone",
       {Refused("lease_revoke { ID: 7 }",
                "error 5 etcdserver: requested lease not found")}},
      {"28 times of leases",
       {{"lease_grant { ID: 7 }", "header { revision: 1 } ID: 7 TTL: 2"},
        Refused("lease_grant { ID: 8 TTL: 9000000001 }",
                "error 11 etcdserver: too large lease TTL")}},
      {"36 compaction",
       {Fine("put { key: 'k' }", 2),
        Fine("put { key: 'k' }", 3),
        Fine("compact { revision: 3 }", 3),
        Refused("compact { revision: 3 }", kCompacted),
        Refused("compact { revision: 4 }", kFuture),
        {"range { key: 'k' revision: 3 }",
         "header { revision: 3 } kvs { key: 'k' create_revision: 2 "
         "mod_revision: 3 version: 2 } count: 1"},
        Refused("range { key: 'k' revision: 2 }", kCompacted)}},
      {"40 creation of a key that exists",
       {Fine("put { key: 'f' }", 2),
        {"txn { compare { target: CREATE key: 'f' create_revision: 0 } success "
         "{ request_put { key: 'f' } } }",
         "header { revision: 2 }"}}},
  };
}

class TrapsTest : public ::testing::TestWithParam<Trap> {};

TEST_P(TrapsTest, AnswersAsEtcdDoes) {
  testing::TestKvStore store;
  for (const auto& [request, answer] : GetParam().steps) {
    EXPECT_EQ(store.Do(request), answer) << request.substr(0, 200);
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

}  // namespace
}  // namespace jaco::kv
