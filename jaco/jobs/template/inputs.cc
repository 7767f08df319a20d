#include "jaco/jobs/template/inputs.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/template/functions.h"

namespace jaco::jobs::tmpl {
namespace {

Value NewRecord(Heap& heap, Map fields) {
  return heap.NewMap(std::move(fields), Value::kRecord);
}

Value WithMethods(Heap& heap, Value value, Map methods) {
  value.methods = heap.NewMap(std::move(methods)).map;
  return value;
}

Value TagsOf(Heap& heap, const Instance& instance) {
  List tags;
  tags.reserve(instance.tags_size());
  for (const std::string& tag : instance.tags())
    tags.push_back(Value::View(tag));
  return heap.NewList(std::move(tags));
}

Value MetaOf(Heap& heap, const Instance& instance) {
  Map meta;
  for (const Pair& pair : instance.meta())
    meta[pair.key()] = Value::View(pair.value());
  return WithMethods(heap, heap.NewMap(std::move(meta)),
                     {{"", Value::View("")}});
}

// Stored jobs may print or count the record's fields, so newer ones are
// methods.
Value RecordOf(Heap& heap, const Instance& instance) {
  const Value record =
      NewRecord(heap, {{"Address", Value::View(instance.address())},
                       {"Port", Value::Integer(instance.port())},
                       {"Name", Value::View(instance.name())},
                       {"ID", Value::View(instance.id())},
                       {"AllocID", Value::View(instance.allocation_id())},
                       {"JobID", Value::View(JobIdOf(instance.job_id()))},
                       {"Node", Value::View(instance.host_name())},
                       {"Datacenter", Value::View(instance.datacenter())},
                       {"Tags", TagsOf(heap, instance)}});
  return WithMethods(
      heap, record,
      {{"Namespace", Value::View(NamespaceOf(instance.job_id()))},
       {"NodeAddress", Value::View(instance.host_address())},
       {"NodeID", Value::View(instance.host_id())},
       {"ServiceMeta", MetaOf(heap, instance)},
       {"Status", Value::View(instance.healthy() ? "passing" : "critical")}});
}

Value TimeText(Heap& heap, int64_t unix_ms) {
  return heap.NewText(absl::FormatTime("%Y-%m-%d %H:%M:%E*S +0000 UTC",
                                       absl::FromUnixMillis(unix_ms),
                                       absl::UTCTimeZone()));
}

// The metadata of a variable prints as its path.
Value MetadataOf(Heap& heap, const Input::Variable& variable) {
  return WithMethods(
      heap, Value::View(variable.path()),
      {{"Namespace", Value::View(variable.name_space())},
       {"Path", Value::View(variable.path())},
       {"CreateIndex", Value::Unsigned(variable.create_index())},
       {"ModifyIndex", Value::Unsigned(variable.modify_index())},
       {"CreateTime", TimeText(heap, variable.create_unix_ms())},
       {"ModifyTime", TimeText(heap, variable.modify_unix_ms())}});
}

Value AuthOf(Heap& heap, const Value& auth) {
  if (auth.kind == Value::kNil) return auth;
  return NewRecord(heap, {{"ClientToken", auth.FieldOr("client_token", {})},
                          {"Accessor", auth.FieldOr("accessor", {})},
                          {"Policies", auth.FieldOr("policies", {})},
                          {"Metadata", auth.FieldOr("metadata", {})},
                          {"LeaseDuration", auth.FieldOr("lease_duration", {})},
                          {"Renewable", auth.FieldOr("renewable", {})}});
}

}  // namespace

Value InstanceList(Heap& heap, const Input& input, const ServiceQuery& query,
                   absl::string_view name_space, bool own_only) {
  List items;
  for (const Instance* one : NearestInstances(input, name_space)) {
    if (own_only && NamespaceOf(one->job_id()) != name_space) continue;
    if (heap.Step() && query.Takes(*one)) items.push_back(RecordOf(heap, *one));
  }
  return heap.NewList(std::move(items));
}

Value ServiceList(Heap& heap, const Input& input) {
  List items;
  items.reserve(input.instances_size());
  for (const Instance& one : input.instances()) {
    items.push_back(NewRecord(heap, {{"Name", Value::View(one.name())},
                                     {"Tags", TagsOf(heap, one)}}));
  }
  return heap.NewList(std::move(items));
}

Value NodeList(Heap& heap, const Input& input) {
  List items;
  items.reserve(input.instances_size());
  for (const Instance& one : input.instances()) {
    items.push_back(
        NewRecord(heap, {{"ID", Value::View(one.host_id())},
                         {"Node", Value::View(one.host_name())},
                         {"Address", Value::View(one.host_address())},
                         {"Datacenter", Value::View(one.datacenter())},
                         {"Meta", MetaOf(heap, one)}}));
  }
  return heap.NewList(std::move(items));
}

Value OwnNode(Heap& heap, const Variables& variables) {
  const auto fact = [&variables](absl::string_view name) {
    return Value::View(variables.Find(name).value_or(""));
  };
  const Value node =
      NewRecord(heap, {{"ID", fact("node.unique.id")},
                       {"Node", fact("node.unique.name")},
                       {"Address", fact("attr.unique.network.ip-address")},
                       {"Datacenter", fact("node.datacenter")}});
  return NewRecord(heap, {{"Node", node}});
}

Value VariableItems(Heap& heap, const Input& input) {
  const Value metadata = MetadataOf(heap, input.variables(0));
  const Value parent = NewRecord(heap, *metadata.methods);
  Map items;
  List keys;
  List values;
  List tuples;
  for (const Input::Entry& entry : input.entries()) {
    const Value key = keys.emplace_back(Value::View(entry.key()));
    const Value value = values.emplace_back(Value::View(entry.value()));
    tuples.push_back(NewRecord(heap, {{"K", key}, {"V", value}}));
    items[entry.key()] = WithMethods(heap, value,
                                     {{"Key", key},
                                      {"Value", value},
                                      {"String", value},
                                      {"Metadata", metadata},
                                      {"Parent", parent}});
  }
  const Value map = heap.NewMap(std::move(items));
  const Value empty = Value::View("");
  return (*parent.map)["Items"] = WithMethods(
             heap, map,
             {{"",
               WithMethods(heap, empty, {{"Key", empty}, {"Value", empty}})},
              {"Keys", heap.NewList(std::move(keys))},
              {"Values", heap.NewList(std::move(values))},
              {"Tuples", heap.NewList(std::move(tuples))},
              {"ItemsMap", map},
              {"Metadata", metadata},
              {"Parent", parent}});
}

Value VariableList(Heap& heap, const Input& input) {
  List items;
  items.reserve(input.variables_size());
  for (const Input::Variable& one : input.variables())
    items.push_back(MetadataOf(heap, one));
  return heap.NewList(std::move(items));
}

Value VaultSecret(Heap& heap, const Input& input) {
  const Value json = ParseVaultJson(heap, input.value());
  return NewRecord(heap, {{"Data", json.FieldOr("data", {})},
                          {"LeaseID", json.FieldOr("lease_id", {})},
                          {"LeaseDuration", json.FieldOr("lease_duration", {})},
                          {"Renewable", json.FieldOr("renewable", {})},
                          {"Warnings", json.FieldOr("warnings", {})},
                          {"Auth", AuthOf(heap, json.FieldOr("auth", {}))}});
}

Value VaultCertificate(Heap& heap, const Input& input) {
  const Value data = ParseVaultJson(heap, input.value()).FieldOr("data", {});
  const auto pem = [&](absl::string_view name) {
    const std::string text(data.FieldOr(name, {}).text);
    return heap.NewText(text.empty() ? text : text + "\n");
  };
  const Value record = NewRecord(heap, {{"Cert", pem("certificate")},
                                        {"Key", pem("private_key")},
                                        {"CA", pem("issuing_ca")}});
  return WithMethods(heap, record, {{"Data", record}});
}

Value VaultNames(Heap& heap, const Input& input) {
  return ParseVaultJson(heap, input.value())
      .FieldOr("data", {})
      .FieldOr("keys", heap.NewList({}));
}

Value EntryList(Heap& heap, const Input& input, bool nested) {
  List items;
  for (const Input::Entry& entry : input.entries()) {
    if (entry.key().empty() || !heap.Spend(entry.key().size())) continue;
    if (!nested && absl::StrContains(entry.key(), '/')) continue;
    const Value record =
        NewRecord(heap, {{"Key", Value::View(entry.key())},
                         {"Value", Value::View(entry.value())}});
    items.push_back(WithMethods(
        heap, record, {{"Path", heap.NewText(input.name() + entry.key())}}));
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
