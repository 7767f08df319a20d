#include "jaco/kv/service/snapshot/kv_snapshot_receiver.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "jaco/base/logger.h"
#include "jaco/base/prng.h"
#include "jaco/env/disk.h"
#include "jaco/kv/service/testing/manual_loop.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

// Keeps its jobs, so that a test can run them later.
struct HoldingDisk final : env::Disk {
  void Submit(env::Lane /*lane*/, Job job, Done /*done*/) override {
    jobs.push_back(std::move(job));
  }
  std::vector<Job> jobs;
};

TEST(KvSnapshotReceiverTest, TheDestructorCancelsTheReadsOfAJob) {
  testing::ManualLoop loop;
  HoldingDisk disk;
  NullLogger logger;
  sim::SimFileSystem files(Prng(1));
  const auto file = files.Open("table", env::OpenMode::kCreate).value();
  ASSERT_TRUE(file->WriteAt(0, "rows").ok());

  std::optional<KvSnapshotReceiver> receiver;
  kv::BackendFactory factory;
  factory.receive = [&](env::FileSystem& fs, const std::string& /*directory*/)
      -> absl::StatusOr<std::unique_ptr<kv::KvSnapshotSink>> {
    EXPECT_TRUE(storage::ReadFile(fs, "table").ok());
    receiver.reset();
    const absl::Status read = storage::ReadFile(fs, "table").status();
    return read.ok() ? absl::InternalError("the read succeeded") : read;
  };
  receiver.emplace(
      env::Environment{
          .clock = &loop, .loop = &loop, .disk = &disk, .logger = &logger},
      kv::StoreDir{"/data"}, factory, KvSnapshotReceiver::Hooks());
  receiver->Want(raft::LogIndex(1));

  ASSERT_EQ(disk.jobs.size(), 1u);
  EXPECT_TRUE(absl::IsCancelled(disk.jobs.front()(files)));
}

}  // namespace
}  // namespace jaco::server
