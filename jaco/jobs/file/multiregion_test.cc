#include "jaco/jobs/model/multiregion.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/file/testing/reading.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string InRegions(absl::string_view regions) {
  return InJob(absl::StrCat("multiregion {\n", regions, R"(
      }
      meta {
        a = "job"
        b = "job"
      }
      group "g" {
        count = 0
        scaling {
          min = 1
          max = 9
        }
        service {
          name     = "s-${NOMAD_REGION}-${NOMAD_META_a}"
          provider = "nomad"
        }
        task "t" {
          driver = "exec"
          config { command = "true" }
        }
      })"));
}

TEST(MultiregionTest, EachCopyHasTheValuesOfItsRegion) {
  const std::string file = InRegions(R"(
      strategy {
        max_parallel = 1
        on_failure   = "fail_all"
      }
      region "west" {
        count       = 2
        datacenters = ["w1"]
        node_pool   = "gpu"
        meta { a = "west" }
      }
      region "east" { count = 3 })");
  EXPECT_THAT(Read(file),
              HasSubstr("max_parallel: 1 on_failure: ON_FAILURE_FAIL_ALL"));
  Job job = JobOf(file);
  EXPECT_THAT(ValidationErrorsOf(job), IsEmpty());
  const Job west = CopyForRegion(job, job.multiregion().regions(0));
  EXPECT_EQ(west.groups(0).count(), 2u);
  EXPECT_THAT(west.datacenters(), ElementsAre("w1"));
  EXPECT_EQ(west.node_pool(), "gpu");
  EXPECT_EQ(*FindValue(west.meta(), "a"), "west");
  EXPECT_EQ(*FindValue(west.meta(), "b"), "job");
  EXPECT_EQ(west.groups(0).services(0).name(),
            "s-${NOMAD_REGION}-${NOMAD_META_a}");
  job.mutable_groups(0)->set_count(5);
  const Job east = CopyForRegion(job, *FindRegion(job, "east"));
  EXPECT_EQ(east.groups(0).count(), 5u);
  EXPECT_THAT(east.datacenters(), ElementsAre("*"));
}

TEST(MultiregionTest, MistakesAreNamed) {
  const Cases cases = {
      {"", "at least one region"},
      {"region \"a\" {}\nregion \"a\" {}", "\"a\" is listed twice"},
      {"region \"a\" { count = 1 }\nregion \"b\" { count = 10 }",
       "Region b: "}};
  for (const auto& [regions, error] : cases) {
    EXPECT_THAT(ValidationErrorsOf(JobOf(InRegions(regions))),
                ElementsAre(HasSubstr(error)));
  }
  EXPECT_THAT(ErrorOf(InRegions("strategy { on_failure = \"x\" }")),
              HasSubstr("fail_all, fail_local"));
  EXPECT_THAT(ErrorOf(InJob("region = \"a\"\nmultiregion {}")),
              HasSubstr("cannot also set region"));
}

TEST(MultiregionTest, EmptyObjectOfAClientIsNoBlock) {
  const auto read = JobFromJson(boost::json::parse(
      R"({"ID": "j", "Multiregion": {"Strategy": {"OnFailure": ""}}})"));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_FALSE(read->job.has_multiregion());
}

TEST(MultiregionTest, DiffShowsTheOrderOfRegions) {
  const Job before = JobOf(InRegions("region \"a\" {}\nregion \"b\" {}"));
  const Job after = JobOf(InRegions("region \"b\" {}\nregion \"a\" {}"));
  EXPECT_THAT(boost::json::serialize(JobDiff(&before, &after)),
              HasSubstr("Regions[0]"));
}

}  // namespace
}  // namespace jaco::jobs
