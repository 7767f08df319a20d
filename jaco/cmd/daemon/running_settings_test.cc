#include "jaco/cmd/daemon/running_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <string>
#include <vector>

#include "jaco/cmd/config/local_host.h"
#include "jaco/cmd/daemon/data_dir.h"

namespace jaco::cmd {
namespace {

class RunningSettingsTest : public ::testing::Test {
 protected:
  void Write(const std::string& text) const { std::ofstream(file_) << text; }
  std::vector<std::string> Changed(const std::string& record) const {
    return CompareSettings(record, host_).value().changed;
  }

  const TemporaryDir directory_ = TemporaryDir::Create().value();
  const std::string file_ = directory_.path() + "/jacod.yaml";
  const LocalHost host_ = {};
};

TEST_F(RunningSettingsTest, NamesTheKeysThatDiffer) {
  Write("datacenter: a\nagent_token: sesame\ntls_names: [x, y]\n");
  const std::string record = RecordSettings({file_}, host_);
  EXPECT_THAT(record, ::testing::Not(::testing::HasSubstr("sesame")));
  Write(
      "\xEF\xBB\xBF# A comment.\r\ntls_names:\r\n- x\r\n- y\r\n"
      "agent_token: sesame\r\ndatacenter: 'a'\r\n");
  EXPECT_THAT(Changed(record), ::testing::IsEmpty());
  Write("agent: false\nagent_token: sesame\ntls_names: [x]\n");
  EXPECT_THAT(Changed(record),
              ::testing::ElementsAre("agent", "datacenter", "tls_names"));
}

TEST_F(RunningSettingsTest, NamesTheFilesOfNomadThatDiffer) {
  Write("datacenter: a\n");
  const std::string record = RecordSettings({directory_.path()}, host_);
  const std::string added = directory_.path() + "/client.hcl";
  std::ofstream(added) << "client { enabled = true }";
  EXPECT_THAT(Changed(record), ::testing::ElementsAre(added));
}

TEST_F(RunningSettingsTest, NeverReadsAPipe) {
  ASSERT_EQ(mkfifo(file_.c_str(), 0600), 0);
  EXPECT_EQ(RecordSettings({file_}, host_), "");
  EXPECT_FALSE(CompareSettings("", host_));
  EXPECT_FALSE(CompareSettings(R"({"paths":[")" + file_ + R"("]})", host_));
}

TEST_F(RunningSettingsTest, TheRecordEndsWithItsServer) {
  Write("datacenter: a\n");
  const std::string socket = directory_.path() + "/jaco.sock";
  {
    const SettingsRecordFile kept(ServerRecordPath(socket),
                                  RecordSettings({file_}, host_));
    EXPECT_TRUE(DriftOfServer(socket));
  }
  EXPECT_FALSE(DriftOfServer(socket));
}

}  // namespace
}  // namespace jaco::cmd
