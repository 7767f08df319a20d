#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/testing/docker_options.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/task/task_logs.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

namespace fs = std::filesystem;
using ::testing::FieldsAre;
using ::testing::UnorderedElementsAre;

class TaskFilesTest : public testing::Test {
 protected:
  TaskFilesTest() {
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
    place_ = {root_ + "/files", root_ + "/control", "web"};
    logs_ = place_.allocation_path + "/alloc/logs";
    fs::create_directories(logs_);
    fs::create_directories(place_.control_path);
    std::ofstream(root_ + "/secret") << "secret";
  }
  ~TaskFilesTest() override { RemoveTree(root_); }

  LogPiece Read(uint64_t offset, uint32_t bytes_max, bool from_end = false) {
    return ReadTaskLog(
        place_,
        {.offset = offset, .from_end = from_end, .bytes_max = bytes_max});
  }

  std::string root_ = testing::TempDir() + "/files-XXXXXX";
  std::string logs_;
  LogLocation place_;
};

TEST_F(TaskFilesTest, OffsetsCountOnAcrossRotationAndAttempts) {
  EXPECT_THAT(Read(0, 100), FieldsAre("", 0, 0));
  LogWriter(place_, 2, 4).Append("abcdef");
  EXPECT_THAT(Read(1, 100), FieldsAre("bcdef", 1, 6));
  LogWriter(place_, 2, 4).Append("ghijklmn");
  EXPECT_THAT(env::NamesIn(env::OpenDirectoryAt(AT_FDCWD, logs_).get()),
              UnorderedElementsAre("web.stdout.2", "web.stdout.3"));
  EXPECT_THAT(Read(0, 100), FieldsAre("ijklmn", 8, 14));
  EXPECT_THAT(Read(9, 2), FieldsAre("jk", 9, 14));
  EXPECT_THAT(Read(3, 100, true), FieldsAre("lmn", 11, 14));
  EXPECT_THAT(Read(99, 100, true), FieldsAre("ijklmn", 8, 14));
  EXPECT_THAT(Read(99, 100), FieldsAre("", 14, 14));
}

TEST_F(TaskFilesTest, ANoteReplacesTheOutputThatDidNotFit) {
  const std::string kept(100, 'a');
  const std::string with_note = absl::StrCat(kept, kGapNote);
  const auto append_within = [&](rlim_t bytes, const std::string& text) {
    rlimit usual = {};
    ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &usual), 0);
    const rlimit small = {bytes, usual.rlim_max};
    const auto handler = signal(SIGXFSZ, SIG_IGN);
    setrlimit(RLIMIT_FSIZE, &small);
    LogWriter(place_, 9, 1000).Append(text);
    setrlimit(RLIMIT_FSIZE, &usual);
    signal(SIGXFSZ, handler);
  };
  append_within(100, kept + "lost");
  EXPECT_THAT(Read(0, 1000), FieldsAre(with_note, 0, with_note.size()));
  append_within(110, "lost too");
  EXPECT_EQ(Read(0, 1000).data, with_note);
  EXPECT_EQ(Read(105, 10).data, with_note.substr(105, 10));
  append_within(1000, "more");
  EXPECT_EQ(Read(0, 1000).data, with_note + "more");
  EXPECT_EQ(ReadOrEmpty(logs_ + "/web.stdout.0"), with_note + "more");
}

TEST_F(TaskFilesTest, ANoteBeyondATruncatedLogMovesToItsEnd) {
  LogWriter(place_, 9, 1000).Append("abc");
  fs::create_symlink("10", place_.control_path + "/stdout.gap");
  LogWriter(place_, 9, 1000).Append("more");
  EXPECT_EQ(Read(0, 1000).data, absl::StrCat("abc", kGapNote, "more"));
}

TEST_F(TaskFilesTest, AHardLinkIsNotTakenForALog) {
  LogWriter(place_, 9, 100).Append("abc");
  fs::remove(logs_ + "/web.stdout.0");
  fs::create_hard_link(root_ + "/secret", logs_ + "/web.stdout.0");
  LogWriter(place_, 9, 100).Append("de");
  EXPECT_THAT(Read(0, 100), FieldsAre("de", 3, 5));
  EXPECT_EQ(ReadOrEmpty(root_ + "/secret"), "secret");
}

