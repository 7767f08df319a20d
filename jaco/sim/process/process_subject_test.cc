#include "jaco/sim/process/process_subject.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/sim/process/process_world.h"

namespace jaco::sim {
namespace {

// The bug that a test injects into its servers.
enum class Mistake { kNone, kFails, kIsWrong, kNeverAnswers, kNeverSettles };

// A server that counts client requests on its disk.
class Counter final : public Process {
 public:
  Counter(const ProcessContext& context, Mistake mistake)
      : context_(context), mistake_(mistake) {}

  void Count(Trial::Done done) {
    context_.env.disk->Submit(
        env::Lane::kLog,
        [path = context_.data_dir + "/count"](env::FileSystem& files) {
          auto file = files.Open(path, env::OpenMode::kCreateTruncate);
          if (!file.ok()) return file.status();
          const absl::Status written = (*file)->WriteAt(0, "one more");
          return written.ok() ? (*file)->Sync() : written;
        },
        [this, done = std::move(done)](const absl::Status& status) mutable {
          if (!status.ok()) return context_.fail(status);
          if (mistake_ == Mistake::kFails) {
            return context_.fail(absl::InternalError("for no reason"));
          }
          ++count_;
          if (mistake_ != Mistake::kNeverAnswers) done(true);
        });
  }
  Standing standing() const override {
    return {.role = "counter", .last = count_};
  }

 private:
  const ProcessContext& context_;
  const Mistake mistake_;
  uint64_t count_ = 0;
};

class CounterTrial final : public Trial {
 public:
  CounterTrial(ProcessWorld& world, Mistake mistake)
      : world_(world), mistake_(mistake) {}

  std::unique_ptr<Process> Start(const ProcessContext& context) override {
    return std::make_unique<Counter>(context, mistake_);
  }
  void Handle(const Call& /*call*/, Process& server, Done done) override {
    static_cast<Counter&>(server).Count(std::move(done));
  }
  void Check(NodeNumber node, Process& server) override {
    if (mistake_ != Mistake::kIsWrong || server.standing().last < 3) return;
    world_.findings().Report("counts_to_two", absl::StrCat("node ", node));
  }
  bool IsSettled() override { return mistake_ != Mistake::kNeverSettles; }

 private:
  ProcessWorld& world_;
  const Mistake mistake_;
};

ProcessSubject Counters(Mistake mistake) {
  return ProcessSubject(
      Plan{.name = "counters",
           .trades =
               [](const SwarmOptions& options) {
                 return std::vector<ClientKind>{{"clients",
                                                 options.clients,
                                                 options.client_pause,
                                                 {{"count"}}}};
               },
           .begin =
               [mistake](ProcessWorld& world) {
                 return std::make_unique<CounterTrial>(world, mistake);
               },
           .adjust = [](SwarmOptions& o) { o.fault_time = Seconds(5); }});
}

RunResult RunSeed(const ProcessSubject& subject, uint64_t seed,
                  Observer* observer = nullptr) {
  return subject.Run(subject.Draw(seed, subject.DrawOptions(seed)), observer);
}

struct Lines final : Observer {
  void OnLine(const TraceLine& /*line*/) override { ++count; }
  void OnStanding(NodeNumber /*node*/, const Standing& now) override {
    EXPECT_EQ(now.role, "counter");
    ++standings;
  }
  int count = 0;
  int standings = 0;
};

TEST(ProcessSubjectTest, SeedsPassAndRepeat) {
  const ProcessSubject subject = Counters(Mistake::kNone);
  uint64_t crashes = 0;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const RunResult once = RunSeed(subject, seed);
    EXPECT_FALSE(once.violation.has_value()) << seed << once.violation->detail;
    EXPECT_GT(once.operations, 0u);
    crashes += once.crashes;
    Lines lines;
    const RunResult again = RunSeed(subject, seed, &lines);
    EXPECT_EQ(once.hash, again.hash) << seed;
    EXPECT_GT(lines.count, 0);
    EXPECT_GT(lines.standings, 0);
  }
  EXPECT_GT(crashes, 0u);
}

TEST(ProcessSubjectTest, AFileRepeatsItsSeed) {
  const ProcessSubject subject = Counters(Mistake::kNone);
  const Scenario scenario = subject.Draw(7, subject.DrawOptions(7));
  const auto read = ParseScenario(ScenarioText(scenario));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_TRUE(subject.Check(*read).ok());
  EXPECT_EQ(subject.Run(*read, nullptr).hash,
            subject.Run(scenario, nullptr).hash);
}

TEST(ProcessSubjectTest, StopsAtAnEvent) {
  const ProcessSubject subject = Counters(Mistake::kNone);
  const Scenario scenario = subject.Draw(7, subject.DrawOptions(7));
  const RunResult part = subject.Run(scenario, nullptr, /*last_event=*/50);
  EXPECT_EQ(part.events, 50u);
  EXPECT_NE(part.nodes.find("node 1: "), std::string::npos) << part.nodes;
}

TEST(ProcessSubjectTest, RejectsUnsupportedOptions) {
  const ProcessSubject subject = Counters(Mistake::kNone);
  Scenario scenario = subject.Draw(7, subject.DrawOptions(7));
  scenario.faults.push_back({.kind = FaultKind::kWipe});
  EXPECT_TRUE(absl::IsInvalidArgument(subject.Check(scenario)));
  scenario.faults.pop_back();
  scenario.operations.push_back({.what = "sing"});
  EXPECT_TRUE(absl::IsInvalidArgument(subject.Check(scenario)));
}

TEST(ProcessSubjectTest, FindsWhatIsWrong) {
  const auto rule_of = [](Mistake mistake) {
    const RunResult result = RunSeed(Counters(mistake), 1);
    if (!result.violation.has_value()) return std::string("none");
    return absl::StrCat(result.violation->invariant,
                        result.liveness ? ", liveness" : "");
  };
  EXPECT_EQ(rule_of(Mistake::kFails), "server_failed");
  EXPECT_EQ(rule_of(Mistake::kIsWrong), "counts_to_two");
  EXPECT_EQ(rule_of(Mistake::kNeverAnswers), "liveness, liveness");
  EXPECT_EQ(rule_of(Mistake::kNeverSettles), "liveness, liveness");
}

}  // namespace
}  // namespace jaco::sim
