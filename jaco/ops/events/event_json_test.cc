#include "jaco/ops/events/event_json.h"

#include <memory>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/app/state_resources.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/permissions.h"

namespace jaco::net {
namespace {

TEST(EventJsonTest, AStarInAFilterAlsoMatchesTheJobOfAnEvent) {
  jobs::Evaluation row;
  row.set_id("1234");
  row.set_job_id("web-1");
  server::ChangeBatch batch;
  batch.changes.push_back(
      {nullptr, std::make_shared<fsm::SharedRow::element_type>(
                    fsm::RowKey(row), row.SerializeAsString())});
  const auto selects = [&](const char* key) {
    return !EncodeEvents(fsm::NewClusterState(), batch, {{"Evaluation", key}},
                         server::Caller::Local(), "default")
                .empty();
  };
  EXPECT_TRUE(selects("12*"));
  EXPECT_TRUE(selects("web-1"));
  EXPECT_TRUE(selects("web-*"));
  EXPECT_FALSE(selects("web"));
}

TEST(EventJsonTest, AStreamShowsOnlyItsNamespaceAndWhatTheTokenMayRead) {
  jobs::Evaluation row;
  row.set_job_id(jobs::JobKey("dev", "web"));
  server::ChangeBatch batch;
  batch.changes.push_back(
      {nullptr, std::make_shared<fsm::SharedRow::element_type>(
                    fsm::RowKey(row), row.SerializeAsString())});
  const auto events = [&](const char* readable, const char* requested) {
    const server::Caller caller{
        .rights = std::make_shared<server::Permissions>(server::Permissions{
            .namespaces = {{readable, server::kReadJobs}}})};
    return EncodeEvents(fsm::NewClusterState(), batch, {{"*", "web"}}, caller,
                        requested);
  };
  EXPECT_THAT(events("dev", "dev"),
              testing::HasSubstr(R"("Namespace":"dev","FilterKeys":["web"])"));
  EXPECT_EQ(events("dev", "*"), events("dev", "dev"));
  EXPECT_EQ(events("*", "default"), "");
  EXPECT_EQ(events("default", "*"), "");
}

}  // namespace
}  // namespace jaco::net