TEST_F(TaskFilesTest, OutputContinuesAfterItsFileWasDeletedCutOrMoved) {
  {
    LogWriter writer(place_, 9, 100);
    writer.Append("abc");
    fs::remove(logs_ + "/web.stdout.0");
    writer.Append("de");
    EXPECT_THAT(Read(0, 100), FieldsAre("de", 3, 5));
    fs::resize_file(logs_ + "/web.stdout.1", 0);
    writer.Append("fgh");
    EXPECT_THAT(Read(5, 100), FieldsAre("fgh", 5, 8));
    fs::rename(logs_ + "/web.stdout.2", logs_ + "/old");
    std::ofstream(logs_ + "/web.stdout.2") << "other";
    writer.Append("ij");
    EXPECT_THAT(Read(8, 100), FieldsAre("ij", 8, 10));
  }
  fs::resize_file(logs_ + "/web.stdout.3", 0);
  EXPECT_THAT(Read(10, 100), FieldsAre("", 10, 10));
  LogWriter(place_, 9, 100).Append("k");
  EXPECT_THAT(Read(10, 100), FieldsAre("k", 10, 11));
}

TEST_F(TaskFilesTest, LinksAndFifosAreNoLogs) {
  LogWriter(place_, 9, 4).Append("abcdefghij");
  fs::remove(logs_ + "/web.stdout.0");
  fs::remove(logs_ + "/web.stdout.1");
  fs::create_symlink(root_ + "/secret", logs_ + "/web.stdout.0");
  ASSERT_EQ(mkfifo((logs_ + "/web.stdout.1").c_str(), 0600), 0);
  EXPECT_THAT(Read(0, 100), FieldsAre("ij", 8, 10));
  fs::create_symlink(root_ + "/secret", logs_ + "/web.stdout.3");
  LogWriter(place_, 9, 4).Append("klmn");
  EXPECT_THAT(Read(0, 100), FieldsAre("ijklmn", 8, 14));
  EXPECT_EQ(env::ReadAt(AT_FDCWD, root_ + "/secret", 100), "secret");
  fs::rename(logs_, root_ + "/elsewhere");
  fs::create_symlink(root_ + "/elsewhere", logs_);
  EXPECT_EQ(Read(0, 100).data, "");
}

TEST_F(TaskFilesTest, TreesOfAnyDepthAreRemovedButNothingBehindLinks) {
  fs::create_symlink(root_, logs_ + "/out");
  env::Descriptor at = env::OpenDirectoryAt(AT_FDCWD, logs_);
  for (int i = 0; i < 3000; ++i) {
    ASSERT_EQ(mkdirat(at.get(), "deep", 0700), 0);
    at = env::OpenDirectoryAt(at.get(), "deep");
  }
  fs::permissions(logs_ + "/deep", fs::perms::none);
  EXPECT_TRUE(RemoveTree(place_.allocation_path));
  EXPECT_FALSE(fs::exists(place_.allocation_path));
  EXPECT_TRUE(fs::exists(root_ + "/secret"));
}

TEST_F(TaskFilesTest, AnAttemptIsBegunOnce) {
  const env::Descriptor control =
      env::OpenDirectoryAt(AT_FDCWD, place_.control_path);
  EXPECT_FALSE(ReadLastRecord(control.get())->has_value());
  ASSERT_TRUE(BeginRecord(control.get(), 9, 1).ok());
  const auto record = BeginRecord(control.get(), 10, 77);
  EXPECT_FALSE(BeginRecord(control.get(), 10, 78).ok());
  EXPECT_THAT(env::NamesIn(control.get()), UnorderedElementsAre("10"));
  EXPECT_THAT(**ReadLastRecord(control.get()),
              FieldsAre(10, 77, testing::Eq(std::nullopt)));
  ASSERT_TRUE(EndRecord(record->get(), {.kind = ProcessEnd::Kind::kStopped,
                                        .exit_code = 130,
                                        .signal = 2,
                                        .message = std::string(999, 'x')}));
  EXPECT_THAT(*(*ReadLastRecord(control.get()))->end,
              FieldsAre(ProcessEnd::Kind::kStopped, 130, 2,
                        std::string(400, 'x'), absl::UnixEpoch(), false));
}

