// Tests tasks with images: their root file systems, pulls and the image store.

#include "jaco/agent/supervisor/task_root_test.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/testing/docker_options.h"
#include "jaco/agent/env/testing/host_probes.h"
#include "jaco/agent/host/store_files.h"

namespace jaco::agent {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

TEST_F(TaskRootTest, TasksAndImagesShareLayersButNotChanges) {
  OnHost(
      "layer base a 'echo a >file'; cp new.tar a.tar;"
      "layer base b 'echo b >other'; cp a.tar new.tar; add b b");
  EXPECT_EQ(RunIn("a1", "oci:all:a", "cat file; echo mine >file"), "a\n");
  EXPECT_EQ(RunIn("a2", "oci:all:a", "cat file"), "a\n");
  // The blobs of a are not read again, even for a layer with another parent.
  OnHost(
      "for b in $(skopeo inspect -f '{{range .Layers}}{{.}} {{end}}' "
      "oci:images/all:a | tr : /); do rm images/all/blobs/$b; done");
  EXPECT_EQ(RunIn("a3", "oci:all:b", "cat file other"), "a\nb\n");
  EXPECT_THAT(Stored("layers"), SizeIs(4));
  EXPECT_LT(KibOf("tasks"), 500);
  EXPECT_EQ(RunIn("a1", "oci:all:a", "cat file; touch bin/sh"), "mine\n");
  OnHost("echo earlier >tasks/a1/web/bundle/overlay/boot");
  EXPECT_EQ(RunIn("a1", "oci:all:a", "cat file"), "a\n");
}

TEST_F(TaskRootTest, TheAllocationsUserOwnsTheFilesOfAllUsers) {
  OnHost(
      "layer base a 'mkdir -m 700 srv; echo a >srv/f; chmod 600 srv/f;"
      "ln srv/f srv/g; ln -s f srv/l; chown -hR 33:44 srv'");
  EXPECT_EQ(RunIn("a1", "oci:all:a",
                  "find /bin /srv ! -user $(id -u) -o ! -group $(id -g);"
                  "echo b >>srv/f; mv srv moved; cat moved/f"),
            "a\nb\n");
  EXPECT_EQ(RunIn("a1", "oci:all:a", "head -1 moved/g"), "a\n");
  EXPECT_EQ(RunIn("a2", "oci:all:a", "stat -c %u:%g / bin/sh srv/f", "33"),
            "0:0\n0:0\n33:44\n");
}

TEST_F(TaskRootTest, AStartTouchesNoFileOfTheImage) {
  if (!HostHasLinux("6.3") || !HostRuns("unshare -U true")) {
    GTEST_SKIP() << "needs ID-mapped mounts of tmpfs";
  }
  OnHost("layer base a 'touch file; chown 33 file'");
  RunIn("a1", "oci:all:a", "test -O bin/sh -a -O file");
  EXPECT_EQ(OnHost("find tasks -name sh -o -name file"), "");
}

TEST_F(TaskRootTest, LayersAreSharedWithoutIdMappedMounts) {
  RunIn("a1", "oci:all:base", "true");
  PreventIdMappedMounts();
  RunIn("a2", "oci:all:base", "test -O bin/sh; touch bin/new");
  RunIn("a2", "oci:all:base", "rm bin/new");
  EXPECT_LT(KibOf("tasks/a2"), 500);
}

TEST_F(TaskRootTest, UpperLayersDeleteFiles) {
  OnHost(
      "layer base a 'mkdir d e; touch d/1 d/2 e/3';"
      "layer a a 'mkdir d e; touch d/.wh.1 e/.wh..wh..opq e/4'");
  EXPECT_EQ(RunIn("a1", "oci:all:a", "echo d/* e/*"), "d/2 e/4\n");
}

TEST_F(TaskRootTest, ALayerMayDeleteFilesThatDoNotExist) {
  OnHost("layer base a 'mkdir d tmp; touch d/1 d/.wh.2 tmp/3 tmp/.wh.4'");
  EXPECT_EQ(RunIn("a1", "oci:all:a", "echo d/* tmp/*"), "d/1 tmp/3\n");
  EXPECT_EQ(RunIn("a2", "oci:all:a", "echo tmp/*", "33"), "tmp/3\n");
  PreventIdMappedMounts();
  EXPECT_EQ(RunIn("a3", "oci:all:a", "echo d/* tmp/*"), "d/1 tmp/3\n");
}

TEST_F(TaskRootTest, AnImageMayHaveNoLayers) {
  ProcessSpec spec = InImage("oci:all:none", "touch /new && exit 3");
  spec.files = {{"local/sh", OnHost("cat /bin/busybox"), 0755}};
  EXPECT_EQ(Run(spec).exit_code, 3) << end_->message;
}

TEST_F(TaskRootTest, ZstdLayersRunWithAndWithoutAnOverlay) {
  OnHost(
      "skopeo copy --dest-compress-format zstd oci:images/all:base "
      "oci:images/z; skopeo inspect --raw oci:images/z | grep +zstd");
  RunIn("a1", "oci:z", "true");
  EXPECT_THAT(Stored("layers"), SizeIs(1));
  OnHost(
      "mkdir l u w; mv images l;"
      "mount -t overlay -o lowerdir=l,upperdir=u,workdir=w none $PWD");
  Reopen();
  RunIn("a1", "oci:z", "touch bin/new");
  RunIn("a1", "oci:z", "rm bin/new");
  EXPECT_THAT(Stored("layers"), IsEmpty());
  EXPECT_THAT(NamesInPath(root_ + "/image-cache"), SizeIs(1));
  LimitCache(0);
  Remove();
  EXPECT_THAT(NamesInPath(root_ + "/image-cache"), IsEmpty());
}

TEST_F(TaskRootTest, AnImageWithAHardLinkToALowerLayerIsCopied) {
  OnHost(
      "ln new/bin/sh new/bin/echo; tar -C new -cf new.tar bin/sh bin/echo;"
      "tar --delete -f new.tar bin/sh; add base a");
  EXPECT_EQ(RunIn("a1", "oci:all:a", "/bin/echo a"), "a\n");
  EXPECT_EQ(RunIn("a2", "oci:all:a", "/bin/echo a"), "a\n");
}

TEST_F(TaskRootTest, TmpStartsWithTheHarmlessFilesOfTheImage) {
  OnHost(
      "layer base a 'mkdir real; ln -s /real tmp; cd real; echo a >f;"
      "chmod 6755 f; mknod null c 1 3'");
  EXPECT_EQ(RunIn("a1", "oci:all:a",
                  "cd tmp; test -O f; cat f; stat -c '%n %a' *; rm f"),
            "a\nf 755\n");
  EXPECT_EQ(RunIn("a1", "oci:all:a", "ls tmp/"), "");
}

// Some servers listen on $HOSTNAME, which may resolve to a loopback address.
TEST_F(TaskRootTest, HostnameIsNotSet) {
  EXPECT_EQ(RunIn("a1", "oci:all:base", "env | sed -n /^HOSTNAME=/p"), "");
}

TEST_F(TaskRootTest, AProgramRunsWithoutItsFileCapabilities) {
  OnHost("layer base a 'cp /bin/busybox grep; setcap cap_net_raw+ep grep'");
  constexpr char kScript[] = "/grep CapPrm /proc/self/status";
  EXPECT_EQ(RunIn("a1", "oci:all:a", kScript, "33"),
            "CapPrm:\t0000000000000400\n");
  EXPECT_EQ(RunIn("a2", "oci:all:a", absl::StrCat(kScript, "; echo >>grep")),
            "CapPrm:\t0000000000000400\n");
}

TEST_F(TaskRootTest, LayersInUseAreNeitherEvictedNorMountedOnTheHost) {
  LimitCache(0);
  const std::string mounts = ReadOrEmpty("/proc/self/mounts");
  Begin(InImage("oci:all:base", "echo up | tee file; exec sleep 99"));
  EXPECT_EQ(Ask(Script("cat /file")).output, "up");
  EXPECT_EQ(ReadOrEmpty("/proc/self/mounts"), mounts);
  EXPECT_THAT(Stored("layers"), SizeIs(1));
  Remove();
  for (const char* kind : {"images", "layers", "work"}) {
    EXPECT_THAT(Stored(kind), IsEmpty()) << kind;
  }
}

TEST_F(TaskRootTest, TheLeastRecentlyUsedImageIsEvicted) {
  OnHost("for n in a b c; do layer base $n 'head -c 1M /dev/zero >$n'; done");
  LimitCache((KibOf("-L /bin/busybox") + 2560) << 10);
  for (const std::string name : {"a", "b", "a", "c"}) {
    RunIn("a1", "oci:all:" + name, "true");
    Remove();
  }
  EXPECT_EQ(OnHost("basename -a image-store/layers/*/diff/* | sort"),
            "a\nbin\nc\n");
}

TEST_F(TaskRootTest, AStartFromAStoredImageDoesNotTrimTheStore) {
  RunIn("a1", "oci:all:base", "true");
  OnHost("mkdir image-store/layers/unused");
  RunIn("a2", "oci:all:base", "true");
  EXPECT_THAT(Stored("layers"), SizeIs(2));
  Remove();
  EXPECT_THAT(Stored("layers"), SizeIs(1));
}

TEST_F(TaskRootTest, ConcurrentPullsStoreEachLayerOnce) {
  OnHost("for n in 0 1; do layer base $n 'touch $n'; layer $n top$n :; done");
  int ended = 0;
  for (int i = 0; i < 4; ++i) {
    processes_->Start(
        {absl::StrCat("c", i), "web"},
        InImage(absl::StrCat("oci:all:", i % 2), absl::StrCat("rm ", i % 2)),
        {.ended = [&](const ProcessEnd& end) {
          EXPECT_EQ(end.message, "");
          EXPECT_EQ(end.exit_code, 0);
          ++ended;
        }});
  }
  ASSERT_TRUE(Until([&] { return ended == 4; }));
  EXPECT_THAT(Stored("layers"), SizeIs(3));
  RunIn("a1", "oci:all:top0", "rm 0");
  RunIn("a2", "oci:all:top1", "rm 1");
  EXPECT_THAT(Stored("layers"), SizeIs(5));
}

TEST_F(TaskRootTest, AStoppedPullLeavesNothing) {
  StartStalledPull();
  processes_->Stop(id_, {"SIGTERM", Seconds(60)});
  EXPECT_EQ(AwaitEnd().kind, ProcessEnd::Kind::kStopped);
  EXPECT_EQ(OnHost("find image-store -mindepth 2"), "");
}

TEST_F(TaskRootTest, APullIsRepeatedAfterItsSupervisorIsKilled) {
  StartStalledPull();
  KillChildren();
  EXPECT_EQ(AwaitEnd().kind, ProcessEnd::Kind::kVanished);
  EXPECT_THAT(Stored("layers"), IsEmpty());
  OnHost("mv blob $(readlink pipe)");
  EXPECT_EQ(RunIn("a1", "oci:all:slow", "cat file"), "late\n");
  EXPECT_THAT(Stored("work"), IsEmpty());
}

TEST_F(TaskRootTest, APullSurvivesTheEvictionOfALayerThatItReuses) {
  LimitCache(0);
  RunIn("a1", "oci:all:base", "true");
  id_.allocation = "a2";
  StartStalledPull();
  env::Descriptor pipe;
  ASSERT_TRUE(Until([&] {
    if (pipe.ok()) return true;
    pipe = env::Descriptor(
        open((root_ + "/pipe").c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
    return pipe.ok();
  }));
  Remove();
  EXPECT_THAT(Stored("layers"), IsEmpty());
  env::WriteAll(pipe.get(), OnHost("cat blob; mv blob $(readlink pipe)"));
  pipe = env::Descriptor();
  EXPECT_EQ(AwaitEnd().message, "");
  EXPECT_EQ(Output(), "late\n");
  EXPECT_THAT(Stored("layers"), SizeIs(2));
}

TEST_F(TaskRootTest, AFullDiskIsNamedAndLeavesNothing) {
  OnHost(
      "layer base a 'head -c 8M /dev/zero >big'; rm -r new new.tar;"
      "mount -o remount,size=8m $PWD");
  EXPECT_THAT(Run(InImage("oci:all:a", "")).message,
              HasSubstr("no space left on device for the image oci:all:a"));
  EXPECT_EQ(end_->kind, ProcessEnd::Kind::kNoImage);
  EXPECT_EQ(OnHost("find image-store tasks/a1/web/bundle -mindepth 2"), "");
}

TEST_F(TaskRootTest, ATaskRestartsAfterAWriteErrorInAnotherFile) {
  // The disk is larger than the file system that holds it.
  OnHost(
      "mkdir thin; mount -t tmpfs -o size=4m none thin;"
      "truncate -s 32M thin/disk");
  if (!HostRuns("cd " + root_ +
                "; mkfs.ext4 -q -O ^has_journal thin/disk;"
                "mount -o loop,errors=continue thin/disk tasks")) {
    GTEST_SKIP() << "needs e2fsprogs and loop devices";
  }
  RunIn("a1", "oci:all:base", "echo kept >file");
  ASSERT_EQ(OnHost("sync -f tasks;"
                   "dd if=/dev/zero of=tasks/big bs=1M count=8 conv=fdatasync "
                   "|| echo lost;"
                   "mount -o remount,size=40m thin; rm tasks/big"),
            "lost\n");
  EXPECT_EQ(RunIn("a1", "oci:all:base", "cat file"), "kept\n");
}

TEST_F(TaskRootTest, ATaskOfAnOlderAgentKeepsItsPrivateCopy) {
  OnHost(
      "b=tasks/a1/web/bundle; mkdir -p $b; mv new $b/rootfs; cd $b;"
      "echo written >rootfs/file; echo {} >image.json;"
      "(cat /proc/sys/kernel/random/boot_id; printf oci:gone) >boot");
  EXPECT_EQ(RunIn("a1", "oci:gone", "cat file"), "written\n");
}

// Runs in a network namespace that has only a loopback interface.
class RegistryPullTest : public TaskRootTest {
 protected:
  void SetUp() override {
    host_.insecure_registries = {"127.0.0.1:5000"};
    TaskRootTest::SetUp();
    if (IsSkipped() || HasFailure()) return;
    ASSERT_EQ(unshare(CLONE_NEWNET), 0);
    OnHost("ip link set lo up");
  }

  ~RegistryPullTest() override {
    StopRegistry();
    setns(network_.get(), CLONE_NEWNET);
  }

  bool StartRegistry(const std::vector<std::string>& variables = {}) {
    OnHost(
        "echo \"{version: 0.1, http: {addr: '127.0.0.1:5000'}, storage:"
        " {filesystem: {rootdirectory: $PWD/registry}}}\" >registry.yml");
    registry_ =
        env::Spawn("/usr/bin/docker-registry",
                   {"docker-registry", "serve", root_ + "/registry.yml"},
                   variables, {-1, -1, -1})
            .value_or(0);
    if (registry_ == 0) return false;
    EXPECT_TRUE(Until([this] { return !OnHost("ss -Hlt").empty(); }));
    return true;
  }

  void StopRegistry() {
    if (registry_ == 0) return;
    kill(registry_, SIGKILL);
    waitpid(registry_, nullptr, 0);
    registry_ = 0;
  }

  // Pushes an image whose /file holds `word`, and returns its digest.
  std::string Push(const std::string& word) const {
    return OnHost(absl::StrCat(
        "layer base a 'echo ", word,
        " >file'; skopeo copy -q --format v2s2 --digestfile digest "
        "--dest-tls-verify=false oci:images/all:a docker://",
        app_, "; cat digest"));
  }

  const std::string app_ = "127.0.0.1:5000/app";
  const env::Descriptor network_{
      open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC)};
  pid_t registry_ = 0;
};

TEST_F(RegistryPullTest, PullsFromDockerRegistry) {
  if (!HostHas("docker-registry")) GTEST_SKIP() << "needs docker-registry";
  ASSERT_TRUE(StartRegistry());
  EXPECT_THAT(Run(InImage(app_, "")).message,
              testing::AllOf(HasSubstr(app_), HasSubstr("manifest unknown")));
  EXPECT_EQ(end_->kind, ProcessEnd::Kind::kNoImage);
  EXPECT_EQ(OnHost("find image-store -mindepth 2"), "");
  const std::string digest = Push("old");
  EXPECT_EQ(RunIn("a1", app_, "cat file"), "old\n");
  Push("new");
  EXPECT_EQ(RunIn("a2", app_, "cat file"), "new\n");
  EXPECT_EQ(RunIn("a1", app_, "cat file"), "old\n");
  EXPECT_EQ(RunIn("a3", app_ + "@" + digest, "cat file"), "old\n");
  StopRegistry();
  EXPECT_EQ(RunIn("a4", app_, "cat file"), "new\n");
  EXPECT_THAT(Stored("layers"), SizeIs(3));
}

TEST_F(RegistryPullTest, APrivateImageIsOnlyForTasksWithItsCredentials) {
  if (!HostHas("docker-registry")) GTEST_SKIP() << "needs docker-registry";
  ASSERT_TRUE(StartRegistry());
  Push("private");
  StopRegistry();
  OnHost(R"(perl -le 'print "ann:", crypt "s3:cr\"t", q($2b$04$) . "e" x 22' )"
         ">users");
  StartRegistry({"REGISTRY_AUTH=htpasswd", "REGISTRY_AUTH_HTPASSWD_REALM=test",
                 "REGISTRY_AUTH_HTPASSWD_PATH=" + root_ + "/users"});
  const auto pull = [this](const DockerOptions& docker) {
    ProcessSpec spec = InImage(app_, "true");
    spec.isolation->docker = docker;
    return Run(spec).message;
  };
  DockerOptions ann =
      DockerWith("registry_user: 'ann', registry_password: 's3:cr\"t'");
  EXPECT_EQ(pull(ann), "");
  EXPECT_THAT(pull({}), HasSubstr("authentication required"));
  EXPECT_THAT(pull(DockerWith("registry_user: 'ann', auth_soft_fail: true")),
              HasSubstr("authentication required"));
  EXPECT_EQ(OnHost("grep -rl -e s3:cr -e YW5uOnMz tasks image-store || :"), "");
  // This image names the private layer, but does not have its blob.
  OnHost(
      "rm images/all/blobs/$(skopeo inspect -f '{{index .Layers 1}}' "
      "oci:images/all:a | tr : /)");
  EXPECT_THAT(Run(InImage("oci:all:a", "")).message, HasSubstr("no such file"));
  RunIn("a2", "oci:all:base", "true");
  EXPECT_THAT(Stored("layers"), SizeIs(2));
  StopRegistry();
  EXPECT_EQ(pull(ann), "");
  ann.set_force_pull(true);
  EXPECT_THAT(pull(ann), HasSubstr("connection refused"));
  EXPECT_THAT(pull(DockerWith("pull_timeout_ns: 1")), HasSubstr("deadline"));
}

TEST_F(RegistryPullTest, AuthSoftFailPullsWithoutUnusableCredentials) {
  if (!HostHas("docker-registry")) GTEST_SKIP() << "needs docker-registry";
  ASSERT_TRUE(StartRegistry());
  Push("public");
  OnHost("echo corrupt >auth.json");
  host_.registry_auth_file = root_ + "/auth.json";
  Reopen();
  ProcessSpec spec = InImage(app_, "true");
  EXPECT_THAT(Run(spec).message, HasSubstr("auth.json"));
  spec.isolation->docker = DockerWith("auth_soft_fail: true");
  EXPECT_EQ(Run(spec).message, "");
}

TEST_F(RegistryPullTest, TheCacheOfAnOlderAgentNeedsNoRegistry) {
  for (const std::string& image : {app_, app_ + ":1"}) {
    OnHost(absl::StrCat("c=image-cache/$(printf ", image,
                        " | sha256sum | cut -c-64); mkdir -p $c;"
                        "skopeo copy oci:images/all:base oci:$c:image;"
                        "touch $c/whole"));
  }
  RunIn("a1", app_, "true");
  RunIn("a2", app_ + ":1", "true");
  EXPECT_THAT(Stored("images"), SizeIs(2));
  EXPECT_THAT(NamesInPath(root_ + "/image-cache"), IsEmpty());
}

}  // namespace
}  // namespace jaco::agent
