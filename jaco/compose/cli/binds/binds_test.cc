#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>
#include <cstdlib>
#include <fstream>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/compose/cli/binds/local_changes.h"
#include "jaco/compose/cli/binds/origin.h"
#include "jaco/compose/cli/binds/sharing.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::compose::cli {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Returns a stack whose services a and b, with these keys, both write to ./d.
ComposedJob TwoWriters(const std::string& a, const std::string& b,
                       bool keeps_data = true) {
  ComposeFiles files{.workstation = {.working_directory = "/nowhere/shop"},
                     .keeps_data = keeps_data};
  files.workstation.kind_of = [](const std::string&) {
    return PathKind::kDirectory;
  };
  files.workstation.read =
      [&](const std::string& path) -> absl::StatusOr<std::string> {
    if (path != "compose.yaml") return MakeError(ErrorCode::kNotFound, path);
    const char* const usual = ": {image: i, volumes: ['./d:/d'], ";
    return absl::StrCat("services: {a", usual, a, "}, b", usual, b, "}}");
  };
  return ReadCompose(files).value();
}

cmd::Json AsDeployed(const ComposedJob& composed) {
  return *cmd::Json::Parse(
      boost::json::serialize(jobs::JobToJson(composed.job)));
}

// The deployed services run on different nodes.
std::set<std::string> ExcludedIn(ComposedJob composed,
                                 const cmd::Json& deployed = {}) {
  const auto before = DeployedMountsOf(deployed);
  const auto allocations = cmd::Json::Parse(R"([
      {"TaskGroup": "a", "DesiredStatus": "run", "NodeName": "x"},
      {"TaskGroup": "b", "DesiredStatus": "run", "NodeName": "y"}])");
  const std::string volume = composed.binds.begin()->first;
  return BindSharing(composed, before, *allocations, {})
      .Exclude(volume, MountsOfVolume(composed.job, volume, before));
}

TEST(BindSharingTest, SharesUnlessNoNodeCouldRunAll) {
  const std::string global = "deploy: {mode: global}";
  const std::string on = "deploy: {placement: {constraints: [node.hostname==";
  EXPECT_THAT(ExcludedIn(TwoWriters("scale: 3", on + "x]}}")), IsEmpty());
  EXPECT_THAT(ExcludedIn(TwoWriters(global, global)), IsEmpty());
  EXPECT_THAT(ExcludedIn(TwoWriters(global, "")), ElementsAre("a"));
  EXPECT_THAT(ExcludedIn(TwoWriters(on + "x]}}", on + "y]}}")),
              ElementsAre("b"));
  EXPECT_THAT(ExcludedIn(TwoWriters("scale: 2, network_mode: host", "")),
              ElementsAre("a"));
}

TEST(BindSharingTest, NoServiceLeavesItsData) {
  EXPECT_THAT(ExcludedIn(TwoWriters("", ""),
                         AsDeployed(TwoWriters("", "", /*keeps_data=*/false))),
              ElementsAre("b"));
  EXPECT_THAT(ExcludedIn(TwoWriters("scale: 2, network_mode: host", ""),
                         AsDeployed(TwoWriters("", ""))),
              IsEmpty());
}

TEST(ProjectOriginTest, AnUnnamedProjectElsewhereRemovesNoService) {
  ComposedJob composed = TwoWriters("", "");
  ProjectOrigin(composed, {}).RecordIn(composed.job);
  const cmd::Json deployed = AsDeployed(composed);
  const auto fits = [&] {
    return ProjectOrigin(composed, deployed).CheckStack().ok();
  };
  composed.directory = "/elsewhere/shop";
  composed.job.mutable_groups(0)->mutable_tasks(0)->set_image("i:2");
  EXPECT_TRUE(fits());
  composed.job.mutable_groups()->RemoveLast();
  EXPECT_FALSE(fits());
  composed.is_named = true;
  EXPECT_TRUE(fits());
  composed.is_named = false;
  composed.directory = "/nowhere/shop";
  EXPECT_TRUE(fits());
}

TEST(ProjectOriginTest, WarnsIfTheOwnerOfAStackIsAGuess) {
  ComposedJob composed = TwoWriters("", "");
  cmd::Json deployed;
  const auto warning = [&] {
    return ProjectOrigin(composed, deployed).WarningForStack();
  };
  EXPECT_EQ(warning(), "");
  deployed = AsDeployed(composed);  // As by 0.3.0.
  EXPECT_THAT(warning(), testing::HasSubstr("an unknown directory"));
  ProjectOrigin(composed, {}).RecordIn(composed.job);
  deployed = AsDeployed(composed);
  EXPECT_EQ(warning(), "");
  composed.directory = "/elsewhere/shop";
  EXPECT_THAT(warning(), testing::HasSubstr("from /nowhere/shop;"));
  composed.is_named = true;
  EXPECT_EQ(warning(), "");
}

TEST(ProjectOriginTest, WarnsOfAVolumeThatAnotherDirectoryHasLeft) {
  ComposedJob composed = TwoWriters("", "");
  const std::string origin = ProjectOrigin(composed, {}).text();
  EXPECT_EQ(ProjectOrigin(composed, {}).WarningForVolume(origin), "");
  composed.directory = "/elsewhere/shop";
  EXPECT_THAT(ProjectOrigin(composed, {}).WarningForVolume(origin),
              testing::HasSubstr("a volume from /nowhere/shop;"));
}

TEST(ProjectOriginTest, WarnsWithoutAnOriginIfAServiceIsRemoved) {
  ComposedJob composed = TwoWriters("", "", /*keeps_data=*/false);
  const cmd::Json deployed = AsDeployed(composed);
  EXPECT_EQ(ProjectOrigin(composed, deployed).WarningForStack(), "");
  composed.job.mutable_groups()->RemoveLast();
  EXPECT_NE(ProjectOrigin(composed, deployed).WarningForStack(), "");
}

TEST(LocalChangesTest, ACheckoutRemovesOnlyWhatItHasHad) {
  std::string root = testing::TempDir() + "/checkout-XXXXXX";
  ASSERT_NE(mkdtemp(root.data()), nullptr);
  std::ofstream(root + "/same") << "1";
  jobs::files::VolumeFiles volume;
  volume.imported = jobs::files::Scan({AT_FDCWD, root}).value();
  for (const char* path : {"content/code", "content/data", "content/inner/x"})
    volume.imported[path] = {jobs::files::Entry::kFile, 0644, "ab"};
  volume.imported["content/code"].in_git = true;
  const LocalTree tree{root, {{"content", true}, {"content/inner", false}}};
  EXPECT_EQ(ListPaths(FindLocalChanges(tree, volume)->entries, "."), "./code");
  volume.imported["content"].stamp =
      jobs::files::StampOfDirectory(AT_FDCWD, root);
  EXPECT_EQ(ListPaths(FindLocalChanges(tree, volume)->entries, "."),
            "./code, ./data");
}

}  // namespace
}  // namespace jaco::compose::cli
