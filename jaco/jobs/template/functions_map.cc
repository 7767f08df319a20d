// The template functions for maps, including the scratch map.

#include <cstddef>
#include <map>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/template/format.h"
#include "jaco/jobs/template/functions.h"

namespace jaco::jobs::tmpl {
namespace {

Value MapOf(Heap& heap, Args args) {
  const Value map = heap.NewMap();
  for (size_t i = 0; i < args.size(); i += 2) {
    heap.Put(map, TextOf(heap, args[i]),
             i + 1 < args.size() ? args[i + 1] : Value::View(""));
  }
  return map;
}

// Returns a field of `map`. If the field is missing, adds it as an empty map.
Value InnerMap(Heap& heap, const Value& map, absl::string_view name) {
  if (map.FieldOr(name, {}).kind == Value::kNil)
    heap.Put(map, name, heap.NewMap());
  return map.FieldOr(name, {});
}

template <bool kKeys>
Value KeysOrValues(Heap& heap, Args maps) {
  List items;
  for (const Value& one : maps) {
    if (one.map == nullptr) continue;
    for (const auto& [name, field] : *one.map) {
      if (!heap.Step()) return {};
      items.push_back(kKeys ? Value::View(name) : field);
    }
  }
  return heap.NewList(std::move(items));
}

// Sets a field of the scratch map, or of the inner map that the first of three
// arguments names.
template <bool kOverwrite>
Value SetScratch(Heap& heap, Args args) {
  const Value map = args.size() == 3
                        ? InnerMap(heap, heap.Scratch(), args[0].text)
                        : heap.Scratch();
  const absl::string_view name = args[args.size() - 2].text;
  heap.Put(map, name,
           kOverwrite ? args.back() : map.FieldOr(name, args.back()));
  return Value::View("");
}

Value GetScratch(Heap& heap, Args args) {
  return heap.Scratch().FieldOr(args[0].text, {});
}

void PutAtPath(Heap& heap, Value map, absl::string_view path,
               const Value& value) {
  while (heap.Step()) {
    const size_t slash = path.find('/');
    if (slash == path.npos || !heap.Spend(slash)) break;
    map = InnerMap(heap, map, path.substr(0, slash));
    path.remove_prefix(slash + 1);
  }
  if (!path.empty()) heap.Put(map, path, value);
}

Value Explode(Heap& heap, Args args) {
  const Value map = heap.NewMap();
  for (const Value& entry : *args[0].list)
    PutAtPath(heap, map, entry.FieldOr("Key", {}).text,
              entry.FieldOr("Value", {}));
  return map;
}

Value ExplodeMap(Heap& heap, Args args) {
  const Value map = heap.NewMap();
  for (const auto& [path, value] : *args[0].map)
    PutAtPath(heap, map, path, value);
  return map;
}

Value MapOfLists(Heap& heap, std::map<absl::string_view, List> groups) {
  const Value map = heap.NewMap();
  for (auto& [name, items] : groups)
    heap.Put(map, name, heap.NewList(std::move(items)));
  return map;
}

Value GroupByTag(Heap& heap, Args args) {
  std::map<absl::string_view, List> groups;
  for (const Value& instance : *args[0].list) {
    const Value tags = instance.FieldOr("Tags", {});
    if (tags.list == nullptr) return heap.Fail("an item has no .Tags");
    for (const Value& tag : *tags.list) {
      if (!heap.Step(tag.text.size())) return {};
      groups[tag.text].push_back(instance);
    }
  }
  return MapOfLists(heap, std::move(groups));
}

Value GroupByDirectory(Heap& heap, Args args) {
  std::map<absl::string_view, List> groups;
  for (const Value& entry : *args[0].list) {
    const absl::string_view key = entry.FieldOr("Key", {}).text;
    if (entry.kind != Value::kRecord) return heap.Fail("an item is not a key");
    if (!heap.Step(key.size())) return {};
    const size_t slash = key.find('/');
    if (slash == key.npos || slash + 1 == key.size()) continue;
    Map fields = *entry.map;
    fields["Key"] = Value::View(key.substr(slash + 1));
    groups[key.substr(0, slash)].push_back(
        heap.NewMap(std::move(fields), Value::kRecord));
  }
  return MapOfLists(heap, std::move(groups));
}

void MergeInto(Heap& heap, const Value& target, const Value& source,
               bool overwrite, int depth) {
  for (const auto& [name, field] : *source.map) {
    if (!heap.Enter(depth) || !heap.Spend(name.size())) return;
    const Value own = target.FieldOr(name, {});
    if (own.kind == Value::kMap && field.kind == Value::kMap) {
      MergeInto(heap, own, Value(field), overwrite, depth + 1);
    } else if (overwrite || !own.IsTrue()) {
      heap.Put(target, name, field);
    }
  }
}

template <bool kOverwrite>
Value Merge(Heap& heap, Args maps) {
  for (const Value& source : maps.subspan(1))
    MergeInto(heap, maps[0], source, kOverwrite, 0);
  return maps[0];
}

Value Pick(Heap& heap, Args args) {
  const Value map = heap.NewMap();
  for (const Value& name : args.subspan(1)) {
    const auto found = args[0].map->find(name.text);
    if (found != args[0].map->end()) heap.Put(map, name.text, found->second);
  }
  return map;
}

template <bool kInPlace>
Value Omit(Heap& heap, Args args) {
  const Value map = kInPlace ? args[0] : heap.NewMap(*args[0].map);
  for (const Value& name : args.subspan(1)) map.map->erase(name.text);
  return map;
}

// The arguments are the names on the path, a default value and the map.
Value Dig(Heap& heap, Args args) {
  Value value = args.back();
  for (const Value& name : args.first(args.size() - 2)) {
    if (value.map == nullptr) return heap.Fail("the value is not a map");
    if (!value.map->contains(name.text)) return args[args.size() - 2];
    value = value.FieldOr(name.text, {});
  }
  return value;
}

constexpr Function kMapFunctions[] = {
    {"scratch.Get", "s", GetScratch},
    {"scratch.Key", "s",
     [](Heap& heap, Args in) {
       return Value::Bool(heap.Scratch().map->contains(in[0].text));
     }},
    {"scratch.Set", "sv", SetScratch<true>},
    {"scratch.SetX", "sv", SetScratch<false>},
    {"scratch.MapSet", "ssv", SetScratch<true>},
    {"scratch.MapSetX", "ssv", SetScratch<false>},
    {"scratch.MapValues", "s",
     [](Heap& heap, Args in) {
       return KeysOrValues<false>(heap, {GetScratch(heap, in)});
     }},
    {"explode", "l", Explode},
    {"explodeMap", "m", ExplodeMap},
    {"byKey", "l", GroupByDirectory},
    {"byTag", "l", GroupByTag},
    {"mergeMap", "mm", Merge<false>},
    {"mergeMapWithOverride", "mm", Merge<true>},
    {"sprig_merge", "mm*", Merge<false>},
    {"sprig_mergeOverwrite", "mm*", Merge<true>},
    {"sprig_dict", "v*", MapOf},
    {"sprig_get", "ms",
     [](Heap&, Args in) { return in[0].FieldOr(in[1].text, Value::View("")); }},
    {"sprig_set", "msv",
     [](Heap& heap, Args in) { return heap.Put(in[0], in[1].text, in[2]); }},
    {"sprig_hasKey", "ms",
     [](Heap&, Args in) {
       return Value::Bool(in[0].map->contains(in[1].text));
     }},
    {"sprig_unset", "ms", Omit<true>},
    {"sprig_omit", "ms*", Omit<false>},
    {"sprig_pick", "ms*", Pick},
    {"sprig_keys", "m*", KeysOrValues<true>},
    {"sprig_values", "m", KeysOrValues<false>},
    {"sprig_dig", "svvv*", Dig},
};

}  // namespace

absl::Span<const Function> MapFunctions() { return kMapFunctions; }

}  // namespace jaco::jobs::tmpl
