#include "jaco/ops/events/event_json.h"

#include <memory>

#include "gtest/gtest.h"
#include "jaco/app/state_resources.h"
#include "jaco/jobs/state/job_tables.h"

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
                         server::Caller::Local())
                .empty();
  };
  EXPECT_TRUE(selects("12*"));
  EXPECT_TRUE(selects("web-1"));
  EXPECT_TRUE(selects("web-*"));
  EXPECT_FALSE(selects("web"));
}

}  // namespace
}  // namespace jaco::net
