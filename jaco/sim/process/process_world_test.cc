#include "jaco/sim/process/process_world.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/sim/process/process_subject.h"
#include "jaco/sim/scenario.h"

namespace jaco::sim {
namespace {

// What the servers of a test have experienced.
struct Experience {
  std::set<env::PeerId> corrupted;
  std::set<bool> additions;
  int failed_calls = 0;
  int leaked = 0;  // Frames and responses delivered after a crash.
  int64_t batch = 0;
  env::PeerId spares = 0;
};

// Writes a file with blocking calls at its first start and verifies it later.
class BlockingServer final : public Process, private env::FrameReceiver {
 public:
  BlockingServer(const ProcessContext& context, Experience& seen)
      : context_(context), seen_(seen) {
    context.env.network->Bind(this);
    seen.batch = context.options.custom.at("batch");
    seen.spares = context.servers - context.initial_members;
    auto file = context.files->Open("/data/f", env::OpenMode::kRead);
    std::string text = "0123456789";
    if (!file.ok()) {
      file = context.files->Open("/data/f", env::OpenMode::kCreate);
      JACO_CHECK((*file)->WriteAt(0, text).ok() && (*file)->Sync().ok() &&
                 context.files->SyncDirectory("/data").ok());
    } else if (!(*file)->ReadAt(0, text.size(), text.data()).ok() ||
               text != "0123456789") {
      seen.corrupted.insert(context.self);
      context.fail(absl::DataLossError("corrupt"));
    }
  }

  void Serve(Trial::Done done) {
    if (context_.files->SyncDirectory("/data").ok()) {
      done(true);
      return;
    }
    ++seen_.failed_calls;
    context_.env.network->Send({.id = context_.self % context_.servers + 1},
                               std::make_shared<const std::string>("late"));
    if (done(true)) ++seen_.leaked;
  }

 private:
  void OnFrame(env::PeerId, absl::string_view) override { ++seen_.leaked; }
  void OnPeerDown(env::PeerId) override {}

  const ProcessContext& context_;
  Experience& seen_;
};

class BlockingTrial final : public Trial {
 public:
  explicit BlockingTrial(Experience& seen) : seen_(seen) {}

  std::unique_ptr<Process> Start(const ProcessContext& context) override {
    return std::make_unique<BlockingServer>(context, seen_);
  }
  void Handle(const Call&, Process& server, Done done) override {
    static_cast<BlockingServer&>(server).Serve(std::move(done));
  }
  void ChangeMembership(const MembershipRequest& request, Process&) override {
    seen_.additions.insert(request.add);
  }

 private:
  Experience& seen_;
};

Plan BlockingPlan(Experience& seen) {
  return {.trades =
              [](const SwarmOptions&) {
                return std::vector<ClientKind>{
                    {"clients", 1, Milliseconds(20), {{"sync"}}}};
              },
          .begin =
              [&seen](ProcessWorld&) {
                return std::make_unique<BlockingTrial>(seen);
              },
          .options = {{"batch", 1, 9, 4, {4, 8}}},
          .membership = true,
          .corruption = true};
}

Experience RunWithFault(FaultKind kind, SwarmOptions options = {}) {
  Experience seen;
  const ProcessSubject subject(BlockingPlan(seen));
  options.FaultsOf(kind) = {Milliseconds(500), Milliseconds(50)};
  const auto scenario = ParseScenario(ScenarioText(subject.Draw(1, options)));
  EXPECT_TRUE(subject.Check(*scenario).ok());
  EXPECT_EQ(
      subject.Run(*scenario, nullptr).violation.value_or(Violation()).detail,
      "");
  return seen;
}

TEST(ProcessWorldTest, NothingLeavesAfterACrashInABlockingCall) {
  const Experience seen = RunWithFault(FaultKind::kCrashInJob);
  EXPECT_GT(seen.failed_calls, 0);
  EXPECT_EQ(seen.leaked, 0);
}

TEST(ProcessWorldTest, CorruptsOnlyAMinority) {
  for (const FaultKind kind :
       {FaultKind::kBitRot, FaultKind::kLostWrite, FaultKind::kMisdirectedWrite,
        FaultKind::kUnreadable}) {
    EXPECT_EQ(RunWithFault(kind, {.servers = 5}).corrupted.size(), 2u);
  }
}

TEST(ProcessWorldTest, RequestsMembershipChanges) {
  const Experience seen = RunWithFault(FaultKind::kReconfigure, {.spares = 2});
  EXPECT_EQ(seen.additions.size(), 2u);
  EXPECT_EQ(seen.spares, 2u);
}

TEST(ProcessWorldTest, DrawsRecordsAndChecksCustomOptions) {
  EXPECT_EQ(RunWithFault(FaultKind::kPause).batch, 4);
  EXPECT_EQ(RunWithFault(FaultKind::kPause, {.custom = {{"batch", 9}}}).batch,
            9);
  Experience seen;
  const ProcessSubject subject(BlockingPlan(seen));
  std::set<size_t> sizes;
  for (uint64_t seed = 1; seed < 20; ++seed) {
    sizes.insert(subject.DrawOptions(seed).custom.size());
  }
  EXPECT_EQ(sizes.size(), 2u);
  for (const char* name : {"batch", "unknown"}) {
    Scenario scenario;
    scenario.options.custom[name] = 10;
    EXPECT_FALSE(subject.Check(scenario).ok());
  }
}

}  // namespace
}  // namespace jaco::sim
