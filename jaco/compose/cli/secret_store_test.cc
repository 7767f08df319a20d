#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::compose::cli {
namespace {

using SecretStoreTest = cmd::JobCliTest;

TEST_F(SecretStoreTest, TheOldestValueThatIsNotNeededMakesRoom) {
  constexpr char kVersion[] =
      R"({'ID':'web','Type':'service','Version':$0,
      'Stable':$1,'Meta':{'jaco.compose':'true'},'JobModifyIndex':10,
      'TaskGroups':[{'Name':'g','Tasks':[{'Name':'g','Driver':'docker',
      'Templates':[{'EmbeddedTmpl':'{{ with nomadVar \"nomad/jobs/web/g/g\" }})"
      "{{ .jaco_compose_pw_$0.Value | base64Decode }}{{ end }}'}]}]}]}";
  constexpr char kPut[] = "PUT /v1/var/nomad/jobs/web/g/g?cas=5";
  // Version 1 is running, 2 is the last stable one, and 5 is current.
  std::vector<std::string> versions, items;
  for (int i = 5; i > 0; --i) {
    versions.push_back(absl::Substitute(kVersion, i, i <= 2));
    items.push_back(absl::StrCat("'jaco_compose_pw_", i, "':'",
                                 std::string(12'000, 'A'), "'"));
  }
  On("GET /v1/job/web", {versions[0]});
  On("GET /v1/job/web/versions",
     {"{'Versions':[" + absl::StrJoin(versions, ",") + "]}"});
  On("GET /v1/var/nomad/jobs/web/g/g",
     {"{'ModifyIndex':5,'Items':{" + absl::StrJoin(items, ",") + "}}"});
  On(kAllocs, {List({Alloc("a", 0, 1, "running", "'JobVersion':1")})});
  On(kEvals, {"[]"});
  for (const char* request :
       {"PUT /v1/jobs", "PUT /v1/jobs/images", "PUT /v1/job/web/plan", kPut})
    On(request, {"{}"});
  std::ofstream(root_ + "/jaco.yaml") << "deployment: web";
  std::ofstream(root_ + "/compose.yaml")
      << "secrets: {pw: {file: pw}}\nservices: {g: {image: i, secrets: [pw]}}";

  std::ofstream(root_ + "/pw") << std::string(27'000, 'x');
  EXPECT_EQ(Run({"apply", root_ + "/jaco.yaml"}), 1);
  EXPECT_TRUE(Sent(kPut).empty());

  std::ofstream(root_ + "/pw") << std::string(9'000, 'x');
  ASSERT_EQ(Run({"apply", root_ + "/jaco.yaml"}), 0) << err_.str();
  EXPECT_THAT(err_.str(), testing::HasSubstr("old value jaco_compose_pw_3"));
  const cmd::Json stored = cmd::Json::Parse(Sent(kPut).at(0)).value()["Items"];
  for (int i = 1; i <= 6; ++i)
    EXPECT_EQ(stored[absl::StrCat("jaco_compose_pw_", i)].IsNull(), i == 3);
}

}  // namespace
}  // namespace jaco::compose::cli
