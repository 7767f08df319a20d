#include "jaco/jobs/model/template/inputs.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"

namespace jaco::jobs::tmpl {
namespace {

Value RecordOf(Heap& heap, const Instance& instance) {
  List tags;
  tags.reserve(instance.tags_size());
  for (const std::string& tag : instance.tags())
    tags.push_back(Value::View(tag));
  return heap.NewMap({{"Address", Value::View(instance.address())},
                      {"Port", Value::Integer(instance.port())},
                      {"Name", Value::View(instance.name())},
                      {"ID", Value::View(instance.id())},
                      {"AllocID", Value::View(instance.allocation_id())},
                      {"JobID", Value::View(instance.job_id())},
                      {"Node", Value::View(instance.host_name())},
                      {"Datacenter", Value::View(instance.datacenter())},
                      {"Tags", heap.NewList(std::move(tags))}},
                     Value::kRecord);
}

}  // namespace

Value InstanceList(Heap& heap, const Input& input, const ServiceQuery& query) {
  List items;
  for (const Instance& one : input.instances()) {
    if (heap.Step() && query.Takes(one)) items.push_back(RecordOf(heap, one));
  }
  return heap.NewList(std::move(items));
}

Value EntryList(Heap& heap, const Input& input, bool nested) {
  List items;
  for (const Input::Entry& entry : input.entries()) {
    if (entry.key().empty() || !heap.Spend(entry.key().size())) continue;
    if (!nested && absl::StrContains(entry.key(), '/')) continue;
    items.push_back(heap.NewMap({{"Key", Value::View(entry.key())},
                                 {"Value", Value::View(entry.value())}},
                                Value::kRecord));
  }
  return heap.NewList(std::move(items));
}

Value ChooseInstances(Heap& heap, const List& instances,
                      absl::string_view count, absl::string_view key) {
  size_t wanted = 0;
  if (!absl::SimpleAtoi(count, &wanted))
    return heap.Fail("the first argument must be a number of instances");
  const Hash128 seed = Murmur3(key);
  std::multimap<uint64_t, Value> ranked;
  for (const Value& one : instances)
    ranked.emplace(Murmur3(one.FieldOr("ID", {}).text, seed).low, one);
  List chosen;
  for (const auto& [rank, one] : ranked) {
    if (heap.Step() && chosen.size() < wanted) chosen.push_back(one);
  }
  return heap.NewList(std::move(chosen));
}

}  // namespace jaco::jobs::tmpl
