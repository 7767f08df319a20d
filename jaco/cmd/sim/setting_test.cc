#include "jaco/cmd/sim/setting.h"

#include <gtest/gtest.h>

#include <string>

namespace jaco::sim {
namespace {

TEST(SettingTest, SetsOptionsAndFaults) {
  SwarmOptions options;
  EXPECT_TRUE(ApplySetting("servers=5", options).ok());
  EXPECT_TRUE(ApplySetting("copy_on_write=true", options).ok());
  EXPECT_TRUE(ApplySetting("crash=500ms/2s", options).ok());
  EXPECT_EQ(options.servers, 5);
  EXPECT_TRUE(options.copy_on_write);
  EXPECT_EQ(options.FaultsOf(FaultKind::kCrash).interval, Milliseconds(500));
  EXPECT_EQ(options.FaultsOf(FaultKind::kCrash).length, Seconds(2));
  EXPECT_TRUE(ApplySetting("crash=off", options).ok());
  EXPECT_EQ(options.FaultsOf(FaultKind::kCrash).interval, Duration());
}

TEST(SettingTest, ReportsInvalidSettings) {
  SwarmOptions options;
  for (const std::string text : {"servers=100", "servers", "crash=1",
                                 "crash=-1s/1s", "crash=1s", "colour=red"}) {
    const absl::Status status = ApplySetting(text, options);
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
    EXPECT_NE(status.message().find(text), absl::string_view::npos) << status;
  }
}

}  // namespace
}  // namespace jaco::sim
