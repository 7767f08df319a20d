#include "jaco/agent/volumes/posix_task_storage.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/volumes/blob_cache.h"
#include "jaco/agent/volumes/volume_labels.h"
#include "jaco/base/uuid.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_event_loop.h"

namespace jaco::agent {
namespace {

using ::testing::HasSubstr;

class TaskStorageTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    Shell(R"(mkdir -p tasks scratch/left outside alloc/a; echo x >outside/x
        cd alloc/a; mkdir -p alloc/data t/local t/secrets u
        echo shared >alloc/data/f; echo own >t/local/f; echo s >t/secrets/f
        ln -s ../../../../outside/x t/local/link
        ln -s ../../../outside u/local)");
    storage_ = *OpenPosixTaskStorage({root_, root_ + "/volumes"}, &loop_);
  }
  void TearDown() override {
    storage_.reset();
    EXPECT_EQ(Shell("find . -path './scratch/*'; cat outside/*"), "x\n");
    RemoveTree(root_);
  }

  std::string Shell(const std::string& script) {
    const auto output = RunTool({"sh", "-ec", "cd \"$0\"; " + script, root_});
    EXPECT_TRUE(output.ok()) << output.status();
    return output.value_or("");
  }

  // Calls a function of the storage and waits for its result.
  template <typename T = absl::Status, typename Method, typename... Arguments>
  T Call(Method method, const Arguments&... arguments) {
    T result;
    (*storage_.*method)(arguments..., [&](T value) {
      result = std::move(value);
      loop_.Stop();
    });
    loop_.Run();
    return result;
  }

  std::string Read(const char* task, const char* path, size_t bytes_max = 10) {
    const auto text = Call<absl::StatusOr<std::string>>(
        &TaskStorage::ReadFile, "a", task, path, bytes_max);
    return text.value_or(text.status().ToString());
  }

  absl::StatusOr<DiskChunk> Export(const char* allocation, uint64_t offset) {
    return Call<absl::StatusOr<DiskChunk>>(&TaskStorage::Export, allocation,
                                           tasks_, offset, size_t{100});
  }

  void Migrate() {
    for (DiskChunk chunk; !chunk.last;) {
      const auto next = Export("a", chunk.offset + chunk.bytes.size());
      ASSERT_TRUE(next.ok()) << next.status();
      chunk = *next;
      ASSERT_EQ(Call(&TaskStorage::Import, "b", chunk), absl::OkStatus());
    }
  }

  // Stores the file "blob" for allocation a, and returns its digest.
  std::string StoreBlob() {
    std::string digest = "sha256:" + Shell("sha256sum blob").substr(0, 64);
    const std::string bytes = ReadOrEmpty(root_ + "/blob");
    for (const DiskChunk& chunk : {DiskChunk{0, "left by a crash", false},
                                   {0, bytes.substr(0, 1), false},
                                   {1, bytes.substr(1), true}}) {
      EXPECT_FALSE(Pin("a", digest));
      EXPECT_EQ(Call(&TaskStorage::WriteBlob, "a", digest, chunk),
                absl::OkStatus());
    }
    return digest;
  }

  bool Pin(const char* allocation, const std::string& digest) {
    return Call<absl::StatusOr<bool>>(&TaskStorage::PinBlob, allocation, digest)
        .value();
  }

  std::string Install(const char* task, const std::string& digest) {
    return Call(&TaskStorage::InstallUpload, "a", task,
                UploadSpec{false, {digest}, "local/0", "default"})
        .ToString();
  }

  void ExpectDiskInB() {
    EXPECT_EQ(
        Shell("cd alloc/b; find . ! -type d -printf '%p %y\n' | sort;"
              "cat alloc/data/f t/local/f"),
        "./alloc/data/f f\n./t/local/f f\n./t/local/link l\nshared\nown\n");
  }

  std::string root_ = testing::TempDir() + "/storage-XXXXXX";
  const std::vector<std::string> tasks_ = {"t", "u", "missing"};
  env::PosixEventLoop loop_;
  std::unique_ptr<TaskStorage> storage_;
};

TEST_F(TaskStorageTest, KeepsVerifiedBlobsWhileTheyArePinned) {
  Shell("echo data >blob");
  const std::string digest = StoreBlob();
  EXPECT_TRUE(Pin("b", digest));
  Shell("rm -r tasks/a");
  BlobCache(root_).Trim(0);
  Shell("rm -r tasks/b");
  BlobCache(root_).Trim(5);
  EXPECT_EQ(Shell("cat blobs/*"), "data\n");
  BlobCache(root_).Trim(4);
  EXPECT_TRUE(absl::IsDataLoss(Call(&TaskStorage::WriteBlob, "a", digest,
                                    DiskChunk{0, "dada\n", true})));
  EXPECT_EQ(Shell("find blobs tasks -type f"), "");
}

