#include "jaco/kv/migration/follower.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/migration/testing/busy_source.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv::testing {
namespace {

using ::testing::HasSubstr;

// Some steps time out, and are applied later, twice or never.
class UnreliableTarget final : public FollowTarget {
 public:
  explicit UnreliableTarget(uint64_t seed) : prng_(seed) {}

  absl::StatusOr<etcdserverpb::RangeResponse> Range(
      const etcdserverpb::RangeRequest& request) override {
    auto response = store.Range(request).value();
    for (mvccpb::KeyValue& kv : *response.mutable_kvs()) {
      if (kv.key() == corrupt_key) kv.set_version(99);
    }
    return response;
  }
  absl::StatusOr<etcdserverpb::LeaseLeasesResponse> Leases() override {
    return LeasesOf(store);
  }
  absl::StatusOr<ImportStatus> ReadStatus() override {
    ImportStatus status;
    status.mutable_header()->set_revision(store.rows().revision());
    status.set_compact_revision(store.rows().compacted());
    status.set_has_users(users > 0);
    *status.mutable_state() = store.machine().importer().state();
    return status;
  }
  absl::StatusOr<etcdserverpb::TxnResponse> Apply(
      const ImportStep& step) override {
    if (on_next_step) std::exchange(on_next_step, nullptr)();
    if (!late_.empty() && prng_.Between(0, 5) == 0) {
      store.Apply(late_[prng_.Between(0, late_.size() - 1)]);
    }
    Command command;
    *command.mutable_import_step() = step;
    if (prng_.Between(0, 15) != 0) {
      return std::get<etcdserverpb::TxnResponse>(store.Apply(command).response);
    }
    late_.push_back(command);
    if (prng_.Between(0, 1) == 0) store.Apply(command);
    store.Reopen();
    return absl::UnavailableError("injected");
  }
  absl::Status ReplaceUsers(const EtcdAuth& auth) override {
    users = auth.users.size();
    return absl::OkStatus();
  }

  TestKvStore store;
  size_t users = 0;
  std::string corrupt_key;
  std::function<void()> on_next_step;

 private:
  Prng prng_;
  std::vector<Command> late_;
};

struct Migration {
  explicit Migration(uint64_t seed) : source(seed), target(~seed) {}

  Follower Start(bool switch_over) {
    return Follower(&source, &target,
                    {.id = ++commands << 32, .switch_over = switch_over},
                    [this](const std::string& line) { output += line; });
  }
  // Runs until the follower is done or has failed permanently.
  static absl::Status Run(Follower& follower, uint64_t steps = 1000) {
    for (; steps > 0 && !follower.done(); --steps) {
      const absl::Status status = follower.Step(/*poll=*/steps % 3 == 0);
      if (!status.ok() && !absl::IsUnavailable(status)) return status;
    }
    return absl::OkStatus();
  }
  static void RunUntil(Follower& follower, Follower::Phase phase) {
    while (follower.phase() < phase) {
      ASSERT_EQ(Run(follower, 1), absl::OkStatus());
    }
  }
  void WriteToSource(int revisions) {
    Command command;
    for (int i = 0; i < revisions; ++i) {
      command.mutable_put()->set_key(absl::StrCat("a", i % 100));
      source.store().Apply(command);
    }
  }
  std::string ErrorOfSwitch() {
    Follower follower = Start(/*switch_over=*/true);
    const absl::Status status = Run(follower);
    EXPECT_FALSE(source.frozen());
    return std::string(status.message());
  }

