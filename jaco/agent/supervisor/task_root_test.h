// The fixture for tests that run tasks with images.

#ifndef JACO_AGENT_SUPERVISOR_TASK_ROOT_TEST_H_
#define JACO_AGENT_SUPERVISOR_TASK_ROOT_TEST_H_

#include <sys/mount.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/testing/host_probes.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/supervisor/sandbox_test.h"

namespace jaco::agent {

// `layer FROM TO SCRIPT` makes the image oci:all:TO from FROM and the files
// that SCRIPT creates. `add FROM TO` takes the layer from new.tar instead.
inline constexpr char kImageFunctions[] = R"(
add() { umoci raw add-layer --image images/all:$1 --tag $2 new.tar; }
layer() {
  rm -rf new; mkdir new; (cd new; eval "$3")
  tar --xattrs -C new -cf new.tar .; add $1 $2
}
)";

class TaskRootTest : public SandboxTest {
 protected:
  void SetUp() override {
    SandboxTest::SetUp();
    if (IsSkipped() || HasFailure()) return;
    if (!HostHas("skopeo umoci busybox setcap")) {
      GTEST_SKIP() << "needs skopeo, umoci, busybox-static and libcap2-bin";
    }
    host_.image_dir = root_ + "/images";
    ASSERT_TRUE(TakeSharedMounts());
    // The test's directory may itself be on an overlay, as in a container.
    ASSERT_EQ(mount("test", root_.c_str(), "tmpfs", 0, "size=64m"), 0);
    Reopen();
    OnHost(
        "mkdir images; umoci init --layout images/all;"
        "umoci new --image images/all:none;"
        "layer none base 'mkdir bin; cp /bin/busybox bin/sh'");
  }

  void TearDown() override {
    StopAllTasks(root_, {"SIGKILL"});
    while (umount2(root_.c_str(), MNT_DETACH) == 0) continue;
  }

  // Runs a script in the agent's directory and returns its output.
  std::string OnHost(absl::string_view script) const {
    const auto output = RunTool(
        {"sh", "-ec",
         absl::StrCat(kImageFunctions, "umask 22; cd ", root_, ";", script)});
    EXPECT_TRUE(output.ok()) << script << ": " << output.status();
    return output.value_or("");
  }

  static ProcessSpec InImage(const std::string& image,
                             absl::string_view script) {
    ProcessSpec spec = Walled(script);
    spec.isolation->image = image;
    return spec;
  }

  // Runs or restarts the task of `allocation`, and returns its new output.
  std::string RunIn(const std::string& allocation, const std::string& image,
                    absl::string_view script, const std::string& user = "") {
    id_.allocation = allocation;
    const size_t before = Output().size();
    ProcessSpec spec = InImage(image, absl::StrCat("set -e;", script));
    spec.user = user;
    EXPECT_EQ(Run(spec).message, "");
    EXPECT_EQ(end_->exit_code, 0) << script << ": " << Output(true);
    return Output().substr(before);
  }

  std::vector<std::string> Stored(const std::string& kind) const {
    return NamesInPath(root_ + "/image-store/" + kind);
  }

  uint64_t KibOf(const std::string& path) const {
    return std::stoull(OnHost("du -sk " + path));
  }

  void LimitCache(uint64_t bytes) {
    host_.image_cache_bytes = bytes;
    Reopen();
  }

  // Moves the stored layers to ramfs, which does not support ID mappings.
  void PreventIdMappedMounts() const {
    OnHost(
        "cd image-store; mv layers old; mkdir layers;"
        "mount -t ramfs none layers; cp -r old/. layers");
  }

  // Starts a pull of oci:all:slow that unpacks the base layer, and then waits
  // because the next blob is a pipe. `pipe` links to it, and `blob` is a copy.
  void StartStalledPull() {
    OnHost(
        "layer base slow 'echo late >file';"
        "b=images/all/blobs/$(skopeo inspect -f '{{index .Layers 1}}' "
        "oci:images/all:slow | tr : /); mv $b blob; mkfifo $b; ln -s $b pipe");
    processes_->Start(id_, InImage("oci:all:slow", "cat /file"), Observe());
    ASSERT_TRUE(Until([this] {
      return !OnHost("ls image-store/work/*/*/*/overlay/*/diff/bin/sh || true")
                  .empty();
    }));
  }
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_TASK_ROOT_TEST_H_
