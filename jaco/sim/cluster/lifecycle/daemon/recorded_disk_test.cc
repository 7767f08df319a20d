#include "jaco/app/record/recorded_disk.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <sstream>
#include <string>
#include <utility>

#include "jaco/app/record/input_log.h"
#include "jaco/app/record/sealed_records.h"
#include "jaco/base/prng.h"
#include "jaco/env/disk.h"
#include "jaco/server/crypto/crypto_library.h"
#include "jaco/server/crypto/keyring.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::record {
namespace {

// Holds one job until the test runs it.
struct ManualDisk final : env::Disk {
  void Submit(env::Lane, Job new_job, Done new_done) override {
    job = std::move(new_job);
    done = std::move(new_done);
  }

  Job job;
  Done done;
};

void WriteOnStart(InputLog& input_log, env::Disk& disk) {
  input_log.On(Input::kStart, [&disk](Unpacker&) {
    disk.Submit(
        env::Lane::kSnapshot,
        [](env::FileSystem& files) {
          const auto file = files.Open("/file", env::OpenMode::kCreate);
          return (*file)->WriteAt(0, "0123456789");
        },
        [](const absl::Status& status) {
          EXPECT_TRUE(absl::IsResourceExhausted(status));
        });
  });
}

// The surroundings of an InputLog, with the recording in memory.
struct MemoryRecording final : Sink, env::Clock, Observer {
  void Add(Record::Tag tag, absl::string_view bytes) override {
    writer.Add(tag, bytes);
  }
  void Flush() override { file += writer.Take(); }
  Instant Now() const override { return {}; }
  absl::Time WallNow() const override { return absl::UnixEpoch(); }
  void OnEvent(uint64_t, absl::Time, Input) override {}
  void OnNote(absl::string_view) override {}
  void OnFrame(bool, uint64_t, absl::string_view) override {}

  const server::Keyring key = *server::Keyring::FromText(std::string(64, 'a'));
  RecordWriter writer{{"version", "path"}, key};
  std::string file;
};

TEST(RecordedDiskTest, ReplayRepeatsThePartialEffectOfAFailedWrite) {
  ASSERT_TRUE(server::PrepareCryptoLibrary().ok());
  MemoryRecording memory;
  sim::SimFileSystem original(Prng(1));
  original.SetCapacity(4);
  ManualDisk real;
  InputLog recording(&memory, &memory);
  RecordedDisk recorded_disk(&recording, &real, &original, {});
  WriteOnStart(recording, recorded_disk);
  recording.Enter(Input::kStart);
  real.done(real.job(original));
  ASSERT_EQ(original.Contents("/file"), "0123");

  std::istringstream in(memory.file);
  ASSERT_TRUE(ReadPreface(in).ok());
  RecordReader reader(&in, memory.key);
  InputLog replay(&reader, &memory);
  sim::SimFileSystem copy(Prng(1));
  RecordedDisk replayed_disk(&replay, nullptr, &copy, {});
  WriteOnStart(replay, replayed_disk);
  while (replay.PlayEvent()) {
  }
  EXPECT_EQ(replay.divergence(), "");
  EXPECT_EQ(copy.Contents("/file"), "0123");
}

}  // namespace
}  // namespace jaco::record
