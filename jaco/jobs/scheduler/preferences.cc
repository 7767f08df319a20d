#include "jaco/jobs/scheduler/preferences.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/devices.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/zone.h"

namespace jaco::jobs {
namespace {

constexpr int64_t kWhole = 1'000'000;
constexpr int64_t kWholePercent = 100;
// The score of a value that should get no allocations. It is lower than the
// score of any value that merely has too many.
constexpr int64_t kLastResort = -kWhole * kWholePercent * 4 * kCountMax;

int CountOf(const ValueCounts& counts, absl::string_view value) {
  const auto it = counts.find(value);
  return it == counts.end() ? 0 : it->second;
}

void CountValueOn(const Host& host, int change,
                  AttributeCounts::value_type& counts) {
  const auto value = SideOn(counts.first, host);
  if (value.has_value()) counts.second[*value] += change;
}

}  // namespace

Preferences::Preferences(const JobTables& tables, const Job& job,
                         const Group& group, JobCounts* of_job)
    : job_(job), group_(group), of_job_(*of_job) {
  const auto add_affinities = [this](const auto& owner) {
    for (const Affinity& one : owner.affinities()) affinities_.push_back(&one);
  };
  add_affinities(job);
  add_affinities(group);
  for (const Task& task : group.tasks()) {
    add_affinities(task);
    for (const DeviceRequest& request : task.devices()) {
      if (!request.affinities().empty()) devices_.push_back(&request);
    }
  }
  for (const auto* spreads : {&job.spreads(), &group.spreads()}) {
    for (const Spread& one : *spreads) {
      AddRule({.attribute = &one.attribute(), .spread = &one}, tables, false);
    }
  }
  for (const bool of_all : {true, false}) {
    for (const Constraint& one :
         of_all ? job.constraints() : group.constraints()) {
      if (one.operand() != kDistinctProperty) continue;
      AddRule({.attribute = &one.left(), .distinct = &one}, tables, of_all);
    }
  }
}

void Preferences::AddRule(Rule rule, const JobTables& tables, bool of_all) {
  AttributeCounts& counts = of_all ? of_job_.by_attribute : of_group_;
  const auto [entry, added] = counts.try_emplace(*rule.attribute);
  rule.counts = &entry->second;
  for (const auto& [name, group] : tables.IndexOfJob(job_.id()).groups) {
    if (!added || (!of_all && name != group_.name())) continue;
    for (const auto& [key, one] : group.slots) {
      if (IsLive(*one.allocation)) CountValueOn(*one.host->host, 1, *entry);
    }
  }
  if (added && of_all) {
    for (const HostIndex* host : of_job_.placed)
      CountValueOn(*host->host, 1, *entry);
  }
  rules_.push_back(std::move(rule));
}

Preferences::Profile Preferences::ProfileOf(const Host& host) const {
  Profile profile;
  profile.zone = ZoneOf(&host);
  int64_t weights = 0;
  for (const Affinity* affinity : affinities_) {
    weights += std::abs(affinity->weight());
    if (Holds(affinity->condition(), host))
      profile.affinity += affinity->weight();
  }
  for (const DeviceRequest* request : devices_) {
    for (const Affinity& one : request->affinities()) {
      weights += std::abs(one.weight());
    }
    profile.affinity += BestDeviceAffinity(*request, host.facts());
  }
  if (weights > 0) profile.affinity = profile.affinity * kWhole / weights;
  for (const Rule& rule : rules_)
    profile.values.push_back(SideOn(*rule.attribute, host));
  return profile;
}

void Preferences::Know(const Profile& profile) {
  for (size_t i = 0; i < rules_.size(); ++i) {
    if (profile.values[i].has_value())
      rules_[i].known.insert(*profile.values[i]);
  }
}

// Returns the fraction of its target share that `value` would still lack after
// one more allocation. Values without a target share the remaining percentage.
int64_t Preferences::GainOf(const Rule& rule,
                            std::optional<absl::string_view> value) const {
  if (!value.has_value()) return kLastResort;
  const int64_t count = std::max<int64_t>(group_.count(), 1);
  int64_t percent = kWholePercent;
  int64_t sharers = static_cast<int64_t>(rule.known.size());
  for (const SpreadTarget& target : rule.spread->targets()) {
    if (target.value() == *value) {
      percent = target.percent();
      sharers = 1;
      break;
    }
    if (target.value() == "*") continue;
    percent -= target.percent();
    sharers -= rule.known.contains(target.value()) ? 1 : 0;
  }
  if (percent == 0) return kLastResort;
  const int64_t taken = CountOf(*rule.counts, *value) + 1;
  const int64_t excess = kWhole * kWholePercent * taken / (percent * count) *
                         std::max<int64_t>(sharers, 1);
  return std::max(kWhole - excess, kLastResort + 1);
}

int64_t Preferences::Score(const Profile& profile) const {
  int64_t gains = 0;
  int64_t weights = 0;
  for (size_t i = 0; i < rules_.size(); ++i) {
    if (rules_[i].spread == nullptr) continue;
    gains += GainOf(rules_[i], profile.values[i]) * rules_[i].spread->weight();
    weights += rules_[i].spread->weight();
  }
  return profile.affinity + (weights == 0 ? 0 : gains / weights);
}

std::string Preferences::Forbids(const Profile& profile, int more) const {
  for (size_t i = 0; i < rules_.size(); ++i) {
    const Rule& rule = rules_[i];
    if (rule.distinct == nullptr || !profile.values[i].has_value()) continue;
    if (CountOf(*rule.counts, *profile.values[i]) + more >
        LimitOf(*rule.distinct)) {
      return Describe(*rule.distinct);
    }
  }
  return "";
}

void Preferences::Count(const Host& host, int change) {
  for (auto& counts : of_group_) CountValueOn(host, change, counts);
  for (auto& counts : of_job_.by_attribute) CountValueOn(host, change, counts);
}

}  // namespace jaco::jobs
