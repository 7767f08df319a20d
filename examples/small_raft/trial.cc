#include "trial.h"

#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/sim/process/process_subject.h"
#include "jaco/sim/process/process_world.h"

namespace small_raft {
namespace {

namespace sim = jaco::sim;

class RaftTrial final : public sim::Trial {
 public:
  RaftTrial(sim::ProcessWorld& world, const Mistakes& mistakes)
      : world_(world), mistakes_(mistakes), seen_(sim::kNodesMax + 1) {}

  std::unique_ptr<sim::Process> Start(
      const sim::ProcessContext& context) override {
    seen_[context.self] = {};
    return std::make_unique<SmallRaft>(context, mistakes_);
  }

  void Handle(const sim::Call& call, sim::Process& server, Done done) override {
    static_cast<SmallRaft&>(server).Propose(
        call.operation, [this, value = call.operation,
                         done = std::move(done)](bool ok) mutable {
          if (done(ok) && ok) confirmed_.push_back(value);
        });
  }

  void Check(sim::NodeNumber node, sim::Process& process) override {
    const auto& server = static_cast<const SmallRaft&>(process);
    Seen& seen = seen_[node];
    const bool leads = server.role() == SmallRaft::Role::kLeader;
    if (leads && seen.led != server.term()) {
      seen.led = server.term();
      CheckElection(node, server);
    }
    if (server.log().back() != seen.last || server.log().size() != seen.size) {
      seen.last = server.log().back();
      seen.size = server.log().size();
      CheckLog(node, server);
    }
    for (; seen.commit < server.commit(); ++seen.commit) {
      CheckCommitted(node, seen.commit + 1, server);
    }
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

  void CheckFinal() override {
    std::map<uint64_t, int> count;
    for (const Entry& entry : committed_) ++count[entry.value];
    for (const uint64_t value : confirmed_) {
      if (count[value] > 0) continue;
      Report("confirmed_stays", absl::StrCat("value ", value, " is gone"));
    }
  }

 private:
  // A server's state after its last event.
  struct Seen {
    uint64_t led = 0;  // Last term in which the server was leader.
    Entry last;
    size_t size = 1;
    uint64_t commit = 0;
  };

  void Report(absl::string_view rule, std::string detail) {
    world_.findings().Report(rule, std::move(detail));
  }

  // Checks that each term has at most one leader, and that the leader has all
  // entries committed in earlier terms.
  void CheckElection(sim::NodeNumber node, const SmallRaft& server) {
    const auto [leader, first] = leaders_.emplace(server.term(), node);
    if (!first && leader->second != node) {
      Report("election_safety",
             absl::StrCat("nodes ", leader->second, " and ", node,
                          " lead in term ", server.term()));
    }
    for (size_t i = 1; i < committed_.size(); ++i) {
      if (committed_in_[i] >= server.term()) return;
      if (i < server.log().size() && server.log()[i] == committed_[i]) continue;
      return Report(
          "leader_completeness",
          absl::StrCat("node ", node, " leads in term ", server.term(),
                       " without committed entry ", i));
    }
  }

  // Checks that entries with the same index and term are equal, as are the
  // entries before them. Comparing each entry with the first one seen is
  // sufficient.
  void CheckLog(sim::NodeNumber node, const SmallRaft& server) {
    const std::vector<Entry>& log = server.log();
    for (size_t i = log.size() - 1; i > 0; --i) {
      const std::pair<uint64_t, uint64_t> now = {log[i].value, log[i - 1].term};
      const auto [known, first] =
          entries_.emplace(std::pair(i, log[i].term), now);
      if (known->second != now) {
        return Report("log_matching",
                      absl::StrCat("node ", node, " has a different entry ", i,
                                   " of term ", log[i].term));
      }
      if (!first) return;
    }
  }

  void CheckCommitted(sim::NodeNumber node, uint64_t index,
                      const SmallRaft& server) {
    const std::vector<Entry>& log = server.log();
    if (index == committed_.size() && index < log.size()) {
      committed_.push_back(log[index]);
      committed_in_.push_back(server.term());
    }
    if (index < log.size() && committed_[index] == log[index]) return;
    Report("committed_stays",
           absl::StrCat("node ", node, " commits a different entry ", index));
  }

  sim::ProcessWorld& world_;
  const Mistakes mistakes_;
  std::vector<Seen> seen_;
  std::map<uint64_t, sim::NodeNumber> leaders_;  // The leader of each term.
  // Maps an index and term to the entry's value and the previous entry's term.
  std::map<std::pair<uint64_t, uint64_t>, std::pair<uint64_t, uint64_t>>
      entries_;
  std::vector<Entry> committed_ = {Entry()};
  // The term in which each entry was committed, in ascending order.
  std::vector<uint64_t> committed_in_ = {0};
  std::vector<uint64_t> confirmed_;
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
