#include "jaco/ops/schedule/backup_scheduler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

using ::testing::HasSubstr;
using ::testing::SizeIs;
using Fault = sim::SimFileSystem::Fault;

constexpr char kPassphrase[] = "correct horse";

std::string PartedBackup() {
  PartedArchiveWriter writer;
  std::string archive =
      writer.Add(*EncodeBackup({.state = "s", .keyring = ""}));
  archive += writer.Add("keys");
  return archive + writer.Finish();
}

// Makes its reader wait before each chunk.
class SlowStream final : public net::BodyStream {
 public:
  SlowStream(env::EventLoop* loop, std::string bytes)
      : loop_(loop), rest_(std::move(bytes)) {}

  std::optional<std::string> Next(Ready ready) override {
    if (!std::exchange(waited_, !waited_)) {
      loop_->Post(std::move(ready));
      return "";
    }
    if (rest_.empty()) return std::nullopt;
    std::string chunk = rest_.substr(0, 200);
    rest_.erase(0, chunk.size());
    return chunk;
  }

 private:
  env::EventLoop* loop_;
  std::string rest_;
  bool waited_ = false;
};

// A server that writes a backup every 100 s.
struct BackupHost {
  explicit BackupHost(int64_t retained) : retain(retained) {
    JACO_CHECK(storage::MakeDirectory(files, "/etc").ok());
    JACO_CHECK(storage::ReplaceFile(files, "/etc", "key", kPassphrase).ok());
    Restart();
  }

  void Restart() {
    disk.reset();
    loop.emplace(queue, clock, 1, Duration(), Prng(1));
    disk.emplace(queue, *loop, files, sim::DiskOptions(), Prng(1));
    const auto request = [this](net::HttpReply reply) {
      if (responds)
        reply({.stream = std::make_unique<SlowStream>(&*loop, archive)});
    };
    scheduler.emplace(
        BackupScheduleOptions{"/b", "/etc/key", Seconds(100), retain},
        env::Environment{.clock = &clock,
                         .loop = &*loop,
                         .disk = &*disk,
                         .entropy = &entropy,
                         .logger = &logger},
        BackupScheduler::Dependencies{
            .owner = [] { return "c-n"; },
            .request = request,
            .report = [this](const BackupStatus& now) { status = now; },
            .check_space = [](uint64_t) { return absl::OkStatus(); },
            .cost = {.passes = 1, .memory_kib = 8}});
  }

  void Run(int64_t seconds) {
    bool over = false;
    loop->After(Seconds(seconds), [&over] { over = true; });
    for (sim::Event event; !over && queue.Pop(&event);) event.task();
  }

  std::vector<std::string> Names() { return *files.List("/b"); }

  // Returns the number of backups, and expects each of them to be intact.
  int CountBackups() {
    int count = 0;
    for (const std::string& name : Names()) {
      if (!name.ends_with(".backup")) continue;
      ++count;
      EXPECT_EQ(OpenSealedFile(files.Contents("/b/" + name), kPassphrase)
                    .value_or(name),
                PartedBackup());
    }
    return count;
  }

  int64_t retain;
  std::string archive = PartedBackup();
  bool responds = true;
  BackupStatus status;
  sim::EventQueue queue;
  sim::SimClock clock{queue, {}};
  sim::SimFileSystem files{Prng(1)};
  sim::SimEntropy entropy{1};
  NullLogger logger;
  std::optional<BackupScheduler> scheduler;
  std::optional<sim::SimEventLoop> loop;
  std::optional<sim::SimDisk> disk;
};

TEST(BackupSchedulerTest, KeepsTheNewestAndResumesAfterARestart) {
  BackupHost host(3);
  host.Run(550);
  EXPECT_EQ(host.CountBackups(), 3);
  const auto names = host.Names();
  host.Restart();
  host.Run(10);
  EXPECT_EQ(host.Names(), names);
  EXPECT_EQ(host.status.last_success - sim::SimClock::WallOrigin(),
            absl::Seconds(500));
}

