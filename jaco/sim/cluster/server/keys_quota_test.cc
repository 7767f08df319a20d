// Tests a full key-value store: it rejects new data, serves everything else,
// and can be recovered.

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

class QuotaTest : public KeysTest {
 protected:
  void SetQuotas(uint64_t bytes) {
    for (const auto& process : processes_) {
      At(process.first).keys().SetQuota(bytes);
    }
  }
  // Writes until a put is rejected, and returns the number of successful puts.
  int Fill(NodeNumber node) {
    for (int i = 0; i < 100; ++i) {
      const std::string key = absl::StrCat("k", i);
      const auto response = Write(node, PutOf(key, std::string(1000, 'v')));
      if (response.ok()) continue;
      EXPECT_EQ(etcd::ErrorOf(response.status()), etcd::Error::kNoSpace)
          << response.status();
      return i;
    }
    return 100;
  }
  size_t Alarms(NodeNumber node) {
    return At(node).state().Get<fsm::AlarmState>().alarms().size();
  }
  void ClearAlarms() {
    const auto alarms = At(1).state().Get<fsm::AlarmState>().alarms();
    for (const auto& [name, alarm] : alarms) {
      At(1).Get<AlarmService>().Set(alarm, false, [](const absl::Status& s) {
        EXPECT_TRUE(s.ok()) << s;
      });
    }
    Run(Seconds(1));
    EXPECT_EQ(Alarms(1), 0u);
  }
  absl::Status Delete(NodeNumber node, const std::string& key) {
    kv::Command command;
    command.mutable_delete_range()->set_key(key);
    command.mutable_delete_range()->set_range_end("z");
    return Write(node, std::move(command)).status();
  }
  absl::Status Compact(NodeNumber node) {
    kv::Command command;
    command.mutable_compact()->set_revision(
        At(node).keys().header().revision());
    return Write(node, std::move(command)).status();
  }
};

