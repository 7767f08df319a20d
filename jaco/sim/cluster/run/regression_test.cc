// Checks that scenarios that reproduced past bugs pass.

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "jaco/sim/cluster/run/simulation.h"

namespace jaco::sim {
namespace {

std::vector<std::string> Files() {
  std::vector<std::string> files;
  for (const auto& file :
       std::filesystem::directory_iterator("testdata/sim/scenarios")) {
    if (file.path().extension() == ".scenario") files.push_back(file.path());
  }
  std::sort(files.begin(), files.end());
  return files;
}

TEST(RegressionTest, EveryScenarioPasses) {
  const ClusterSubject subject;
  const std::vector<std::string> files = Files();
  EXPECT_FALSE(files.empty());
  for (const std::string& path : files) {
    std::ifstream file(path, std::ios::binary);
    const auto scenario =
        ParseScenario(std::string{std::istreambuf_iterator<char>(file), {}});
    ASSERT_TRUE(scenario.ok()) << path << ": " << scenario.status();
    ASSERT_TRUE(subject.Check(*scenario).ok()) << path;
    EXPECT_FALSE(scenario->violates.empty()) << path;
    const RunResult result = subject.Run(*scenario, /*observer=*/nullptr);
    if (!result.violation.has_value()) continue;
    ADD_FAILURE() << path << ": " << result.violation->invariant << ": "
                  << result.violation->detail;
  }
}

}  // namespace
}  // namespace jaco::sim
