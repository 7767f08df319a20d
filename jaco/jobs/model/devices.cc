#include "jaco/jobs/model/devices.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/numeric/int128.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {
namespace {

constexpr absl::string_view kDeviceIds = "${device.ids}";

constexpr std::pair<absl::string_view, uint64_t> kUnitPrefixes[] = {
    {"Ki", 1ULL << 10},
    {"Mi", 1ULL << 20},
    {"Gi", 1ULL << 30},
    {"Ti", 1ULL << 40},
    {"Pi", 1ULL << 50},
    {"Ei", 1ULL << 60},
    {"k", 1'000},
    {"K", 1'000},
    {"M", 1'000'000},
    {"G", 1'000'000'000},
    {"T", 1'000'000'000'000},
    {"P", 1'000'000'000'000'000},
    {"E", 1'000'000'000'000'000'000},
    {"", 1}};

struct DeviceQuantity {
  absl::uint128 millionths = 0;
  absl::string_view unit;  // Empty if the text is not a quantity.
};

// Parses a text such as "1.5 GiB".
DeviceQuantity ParseDeviceQuantity(absl::string_view text) {
  const size_t end = text.find_first_not_of("0123456789.");
  if (end == 0 || end == text.npos) return {};
  std::pair<std::string, std::string> digits =
      absl::StrSplit(text.substr(0, end), absl::MaxSplits('.', 1));
  digits.second.resize(6, '0');
  uint64_t millionths = 0;
  if (!absl::SimpleAtoi(digits.first + digits.second, &millionths)) return {};
  text = absl::StripAsciiWhitespace(text.substr(end));
  if (text == "mW") return {millionths / 1'000, "W"};
  for (const auto& [prefix, factor] : kUnitPrefixes) {
    absl::string_view unit = text;
    if (absl::ConsumePrefix(&unit, prefix) &&
        (unit == "B" || unit == "B/s" || unit == "Hz" || unit == "W")) {
      return {absl::uint128(millionths) * factor, unit};
    }
  }
  return {};
}

struct DeviceInstance {
  std::optional<absl::string_view> ValueOf(absl::string_view side) const {
    if (side == kDeviceIds) return DeviceIdOf(name);
    if (side == "${device.vendor}") return group.vendor();
    if (side == "${device.type}") return group.type();
    if (side == "${device.model}") return group.model();
    if (!absl::ConsumePrefix(&side, "${device.attr.")) return side;
    const std::string* value =
        FindValue(group.attributes(), absl::StripSuffix(side, "}"));
    if (value == nullptr) return std::nullopt;
    return *value;
  }

  bool Meets(const Constraint& condition) const {
    absl::string_view operand = condition.operand();
    // A list of IDs names the instances to choose from.
    if (condition.left() == kDeviceIds && absl::StartsWith(operand, "set_")) {
      operand = "set_contains_any";
    }
    const auto left = ValueOf(condition.left());
    const auto right = ValueOf(condition.right());
    if (!left || !right || operand.find_first_of("<=>") == operand.npos) {
      return HoldsBetween(operand, left, right);
    }
    const DeviceQuantity a = ParseDeviceQuantity(*left);
    const DeviceQuantity b = ParseDeviceQuantity(*right);
    if (a.unit != b.unit) return false;
    if (a.unit.empty()) return HoldsBetween(operand, left, right);
    return HoldsBetween(operand, a.millionths > b.millionths ? "1" : "0",
                        b.millionths > a.millionths ? "1" : "0");
  }

  bool Suits(const DeviceRequest& request, bool matches_patterns = true) const {
    const std::string kind = absl::StrCat(group.vendor(), "/", group.type());
    if (request.name() != group.type() && request.name() != kind &&
        request.name() != absl::StrCat(kind, "/", group.model())) {
      return false;
    }
    return absl::c_all_of(request.constraints(), [&](const Constraint& one) {
      return (!matches_patterns && one.operand() == "regexp") || Meets(one);
    });
  }

  int64_t AffinityFor(const DeviceRequest& request) const {
    int64_t sum = 0;
    for (const Affinity& one : request.affinities()) {
      if (Meets(one.condition())) sum += one.weight();
    }
    return sum;
  }

  const DeviceGroup& group;
  const std::string& name;
};

using RankedInstances = std::multimap<int64_t, DeviceInstance, std::greater<>>;

// Returns the instances that suit `request`, by decreasing affinity.
RankedInstances RankInstances(const DeviceRequest& request,
                              const HostFacts& facts) {
  RankedInstances ranked;
  for (const DeviceGroup& group : facts.devices()) {
    for (const std::string& name : group.instances()) {
      const DeviceInstance one{group, name};
      if (one.Suits(request)) ranked.emplace(one.AffinityFor(request), one);
    }
  }
  return ranked;
}

// Takes `count` instances of the first group that has so many free ones.
std::optional<DeviceGroup> TakeInstances(const RankedInstances& ranked,
                                         uint32_t count, InstanceSet& taken) {
  std::map<const DeviceGroup*, InstanceSet> free;  // Never iterated.
  for (const auto& [affinity, one] : ranked) {
    if (taken.contains(one.name)) continue;
    InstanceSet& names = free[&one.group];
    names.insert(one.name);
    if (names.size() < count) continue;
    DeviceGroup chosen = one.group;
    chosen.clear_attributes();
    chosen.clear_instances();
    for (const absl::string_view name : names)
      chosen.add_instances(std::string(name));
    taken.merge(names);
    return chosen;
  }
  return std::nullopt;
}

std::vector<const DeviceRequest*> DeviceRequestsOf(const Group& group) {
  std::vector<const DeviceRequest*> requests;
  for (const Task& task : group.tasks()) {
    for (const DeviceRequest& one : task.devices()) requests.push_back(&one);
  }
  return requests;
}

}  // namespace

absl::string_view DeviceIdOf(absl::string_view instance) {
  return instance.substr(instance.find('=') + 1);
}

bool WantsDevices(const Group& group) {
  return absl::c_any_of(
      group.tasks(), [](const Task& task) { return !task.devices().empty(); });
}

std::vector<const DeviceGroup*> DevicesOfTask(const Group& group,
                                              const Task& task,
                                              const DeviceGroups& devices) {
  std::vector<const DeviceGroup*> own;
  auto next = devices.begin();
  for (const Task& one : group.tasks()) {
    for (int i = 0; i < one.devices_size() && next != devices.end();
         ++i, ++next) {
      if (one.name() == task.name()) own.push_back(&*next);
    }
  }
  return own;
}

// The request with the fewest candidates chooses first, so that a request for
// any GPU does not take the only one that suits another request.
DeviceChoice ChooseDevices(const Group& group, const HostFacts& facts,
                           InstanceSet taken) {
  const std::vector<const DeviceRequest*> requests = DeviceRequestsOf(group);
  std::vector<RankedInstances> ranked(requests.size());
  std::multimap<size_t, size_t> order;
  for (size_t i = 0; i < requests.size(); ++i) {
    ranked[i] = RankInstances(*requests[i], facts);
    order.emplace(ranked[i].size(), i);
  }
  DeviceChoice choice{.devices = std::vector<DeviceGroup>(requests.size())};
  for (const auto& [candidates, i] : order) {
    auto chosen = TakeInstances(ranked[i], requests[i]->count(), taken);
    if (!chosen.has_value()) return {.unmet = requests[i]};
    choice.devices[i] = *std::move(chosen);
  }
  return choice;
}

bool AreDevicesAvailable(const Group& group, const HostFacts& facts,
                         const DeviceGroups& chosen, InstanceSet taken) {
  const std::vector<const DeviceRequest*> requests = DeviceRequestsOf(group);
  if (std::ssize(requests) != chosen.size()) return false;
  auto next = chosen.begin();
  for (const DeviceRequest* request : requests) {
    const auto& names = (next++)->instances();
    if (std::cmp_not_equal(names.size(), request->count())) return false;
    for (const std::string& name : names) {
      const auto offers = [&](const DeviceGroup& offered) {
        return absl::c_linear_search(offered.instances(), name) &&
               DeviceInstance{offered, name}.Suits(*request,
                                                   /*matches_patterns=*/false);
      };
      if (!taken.insert(name).second ||
          absl::c_none_of(facts.devices(), offers)) {
        return false;
      }
    }
  }
  return true;
}

int64_t BestDeviceAffinity(const DeviceRequest& request,
                           const HostFacts& facts) {
  const RankedInstances ranked = RankInstances(request, facts);
  return ranked.empty() ? 0 : ranked.begin()->first;
}

std::string Describe(const DeviceRequest& request) {
  constexpr int kShownMax = 3;
  std::string text = absl::StrCat(request.count(), " of ", request.name());
  for (int i = 0; i < std::min(request.constraints_size(), kShownMax); ++i) {
    absl::StrAppend(&text, i == 0 ? " with " : " and ",
                    Describe(request.constraints(i)));
  }
  return request.constraints_size() > kShownMax ? text + " and more" : text;
}

}  // namespace jaco::jobs
