#include "jaco/jobs/scheduler/round.h"

#include "jaco/base/uuid.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs {

Round::Walk::Walk(const Round& round)
    : round_(round),
      untouched_(round.tables_.index().by_load.begin()),
      touched_(round.touched_ranks_.begin(), round.touched_ranks_.end()) {}

const HostIndex* Round::Walk::Next() {
  const auto end = round_.tables_.index().by_load.end();
  for (; untouched_ != end; ++untouched_) {
    const auto touched = round_.touched_.find(untouched_->index);
    if (touched == round_.touched_.end()) break;
    if (touched->second.number >= touched_.size()) break;
  }
  const bool has_touched = next_touched_ < touched_.size();
  if (untouched_ == end) {
    return has_touched ? touched_[next_touched_++].index : nullptr;
  }
  if (has_touched && touched_[next_touched_] < *untouched_) {
    return touched_[next_touched_++].index;
  }
  return (untouched_++)->index;
}

// Users type ID prefixes, so the first few IDs of a round get random prefixes.
// Later IDs count up from there, because rows with adjacent keys are much
// faster to insert into the tables.
std::string Round::NewId() {
  constexpr uint64_t kFarApart = 8;
  id_start_ = ++ids_ <= kFarApart ? prng_.Next() : id_start_ + 1;
  const uint64_t high = id_start_ << 32 | prng_.Next() >> 32;
  return UuidOf(high, prng_.Next());
}

const Reservation* Round::ReservationOf(const HostIndex& host) const {
  const auto touched = touched_.find(&host);
  return touched == touched_.end() ? nullptr : &touched->second.promised;
}

HostRank Round::RankOf(const HostIndex& host) const {
  Usage used = host.used;
  if (const Reservation* promised = ReservationOf(host))
    used.Add(promised->usage);
  return jobs::RankOf(host, used);
}

void Round::Promise(const HostIndex& host, const Resources& resources,
                    absl::Span<const uint32_t> ports,
                    absl::Span<const DeviceGroup> devices) {
  touched_ranks_.erase(RankOf(host));
  const size_t number = touched_.size();
  Reservation& promised = touched_.try_emplace(&host, Touched{.number = number})
                              .first->second.promised;
  promised.usage.Add(ResourcesOn(host.host->facts(), resources));
  promised.ports.insert(ports.begin(), ports.end());
  promised.devices.insert(promised.devices.end(), devices.begin(),
                          devices.end());
  touched_ranks_.insert(RankOf(host));
}

bool Round::PromiseVolumes(const HostIndex& host, const Job& job,
                           absl::Span<const VolumeBinding> volumes) {
  const size_t before = planned_volumes_.size();
  for (const VolumeBinding& binding : volumes) {
    touched_.at(&host).promised.volumes.push_back(binding);
    if (!IsNewVolume(binding)) continue;
    planned_volumes_.try_emplace(JobKey(NamespaceOf(job.id()), binding.name()),
                                 host.host->id());
  }
  return planned_volumes_.size() > before;
}

bool Round::IsTakenOnMachine(
    const HostIndex& host, uint32_t port,
    absl::Span<const Allocation* const> leaving) const {
  if (host.machine == nullptr) return false;
  for (const auto& [order, other] : *host.machine) {
    if (other != &host && IsReady(*other->host) &&
        !FreeCapacity(*other, ReservationOf(*other), leaving).IsFree(port)) {
      return true;
    }
  }
  return false;
}

bool Round::IsTakenByIngress(const Host& host, uint32_t port) {
  if (!listeners_.has_value()) listeners_.emplace(tables_);
  return listeners_->Uses(host, port);
}

}  // namespace jaco::jobs
