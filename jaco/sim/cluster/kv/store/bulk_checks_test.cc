#include "jaco/sim/cluster/kv/store/bulk_checks.h"

#include <rocksdb/perf_context.h>

#include "gtest/gtest.h"
#include "jaco/sim/cluster/kv/store/bulk_workload.h"
#include "jaco/sim/cluster/run/simulation.h"

namespace jaco::sim {
namespace {

class BulkChecksTest : public ::testing::Test {
 protected:
  BulkChecksTest() {
    Prng prng(1);
    while (!model_.filled()) model_.NextWrite(prng);
    request_.set_key(BulkModel::Key(120));
    request_.set_range_end(BulkModel::Key(130));
  }

  BulkModel model_{200};
  etcdserverpb::RangeRequest request_;
  Findings findings_;
};

TEST_F(BulkChecksTest, ReportsAShortPage) {
  auto page = model_.Range(request_, 3);
  ASSERT_EQ(page.kvs_size(), 10);
  page.mutable_header()->set_revision(3);
  CheckBulkPage(model_, request_, page, 3, findings_);
  EXPECT_FALSE(findings_.first().has_value());
  page.mutable_kvs()->RemoveLast();
  CheckBulkPage(model_, request_, page, 3, findings_);
  EXPECT_EQ(findings_.first().value().invariant, "bulk_page");
  EXPECT_NE(
      findings_.first().value().detail.find("row 9 is {} instead of {key"),
      std::string::npos);
}

TEST_F(BulkChecksTest, ReportsAStalePage) {
  auto page = model_.Range(request_, 2);
  ASSERT_EQ(page.kvs_size(), 7);
  page.mutable_header()->set_revision(2);
  CheckBulkPage(model_, request_, page, 3, findings_);
  EXPECT_EQ(findings_.first().value().invariant, "bulk_page");
}

TEST_F(BulkChecksTest, ReportsASkippedRevision) {
  etcdserverpb::WatchCreateRequest watch;
  watch.set_key(request_.key());
  watch.set_range_end(request_.range_end());
  etcdserverpb::WatchResponse response;
  for (const auto& event :
       model_.Events(watch.key(), watch.range_end(), 3, 3)) {
    *response.add_events() = event;
  }
  watch.set_start_revision(3);
  CheckBulkEvents(model_, response, watch, findings_);
  EXPECT_FALSE(findings_.first().has_value());
  watch.set_start_revision(2);
  CheckBulkEvents(model_, response, watch, findings_);
  EXPECT_EQ(findings_.first().value().invariant, "bulk_watch");
}

// Acts as if the servers read a whole store whenever a client waits.
struct WastefulRunner final : Runner {
  explicit WastefulRunner(World& driven) : world(driven) {}

  bool RunUntil(Instant deadline, absl::string_view goal,
                absl::FunctionRef<bool()> done) override {
    rocksdb::get_perf_context()->iter_read_bytes += 100'000;
    while (!done() && world.now() < deadline && world.Step()) {
    }
    return done() || goal.empty();
  }

  World& world;
};

TEST(BulkWorldTest, ReportsARequestThatReadsTooMuch) {
  SwarmOptions options;
  options.keys = true;
  options.bulk_keys = 50;
  Trace trace(nullptr);
  World world(1, options, trace);
  WastefulRunner runner(world);
  BulkWorkload workload(world, {}, nullptr);
  workload.Finish();
  EXPECT_FALSE(workload.Recover(runner));
  EXPECT_EQ(world.findings().first().value().invariant, "work_bound");
}

TEST(BulkWorldTest, RequestsStayWithinTheirBoundsOnSmallTables) {
  SwarmOptions options;
  options.keys = options.rocksdb = options.small_tables = true;
  options.bulk_keys = 600;
  options.fault_time = Seconds(8);
  options.FaultsOf(FaultKind::kCrash) = {Seconds(2), Milliseconds(200)};
  const RunResult result = sim::Run(1, options, nullptr);
  EXPECT_FALSE(result.violation.has_value()) << result.violation->detail;
}

}  // namespace
}  // namespace jaco::sim