TEST_F(TaskStorageTest, UnpacksUploadsWithTheirModesAndLinks) {
  Shell(R"(mkdir -m 777 c; touch c/key c/run; chmod 600 c/key; chmod 4755 c/run
      ln -s /usr c/link; tar --mtime=@0 --owner=7 -cf blob c)");
  const std::string digest = StoreBlob();
  EXPECT_EQ(Install("t", digest), "OK");
  EXPECT_EQ(Install("t", digest), "OK");
  EXPECT_EQ(Shell("cd alloc/a/t/local/0; find c -mtime -1 -uid $(id -u) "
                  "-printf '%p %m%l\n' | sort"),
            "c 777\nc/key 600\nc/link 777/usr\nc/run 755\n");
  EXPECT_THAT(Install("u", digest), HasSubstr("u/local is a link"));
}

TEST_F(TaskStorageTest, RefusesMalformedUploads) {
  Shell("echo y >x; ln -s \"$PWD/outside\" l; mkfifo pipe");
  for (const char* make :
       {"echo text >blob", "tar -cf blob pipe",
        "tar -Pcf blob --transform s,x,../../../outside/x, x",
        "tar -cf blob --transform s,^x,l/x, l x"}) {
    Shell(make);
    EXPECT_NE(Install("t", StoreBlob()), "OK") << make;
  }
  EXPECT_EQ(Shell("ls alloc/a/t/local"), "f\nlink\n");
}

TEST_F(TaskStorageTest, ReadsOnlyTheTasksOwnFiles) {
  EXPECT_EQ(Read("t", "/local/f", 4), "own\n");
  EXPECT_EQ(Read("t", "../alloc/data/f"), "shared\n");
  EXPECT_THAT(Read("t", "local/f", 3), HasSubstr("larger than 3"));
  EXPECT_THAT(Read("t", "none/f"), HasSubstr("none/f: No such file"));
  EXPECT_THAT(Read("t", "local/link"), HasSubstr("not a regular file"));
  EXPECT_THAT(Read("u", "local/x"), HasSubstr("is a link"));
  EXPECT_THAT(Read("u", "../t/secrets/f"), HasSubstr("is outside"));
  EXPECT_THAT(Read("t", "../../../t/local/f"), HasSubstr("is outside"));
}

TEST_F(TaskStorageTest, KeepsAVolumeUntilItIsDeleted) {
  ASSERT_TRUE(Call(&TaskStorage::MakeVolume, VolumeSpec{"v", 0770}).ok());
  EXPECT_EQ(storage_->VolumePath("v"), root_ + "/volumes/v");
  Shell("ln -s ../../outside volumes/v/link");
  EXPECT_TRUE(Call(&TaskStorage::MakeVolume, VolumeSpec{"v", 0700}).ok());
  EXPECT_FALSE(Call(&TaskStorage::DeleteVolume, "").ok());
  EXPECT_FALSE(Call(&TaskStorage::DeleteVolume, "../outside").ok());
  EXPECT_EQ(Shell("stat -c %a volumes volumes/v; ls volumes/v"),
            "700\n770\nlink\n");
  EXPECT_TRUE(Call(&TaskStorage::DeleteVolume, "v").ok());
  EXPECT_TRUE(Call(&TaskStorage::DeleteVolume, "v").ok());
  EXPECT_EQ(Shell("ls -A volumes"), "");
}

TEST_F(TaskStorageTest, AMissingVolumeIsNotReplacedByAnEmptyOne) {
  const VolumeSpec volume = {"v", 0770};
  ASSERT_TRUE(Call(&TaskStorage::MakeVolume, volume).ok());
  Shell("mv volumes unmounted");
  EXPECT_THAT(Call(&TaskStorage::MakeVolume, volume).ToString(),
              HasSubstr("volumes/v is missing"));
  Shell("mv unmounted volumes");
  EXPECT_TRUE(Call(&TaskStorage::MakeVolume, volume).ok());
  EXPECT_TRUE(Call(&TaskStorage::DeleteVolume, "v").ok());
  EXPECT_TRUE(Call(&TaskStorage::MakeVolume, volume).ok());
}

