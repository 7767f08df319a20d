// A defragmentation succeeds only after it has freed the space that a backup or
// a scrub was keeping.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/ops/integrity/integrity_monitor.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

class KeysDefragmentTest : public KeysTest {
 protected:
  static constexpr uint64_t kEmptyStoreBytesMax = 20'000;

  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    KeepRowsInSmallFiles(options);
    options->keys.db.sizes.export_chunk_bytes = 10'000;
    options->integrity.scrub_interval = scrub_interval_;
    options->integrity.scrub_bytes_per_second = 2000;
  }

  void Fill() {
    FoundWithKeys(1);
    for (int i = 0; i < 100; ++i) {
      Put(1, absl::StrCat("k", i), std::string(3000, 'v'));
    }
  }
  void DeleteAndCompact() {
    kv::Command command;
    command.mutable_delete_range()->set_key("k");
    command.mutable_delete_range()->set_range_end("l");
    ASSERT_TRUE(Write(1, command).ok());
    Put(1, "last", "v");
    command.mutable_compact()->set_revision(At(1).keys().header().revision());
    ASSERT_TRUE(Write(1, command).ok());
  }
  std::shared_ptr<ByteSource> StartBackup() {
    return Await<std::shared_ptr<ByteSource>>([&](auto done) {
             At(1).keys().Archive("head", std::move(done));
           })
        .value();
  }
  void Defragment() {
    At(1).keys().Defragment(
        [this](const absl::Status& status) { result_ = status; });
    Run(Seconds(10));
  }
  void ExpectFreed() {
    EXPECT_EQ(result_, std::optional(absl::OkStatus()));
    EXPECT_LT(At(1).keys().space().bytes(), kEmptyStoreBytesMax);
  }

  Duration scrub_interval_;
  std::optional<absl::Status> result_;
};

TEST_F(KeysDefragmentTest, WaitsUntilAnOlderBackupHasFinished) {
  Fill();
  const auto backup = StartBackup();
  DeleteAndCompact();
  Defragment();
  EXPECT_FALSE(result_.has_value());
  const auto next = [&](auto done) { backup->Next(std::move(done)); };
  while (!Await<std::string>(next).value().empty()) continue;
  Run(Seconds(2));
  ExpectFreed();
}

TEST_F(KeysDefragmentTest, WaitsUntilAnOlderBackupIsAbandoned) {
  Fill();
  auto backup = StartBackup();
  DeleteAndCompact();
  Defragment();
  EXPECT_FALSE(result_.has_value());
  backup = nullptr;
  Run(Seconds(2));
  ExpectFreed();
}

TEST_F(KeysDefragmentTest, DoesNotWaitForABackupThatBeganAfterTheCompaction) {
  Fill();
  DeleteAndCompact();
  const auto backup = StartBackup();
  Defragment();
  ExpectFreed();
}

TEST_F(KeysDefragmentTest, HurriesAScrub) {
  scrub_interval_ = Seconds(3600);
  Fill();
  // The scrub verifies the files, and then takes as long to read the rows.
  Run(Seconds(30 + static_cast<int64_t>(At(1).keys().space().bytes() / 2000) +
              30));
  const auto& scrub = At(1).Get<IntegrityMonitor>().scrub(DataStore::kKeys);
  ASSERT_EQ(scrub.passes, 0U);
  DeleteAndCompact();
  Defragment();
  ExpectFreed();
  EXPECT_EQ(scrub.passes, 1U);
}

}  // namespace
}  // namespace jaco::server
