#include "jaco/kv/mvcc/machine.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {
namespace {

using ::testing::ElementsAre;

std::vector<std::string> EventLines(const testing::TestKvStore& store) {
  std::vector<std::string> lines;
  for (const SharedEvents& events : store.events()) {
    lines.push_back(testing::Line(*events));
  }
  return lines;
}

Command Expired(uint64_t term, const std::vector<int64_t>& ids) {
  Command command;
  command.mutable_leases_expired()->set_term(term);
  for (const int64_t id : ids) command.mutable_leases_expired()->add_ids(id);
  return command;
}

// Grants leases 1 and 2 with two keys each, and lease 3 without keys.
void GrantThree(testing::TestKvStore& store) {
  for (const char* id : {"1", "2", "3"}) {
    store.Do(absl::StrCat("lease_grant { ID: ", id, " TTL: 60 }"));
  }
  store.Do("put { key: 'b' value: 'x' lease: 1 }");
  store.Do("put { key: 'a' value: 'x' lease: 1 }");
  store.Do("put { key: 'd' value: 'x' lease: 2 }");
  store.Do("put { key: 'c' value: 'x' lease: 2 }");
}

TEST(MachineTest, EventsAreTheChangesInTheirOrder) {
  testing::TestKvStore store;
  store.Do("put { key: 'k' value: '1' }");
  store.Do(
      "txn { success { request_put { key: 'z' value: '2' } } success { "
      "request_delete_range { key: 'a' range_end: 'l' } } }");
  store.Do("delete_range { key: 'k' }");
  EXPECT_THAT(EventLines(store), ElementsAre("2: k=1", "3: z=2, -k"));
}

TEST(MachineTest, EachLeaseEndsInARevisionOfItsOwn) {
  for (const int64_t rows_max : {1, 2, 1000}) {
    testing::TestKvStore store(rows_max);
    GrantThree(store);
    EXPECT_TRUE(store.Apply(Expired(1, {2, 9, 3, 1})).status.ok());
    EXPECT_EQ(EventLines(store)[4], "6: -c, -d");
    EXPECT_EQ(EventLines(store)[5], "7: -a, -b");
    EXPECT_EQ(store.rows().revision(), 7);
    EXPECT_TRUE(store.machine().leases().leases().empty());
  }
}

TEST(MachineTest, LeaseExpiryIsIgnoredInALaterTerm) {
  testing::TestKvStore store;
  GrantThree(store);
  EXPECT_TRUE(store.Apply(Expired(0, {1, 2})).status.ok());
  EXPECT_EQ(store.machine().leases().leases().size(), 3);
  EXPECT_EQ(store.rows().revision(), 5);
}

// A server may stop when only the first lease's expiry is durable. It then
// applies the entry again and must reach the same state.
TEST(MachineTest, LeaseExpiryResumesAfterAStop) {
  testing::TestKvStore whole;
  GrantThree(whole);
  whole.Apply(Expired(1, {1, 2, 3}));

  testing::TestKvStore store;
  GrantThree(store);
  const raft::LogIndex before = store.machine().applied();
  store.machine().Begin(before + 1, raft::Term(1), Expired(1, {1, 2, 3}));
  const absl::StatusOr<MachineStep> step = store.machine().Step(1000);
  ASSERT_TRUE(step.ok());
  EXPECT_EQ(testing::Line(*step->events), "6: -a, -b");
  EXPECT_FALSE(step->apply_result.has_value());
  EXPECT_EQ(store.machine().applied(), before);
  EXPECT_EQ(store.machine().digest(), std::nullopt);

  store.Reopen();
  EXPECT_EQ(store.machine().digest(), std::nullopt);
  store.Apply(Expired(1, {1, 2, 3}));
  EXPECT_EQ(store.machine().applied(), before + 1);
  EXPECT_EQ(store.machine().digest(), whole.machine().digest());
  EXPECT_NE(store.machine().digest(), std::nullopt);
}

TEST(MachineTest, LargeDeletionsAreFoundInSlices) {
  testing::TestKvStore store(10);
  for (int i = 0; i < 35; ++i) {
    store.Do(absl::StrCat("put { key: 'k", i, "' }"));
  }
  Command command;
  command.mutable_delete_range()->set_key("k");
  command.mutable_delete_range()->set_range_end("l");
  store.machine().Begin(store.machine().applied() + 1, raft::Term(1), command);
  for (int i = 0; i < 3; ++i) {
    const absl::StatusOr<MachineStep> step = store.machine().Step(10);
    ASSERT_TRUE(step.ok());
    EXPECT_FALSE(step->apply_result.has_value());
    EXPECT_EQ(store.rows().revision(), 36) << "nothing is written yet";
  }
  const absl::StatusOr<MachineStep> last = store.machine().Step(10);
  ASSERT_TRUE(last.ok() && last->apply_result.has_value());
  EXPECT_EQ(last->events->changes.size(), 35);
  EXPECT_EQ(store.rows().revision(), 37);
}

TEST(MachineTest, DigestIsTheSameWhateverIsCompacted) {
  testing::TestKvStore compacted;
  testing::TestKvStore other;
  for (testing::TestKvStore* store : {&compacted, &other}) {
    GrantThree(*store);
    store->Do("put { key: 'a' value: 'y' }");
  }
  compacted.Do("compact { revision: 5 }");
  other.Do("compact { revision: 2 }");
  EXPECT_EQ(compacted.machine().digest(), other.machine().digest());
  other.Do("put { key: 'a' value: 'y' }");
  EXPECT_NE(compacted.machine().digest(), other.machine().digest());
}

TEST(MachineTest, DigestCoversLeases) {
  testing::TestKvStore a;
  testing::TestKvStore b;
  a.Do("lease_grant { ID: 1 TTL: 60 }");
  EXPECT_NE(a.machine().digest(), b.machine().digest());
  b.Do("lease_grant { ID: 1 TTL: 60 }");
  EXPECT_EQ(a.machine().digest(), b.machine().digest());
  a.Do("lease_revoke { ID: 1 }");
  b.Do("lease_revoke { ID: 1 }");
  EXPECT_EQ(a.machine().digest(), testing::TestKvStore().machine().digest());
}

TEST(MachineTest, ContinuesWithTheRows) {
  testing::TestKvStore store;
  GrantThree(store);
  store.Do("put { key: 'a' }");
  const std::optional<Hash128> digest = store.machine().digest();
  store.Reopen();
  EXPECT_EQ(store.machine().digest(), digest);
  EXPECT_THAT(store.machine().leases().Find(1)->keys, ElementsAre("b"));
  EXPECT_EQ(store.Do("lease_revoke { ID: 2 }"), "header { revision: 7 }");
}

TEST(MachineTest, ContentReaderFindsTheDigestThatIsKept) {
  testing::TestKvStore store;
  GrantThree(store);
  const ContentDigest before = store.machine().content();
  store.Do("delete_range { key: 'a' range_end: 'c' }");
  for (const Revision revision : {0, 5}) {
    ContentReader reader(revision);
    while (!*reader.Step(store.rows(), 1)) {
    }
    EXPECT_EQ(reader.digest(),
              revision == 5 ? before : store.machine().content());
  }
}

TEST(MachineTest, FirstCompactionMayBeOfNothing) {
  testing::TestKvStore store;
  EXPECT_EQ(store.Do("compact { }"), "header { revision: 1 }");
  store.Do("put { key: 'k' }");
  EXPECT_EQ(store.Do("compact { revision: 1 }"), "header { revision: 2 }");
  EXPECT_EQ(store.Do("compact { }"),
            "error 11 etcdserver: mvcc: required revision has been compacted");
}

TEST(MachineTest, LeasesAreGrantedOnce) {
  testing::TestKvStore store;
  EXPECT_EQ(store.Do("lease_grant { ID: -5 TTL: 60 }"),
            "header { revision: 1 } ID: -5 TTL: 60");
  EXPECT_EQ(store.Do("lease_grant { ID: -5 TTL: 60 }"),
            "error 9 etcdserver: lease already exists");
}

TEST(MachineTest, ReadsTransactionsThatOnlyRead) {
  testing::TestKvStore store;
  store.Do("put { key: 'k' value: 'v' }");
  EXPECT_EQ(store.Do("read { compare { key: 'k' target: VALUE value: 'v' } "
                     "success { request_range { key: 'k' count_only: true } } "
                     "}"),
            "header { revision: 2 } succeeded: true responses { response_range "
            "{ header { revision: 2 } count: 1 } }");
  EXPECT_EQ(store.machine().applied(), raft::LogIndex(1));
}

}  // namespace
}  // namespace jaco::kv