TEST(BackupSchedulerTest, LeavesOtherFilesAlone) {
  BackupHost host(1);
  host.Run(50);
  const std::vector<std::string> others = {
      "jaco-c-n-1-20200101T000000Z.backup", "jaco-d-n-20200101T000000Z.backup",
      "jaco-c-n-20200101T000000Z.backup.keep", "jaco-c-n-infinite-past",
      "notes"};
  for (const std::string& name : others) {
    ASSERT_TRUE(storage::ReplaceFile(host.files, "/b", name, "x").ok());
  }
  host.Run(300);
  EXPECT_THAT(host.Names(), testing::IsSupersetOf(others));
  EXPECT_THAT(host.Names(), SizeIs(others.size() + 1));
}

TEST(BackupSchedulerTest, ContinuesAfterTheClockIsSetBack) {
  BackupHost host(1);
  host.Run(50);
  host.clock.JumpWall(Seconds(-1'000'000));
  host.Run(300);
  EXPECT_EQ(host.CountBackups(), 2);
  EXPECT_LE(host.status.last_success, host.clock.WallNow());
}

TEST(BackupSchedulerTest, NoFaultCostsTheLastBackup) {
  BackupHost calm(1);
  calm.Run(50);
  const uint64_t first = calm.files.operations() + 1;
  calm.Run(100);
  for (uint64_t at = first; at <= calm.files.operations(); ++at) {
    for (const Fault fault :
         {Fault::kCrash, Fault::kIoError, Fault::kNoSpace}) {
      for (uint64_t seed = 1; seed <= 4; ++seed) {
        SCOPED_TRACE(testing::Message()
                     << "operation " << at << ", seed " << seed);
        BackupHost host(1);
        host.files.FailAt(at, fault);
        host.Run(190);
        Prng prng(at * seed);
        host.files.Crash(prng);
        ASSERT_GE(host.CountBackups(), 1);
        host.Restart();
        host.Run(160);
        ASSERT_EQ(host.status.error, "");
        ASSERT_THAT(host.Names(), SizeIs(1));
      }
    }
  }
}

TEST(BackupSchedulerTest, ReportsAFullDiskAndRecovers) {
  BackupHost host(1);
  host.Run(50);
  const auto names = host.Names();
  host.files.SetCapacity(host.files.used_bytes() + 100);
  host.Run(100);
  EXPECT_NE(host.status.error, "");
  EXPECT_EQ(host.Names(), names);
  host.files.SetCapacity(1'000'000);
  host.Run(100);
  EXPECT_EQ(host.status.error, "");
  EXPECT_NE(host.Names(), names);
}

TEST(BackupSchedulerTest, RejectsAnIncompleteArchive) {
  for (const std::string& whole : {PartedBackup(), *EncodeBackup({})}) {
    BackupHost host(1);
    host.archive = whole.substr(0, whole.size() - 40);
    host.Run(50);
    EXPECT_THAT(host.Names(), SizeIs(0));
    EXPECT_NE(host.status.error, "");
    host.archive = whole;
    host.Run(50);
    EXPECT_THAT(host.Names(), SizeIs(1));
  }
}

TEST(BackupSchedulerTest, RejectsAFileThatTheDiskCorrupted) {
  BackupHost host(1);
  host.files.SetObserver(
      [&host](absl::string_view operation, absl::string_view path, uint64_t) {
        if (operation == "Sync") host.files.FlipBit(path, 200, 0);
      });
  host.Run(50);
  EXPECT_THAT(host.Names(), SizeIs(0));
  EXPECT_THAT(host.status.error, HasSubstr("corrupt"));
}

TEST(BackupSchedulerTest, RetriesIfTheServerDoesNotRespond) {
  BackupHost host(1);
  host.responds = false;
  host.Run(602);
  EXPECT_THAT(host.status.error, HasSubstr("no data"));
  host.responds = true;
  host.Run(10);
  EXPECT_EQ(host.CountBackups(), 1);
}

}  // namespace
}  // namespace jaco::server
