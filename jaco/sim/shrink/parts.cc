#include "jaco/sim/shrink/parts.h"

#include <algorithm>
#include <set>

#include "absl/functional/function_ref.h"
#include "jaco/sim/shrink/settings.h"

namespace jaco::sim {
namespace {

template <typename Item>
void EraseRange(std::vector<Item>& items, size_t first, size_t last) {
  items.erase(items.begin() + static_cast<ptrdiff_t>(first),
              items.begin() + static_cast<ptrdiff_t>(last));
}

// Returns the distinct values of `key` among `items`, sorted.
template <typename Item, typename Key>
auto KeysOf(const std::vector<Item>& items, Key key) {
  std::set<std::decay_t<decltype(key(items.front()))>> keys;
  for (const Item& item : items) keys.insert(key(item));
  return std::vector(keys.begin(), keys.end());
}

// Erases the items whose key is in [first, last) of the sorted distinct keys.
template <typename Item, typename Key>
void EraseKeys(std::vector<Item>& items, Key key, size_t first, size_t last) {
  const auto keys = KeysOf(items, key);
  const std::set gone(keys.begin() + static_cast<ptrdiff_t>(first),
                      keys.begin() + static_cast<ptrdiff_t>(last));
  std::erase_if(items,
                [&](const Item& item) { return gone.contains(key(item)); });
}

FaultKind KindOf(const Fault& fault) { return fault.kind; }
const std::string& WhatOf(const Operation& operation) { return operation.what; }
uint32_t ClientOf(const Operation& operation) { return operation.client; }

size_t NodesOf(const Scenario& scenario) {
  return static_cast<size_t>(scenario.options.servers) +
         static_cast<size_t>(scenario.options.spares);
}

bool RemoveNodes(Scenario& scenario, size_t first, size_t last) {
  const auto servers = static_cast<size_t>(scenario.options.servers);
  const size_t founders = std::min(last, servers) - std::min(first, servers);
  if (founders == servers) return false;
  scenario.options.servers -= static_cast<int>(founders);
  scenario.options.spares -= static_cast<int>(last - first - founders);
  const size_t left = NodesOf(scenario);
  const auto renumber = [&](NodeNumber& node) {
    if (node > last) {
      node = static_cast<NodeNumber>(node - (last - first));
    } else if (node > first) {
      node = static_cast<NodeNumber>(std::min(first + 1, left));
    }
  };
  for (Fault& fault : scenario.faults) {
    renumber(fault.node);
    renumber(fault.peer);
  }
  return true;
}

// Returns 1 if the client numbers have gaps, and 0 otherwise. All gaps are
// closed at once, so they count as one part.
size_t CountFreeNumbers(const Scenario& scenario) {
  const auto clients = KeysOf(scenario.operations, ClientOf);
  return clients.empty() || clients.back() + 1 == clients.size() ? 0 : 1;
}

bool RemoveFreeNumbers(Scenario& scenario, size_t /*first*/, size_t /*last*/) {
  const auto clients = KeysOf(scenario.operations, ClientOf);
  for (Operation& operation : scenario.operations) {
    operation.client = static_cast<uint32_t>(
        std::lower_bound(clients.begin(), clients.end(), operation.client) -
        clients.begin());
  }
  return true;
}

Duration WholeMilliseconds(Duration time) {
  return Milliseconds(time.milliseconds());
}

// Calls `visit` for every time and duration in the scenario.
void VisitTimes(Scenario& scenario, absl::FunctionRef<void(Duration&)> visit) {
  const auto visit_instant = [&visit](Instant& at) {
    Duration since = at - Instant();
    visit(since);
    at = Instant() + since;
  };
  for (Fault& fault : scenario.faults) {
    visit_instant(fault.at);
    visit(fault.length);
  }
  for (Operation& operation : scenario.operations) visit_instant(operation.at);
}

size_t CountFractions(const Scenario& scenario) {
  size_t count = 0;
  Scenario copy = scenario;
  VisitTimes(copy, [&count](Duration& time) {
    if (time != WholeMilliseconds(time)) ++count;
  });
  return count;
}

// Rounds the selected times down to milliseconds and keeps the events sorted.
bool RemoveFractions(Scenario& scenario, size_t first, size_t last) {
  size_t number = 0;
  VisitTimes(scenario, [&](Duration& time) {
    if (time == WholeMilliseconds(time)) return;
    if (number >= first && number < last) time = WholeMilliseconds(time);
    ++number;
  });
  const auto earlier = [](const auto& a, const auto& b) { return a.at < b.at; };
  std::stable_sort(scenario.faults.begin(), scenario.faults.end(), earlier);
  std::stable_sort(scenario.operations.begin(), scenario.operations.end(),
                   earlier);
  return true;
}

template <typename Item>
size_t CountDraws(const std::vector<Item>& items) {
  return static_cast<size_t>(
      std::count_if(items.begin(), items.end(),
                    [](const Item& item) { return item.draw != 0; }));
}

bool RemoveDraws(Scenario& scenario, size_t first, size_t last) {
  size_t number = 0;
  const auto clear = [&](auto& item) {
    if (item.draw == 0) return;
    if (number >= first && number < last) item.draw = 0;
    ++number;
  };
  for (Fault& fault : scenario.faults) clear(fault);
  for (Operation& operation : scenario.operations) clear(operation);
  return true;
}

}  // namespace

const Parts kFaultParts = {
    [](const Scenario& scenario) { return scenario.faults.size(); },
    [](Scenario& scenario, size_t first, size_t last) {
      EraseRange(scenario.faults, first, last);
      return true;
    }};

const Parts kOperationParts = {
    [](const Scenario& scenario) { return scenario.operations.size(); },
    [](Scenario& scenario, size_t first, size_t last) {
      EraseRange(scenario.operations, first, last);
      return true;
    }};

const Parts kFaultKindParts = {
    [](const Scenario& scenario) { return FaultKindsOf(scenario).size(); },
    [](Scenario& scenario, size_t first, size_t last) {
      EraseKeys(scenario.faults, KindOf, first, last);
      return true;
    }};

const Parts kOperationKindParts = {
    [](const Scenario& scenario) { return OperationKindsOf(scenario).size(); },
    [](Scenario& scenario, size_t first, size_t last) {
      EraseKeys(scenario.operations, WhatOf, first, last);
      return true;
    }};

const Parts kClientParts = {
    [](const Scenario& scenario) {
      return KeysOf(scenario.operations, ClientOf).size();
    },
    [](Scenario& scenario, size_t first, size_t last) {
      EraseKeys(scenario.operations, ClientOf, first, last);
      return true;
    }};

const Parts kSettingParts = {[](const Scenario& scenario) {
                               return SettingsOf(scenario.options).size();
                             },
                             [](Scenario& scenario, size_t first, size_t last) {
                               const std::vector<Setting> settings =
                                   SettingsOf(scenario.options);
                               for (size_t i = first; i < last; ++i)
                                 settings[i].Calm(scenario.options);
                               return true;
                             }};

const Parts kNodeParts = {NodesOf, RemoveNodes};
const Parts kClientNumberParts = {CountFreeNumbers, RemoveFreeNumbers};
const Parts kFractionParts = {CountFractions, RemoveFractions};
const Parts kDrawParts = {[](const Scenario& scenario) {
                            return CountDraws(scenario.faults) +
                                   CountDraws(scenario.operations);
                          },
                          RemoveDraws};

std::vector<FaultKind> FaultKindsOf(const Scenario& scenario) {
  return KeysOf(scenario.faults, KindOf);
}

std::vector<std::string> OperationKindsOf(const Scenario& scenario) {
  return KeysOf(scenario.operations, WhatOf);
}

}  // namespace jaco::sim