  BusySource source;
  UnreliableTarget target;
  uint64_t commands = 0;
  std::string output;
};

TEST(FollowerTest, MakesAnExactCopyDespiteFaultsAndRestarts) {
  int overtaken = 0;
  for (uint64_t seed = 0; seed < 150; ++seed) {
    SCOPED_TRACE(seed);
    Migration run(seed);
    for (const bool switch_over : {false, false, true}) {
      run.source.Work(seed % 30);
      run.source.AddUser(absl::StrCat(run.commands));
      Follower killed = run.Start(switch_over);
      ASSERT_EQ(Migration::Run(killed, seed % 7), absl::OkStatus());
    }
    Follower follower = run.Start(/*switch_over=*/true);
    if (!Migration::Run(follower).ok()) {
      ASSERT_TRUE(run.source.frozen());
      run.source.Disarm();
      ASSERT_EQ(Migration::Run(follower), absl::OkStatus());
    }
    ASSERT_EQ(follower.phase(), Follower::Phase::kSwitched);
    TestKvStore& source = run.source.store();
    TestKvStore& target = run.target.store;
    ASSERT_TRUE(run.source.frozen());
    ASSERT_EQ(target.machine().digest(), source.machine().digest());
    for (Revision at = 1; at <= source.rows().revision(); ++at) {
      const std::string range =
          absl::StrCat("range { key: 'a' range_end: '~' revision: ", at, " }");
      ASSERT_EQ(target.Do(range), source.Do(range));
    }
    EXPECT_EQ(run.target.users, 3u);
    EXPECT_EQ(target.Do("put { key: 'a' }"), source.Do("put { key: 'a' }"));
    overtaken += absl::StrContains(run.output, "new snapshot") ? 1 : 0;
  }
  EXPECT_GT(overtaken, 20);
}

TEST(FollowerTest, LostAndLateHeartbeatsDoNotHarmTheCopy) {
  for (uint64_t seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE(seed);
    Migration run(seed);
    run.source.Work(20);
    Follower follower = run.Start(/*switch_over=*/false);
    for (int i = 0; i < 30; ++i) {
      const absl::Status status = follower.Step(/*poll=*/i % 3 == 0);
      ASSERT_TRUE(status.ok() || absl::IsUnavailable(status)) << status;
      if (status.ok()) follower.SendHeartbeat().IgnoreError();
    }
    Follower last = run.Start(/*switch_over=*/true);
    ASSERT_EQ(Migration::Run(last), absl::OkStatus());
    ASSERT_EQ(last.phase(), Follower::Phase::kSwitched);
    TestKvStore& source = run.source.store();
    ASSERT_EQ(run.target.store.machine().digest(), source.machine().digest());
  }
}

TEST(FollowerTest, ALaterCommandTakesOver) {
  Migration run(1);
  Follower first = run.Start(/*switch_over=*/false);
  Follower second = run.Start(/*switch_over=*/false);
  // Each run starts with a poll, because the two share the source's one watch.
  for (Follower* follower : {&first, &second, &first, &second}) {
    EXPECT_EQ(Migration::Run(*follower, 21), absl::OkStatus());
  }
  EXPECT_EQ(first.phase(), Follower::Phase::kReplaced);
  EXPECT_FALSE(second.done());
  run.source.set_id(8);
  EXPECT_THAT(run.ErrorOfSwitch(), HasSubstr("is a copy of cluster 7"));
}

TEST(FollowerTest, ReadsALongBacklogFromASnapshot) {
  Migration run(1);
  run.WriteToSource(1);
  Follower stopped = run.Start(/*switch_over=*/false);
  Migration::RunUntil(stopped, Follower::Phase::kVerified);
  run.WriteToSource(22'000);
  Follower follower = run.Start(/*switch_over=*/true);
  Migration::RunUntil(follower, Follower::Phase::kSwitched);
  EXPECT_THAT(run.output, HasSubstr("revisions ahead; reading a new snapshot"));
  EXPECT_EQ(run.target.store.machine().digest(),
            run.source.store().machine().digest());
}

TEST(FollowerTest, CatchesUpBeforeItStopsTheWritesOfTheSource) {
  Migration run(1);
  Follower follower = run.Start(/*switch_over=*/true);
  Migration::RunUntil(follower, Follower::Phase::kPrepared);
  run.source.store().Do("lease_grant { ID: 77 TTL: 9 }");
  run.target.on_next_step = [&run] { run.WriteToSource(6000); };
  Migration::RunUntil(follower, Follower::Phase::kFreezing);
  EXPECT_GT(follower.revision(), 6000);
  EXPECT_NE(run.target.store.machine().leases().Find(77), nullptr);
}

TEST(FollowerTest, ADifferencePreventsTheSwitch) {
  Migration run(1);
  for (int i = 0; i < 40; ++i) {
    run.source.store().Do(absl::StrCat("put { key: 'a", i, "' }"));
  }
  run.target.corrupt_key = "a9";
  EXPECT_THAT(run.ErrorOfSwitch(), HasSubstr("key \"a9\" differs"));
}

TEST(FollowerTest, DoesNotCopyUsersFromAFrozenSource) {
  Migration run(1);
  Follower follower = run.Start(/*switch_over=*/true);
  while (follower.phase() != Follower::Phase::kFreezing) {
    ASSERT_EQ(Migration::Run(follower, 1), absl::OkStatus());
  }
  run.source.AddUser("late");
  EXPECT_THAT(Migration::Run(follower).ToString(), HasSubstr("alarm disarm"));
  EXPECT_EQ(run.target.users, 0u);
}

TEST(FollowerTest, RefusesATargetThatIsInUse) {
  for (const char* use : {"put { key: 'a' }", "lease_grant { ID: 1 }"}) {
    Migration run(1);
    run.target.store.Do(use);
    EXPECT_THAT(run.ErrorOfSwitch(), HasSubstr("only a new cluster"));
  }
  Migration run(1);
  run.target.users = 1;
  EXPECT_THAT(run.ErrorOfSwitch(), HasSubstr("--replace-users"));
}

}  // namespace

}  // namespace jaco::kv::testing
