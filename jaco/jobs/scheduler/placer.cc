#include "jaco/jobs/scheduler/placer.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/constraint.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/limits.h"

namespace jaco::jobs {
namespace {

int CountOn(const Occupancy& occupancy, const HostIndex& host) {
  const auto it = occupancy.find(&host);
  return it == occupancy.end() ? 0 : it->second;
}

void AddTallies(const std::map<std::string, uint32_t>& counts,
                google::protobuf::RepeatedPtrField<Tally>* tallies) {
  // Hosts may be in any number of datacenters, and the row has to stay small.
  constexpr int kTalliesMax = 64;
  for (const auto& [name, hosts] : counts) {
    if (tallies->size() == kTalliesMax) return;
    Tally& tally = *tallies->Add();
    tally.set_name(name);
    tally.set_hosts(hosts);
  }
}

}  // namespace

bool WantsDistinctHosts(
    const google::protobuf::RepeatedPtrField<Constraint>& constraints) {
  return std::any_of(constraints.begin(), constraints.end(),
                     [](const Constraint& constraint) {
                       return constraint.operand() == kDistinctHosts &&
                              constraint.right() != "false";
                     });
}

void Occupy(const GroupIndex& group, Occupancy* occupancy) {
  for (const auto& [key, entry] : group.slots) {
    if (!IsFinished(*entry.allocation)) ++(*occupancy)[entry.host];
  }
}

Placer::Placer(Round* round, const Job& job, const Group& group,
               Occupancy* of_job)
    : round_(*round),
      job_(job),
      group_(group),
      resources_(ResourcesOf(group)),
      of_job_(of_job) {}

const GroupIndex& Placer::IndexOfGroup() const {
  return round_.tables().IndexOfGroup(job_.id(), group_.name());
}

Occupancy& Placer::OfGroup() {
  if (of_group_.has_value()) return *of_group_;
  of_group_.emplace();
  for (const auto& [key, entry] : IndexOfGroup().slots) {
    if (IsLive(*entry.allocation)) ++(*of_group_)[entry.host];
  }
  return *of_group_;
}

Occupancy* Placer::Distinct() {
  if (of_job_ != nullptr) return of_job_;
  const bool wanted =
      WantsDistinctHosts(group_.constraints()) ||
      std::any_of(group_.tasks().begin(), group_.tasks().end(),
                  [](const Task& task) {
                    return WantsDistinctHosts(task.constraints());
                  });
  if (!wanted) return nullptr;
  if (!distinct_.has_value()) Occupy(IndexOfGroup(), &distinct_.emplace());
  return &*distinct_;
}

bool Placer::MayStay(const HostIndex& host) {
  if (!IsInDatacenters(job_, *host.host)) return false;
  // A host turns its drivers off to get no new tasks, and keeps those it has.
  const std::string unmet = FirstUnmet(job_, group_, *host.host);
  if (!unmet.empty() && unmet != kMissingDrivers) return false;
  Occupancy* distinct = Distinct();
  if (distinct == nullptr || CountOn(*distinct, host) <= 1) return true;
  --(*distinct)[&host];
  return false;
}

std::optional<Placer::Choice> Placer::Place(const Wish& wish) {
  std::optional<Choice> choice;
  if (wish.preferred != nullptr) {
    choice = TryNamesakesHost(*wish.preferred, wish);
  }
  if (!choice.has_value()) choice = TryBest(wish.avoided);
  if (!choice.has_value() && wish.avoided != nullptr) choice = TryBest(nullptr);
  // A full host still has the room of the allocation that this one follows.
  for (const Allocation* namesake : wish.namesakes) {
    if (choice.has_value() || IsFinished(*namesake)) continue;
    choice = TryNamesakesHost(round_.tables().IndexOfHost(namesake->host_id()),
                              wish);
  }
  return choice;
}

std::optional<Placer::Choice> Placer::TryNamesakesHost(const HostIndex& host,
                                                       const Wish& wish) {
  if (!TakesWork(*host.host) || !IsInDatacenters(job_, *host.host) ||
      !FirstUnmet(job_, group_, *host.host).empty()) {
    return std::nullopt;
  }
  if (Distinct() != nullptr) {
    // MayStay has changed the occupancy, so this counts for itself.
    for (const auto& [serial, other] : host.unfinished) {
      const bool clashes =
          other->job_id() == job_.id() &&
          (of_job_ != nullptr || other->group() == group_.name());
      if (clashes && std::count(wish.namesakes.begin(), wish.namesakes.end(),
                                other) == 0) {
        return std::nullopt;
      }
    }
  }
  Choice choice{.host = &host};
  const Room room(host, round_.PromisedOf(host), wish.namesakes);
  if (!Fit(room, &choice.ports).empty()) return std::nullopt;
  Take(choice);
  return choice;
}

std::optional<Placer::Choice> Placer::TryBest(const HostIndex* avoided) {
  for (;;) {
    auto best = candidates_.begin();
    if (best != candidates_.end() && best->second.index == avoided) ++best;
    const bool found = best != candidates_.end();
    // No later host can be better than one without any of the group.
    if ((!found || best->first > 0) && LookAtNextHost()) continue;
    if (!found) return std::nullopt;
    const HostIndex& host = *best->second.index;
    candidates_.erase(best);
    const Occupancy* distinct = Distinct();
    if (distinct != nullptr && CountOn(*distinct, host) > 0) {
      ++constraints_[std::string(kDistinctHosts)];
      continue;
    }
    Choice choice{.host = &host};
    const std::string lack =
        Fit(Room(host, round_.PromisedOf(host), {}), &choice.ports);
    if (!lack.empty()) {
      ++exhausted_[lack];
      continue;
    }
    Take(choice);
    candidates_.emplace(CountOn(OfGroup(), host), round_.RankOf(host));
    return choice;
  }
}

bool Placer::LookAtNextHost() {
  if (!walk_.has_value()) walk_.emplace(round_);
  const HostIndex* host = walk_->Next();
  if (host == nullptr) return false;
  round_.CountEffort(1);
  if (!IsInDatacenters(job_, *host->host)) return true;
  ++evaluated_;
  ++datacenters_[host->host->facts().datacenter()];
  const std::string unmet = FirstUnmet(job_, group_, *host->host);
  if (unmet.empty()) {
    candidates_.emplace(CountOn(OfGroup(), *host), round_.RankOf(*host));
  } else {
    ++constraints_[unmet];
  }
  return true;
}

std::string Placer::Fit(const Room& room, std::vector<uint32_t>* ports) {
  if (const absl::string_view lack = room.Lacks(resources_); !lack.empty()) {
    return std::string(lack);
  }
  for (const Port& port : group_.ports()) {
    if (port.number() != 0 && !room.IsFree(port.number())) {
      return absl::StrCat("network: reserved port collision ", port.label(),
                          "=", port.number());
    }
    ports->push_back(port.number());
  }
  for (uint32_t& port : *ports) {
    if (port != 0) continue;
    const std::optional<uint32_t> free = FreePort(room, *ports);
    if (!free.has_value()) return "network: dynamic port selection failed";
    port = *free;
  }
  return "";
}

// A drawn start keeps agents that share a machine out of each other's way.
std::optional<uint32_t> Placer::FreePort(const Room& room,
                                         const std::vector<uint32_t>& taken) {
  constexpr uint32_t kPorts = kDynamicPortMax - kDynamicPortMin + 1;
  const auto start = static_cast<uint32_t>(round_.prng().Below(kPorts));
  for (uint32_t step = 0; step < kPorts; ++step) {
    const uint32_t port = kDynamicPortMin + (start + step) % kPorts;
    if (room.IsFree(port) &&
        std::count(taken.begin(), taken.end(), port) == 0) {
      return port;
    }
  }
  return std::nullopt;
}

void Placer::Take(const Choice& choice) {
  round_.Promise(*choice.host, resources_, choice.ports);
  ++OfGroup()[choice.host];
  if (Occupancy* distinct = Distinct()) ++(*distinct)[choice.host];
}

Unplaced Placer::Reasons() const {
  Unplaced unplaced;
  unplaced.set_group(group_.name());
  unplaced.set_hosts(
      static_cast<uint32_t>(round_.tables().index().by_load.size()));
  unplaced.set_evaluated(evaluated_);
  std::map<std::string, uint32_t> datacenters = datacenters_;
  for (const std::string& wanted : job_.datacenters()) {
    if (!absl::StrContains(wanted, '*')) datacenters.try_emplace(wanted, 0);
  }
  AddTallies(datacenters, unplaced.mutable_datacenters());
  AddTallies(constraints_, unplaced.mutable_constraints());
  AddTallies(exhausted_, unplaced.mutable_exhausted());
  return unplaced;
}

}  // namespace jaco::jobs