TEST_F(QuotaTest, AFullStoreOnlyShrinks) {
  FoundWithKeys(3);
  SetQuotas(20'000);
  const int taken = Fill(1);
  EXPECT_GT(taken, 10);
  EXPECT_LT(taken, 20);
  Run(Seconds(1));
  const auto before = All(1);
  EXPECT_EQ(before.size(), static_cast<size_t>(taken));
  for (const NodeNumber node : {1, 2, 3}) {
    EXPECT_EQ(Alarms(node), 1u);
    // Small puts are rejected too, until the alarm is cleared.
    EXPECT_EQ(etcd::ErrorOf(Write(node, PutOf("a", "v")).status()),
              etcd::Error::kNoSpace);
  }
  EXPECT_EQ(All(1), before);
  // Compaction keeps the previous values of the keys changed by the last
  // revision, so make a second change before compacting.
  EXPECT_TRUE(Delete(2, "k1").ok());
  EXPECT_TRUE(Delete(2, "k").ok());
  EXPECT_TRUE(Compact(3).ok());
  EXPECT_EQ(etcd::ErrorOf(Write(1, PutOf("a", "v")).status()),
            etcd::Error::kNoSpace);
  ClearAlarms();
  Put(1, "a", "v");
  ExpectSameEverywhere();
}

TEST_F(QuotaTest, TheAlarmComesBackWhereNothingWasFreed) {
  FoundWithKeys(3);
  SetQuotas(20'000);
  Fill(1);
  Run(Seconds(1));
  ClearAlarms();
  EXPECT_EQ(Fill(2), 0);
  Run(Seconds(1));
  EXPECT_EQ(Alarms(1), 1u);
}

class DiskQuotaTest : public QuotaTest {
 protected:
  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    KeepRowsInSmallFiles(options);
  }
};

// Deleted rows stay in the files until those are rewritten.
TEST_F(DiskQuotaTest, DefragmentFreesSpace) {
  FoundWithKeys(1);
  SetQuotas(100'000);
  EXPECT_LT(Fill(1), 100);
  EXPECT_TRUE(Delete(1, "k").ok());
  EXPECT_TRUE(Compact(1).ok());
  std::optional<absl::Status> tidied;
  At(1).keys().Defragment([&](const absl::Status& status) { tidied = status; });
  Run(Seconds(2));
  ASSERT_TRUE(tidied.has_value());
  EXPECT_TRUE(tidied->ok()) << *tidied;
  EXPECT_LT(At(1).keys().space().bytes(), 20'000u);
  ClearAlarms();
  EXPECT_GT(Fill(1), 10);
}

// The compacted revision keeps two copies of each key that it has deleted.
TEST_F(DiskQuotaTest, DeletingLongKeysCuresTheQuota) {
  FoundWithKeys(1);
  for (int i = 0; i < 80; ++i)
    Put(1, absl::StrCat("k", i, std::string(1000, 'k')), "");
  ASSERT_TRUE(Compact(1).ok());
  RunPastFlush();
  SetQuotas(120'000);
  ASSERT_TRUE(Delete(1, "k").ok());
  ASSERT_TRUE(Compact(1).ok());
  RunPastFlush();
  EXPECT_GT(At(1).keys().space().bytes(), 120'000u);
  EXPECT_EQ(Write(1, PutOf("a", "v")).status(), absl::OkStatus());
}

// The alarm is raised while there is still disk space for deletes. Older
// leaders do not track who has space, so one server is enough.
TEST_F(DiskQuotaTest, ADiskThatIsNearlyFullRaisesTheAlarmInAMixedCluster) {
  levels_[3] = 7;
  FoundWithKeys(3);
  Put(1, "k", "v");
  const auto full = static_cast<NodeNumber>(1 + Leader() % 3);
  files_[full]->SetCapacity(files_[full]->used_bytes() + 35'000);
  for (int i = 0; i < 12; ++i) {
    PutSoon(1, absl::StrCat("k", i), std::string(1000, 'v'));
  }
  RunPastFlush();
  EXPECT_EQ(Alarms(1), 1u);
  EXPECT_EQ(etcd::ErrorOf(Write(1, PutOf("a", "v")).status()),
            etcd::Error::kNoSpace);
  EXPECT_TRUE(Delete(1, "k").ok());
}

class FullRowsTest : public DiskQuotaTest {
 protected:
  void Adjust(NodeNumber node, ServerOptions* options) override {
    DiskQuotaTest::Adjust(node, options);
    options->keys.waiting_bytes_max = 10'000;
  }
};

// An operator may retry the compaction, and the server may retry automatically.
TEST_F(FullRowsTest, ACompactionIsRefusedWhereNothingCanBeWritten) {
  FoundWithKeys(1);
  Put(1, "k", "v");
  RunPastFlush();
  files_[1]->SetCapacity(files_[1]->used_bytes() + 18'000);
  Put(1, "k", std::string(12'000, 'v'));
  Run(Seconds(20));
  EXPECT_TRUE(Compact(1).ok());
  EXPECT_EQ(etcd::ErrorOf(Compact(1)), etcd::Error::kCompacted);
  files_[1]->SetCapacity(uint64_t{1} << 40);
  Run(Seconds(20));
  ClearAlarms();
  Put(1, "k", "later");
}

// A flush must succeed with little disk space, because the compaction that
// would free more space has to wait for that flush.
TEST_F(FullRowsTest, StoreWorksWithLittleDiskSpace) {
  FoundWithKeys(1);
  Put(1, "k", "v");
  RunPastFlush();
  const raft::LogIndex before = At(1).keys().durable();
  files_[1]->SetCapacity(files_[1]->used_bytes() + 18'000);
  Put(1, "k", std::string(12'000, 'v'));
  Run(Seconds(20));
  EXPECT_EQ(At(1).keys().durable(), before);
  EXPECT_TRUE(At(1).keys().cannot_flush());
  EXPECT_THAT(
      processes_[1]->logger.errors,
      ::testing::Contains(::testing::HasSubstr("keys are kept in memory")));
  // Reopening the store reserves space for two flushes if possible. Leave less
  // free space than that.
  files_[1]->SetCapacity(files_[1]->used_bytes() + 19'000);
  Run(Seconds(60));
  EXPECT_GT(At(1).keys().durable(), before);
  files_[1]->SetCapacity(uint64_t{1} << 40);
  Run(Seconds(60));
  EXPECT_FALSE(At(1).keys().cannot_flush());
}

}  // namespace
}  // namespace jaco::server
