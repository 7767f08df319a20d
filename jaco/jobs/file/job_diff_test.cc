#include <array>
#include <boost/json/serialize.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/file/testing/reading.h"

namespace jaco::jobs {
namespace {

namespace json = boost::json;
using ::testing::HasSubstr;

// Returns one line for each changed part, such as "Edited /front/Count 3>4
// [...]".
std::string Changes(const json::object& diff, const std::string& above = "") {
  const auto text = [&](const char* key) {
    return diff.contains(key) ? std::string(diff.at(key).as_string()) : "";
  };
  if (text("Type") == "None") return "";
  const std::string path = above + text("Name");
  std::string lines = text("Type") + " " + (path.empty() ? "job" : path);
  if (diff.contains("Old")) lines += " " + text("Old") + ">" + text("New");
  const json::value* notes = diff.if_contains("Annotations");
  if (notes != nullptr && !notes->is_null()) lines += json::serialize(*notes);
  lines += "\n";
  for (const char* list : {"Fields", "Objects", "TaskGroups", "Tasks"}) {
    if (!diff.contains(list) || diff.at(list).is_null()) continue;
    for (const json::value& part : diff.at(list).as_array()) {
      lines += Changes(part.as_object(), path + "/");
    }
  }
  return lines;
}

std::string AfterEdit(const char* from, const char* to,
                      const char* sample = "full.nomad") {
  const std::string text = Sample(sample);
  const Job before = JobOf(text);
  const Job after = JobOf(absl::StrReplaceAll(text, {{from, to}}));
  return Changes(JobDiff(&before, &after));
}

TEST(JobDiffTest, AnUnchangedJobStillListsItsGroups) {
  const Job job = JobOf(InTask(""));
  EXPECT_EQ(
      json::serialize(JobDiff(&job, &job)),
      R"({"Type":"None","ID":"j","Fields":null,"Objects":null,"TaskGroups":[)"
      R"({"Type":"None","Name":"t","Fields":null,"Objects":null,"Tasks":[)"
      R"({"Type":"None","Name":"t","Fields":null,"Objects":null,)"
      R"("Annotations":null}],"Updates":null,"Annotations":null}]})");
}

TEST(JobDiffTest, Count) {
  EXPECT_EQ(AfterEdit("default = 3", "default = 10"), R"(Edited job
Edited /front["forces in-place update"]
Edited /front/Count 3>10["forces create"]
)");
  EXPECT_THAT(AfterEdit("default = 3", "default = 2"),
              HasSubstr(R"(3>2["forces destroy"])"));
}

TEST(JobDiffTest, Tasks) {
  EXPECT_EQ(AfterEdit("\"-c\"", "\"-ec\""), R"(Edited job
Edited /front["forces create/destroy update"]
Edited /front/server["forces create/destroy update"]
Edited /front/server/Config
Edited /front/server/Config/args[0] -c>-ec
)");
  EXPECT_THAT(AfterEdit("mode = \"delay\"", ""),
              HasSubstr("/front/server[\"forces in-place update\"]"));
}

TEST(JobDiffTest, MapsAndSets) {
  EXPECT_EQ(AfterEdit("\"dc1\"", "\"dc2\""), R"(Edited job
Edited /Datacenters
Deleted /Datacenters/Datacenters dc1>
Added /Datacenters/Datacenters >dc2
)");
  EXPECT_EQ(AfterEdit("sales", "stock"), R"(Edited job
Edited /Meta[team] sales>stock
Edited /front["forces create/destroy update"]
)");
  EXPECT_THAT(AfterEdit("linux", "plan9"),
              HasSubstr("Added /Constraint/RTarget >plan9\n"));
  EXPECT_THAT(AfterEdit("8081", "8082"),
              HasSubstr("Deleted /front/Network/Static Port/Value 8081>\n"));
}

TEST(JobDiffTest, ServicesAndTemplatesArePairedByName) {
  for (const auto& [from, to, wanted] : std::vector<std::array<const char*, 3>>{
           {"/ready", "/up", "Edited /front/Service/Check/Path /ready>/up\n"},
           {"text/html", "a",
            "Check/Header[Accept] text/plain, text/html>text/plain, a\n"},
           {"\"new\"", "\"next\"",
            "Added /front/Service/CanaryTags/CanaryTags >next\n"},
           {"A=b", "A=c",
            "Edited /front/server/Template/EmbeddedTmpl A=b>A=c\n"},
           {"70", "60", "Edited /Spread/SpreadTarget/Percent 70>60\n"},
           {"-20", "-30", "Added /front/server/Affinity/Weight >-30\n"},
           {"\"2m\"", "\"3m\"", "Edited /front/Update/ProgressDeadline"},
       }) {
    EXPECT_THAT(AfterEdit(from, to, "served.nomad"), HasSubstr(wanted));
  }
}

TEST(JobDiffTest, AddedAndDeleted) {
  const Job job = JobOf(InTask(""));
  EXPECT_THAT(Changes(JobDiff(nullptr, &job)),
              HasSubstr("Added /t/t[\"forces create\"]\n"));
  EXPECT_THAT(Changes(JobDiff(&job, nullptr)),
              HasSubstr("Deleted /t/t/Resources/CPU 100>\n"));
  EXPECT_EQ(JobDiff(&job, nullptr).at("ID"), "j");
}

}  // namespace
}  // namespace jaco::jobs
