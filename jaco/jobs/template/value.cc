#include "jaco/jobs/template/value.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::tmpl {

size_t Value::Size() const {
  if (list != nullptr) return list->size();
  return map != nullptr ? map->size() : text.size();
}

Value Value::FieldOr(absl::string_view name, const Value& otherwise) const {
  if (map == nullptr) return otherwise;
  const auto found = map->find(name);
  return found == map->end() ? otherwise : found->second;
}

Value Value::ItemOrZero(absl::string_view name) const {
  const bool has_zero = methods != nullptr && methods->contains("");
  return FieldOr(name, has_zero ? methods->at("") : Value());
}

Value Heap::NewText(std::string text) {
  if (!AllowsText(text.size()) || !Step(text.size())) return Value::View("");
  texts_.push_back(std::make_unique<std::string>(std::move(text)));
  return Value::View(*texts_.back());
}

Value Heap::NewList(List items) {
  Step(items.size() * kStepBytes);
  lists_.push_back(std::make_unique<List>(std::move(items)));
  return {.kind = Value::kList, .list = lists_.back().get()};
}

Value Heap::NewMap(Map fields, Value::Kind kind) {
  Step(fields.size() * kStepBytes);
  maps_.push_back(std::make_unique<Map>(std::move(fields)));
  return {.kind = kind, .map = maps_.back().get()};
}

Value Heap::Put(const Value& map, absl::string_view name, const Value& value) {
  if (map.kind != Value::kMap) return Fail("the value is not a map");
  if (Step(kStepBytes + name.size())) (*map.map)[name] = value;
  return map;
}

bool Heap::Spend(size_t bytes) {
  cost_ += bytes;
  if (cost_ > kCostMax) Fail("the template takes too many steps");
  return ok();
}

// In the worst case, a search compares `part` at every position.
bool Heap::SpendOnSearch(absl::string_view text, absl::string_view part) {
  return Spend(text.size() * (part.size() / kStepBytes));
}

bool Heap::AllowsText(size_t bytes) {
  if (bytes > kRenderedBytesMax) {
    Fail(absl::StrCat("the text grows to more than ", kRenderedBytesMax,
                      " bytes"));
  }
  return ok();
}

bool Heap::Enter(int depth, size_t written) {
  if (depth > kValueDepthMax) Fail("a value is nested too deep");
  return Step() && AllowsText(written);
}

Value Heap::Fail(absl::string_view message) {
  if (ok()) error_ = std::string(message);
  return {};
}

Value RecordAsList(Heap& heap, const Value& value) {
  if (value.kind != Value::kRecord) return value;
  List items;
  // Stored jobs may depend on this order.
  for (const char* name : {"Address", "Port", "Name", "ID", "AllocID", "JobID",
                           "Node", "Datacenter", "Tags", "Key", "Value"}) {
    if (value.map->contains(name)) items.push_back(value.map->at(name));
  }
  return heap.NewList(std::move(items));
}

bool AreEqual(Heap& heap, const Value& a, const Value& b, int depth) {
  if (!heap.Enter(depth) || a.kind != b.kind || a.Size() != b.Size())
    return false;
  if (a.kind == Value::kList) {
    return std::equal(a.list->begin(), a.list->end(), b.list->begin(),
                      [&](const Value& x, const Value& y) {
                        return AreEqual(heap, x, y, depth + 1);
                      });
  }
  if (a.kind == Value::kMap || a.kind == Value::kRecord) {
    return std::equal(a.map->begin(), a.map->end(), b.map->begin(),
                      [&](const auto& x, const auto& y) {
                        return heap.Spend(x.first.size()) &&
                               x.first == y.first &&
                               AreEqual(heap, x.second, y.second, depth + 1);
                      });
  }
  return heap.Spend(a.text.size()) && a.integer == b.integer &&
         a.real == b.real && a.text == b.text;
}

}  // namespace jaco::jobs::tmpl
