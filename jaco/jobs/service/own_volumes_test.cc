#include "jaco/jobs/service/own_volumes.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs {
namespace {

class OwnVolumesTest : public ::testing::Test, public testing::JobRig {
 protected:
  static constexpr char kSlots[] = "a_t-data-0123abcd-${NOMAD_ALLOC_INDEX}";
  static constexpr char kSecond[] = "a_t-data-0123abcd-1";

  static Job OlderForm(const std::string& id) {
    return testing::WithTask(
        testing::JobOf(id, 1,
                       "update { max_parallel: 1 healthy_deadline_ns: 1000 "
                       "auto_revert: true }"),
        "driver: 'docker' image: 'app'");
  }
  static Job Mounting(const std::string& id, const std::string& source,
                      bool durable = true) {
    Job job = testing::WithTask(
        OlderForm(id),
        "container { mounts { kind: KIND_VOLUME target: '/data' source: '" +
            source + "' } }");
    job.mutable_groups(0)->set_durable(durable);
    return job;
  }
  void AddVolume(bool implicit) {
    auto row =
        testing::Parsed<Volume>("id: 'v' name_space: 'default' host_id: 'h'");
    row.set_name(kSecond);
    row.set_implicit(implicit);
    tables.Put(std::move(row));
  }
  bool Allows(const std::string& source,
              std::vector<server::VariableRule> rules = {}) {
    auto rights = std::make_shared<server::Permissions>();
    rights->volumes = std::move(rules);
    server::Caller caller;
    caller.rights = rights;
    return OwnVolumes(&tables, "a").Allow(caller, source, /*read_only=*/false);
  }
  void UpgradeFrom(const Job& older) {
    Register(older);
    Do("job_stable { job_id: 'a' number: 0 stable: true }");
    Register(Mounting("a", kSlots));
  }
  std::string FailUpdate() {
    const std::string id =
        tables.FindDeployment(*tables.FindCurrent("a"))->id();
    Do("deployment_change { fail: true id: '" + id + "' }");
    return tables.FindDeployment(id)->description();
  }
};

TEST_F(OwnVolumesTest, OnlyGeneratedNamesOfTheJobAreOpen) {
  for (const char* name : {kSlots, kSecond, "a_-0123abcd", "a_x-0123abcd-files",
                           "a_x-0123abcd-global", "a_x-0123abcd-my_web-2"})
    EXPECT_TRUE(Allows(name)) << name;
  for (const char* name :
       {"", "a_data", "b_x-0123abcd", "a_b_x-0123abcd", "a_x-0123abcd_data",
        "a_x-0123abcd-b_y-0123abcd-0", "a_x-0123abcd[0]",
        "a_x-0123abcd-${meta.x}-0", "a_x-0123abc${NOMAD_ALLOC_INDEX}",
        "a_dump-20250131"})
    EXPECT_FALSE(Allows(name)) << name;
}

TEST_F(OwnVolumesTest, ARuleForAnySlotDecides) {
  for (const char* glob : {"*", "a_*", "*-1", "*1*", kSecond}) {
    for (const char* name : {kSlots, kSecond}) {
      SCOPED_TRACE(absl::StrCat(glob, " ", name));
      EXPECT_FALSE(Allows(name, {{glob, server::kDenyVariable}}));
      EXPECT_FALSE(Allows(name, {{glob, server::kReadVariable}}));
      EXPECT_TRUE(Allows(name, {{glob, server::kWriteVariable}}));
    }
  }
  EXPECT_TRUE(Allows(kSlots, {{"certs*", server::kDenyVariable}}));
  EXPECT_TRUE(Allows(
      kSlots, {{"*", server::kDenyVariable}, {"a_*", server::kWriteVariable}}));
  EXPECT_FALSE(Allows(kSlots, {{"*", server::kDenyVariable},
                               {kSecond, server::kWriteVariable}}));
}

TEST_F(OwnVolumesTest, VolumesOfOthersStayClosed) {
  AddVolume(/*implicit=*/true);
  EXPECT_TRUE(Allows(kSlots));
  Register(Mounting("b", kSecond));
  EXPECT_FALSE(Allows(kSlots));
  Register(Mounting("a", kSlots));
  EXPECT_TRUE(Allows(kSlots));
  AddVolume(/*implicit=*/false);
  EXPECT_FALSE(Allows(kSlots));
}

TEST_F(OwnVolumesTest, TheOlderFormCannotDropThem) {
  UpgradeFrom(OlderForm("a"));
  AddVolume(/*implicit=*/true);
  const auto names_loss = ::testing::HasSubstr("without its data in /data");
  EXPECT_THAT(FailUpdate(), names_loss);
  EXPECT_THAT(ErrorOf("job_revert { job_id: 'a' number: 0 }"), names_loss);
  Command update;
  Job& job = *update.mutable_job_register()->mutable_job() = OlderForm("a");
  EXPECT_THAT(Try(update).status().ToString(), names_loss);
  EXPECT_EQ(tables.FindCurrent("a")->number(), 1U);
  job.mutable_groups(0)->set_durable(true);
  EXPECT_TRUE(Try(update).ok());
}

TEST_F(OwnVolumesTest, AnUpdateThatCreatedNoneRollsBack) {
  UpgradeFrom(OlderForm("a"));
  EXPECT_THAT(FailUpdate(), ::testing::HasSubstr("- rolling back"));
}

TEST_F(OwnVolumesTest, AnOlderFormThatMountsThemComesBack) {
  UpgradeFrom(Mounting("a", kSlots, /*durable=*/false));
  AddVolume(/*implicit=*/true);
  EXPECT_THAT(FailUpdate(), ::testing::HasSubstr("- rolling back"));
}

}  // namespace
}  // namespace jaco::jobs
