// Tests RocksDbStore on failing disks. After a restart, the store must be in a
// state that it actually passed through.

#include <rocksdb/version.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/testing/store_script.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"

namespace jaco::kv {
namespace {

using raft::LogIndex;
using sim::SimFileSystem;
using Fault = SimFileSystem::Fault;

constexpr char kDirectory[] = "keys";

std::unique_ptr<RocksDbStore> OpenOrDie(env::FileSystem& fs) {
  auto rows = RocksDbStore::Open(fs, kDirectory, {});
  EXPECT_TRUE(rows.ok()) << rows.status();
  return *std::move(rows);
}

// A sequence of steps, and the expected state after each step.
struct Script {
  std::vector<Step> steps;
  std::map<LogIndex, std::vector<std::string>> states;
  bool has_large_flushes = false;  // If true, three of four flushes are large.
  bool separates_values = false;
};

Script DrawScript(int count) {
  Script script;
  Prng prng(7);
  MemoryStore model;
  script.states[model.applied()] = *AskForAll(model);
  for (int i = 0; i < count; ++i) {
    script.steps.push_back(DrawStep(model, prng));
    EXPECT_TRUE(Run(script.steps.back(), model).ok());
    script.states[model.applied()] = *AskForAll(model);
  }
  return script;
}

struct Progress {
  LogIndex durable;
  absl::Status status;
};

// Runs the steps that the store has not applied yet. Flushes after every eighth
// step.
Progress RunScript(env::FileSystem& fs, const Script& script) {
  RocksDbStoreOptions options;
  if (script.separates_values) SeparateSmallValues(options.db.sizes);
  auto opened = RocksDbStore::Open(fs, kDirectory, options);
  if (!opened.ok()) return {.status = opened.status()};
  RocksDbStore& rows = **opened;
  if (script.separates_values) rows.AllowSeparateValues();
  Progress progress{.durable = rows.durable()};
  for (size_t i = 0; i < script.steps.size(); ++i) {
    if (script.steps[i].applied <= rows.applied()) continue;
    progress.status = Run(script.steps[i], rows);
    if (script.has_large_flushes && i % 8 == 7 && i % 32 != 7) {
      progress.status.Update(AddBallast(rows));
    }
    if (progress.status.ok() && i % 8 == 7) {
      progress.status = rows.EndFlush(rows.BeginFlush()());
      progress.durable = rows.durable();
    }
    if (progress.status.ok()) progress.status = Ask(rows, Prng(i)).status();
    if (!progress.status.ok()) break;
  }
  return progress;
}

// Opens the store after a power loss and checks its state.
void CheckState(SimFileSystem& fs, const Script& script,
                const Progress& progress) {
  EXPECT_EQ(KvDatabase::CheckBeforeOpen(fs, kDirectory, progress.durable),
            absl::OkStatus());
  const auto rows = OpenOrDie(fs);
  EXPECT_GE(rows->applied(), progress.durable);
  ASSERT_TRUE(script.states.contains(rows->applied()));
  EXPECT_EQ(*AskForAll(*rows), script.states.at(rows->applied()));
}

// Runs the script repeatedly on copies of `disk`, failing a later file
// operation each time. Returns the number of runs.
uint64_t FailEachOperationOn(const SimFileSystem& disk, const Script& script,
                             Fault fault, absl::StatusCode code) {
  for (uint64_t operation = 1;; ++operation) {
    SCOPED_TRACE(absl::StrCat("operation ", operation));
    const std::unique_ptr<SimFileSystem> fs = disk.Clone();
    const uint64_t last = fs->operations() + operation;
    fs->FailAt(last, fault);
    const Progress progress = RunScript(*fs, script);
    if (fs->operations() < last) return operation;
    EXPECT_TRUE(progress.status.ok() || progress.status.code() == code)
        << progress.status;
    fs->FailAt(0, fault);
    Prng prng(operation);
    fs->Crash(prng);
    CheckState(*fs, script, progress);
    if (::testing::Test::HasFailure()) return operation;
  }
}

class RocksDbStoreCrashTest
    : public ::testing::TestWithParam<std::pair<Fault, absl::StatusCode>> {
 protected:
  uint64_t FailEveryOperation(const Script& script) {
    const auto [fault, code] = GetParam();
    return FailEachOperationOn(disk_, script, fault, code);
  }

  SimFileSystem disk_{Prng(1)};
};

// Each fault must be harmless or cause an error. It must never cause an abort,
// a hang or a wrong state.
TEST_P(RocksDbStoreCrashTest, RecoversAnEarlierState) {
  ASSERT_TRUE(RunScript(disk_, DrawScript(64)).status.ok());
  EXPECT_GT(FailEveryOperation(DrawScript(80)), 100);
}

TEST_P(RocksDbStoreCrashTest, LargeFlushesRecoverAnEarlierState) {
  Script script = DrawScript(64);
  script.has_large_flushes = true;
  ASSERT_TRUE(RunScript(disk_, script).status.ok());
  script = DrawScript(88);
  script.has_large_flushes = true;
  EXPECT_GT(FailEveryOperation(script), 100);
}

// Covers the first separate values of an older store, and dropping old ones.
TEST_P(RocksDbStoreCrashTest, SeparateValuesRecoverAnEarlierState) {
  ASSERT_TRUE(RunScript(disk_, DrawScript(24)).status.ok());
  for (const bool has_large_flushes : {false, true}) {
    Script script = DrawScript(has_large_flushes ? 40 : 80);
    script.has_large_flushes = has_large_flushes;
    script.separates_values = true;
    EXPECT_GT(FailEveryOperation(script), 100);
  }
}

TEST_P(RocksDbStoreCrashTest, LeavesAStoreThatCanBeMade) {
  EXPECT_GT(FailEveryOperation(DrawScript(0)), 50);
}

INSTANTIATE_TEST_SUITE_P(
    Faults, RocksDbStoreCrashTest,
    ::testing::Values(std::pair(Fault::kCrash, absl::StatusCode::kInternal),
                      std::pair(Fault::kNoSpace,
                                absl::StatusCode::kResourceExhausted),
                      std::pair(Fault::kIoError, absl::StatusCode::kDataLoss)));

TEST(RocksDbStoreDiskTest, TheSameCallsMakeTheSameFileOperations) {
  if (ROCKSDB_MAJOR > 7) GTEST_SKIP() << "this RocksDB flushes in any order";
  Script script = DrawScript(1'000);
  script.separates_values = true;
  std::vector<std::string> traces[2];
  for (std::vector<std::string>& trace : traces) {
    SimFileSystem fs(Prng(1));
    fs.SetObserver([&](absl::string_view operation, absl::string_view path,
                       uint64_t size) {
      trace.push_back(absl::StrCat(operation, " ", path, " ", size));
    });
    const Progress progress = RunScript(fs, script);
    ASSERT_TRUE(progress.status.ok()) << progress.status;
    OpenOrDie(fs);
  }
  EXPECT_EQ(traces[0].size(), traces[1].size());
  EXPECT_EQ(traces[0], traces[1]);
}

std::vector<std::string> TablesOf(SimFileSystem& fs) {
  std::vector<std::string> paths;
  const auto names = fs.List(kDirectory);
  for (const std::string& name : *names) {
    if (absl::EndsWith(name, ".sst")) {
      paths.push_back(absl::StrCat(kDirectory, "/", name));
    }
  }
  return paths;
}

TEST(RocksDbStoreDiskTest, CorruptionIsFoundAndNamesTheFile) {
  SimFileSystem fs(Prng(1));
  ASSERT_TRUE(RunScript(fs, DrawScript(64)).status.ok());
  const std::vector<std::string> tables = TablesOf(fs);
  ASSERT_FALSE(tables.empty());
  for (const std::string& path : tables) {
    fs.FlipBit(path, 20, 5);
    auto rows = RocksDbStore::Open(fs, kDirectory, {});
    const absl::Status error =
        rows.ok() ? AskForAll(**rows).status() : rows.status();
    EXPECT_TRUE(storage::IsDamage(error)) << error;
    EXPECT_THAT(error.message(), ::testing::HasSubstr(path));
    rows = absl::CancelledError();
    fs.FlipBit(path, 20, 5);  // Undo the corruption.
  }
  OpenOrDie(fs);
}

TEST(RocksDbStoreDiskTest, AnAppendToTheManifestMayBeTornInAnyWay) {
  const Script script = DrawScript(32);
  SimFileSystem fs(Prng(1));
  std::vector<uint64_t> appends;
  fs.SetObserver(
      [&](absl::string_view operation, absl::string_view path, uint64_t) {
        if (absl::StartsWithIgnoreCase(operation, "write") &&
            absl::StrContains(path, "MANIFEST")) {
          appends.push_back(fs.operations());
        }
      });
  ASSERT_TRUE(RunScript(fs, script).status.ok());
  ASSERT_GT(appends.size(), 10);
  for (const uint64_t append : appends) {
    SimFileSystem cut(Prng(1));
    cut.FailAt(append + 1, Fault::kCrash);
    const Progress progress = RunScript(cut, script);
    for (uint64_t outcome = 0; outcome < 16; ++outcome) {
      const std::unique_ptr<SimFileSystem> left = cut.Clone();
      Prng prng(append * 16 + outcome);
      left->Crash(prng);
      CheckState(*left, script, progress);
    }
  }
}

}  // namespace
}  // namespace jaco::kv
