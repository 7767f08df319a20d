#include "trial.h"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/sim/process/linearizability.h"
#include "jaco/sim/process/process_subject.h"
#include "jaco/sim/process/process_world.h"
#include "jaco/sim/process/raft_checker.h"

namespace small_raft {
namespace {

namespace sim = jaco::sim;

// The log as clients see it. An append returns the number of distinct values up
// to its own, so a retry has no further effect.
struct AppendModel {
  using State = uint64_t;
  using Input = std::monostate;
  using Output = uint64_t;

  static bool Step(State& count, Input /*input*/,
                   std::optional<Output> position) {
    ++count;
    return position.value_or(count) == count;
  }
  static std::string Describe(Input /*input*/, std::optional<Output> position) {
    return absl::StrCat("append -> position ", position.value_or(0));
  }
};

// The state machine of one server, which implements AppendModel.
class Positions {
 public:
  // Returns the position of a committed value, or 0 if there is no such value.
  uint64_t Find(const SmallRaft& server, uint64_t value) {
    while (applied_ < server.commit() && applied_ + 1 < server.log().size()) {
      const uint64_t next = server.log()[++applied_].value;
      if (next != 0) positions_.try_emplace(next, positions_.size() + 1);
    }
    const auto found = positions_.find(value);
    return found == positions_.end() ? 0 : found->second;
  }

 private:
  uint64_t applied_ = 0;
  std::map<uint64_t, uint64_t> positions_;
};

class RaftTrial final : public sim::Trial {
 public:
  RaftTrial(sim::ProcessWorld& world, const Mistakes& mistakes)
      : world_(world), mistakes_(mistakes), raft_(world.findings()) {}

  std::unique_ptr<sim::Process> Start(
      const sim::ProcessContext& context) override {
    raft_.OnStart(context.self);
    machines_[context.self] = {};
    return std::make_unique<SmallRaft>(context, mistakes_);
  }

  void Handle(const sim::Call& call, sim::Process& process,
              Done done) override {
    auto& server = static_cast<SmallRaft&>(process);
    const uint64_t value = call.operation;
    if (!history_ids_.contains(value)) {
      history_ids_[value] = history_.Invoke(
          absl::StrCat("client ", call.client), world_.now(), {});
    }
    server.Propose(
        value, [this, &server, value, done = std::move(done)](bool ok) mutable {
          if (!done(ok) || !ok) return;
          history_.Return(history_ids_[value], world_.now(),
                          machines_[server.id()].Find(server, value));
        });
  }

  void Check(sim::NodeNumber node, sim::Process& process) override {
    const auto& server = static_cast<const SmallRaft&>(process);
    const std::vector<Entry>& log = server.log();
    raft_.Check(node,
                {.leader = server.role() == SmallRaft::Role::kLeader,
                 .term = server.term(),
                 .commit = server.commit(),
                 .last_index = log.size() - 1,
                 .voters = world_.servers()},
                [&log](uint64_t index) {
                  return sim::RaftLogEntry{log[index].term, log[index].value};
                });
  }

  // Returns true if all servers have the same log and all of it is committed.
  bool IsSettled() override {
    const sim::Standing& first = world_.standing(1);
    for (sim::NodeNumber i = 1; i <= world_.servers(); ++i) {
      const sim::Standing& standing = world_.standing(i);
      if (standing.term != first.term || standing.last != first.last ||
          standing.commit != standing.last) {
        return false;
      }
    }
    return world_.Leader() != sim::kWorld;
  }

  // The last append follows all faults, so its position reveals a lost value.
  void CheckFinal() override { history_.Check(world_.findings()); }

 private:
  sim::ProcessWorld& world_;
  const Mistakes mistakes_;
  sim::RaftChecker raft_;
  sim::LinearizabilityChecker<AppendModel> history_;
  std::map<uint64_t, size_t> history_ids_;  // By value.
  std::map<uint64_t, Positions> machines_;  // By server.
};

}  // namespace

std::unique_ptr<sim::Subject> Simulate(const Mistakes& mistakes) {
  return std::make_unique<sim::ProcessSubject>(sim::Plan{
      .name = "small Rafts",
      .trades =
          [](const sim::SwarmOptions& options) {
            return std::vector<sim::ClientKind>{
                {"clients", options.clients, options.client_pause, {{"add"}}}};
          },
      .begin =
          [mistakes](sim::ProcessWorld& world) {
            return std::make_unique<RaftTrial>(world, mistakes);
          }});
}

}  // namespace small_raft
