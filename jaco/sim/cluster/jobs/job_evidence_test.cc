#include "jaco/sim/cluster/jobs/job_evidence.h"

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::sim {
namespace {

TEST(JobEvidenceTest, ShowsTheGroupWithItsDeploymentAndNode) {
  std::map<std::string, TrackedJobObject> objects;
  Instant now;
  const auto add = [&](const std::string& id, EventKind kind, const char* name,
                       const char* status) {
    objects[id] = {kind,   name,
                   name,   kind == EventKind::kAllocation ? "N1" : "",
                   status, {{now, "new"}, {now, status}}};
    now = now + Seconds(1);
  };
  const auto select = [&](absl::string_view detail) {
    std::string text;
    for (const Evidence& item : SelectJobEvidence(objects, detail, now)) {
      absl::StrAppend(&text, item.track, " ", item.text, "; ");
    }
    return text;
  };
  add("D1", EventKind::kDeployment, "web v1", "failed");
  add("D2", EventKind::kDeployment, "web2 v1", "running");
  add("N1", EventKind::kHost, "h1", "draining");
  add("N2", EventKind::kHost, "h2", "ready");
  add("A1", EventKind::kAllocation, "web.g1[0]", "healthy");
  add("A2", EventKind::kAllocation, "web.g1[1]", "removed");
  for (int i = 0; i < 20; ++i) {
    add(absl::StrCat("B", i), EventKind::kAllocation, "web.g2[0]", "lost");
  }
  const std::string causes = "web v1 failed; h1 draining; ";
  EXPECT_EQ(select("web lacks one of g1"), causes + "web.g1[0] healthy; ");
  EXPECT_EQ(select("A2 is gone"),
            causes + "web.g1[1] new; web.g1[1] removed; ");
  EXPECT_THAT(select("web is stuck"), ::testing::StartsWith(causes));
  EXPECT_EQ(select("two leaders"), "");
  add("V1", EventKind::kVolume, "data", "removed");
  add("V2", EventKind::kVolume, "data", "current");
  EXPECT_EQ(select("copy V2 of volume data starts empty"),
            "data removed; data new; data current; ");
}

}  // namespace
}  // namespace jaco::sim
