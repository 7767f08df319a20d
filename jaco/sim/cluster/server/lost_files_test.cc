// Servers notice that files of their data directory are gone, and replace them.

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/ops/integrity/integrity_monitor.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/file_scrub.h"

namespace jaco::server {
namespace {

using ::testing::IsEmpty;

class LostFilesTest : public KeysTest {
 protected:
  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    KeepRowsInSmallFiles(options);
    options->store.flush_entries = 8;
    options->integrity = {.scrub_interval = Seconds(5),
                          .scrub_bytes_per_second = uint64_t{1} << 30,
                          .digest_interval = Seconds(3),
                          .retry = Seconds(1)};
  }

  // Bootstraps a cluster and writes keys. Returns a follower, or the only
  // server.
  NodeNumber FoundAndFill(int servers) {
    FoundWithKeys(servers);
    for (int i = 0; i < 60; ++i) {
      Put(Leader(), absl::StrCat("k", i), std::string(300, 'v'));
    }
    Issue(10);
    RunPastFlush();
    return static_cast<NodeNumber>(1 + Leader() % servers);
  }

  // Removes the files in `directory` whose names contain `part`.
  void RemoveFiles(NodeNumber node, const std::string& directory,
                   absl::string_view part) {
    const auto paths = *storage::ListPaths(*files_[node], directory, "");
    int removed = 0;
    for (const std::string& path : paths) {
      if (!absl::StrContains(path, part)) continue;
      ASSERT_TRUE(files_[node]->Remove(path).ok());
      ++removed;
    }
    ASSERT_GT(removed, 0);
    ASSERT_TRUE(files_[node]->SyncDirectory(directory).ok());
  }

  IntegrityMonitor& Monitor(NodeNumber node) {
    return At(node).Get<IntegrityMonitor>();
  }

  void StartAndExpectAllKeys(NodeNumber node) {
    Start(node);
    Run(Seconds(20));
    ASSERT_EQ(processes_[node]->started, absl::OkStatus());
    ASSERT_FALSE(processes_[node]->failed.has_value());
    EXPECT_THAT(Monitor(node).Findings(), IsEmpty());
    EXPECT_EQ(All(node), expected_);
  }
};

TEST_F(LostFilesTest, StartupRepairsStoresWithoutAManifest) {
  const NodeNumber victim = FoundAndFill(3);
  PowerLoss(victim);
  RemoveFiles(victim, "/data/keys", "MANIFEST");
  RemoveFiles(victim, "/data/state", "MANIFEST");
  StartAndExpectAllKeys(victim);
}

TEST_F(LostFilesTest, AnOnlyServerWithATruncatedManifestKeepsItsTables) {
  FoundAndFill(1);
  PowerLoss(1);
  sim::SimFileSystem& files = *files_[1];
  const auto names = *files.List("/data/keys");
  for (const std::string& name : names) {
    if (!name.starts_with("MANIFEST")) continue;
    const std::string bytes = *storage::ReadFile(files, "/data/keys/" + name);
    ASSERT_TRUE(
        storage::ReplaceFile(files, "/data/keys", name, bytes.substr(0, 400))
            .ok());
  }
  Start(1);
  Run(Seconds(3));
  ASSERT_TRUE(processes_[1]->failed.has_value());
  EXPECT_TRUE(absl::IsDataLoss(*processes_[1]->failed));
  EXPECT_EQ(*files.List("/data/keys"), names);
}

TEST_F(LostFilesTest, AScrubReplacesLostKeyTables) {
  const NodeNumber victim = FoundAndFill(3);
  Run(Seconds(10));  // A scrub leaves all tables open, so reads keep working.
  RemoveFiles(victim, "/data/keys", ".sst");
  Run(Seconds(20));
  EXPECT_EQ(Monitor(victim).Repaired(), 1u);
  PowerLoss(victim);
  StartAndExpectAllKeys(victim);
}

TEST_F(LostFilesTest, AnOnlyServerReplacesOtherLostFilesFromMemory) {
  FoundAndFill(1);
  RemoveFiles(1, "/data/state", ".sst");
  RemoveFiles(1, "/data/snapshots", ".snapshot");
  RemoveFiles(1, "/data/raft", ".log");
  Run(Seconds(40));
  // There may be only two repairs, because repairing the log may write a new
  // snapshot before a scrub notices that the old one is missing.
  EXPECT_GE(Monitor(1).Repaired(), 2u);
  PowerLoss(1);
  StartAndExpectAllKeys(1);
}

TEST_F(LostFilesTest, AScrubReplacesALostSnapshot) {
  FoundAndFill(1);
  RemoveFiles(1, "/data/snapshots", ".snapshot");
  Run(Seconds(20));
  EXPECT_EQ(Monitor(1).Repaired(), 1u);
}

TEST_F(LostFilesTest, AScrubReplacesALogWithoutEntries) {
  FoundAndFill(1);
  // The first repair compacts all entries away, so the second round tests the
  // loss of a log without entries.
  for (const uint64_t repairs : {1, 2}) {
    RemoveFiles(1, "/data/raft", ".log");
    Run(Seconds(40));
    EXPECT_EQ(Monitor(1).Repaired(), repairs);
  }
  PowerLoss(1);
  StartAndExpectAllKeys(1);
}

}  // namespace
}  // namespace jaco::server