TEST_F(TaskStorageTest, TakingOverCanBeRepeated) {
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(Call(&TaskStorage::TakeOver, "a", "b", tasks_), absl::OkStatus());
    ExpectDiskInB();
  }
}

TEST_F(TaskStorageTest, MigrationKeepsTheBytesOfNames) {
  // One accented letter: decomposed, precomposed and in Latin-1.
  Shell(
      "cd alloc/a/t/local; echo 1 >e\xcc\x81; echo 2 >\xc3\xa9; echo 3 >\xe9");
  Migrate();
  EXPECT_EQ(Shell("cd alloc/b/t/local; cat e\xcc\x81 \xc3\xa9 \xe9"),
            "1\n2\n3\n");
}

TEST_F(TaskStorageTest, MigrationKeepsOwnersButNotPrivileges) {
  const bool is_root = geteuid() == 0;
  if (is_root) Shell("cd alloc/a/t/local; chown 70:71 f; mknod null c 1 3");
  Shell("chmod 4750 alloc/a/t/local/f");
  for (int i = 0; i < 2; ++i) {
    Migrate();
    ExpectDiskInB();
  }
  EXPECT_EQ(Shell("stat -c %a:%u alloc/b/t/local/f; ls -A tasks/b"),
            absl::StrCat("750:", is_root ? 70 : geteuid(), "\n"));
}

TEST_F(TaskStorageTest, AnIncompleteDiskIsNotImported) {
  EXPECT_TRUE(absl::IsNotFound(Export("none", 0).status()));
  DiskChunk chunk = *Export("a", 0);
  chunk.last = true;
  EXPECT_FALSE(Call(&TaskStorage::Import, "b", chunk).ok());
  EXPECT_TRUE(
      absl::IsOutOfRange(Call(&TaskStorage::Import, "b", *Export("a", 100))));
  EXPECT_EQ(Shell("ls alloc; ls -A tasks/b"), "a\n");
}

TEST_F(TaskStorageTest, StalledFetchesBlockNothingAndCanBeCancelled) {
  const env::Descriptor server(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  ASSERT_TRUE(server.ok() && bind(server.get(), generic, size) == 0 &&
              listen(server.get(), 16) == 0 &&
              getsockname(server.get(), generic, &size) == 0);
  setenv("no_proxy", "*", 1);
  absl::Status result;
  for (int i = 0; i < 10; ++i) {
    storage_->Fetch(
        "b", absl::StrCat(i),
        {absl::StrCat("http://127.0.0.1:", ntohs(address.sin_port), "/f")},
        [&](absl::Status status) {
          result = std::move(status);
          loop_.Stop();
        });
  }
  pollfd connected = {server.get(), POLLIN};
  ASSERT_EQ(poll(&connected, 1, 60'000), 1);
  EXPECT_TRUE(Call<absl::StatusOr<DiskUsage>>(&TaskStorage::Usage).ok());
  // The last fetch waits for a thread, and the first one runs.
  for (const char* task : {"9", "0"}) {
    storage_->CancelFetch("b", task);
    loop_.Run();
    EXPECT_TRUE(absl::IsCancelled(result)) << result;
  }
}

TEST_F(TaskStorageTest, AVolumeIsListedWithOrWithoutItsLabel) {
  const auto labels = NewPosixVolumeLabels({root_, root_ + "/volumes"}, &loop_);
  const auto scan = [&] {
    std::string names;
    labels->Scan([&](const VolumeScan& found) {
      for (const jobs::Volume& one : found.labels)
        names += "[" + one.name() + "]";
      loop_.Stop();
    });
    loop_.Run();
    return names;
  };
  jobs::Volume label;
  label.set_directory(UuidOf(1, 2));
  Shell("mkdir -p volumes/lost+found volumes/" + label.directory());
  EXPECT_EQ(scan(), "[]");
  for (const std::string name : {"a long name", "b", "c"}) {
    label.set_name(name);
    labels->Write(label,
                  [](const absl::Status& status) { EXPECT_TRUE(status.ok()); });
    EXPECT_EQ(scan(), "[" + name + "]");
  }
  Shell("truncate -s 20 volumes/.label-" + label.directory());
  EXPECT_EQ(scan(), "[]");
  EXPECT_TRUE(Call(&TaskStorage::DeleteVolume, label.directory()).ok());
  EXPECT_EQ(Shell("ls -A volumes"), ".label-spare\nlost+found\n");
}

}  // namespace
}  // namespace jaco::agent
