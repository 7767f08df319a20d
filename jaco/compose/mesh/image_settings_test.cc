#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::compose {
namespace {

class ImageSettingsTest : public ::testing::Test {
 protected:
  absl::StatusOr<ComposedJob> Read(const std::string& keys) {
    files_.workstation.read =
        [keys](const std::string& path) -> absl::StatusOr<std::string> {
      if (path != "compose.yaml") return MakeError(ErrorCode::kNotFound, path);
      return "services: {db: {image: " + keys + "}}";
    };
    return ReadCompose(files_);
  }

  // Deploys the service. Returns the targets of its mounts, with a star after
  // those of inner volumes.
  std::set<std::string> Deploy(const std::string& keys) {
    const jobs::Job job = Read(keys).value().job;
    EXPECT_EQ(jobs::JobFromJson(jobs::JobToJson(job))->job.DebugString(),
              job.DebugString());
    const jobs::Container& container = job.groups(0).tasks(0).container();
    files_.deployed_containers["db"] = container;
    std::set<std::string> targets;
    for (const jobs::Mount& mount : container.mounts()) {
      files_.deployed_volumes.insert(mount.source());
      const bool is_inner =
          absl::c_linear_search(container.inner_volumes(), mount.target());
      targets.insert(mount.target() + (is_inner ? "*" : ""));
    }
    return targets;
  }

  ComposeFiles files_ = {.workstation = {.working_directory = "/shop"}};
};

TEST_F(ImageSettingsTest, VolumesComeFromTheImageAndNotFromItsName) {
  for (const char* path : {"/a/", "b", "/dev/shm", "/"})
    files_.images["db"].add_image_volumes(path);
  EXPECT_THAT(Deploy("postgres"), ::testing::ElementsAre("/a", "/b"));
  EXPECT_THAT(Deploy("postgres, volumes: [/a]"),
              ::testing::ElementsAre("/a", "/b"));
  EXPECT_THAT(files_.deployed_volumes, ::testing::SizeIs(2));
}

TEST_F(ImageSettingsTest, AGuessedVolumeKeepsItsData) {
  EXPECT_THAT(Deploy("postgres"),
              ::testing::ElementsAre("/var/lib/postgresql"));
  files_.images["db"].add_image_volumes("/var/lib/postgresql/data");
  const auto both = ::testing::ElementsAre("/var/lib/postgresql",
                                           "/var/lib/postgresql/data*");
  for (const char* keys : {"postgres, volumes: [/var/lib/postgresql/data]",
                           "postgres", "renamed"}) {
    EXPECT_THAT(Deploy(keys), both);
    EXPECT_THAT(Deploy(keys), both);
    files_.deployed_containers.clear();
    EXPECT_THAT(Deploy(keys), both);
  }
}

TEST_F(ImageSettingsTest, AForgottenMountDoesNotBecomeAnEmptyVolume) {
  files_.images["db"].add_image_volumes("/a");
  for (const char* keys :
       {"i, volumes: ['./d:/a']", "i, volumes: ['/srv:/a']"}) {
    Deploy(keys);
    EXPECT_THAT(Read("i").status().ToString(),
                ::testing::HasSubstr("would start without its data"));
  }
  for (const char* keys : {"i, volumes: [/a]", "i, tmpfs: /a"}) {
    Deploy(keys);
    EXPECT_TRUE(Read("i").ok());
  }
}

TEST_F(ImageSettingsTest, VolumesFromSharesUnlessDataWouldBeLeftBehind) {
  files_.images["db"].add_image_volumes("/a");
  const auto borrowed = [this] {
    return Read("i}, z: {image: i, volumes_from: [db]")
        .value()
        .job.groups(1)
        .tasks(0)
        .container()
        .DebugString();
  };
  const auto shares = ::testing::HasSubstr("shop_db-a-");
  EXPECT_THAT(borrowed(), shares);
  files_.deployed_containers["db"] = {};
  EXPECT_THAT(borrowed(), ::testing::Not(shares));
  Deploy("i");
  EXPECT_THAT(borrowed(), shares);
  files_.deployed_containers["z"] = {};
  EXPECT_THAT(borrowed(), ::testing::Not(shares));
}

TEST_F(ImageSettingsTest, TheFileOverridesTheTimesOfTheImage) {
  auto* keys = files_.images["db"].mutable_image_healthcheck();
  jobs::SetValue("interval", "2s", keys);
  jobs::SetValue("retries", "7", keys);
  const auto service = [this](const std::string& more) {
    return Read("i, " + more).value().job.groups(0).services(0);
  };
  EXPECT_TRUE(service("").checks().at(0).from_image());
  EXPECT_EQ(service("").checks().at(0).failures_before_critical(), 7);
  const jobs::Check own =
      service("healthcheck: {test: x, retries: 2, interval: 0s}")
          .checks()
          .at(0);
  EXPECT_FALSE(own.from_image());
  EXPECT_EQ(own.failures_before_critical(), 2);
  EXPECT_EQ(own.interval_ns(), 2'000'000'000);
  EXPECT_TRUE(service("healthcheck: {disable: true}").checks().empty());
}

TEST_F(ImageSettingsTest, APolicyLimitsTheAgeOfAPull) {
  const std::map<std::string, int64_t> hours = {
      {"always", 0},
      {"daily", 24},
      {"weekly", 168},
      {"every_1w2d3h", 219},
      {"refresh, pull_refresh_after: 2h", 2}};
  for (const auto& [policy, count] : hours)
    EXPECT_EQ(Read("i, pull_policy: " + policy).value().pulls.at(0).age_max_ms,
              count * 3'600'000);
  EXPECT_FALSE(Read("i, pull_policy: every_day").ok());
  files_.keeps_data = false;
  EXPECT_THAT(Read("i, pull_policy: daily").value().job.DebugString(),
              ::testing::HasSubstr("force_pull"));
}

}  // namespace
}  // namespace jaco::compose
