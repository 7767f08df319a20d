#include "jaco/jobs/scheduler/placer.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/devices.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/volume_disk.h"
#include "jaco/jobs/state/mesh/addresses.h"

namespace jaco::jobs {
namespace {

// Adds the unfinished allocations of `group` to `occupancy`.
void Occupy(const GroupIndex& group, Occupancy* occupancy) {
  for (const auto& [key, entry] : group.slots) {
    if (!IsFinished(*entry.allocation)) ++(*occupancy)[entry.host];
  }
}

void AddTallies(const std::map<std::string, uint32_t>& counts,
                google::protobuf::RepeatedPtrField<Tally>* tallies) {
  // Keep the row small, even if the nodes are in very many datacenters.
  constexpr int kTalliesMax = 64;
  for (const auto& [name, hosts] : counts) {
    if (tallies->size() == kTalliesMax) return;
    Tally& tally = *tallies->Add();
    tally.set_name(name);
    tally.set_hosts(hosts);
  }
}

// Assumes that every placement of the round takes an address.
bool HasMeshAddress(const Round& round, const HostIndex& host) {
  const Reservation* promised = round.ReservationOf(host);
  return FreeMeshAddresses(round.tables(), *host.host) >
         (promised == nullptr ? 0 : promised->usage.allocations);
}

}  // namespace

Placer::Placer(Round* round, const Job& job, const Group& group, JobUse* use)
    : round_(*round),
      job_(job),
      group_(group),
      resources_(ResourcesOf(group)),
      packs_(round->tables().config().binpack()),
      job_is_distinct_(WantsDistinctHosts(job.constraints())),
      volumes_depend_on_slot_(VolumesDependOnSlot(group)),
      use_(*use),
      preferences_(round->tables(), job, group, &use->values) {}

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
  if (job_is_distinct_ && !use_.hosts.has_value()) {
    use_.hosts.emplace();
    for (const auto& [name, group] :
         round_.tables().IndexOfJob(job_.id()).groups) {
      Occupy(group, &*use_.hosts);
    }
    for (const HostIndex* host : use_.values.placed) ++(*use_.hosts)[host];
  }
  if (job_is_distinct_) return &*use_.hosts;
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

Placer::Candidate Placer::CandidateOf(const HostIndex& host) {
  HostRank rank = round_.RankOf(host);
  if (!packs_) return {CountOn(OfGroup(), host), rank};
  rank.load = -rank.load;
  return {0, rank};
}

bool Placer::MayStay(const GroupIndex::Entry& entry) {
  const HostIndex& host = *entry.host;
  if (!MayKeep(job_, group_, *host.host)) return false;
  Occupancy* distinct = Distinct();
  if (distinct != nullptr && CountOn(*distinct, host) > 1) {
    --(*distinct)[&host];
  } else if (preferences_.Forbids(preferences_.ProfileOf(*host.host), 0)
                 .empty()) {
    return true;
  }
  Leave(*entry.allocation);
  return false;
}

std::optional<Placer::Choice> Placer::Place(const Hints& hints) {
  slot_ = hints.slot;
  if (hints.only != nullptr) return TryOnly(hints);
  if (!hints.inherited.empty()) return TryInherited(hints);
  if (pinned_ || !shared_volumes_.has_value()) {
    shared_volumes_.emplace(round_, job_, group_);
  }
  if (std::exchange(pinned_, false)) RestartSearch();
  const Allocation* previous =
      hints.predecessors.empty() ? nullptr : hints.predecessors.back();
  const bool leaves =
      previous != nullptr && IsLive(*previous) && Leave(*previous);
  const auto search = [&] {
    return volumes_depend_on_slot_ ? SearchForSlot(hints) : Search(hints);
  };
  std::optional<Choice> choice = search();
  while (!choice.has_value() && shared_volumes_->Relax()) {
    untied_slots_fail_ = false;
    RestartSearch();
    choice = search();
  }
  if (leaves && !choice.has_value()) Return(*previous);
  if (volumes_depend_on_slot_ && !choice.has_value())
    first_failure_ = Reasons();
  return choice;
}

std::optional<Placer::Choice> Placer::SearchForSlot(const Hints& hints) {
  RestartSearch();
  const std::optional<SlotHosts::Ids> tied = slot_hosts_.Of(slot_);
  // A predecessor that leaves can make room under distinct_property.
  const bool is_like_others =
      !tied.has_value() && (preferences_.empty() || hints.predecessors.empty());
  walks_ = is_like_others ? !untied_slots_fail_ : !tied.has_value();
  for (const std::string& id : tied.value_or(SlotHosts::Ids())) {
    const HostIndex& host = round_.tables().IndexOfHost(id);
    if (host.host != nullptr && IsSchedulable(*host.host)) LookAt(host);
  }
  std::optional<Choice> choice = Search(hints);
  if (!choice.has_value() && !walks_ && !first_failure_.has_value()) {
    // The reasons must account for every node.
    RestartSearch();
    choice = Search(hints);
  }
  untied_slots_fail_ =
      !choice.has_value() && (untied_slots_fail_ || is_like_others);
  return choice;
}

void Placer::RestartSearch() {
  walks_ = true;
  walk_.reset();
  candidates_.clear();
  full_.clear();
  evictions_.clear();
  evaluated_ = 0;
  datacenters_.clear();
  constraints_.clear();
  exhausted_.clear();
}

VolumeFit Placer::VolumesOn(const Host& host) const {
  return BindVolumes(round_.tables(), job_, group_, slot_, host,
                     round_.planned_volumes());
}

std::string Placer::Unmet(const Host& host) const {
  std::string unmet = FirstUnmet(job_, group_, host);
  if (unmet.empty() && UsesMesh(group_) &&
      round_.tables().index().mesh.IsCutOff(host))
    return "missing mesh network: the tunnel reaches no other node";
  if (unmet.empty() && WantsDevices(group_)) {
    const DeviceRequest* missing =
        ChooseDevices(group_, host.facts(), {}).unmet;
    if (missing != nullptr) return "missing devices: " + Describe(*missing);
  }
  if (!unmet.empty()) return unmet;
  VolumeFit volumes = VolumesOn(host);
  unmet = std::move(volumes.unmet);
  if (unmet.empty() && absl::c_any_of(volumes.bindings, IsNewVolume))
    unmet = VolumeDiskErrorOf(host);
  return unmet.empty() && shared_volumes_.has_value()
             ? shared_volumes_->Unmet(host)
             : unmet;
}

std::optional<Placer::Choice> Placer::Search(const Hints& hints) {
  std::optional<Choice> choice;
  if (hints.preferred != nullptr && hints.preferred->host != nullptr) {
    choice = TryNamesakesHost(*hints.preferred, hints);
  }
  if (!choice.has_value()) choice = TryBest(hints.avoided);
  if (!choice.has_value() && hints.avoided != nullptr)
    choice = TryBest(nullptr);
  // A full node may still fit this allocation, because it can reuse the
  // resources of its predecessor.
  for (const Allocation* namesake : hints.predecessors) {
    if (choice.has_value() || IsFinished(*namesake)) continue;
    choice = TryMachineOf(*namesake, hints);
  }
  return choice.has_value() ? std::move(choice) : TryPreemption();
}

// The other agents of a machine can reuse the predecessor's ports too.
std::optional<Placer::Choice> Placer::TryMachineOf(const Allocation& namesake,
                                                   const Hints& hints) {
  const HostIndex& host = round_.tables().IndexOfHost(namesake.host_id());
  std::optional<Choice> choice = TryNamesakesHost(host, hints);
  if (host.machine == nullptr) return choice;
  for (const auto& [order, other] : *host.machine) {
    if (!choice.has_value() && other != &host) {
      choice = TryNamesakesHost(*other, hints);
    }
  }
  return choice;
}

std::optional<Placer::Choice> Placer::TryOnly(const Hints& hints) {
  const HostIndex& host = *hints.only;
  Choice choice{.host = &host};
  const std::string lack = Fit(hints.predecessors, choice);
  if (lack.empty()) {
    Take(choice);
    return choice;
  }
  if (Preempts(round_.tables().config(), job_.type())) {
    const auto eviction =
        EvictionOn(host, job_, group_, hints.predecessors, round_);
    if (eviction.has_value()) {
      if (auto evicting = Evict(host, *eviction, hints.predecessors))
        return evicting;
    }
  }
  ++exhausted_[lack];
  return std::nullopt;
}

std::optional<Placer::Choice> Placer::TryNamesakesHost(const HostIndex& host,
                                                       const Hints& hints) {
  if (!IsSchedulable(*host.host) || !IsInDatacenters(job_, *host.host) ||
      !Unmet(*host.host).empty() ||
      !preferences_.Forbids(preferences_.ProfileOf(*host.host)).empty()) {
    return std::nullopt;
  }
  if (job_is_distinct_ && CountOn(use_.placed, host) > 0) {
    return std::nullopt;
  }
  if (Distinct() != nullptr) {
    if (CountOn(placed_, host) > 0) return std::nullopt;
    // Check distinct_hosts against the node's allocations instead of the cached
    // counts, which MayStay has changed.
    for (const auto& [serial, other] : host.unfinished) {
      const bool clashes =
          other->job_id() == job_.id() &&
          (job_is_distinct_ || other->group() == group_.name());
      if (clashes && std::count(hints.predecessors.begin(),
                                hints.predecessors.end(), other) == 0) {
        return std::nullopt;
      }
    }
  }
  Choice choice{.host = &host};
  if (!Fit(hints.predecessors, choice).empty()) return std::nullopt;
  Take(choice);
  return choice;
}

std::optional<Placer::Choice> Placer::TryBest(const HostIndex* avoided) {
  std::optional<Pick> pick = FindBest(avoided);
  if (!pick.has_value()) return std::nullopt;
  return Take(*std::move(pick));
}

std::optional<Placer::Pick> Placer::FirstCandidate(const HostIndex* avoided) {
  std::optional<Pick> best;
  for (auto& [profile, among] : candidates_) {
    auto first = among.begin();
    if (first != among.end() && first->second.index == avoided) ++first;
    if (first == among.end() || !preferences_.Forbids(profile).empty())
      continue;
    const int64_t score = preferences_.Score(profile);
    const Crowding crowding = CrowdingOf(profile.zone, first->first);
    if (!best.has_value() || score > best->score ||
        (score == best->score &&
         std::tie(crowding, *first) <
             std::tie(best->crowding, *best->candidate))) {
      best = {.among = &among,
              .candidate = first,
              .score = score,
              .crowding = crowding};
    }
  }
  if (candidates_.size() > 1) round_.CountEffort(candidates_.size());
  return best;
}

std::optional<Placer::Pick> Placer::FindBest(const HostIndex* avoided) {
  while ((packs_ || !preferences_.empty()) && LookAtNextHost()) {
  }
  for (;;) {
    std::optional<Pick> pick = FirstCandidate(avoided);
    // Stop at a node without allocations of this group in its zone, because no
    // later node can be better.
    if ((!pick.has_value() || pick->crowding != Crowding()) && LookAtNextHost())
      continue;
    if (!pick.has_value()) return std::nullopt;
    const HostIndex& host = *pick->candidate->second.index;
    const Occupancy* distinct = Distinct();
    if (distinct != nullptr && CountOn(*distinct, host) > 0) {
      ++constraints_[std::string(kDistinctHosts)];
    } else {
      pick->choice.host = &host;
      const std::string lack = Fit({}, pick->choice);
      if (lack.empty()) return pick;
      ++exhausted_[lack];
      full_.push_back(&host);
    }
    pick->among->erase(pick->candidate);
    if (pick->among->empty() && !preferences_.empty()) {
      candidates_.erase(preferences_.ProfileOf(*host.host));
    }
  }
}

bool Placer::Admits(const HostIndex& host) {
  round_.CountEffort(1);
  if (!IsInDatacenters(job_, *host.host)) return false;
  ++evaluated_;
  ++datacenters_[host.host->facts().datacenter()];
  const std::string unmet = Unmet(*host.host);
  if (!unmet.empty()) ++constraints_[unmet];
  return unmet.empty();
}

bool Placer::LookAtNextHost() {
  if (!walks_) return false;
  if (!walk_.has_value()) walk_.emplace(round_);
  const HostIndex* host = walk_->Next();
  if (host == nullptr) return false;
  LookAt(*host);
  return true;
}

void Placer::LookAt(const HostIndex& host) {
  if (shunned_.contains(host.host->id()) || !Admits(host)) return;
  const Preferences::Profile profile = preferences_.ProfileOf(*host.host);
  preferences_.Know(profile);
  candidates_[profile].insert(CandidateOf(host));
}

void Placer::OfferEviction(const HostIndex& host) {
  std::optional<Eviction> eviction = EvictionOn(host, job_, group_, {}, round_);
  if (!eviction.has_value()) return;
  evictions_.emplace(eviction->top_priority, eviction->victims,
                     CandidateOf(host));
}

// Places an allocation by preempting others. Each eviction is recomputed before
// use, because the node may have received allocations since the eviction's cost
// was computed.
std::optional<Placer::Choice> Placer::TryPreemption() {
  if (!Preempts(round_.tables().config(), job_.type())) return std::nullopt;
  for (const HostIndex* host : std::exchange(full_, {})) OfferEviction(*host);
  while (!evictions_.empty()) {
    const HostIndex& host =
        *std::get<Candidate>(evictions_.extract(evictions_.begin()).value())
             .second.index;
    const Occupancy* distinct = Distinct();
    if ((distinct != nullptr && CountOn(*distinct, host) > 0) ||
        !preferences_.Forbids(preferences_.ProfileOf(*host.host)).empty()) {
      continue;
    }
    const auto eviction = EvictionOn(host, job_, group_, {}, round_);
    std::optional<Choice> choice;
    if (eviction.has_value()) choice = Evict(host, *eviction, {});
    if (!choice.has_value()) continue;
    full_.push_back(&host);
    return choice;
  }
  return std::nullopt;
}

std::optional<Placer::Choice> Placer::Evict(
    const HostIndex& host, const Eviction& eviction,
    absl::Span<const Allocation* const> predecessors) {
  Choice choice{.host = &host, .victims = eviction.leaving};
  std::vector<const Allocation*> gone = eviction.leaving;
  gone.insert(gone.end(), predecessors.begin(), predecessors.end());
  if (!Fit(gone, choice).empty()) {
    return std::nullopt;
  }
  for (const Allocation* victim : choice.victims) round_.Dismiss(*victim);
  Take(choice);
  return choice;
}

std::string Placer::Fit(absl::Span<const Allocation* const> leaving,
                        Choice& choice) {
  const HostIndex& host = *choice.host;
  const FreeCapacity capacity(host, round_.ReservationOf(host), leaving);
  VolumeFit fit = VolumesOn(*host.host);
  if (!fit.unmet.empty()) return fit.unmet;
  if (const VolumeBinding* taken = capacity.Contested(fit.bindings)) {
    return absl::StrCat("volume \"", taken->name(), "\" has a writer");
  }
  choice.volumes = std::move(fit.bindings);
  if (const absl::string_view lack = capacity.Lacks(resources_);
      !lack.empty()) {
    return std::string(lack);
  }
  if (UsesMesh(group_) && !HasMeshAddress(round_, host)) {
    return "network: mesh addresses";
  }
  DeviceChoice chosen =
      ChooseDevices(group_, host.host->facts(), capacity.TakenDevices(group_));
  if (chosen.unmet != nullptr) return "devices: " + Describe(*chosen.unmet);
  choice.devices = std::move(chosen.devices);
  const auto is_free = [&](uint32_t port) {
    return capacity.IsFree(port) &&
           !round_.IsTakenByIngress(*host.host, port) &&
           !round_.IsTakenOnMachine(host, port, leaving);
  };
  for (const Port& port : group_.ports()) {
    if (port.number() != 0 && !is_free(port.number())) {
      return absl::StrCat("network: reserved port collision ", port.label(),
                          "=", port.number());
    }
    choice.ports.push_back(port.number());
  }
  for (uint32_t& port : choice.ports) {
    if (port != 0) continue;
    const std::optional<uint32_t> free = FreePort(is_free, choice.ports);
    if (!free.has_value()) return "network: dynamic port selection failed";
    port = *free;
  }
  return "";
}

// Returns a free dynamic port. The search starts at a random port, so that
// a port is rarely reused while clients still remember it.
std::optional<uint32_t> Placer::FreePort(
    absl::FunctionRef<bool(uint32_t)> is_free,
    const std::vector<uint32_t>& taken) {
  constexpr uint32_t kPorts = kDynamicPortMax - kDynamicPortMin + 1;
  const auto start = static_cast<uint32_t>(round_.prng().Below(kPorts));
  for (uint32_t step = 0; step < kPorts; ++step) {
    const uint32_t port = kDynamicPortMin + (start + step) % kPorts;
    if (is_free(port) && std::count(taken.begin(), taken.end(), port) == 0) {
      return port;
    }
  }
  return std::nullopt;
}

void Placer::Take(Choice& choice) {
  RecordScores(choice);
  round_.Promise(*choice.host, resources_, choice.ports, choice.devices);
  pinned_ = round_.PromiseVolumes(*choice.host, job_, choice.volumes);
  ++placed_[choice.host];
  ++OfGroup()[choice.host];
  if (Occupancy* distinct = Distinct()) ++(*distinct)[choice.host];
  if (!job_is_distinct_ && use_.hosts.has_value()) ++(*use_.hosts)[choice.host];
  ++use_.placed[choice.host];
  use_.values.placed.push_back(choice.host);
  Count(*choice.host->host, 1);
}

Placer::Choice Placer::Take(Pick pick) {
  pick.among->erase(pick.candidate);
  Take(pick.choice);
  pick.among->insert(CandidateOf(*pick.choice.host));
  return std::move(pick.choice);
}

Unplaced Placer::Reasons() const {
  if (first_failure_.has_value()) return *first_failure_;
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
  std::map<std::string, uint32_t> constraints = constraints_;
  for (const auto& [profile, among] : candidates_) {
    const std::string broken = preferences_.Forbids(profile);
    if (!broken.empty())
      constraints[broken] += static_cast<uint32_t>(among.size());
  }
  AddTallies(constraints, unplaced.mutable_constraints());
  AddTallies(exhausted_, unplaced.mutable_exhausted());
  return unplaced;
}

}  // namespace jaco::jobs
