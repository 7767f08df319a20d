#include "jaco/sim/cluster/jobs/secrets/secret_rules.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::sim {
namespace {

// Starts a task with its job's variable, gives it `file`, and returns the
// violation or mismatch.
std::string SecretFindingAfter(const agent::TaskFile& file) {
  static constexpr char kLine[] = "default:nomad/jobs/a 1 5\n";
  jobs::testing::JobRig rig;
  rig.AddHosts(1, /*memory_mb=*/300);
  rig.Register(jobs::testing::JobOf("a", 1));
  rig.Settle();
  Findings findings;
  SecretRules rules(rig.tables, findings);
  const agent::ProcessId id{rig.Newest("a", 0).id(), "t", 1};
  agent::ProcessSpec spec;
  spec.files.push_back({"secrets/var", kLine});
  rules.OnStart(id, spec);
  rules.OnWrite(id, file);
  if (findings.first().has_value()) return findings.first()->detail;
  return rules.Mismatch([](const std::string& name) -> std::string {
    return name == "default:nomad/jobs/a" ? kLine : "";
  });
}

TEST(SecretRulesTest, ReportsForeignOldAndMissingSecrets) {
  using ::testing::HasSubstr;
  EXPECT_EQ(SecretFindingAfter({"local/other", "x"}), "");
  for (const char* line : {"default:nomad/jobs/b 2 6", "team:nomad/jobs/a 2 6",
                           "default:nomad/jobs/a/g/u 2 6"}) {
    EXPECT_THAT(SecretFindingAfter({"secrets/var", line}),
                HasSubstr("another task's"));
  }
  EXPECT_THAT(SecretFindingAfter({"secrets/var", "default:nomad/jobs/a 2 4"}),
              HasSubstr("older"));
  EXPECT_THAT(SecretFindingAfter({"secrets/var", ""}), HasSubstr("instead of"));
}

}  // namespace
}  // namespace jaco::sim