TEST(TaskProtocolTest, LaunchSpecIsDeliveredAtomically) {
  const LaunchSpec launch_spec = {
      "/r",
      {"a", "t", 3},
      {.command = "c", .args = {"", "x\ny\\"}, .env = {"A=ä"}}};
  const std::string text = EncodeLaunchSpec(launch_spec);
  const auto decoded = DecodeLaunchSpec(text);
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->id, launch_spec.id);
  EXPECT_EQ(decoded->spec.args, launch_spec.spec.args);
  EXPECT_EQ(decoded->spec.env, launch_spec.spec.env);
  EXPECT_EQ(decoded->spec.lease, Instant::Never());
  for (size_t size = 0; size < text.size(); ++size) {
    EXPECT_FALSE(DecodeLaunchSpec(text.substr(0, size))) << size;
  }
}

TEST(TaskProtocolTest, AScriptIsEncodedAsReleasedSupervisorsExpect) {
  const std::string released =
      "\n\n\nc\n\n\nSIGINT\n0\n0\n0\n7\n0\n1\na\n0\n0\n0\n";
  EXPECT_EQ(EncodeLaunchSpec({.spec = {.command = "c",
                                       .args = {"a"},
                                       .lease = Instant::FromNanoseconds(7)}}),
            released);
}

// A container with every option, in the encoding of release 0.3.0. The password
// is not UTF-8, as can happen when a variable is replaced.
constexpr char kReleasedContainer[] =
    "/r\na\nt\nc\n\n\nSIGINT\n3\n0\n0\n7\n0\n0\n0\n0\n"
    "1\n500\n64\nimage\n0\n\n\n\n0\n0\n\n0\n0\n0\n0\n0\n"
    "1\n1\n0\n11\n12\n1\n0\n1\n0\n1\n0\n13\nann\n\\377\n1\ni.tar\n0\n"
    "14\n0-2\n15\n16\n1\n17\npid\nipc\n"
    "2\ne\nf\n1\nsec\n1\ngroup\n1\nrule\n1\ns\nt\n1\nu\nv\n"
    "1\nbob\n/w\n1\n1\nup\n1\nA\nb\n1\n\n\n0\n1\ndown\n0\n1\n/h\n/c\nrw\n"
    "/ns\n0\n0\n\n0\n\n0\n0\n0\n0\n0\n0\n0\n0\n";

TEST(TaskProtocolTest, AContainerKeepsItsReleasedEncoding) {
  const auto decoded = DecodeLaunchSpec(kReleasedContainer);
  ASSERT_TRUE(decoded);
  const DockerOptions expected = DockerWith(R"(
      privileged: true shm_bytes: 11 pids_limit: 12 cpu_hard_limit: true
      init: true tty: true pull_timeout_ns: 13 registry_user: 'ann'
      registry_password: '\377' auth_soft_fail: true load: 'i.tar'
      oom_score_adj: 14 cpuset: '0-2' memory_reservation_bytes: 15
      memory_and_swap_bytes: 16 unlimited_memory: true cpu_limit_millis: 17
      pid_task: 'pid' ipc_task: 'ipc' entrypoint: ['e', 'f']
      security_options: 'sec' group_add: 'group' device_rules: 'rule'
      sysctls { key: 's' value: 't' } ulimits { key: 'u' value: 'v' }
      post_start { user: 'bob' work_dir: '/w' privileged: true command: 'up'
                   env { key: 'A' value: 'b' } }
      pre_stop { command: 'down' }
      devices { host_path: '/h' container_path: '/c' permissions: 'rw' })");
  EXPECT_EQ(decoded->spec.isolation->docker->DebugString(),
            expected.DebugString());
  EXPECT_EQ(decoded->spec.network_namespace, "/ns");
  EXPECT_EQ(EncodeLaunchSpec(*decoded), kReleasedContainer);
}

TEST(TaskProtocolTest, OtherOptionsFollowTheReleasedLines) {
  LaunchSpec launch_spec = DecodeLaunchSpec(kReleasedContainer).value();
  DockerOptions& docker = *launch_spec.spec.isolation->docker;
  docker.set_hostname("h");
  const std::string text = EncodeLaunchSpec(launch_spec);
  EXPECT_EQ(text, std::string(kReleasedContainer) + "*\\001h\n");
  EXPECT_EQ(
      DecodeLaunchSpec(text).value().spec.isolation->docker->DebugString(),
      docker.DebugString());
  EXPECT_FALSE(DecodeLaunchSpec(text.substr(0, text.size() - 1)));
}

}  // namespace
}  // namespace jaco::agent
