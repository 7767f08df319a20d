#include "jaco/compose/cli/stack_changes.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace jaco::compose::cli {
namespace {

// Returns a stack with the services db and `name`. JSON has ' in place of ".
cmd::Json StackWithService(const char* name, const char* group,
                           const char* task) {
  const std::string text =
      absl::StrCat("{'TaskGroups':[{'Tasks':[{'Name':'db'}]},{", group,
                   "'Tasks':[{", task, "'Name':'", name, "'}]}]}");
  return cmd::Json::Parse(absl::StrReplaceAll(text, {{"'", "\""}})).value();
}

std::string ChangeOfWeb(const char* group, const char* task) {
  return DescribeStackChanges(
      StackWithService("web", "'Count':1,",
                       "'Config':{'image':'i:1','image_digest':'a'},"),
      StackWithService("web", group, task), "revision 2");
}

TEST(StackChangesTest, NamesTheImageInsteadOfItsDigest) {
  EXPECT_EQ(
      ChangeOfWeb("'Count':1,", "'Config':{'image':'i:1','image_digest':'b'},"),
      "web: the image (i:1) of revision 2\nThe rest is unchanged.\n");
}

TEST(StackChangesTest, NamesEachAspectButNoSecret) {
  EXPECT_EQ(
      ChangeOfWeb("'Count':3,",
                  "'Config':{'image':'i:1','image_digest':'a','tty':true},"
                  "'Env':{'PIN':'1234'},'Uploads':[{'Type':'files'}],"),
      "web: the number of replicas (3), environment, files and other "
      "settings of revision 2\nThe rest is unchanged.\n");
}

TEST(StackChangesTest, AMarkIsNoSetting) {
  EXPECT_EQ(ChangeOfWeb("'Count':1,",
                        "'Config':{'image':'i:1','image_digest':'a',"
                        "'labels':[{'jaco.retried':'3'}]},"),
            "No service's settings change.\n");
  EXPECT_EQ(ChangeOfWeb("'Count':1,'Meta':{'jaco.recreated':'3'},",
                        "'Config':{'image':'i:1','image_digest':'a'},"),
            "web: recreated\nThe rest is unchanged.\n");
}

TEST(StackChangesTest, NamesAddedAndRemovedServices) {
  EXPECT_EQ(DescribeStackChanges(StackWithService("web", "", ""),
                                 StackWithService("api", "", ""), ""),
            "api: added\nweb: removed\nThe rest is unchanged.\n");
}

}  // namespace
}  // namespace jaco::compose::cli
