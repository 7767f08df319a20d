// The template functions for lists.

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/template/format.h"
#include "jaco/jobs/template/functions.h"

namespace jaco::jobs::tmpl {
namespace {

Value ListOf(Heap& heap, Args items) {
  return heap.NewList(List(items.begin(), items.end()));
}

bool HasItem(Heap& heap, Args items, const Value& wanted) {
  for (size_t i = 0; i < items.size() && heap.ok(); ++i) {
    if (AreEqual(heap, items[i], wanted)) return true;
  }
  return false;
}

// Returns true if the text of `part` is an item or a substring of `whole`.
bool HasText(Heap& heap, const Value& whole, const Value& part) {
  const absl::string_view wanted = TextOf(heap, part);
  if (whole.IsScalar()) {
    const absl::string_view text = TextOf(heap, whole);
    return heap.Step(text.size()) && heap.SpendOnSearch(text, wanted) &&
           absl::StrContains(text, wanted);
  }
  if (whole.list == nullptr) return false;
  for (const Value& item : *whole.list) {
    if (!heap.Step(item.text.size())) break;
    if (item.IsScalar() && TextOf(heap, item) == wanted) return true;
  }
  return false;
}

Value Contains(Heap& heap, Args args) {
  return Value::Bool(HasText(heap, RecordAsList(heap, args[1]), args[0]));
}

// Returns kResult if the second argument has (kPresent) or lacks any item of
// the first, and otherwise the opposite.
template <bool kPresent, bool kResult>
Value IfAnyItem(Heap& heap, Args args) {
  for (const Value& item : *args[0].list) {
    if (HasText(heap, args[1], item) == kPresent) return Value::Bool(kResult);
  }
  return Value::Bool(!kResult);
}

Value Concatenated(Heap& heap, Args lists) {
  List items;
  for (const Value& one : lists) {
    if (!heap.Spend(one.Size() * Heap::kStepBytes)) break;
    items.insert(items.end(), one.list->begin(), one.list->end());
  }
  return heap.NewList(std::move(items));
}

template <bool kAtFront>
Value WithItem(Heap& heap, Args args) {
  List items = *args[0].list;
  items.insert(kAtFront ? items.begin() : items.end(), args[1]);
  return heap.NewList(std::move(items));
}

template <bool kAtFront>
Value WithoutEnd(Heap& heap, Args args) {
  const Args items = *args[0].list;
  if (items.empty()) return args[0];
  return ListOf(heap, items.subspan(kAtFront ? 1 : 0, items.size() - 1));
}

Value WithoutDuplicates(Heap& heap, Args args) {
  List items;
  for (const Value& item : *args[0].list) {
    if (!HasItem(heap, items, item)) items.push_back(item);
  }
  return heap.NewList(std::move(items));
}

Value WithoutItems(Heap& heap, Args args) {
  List items;
  for (const Value& item : *args[0].list) {
    if (!HasItem(heap, args.subspan(1), item)) items.push_back(item);
  }
  return heap.NewList(std::move(items));
}

Value WithoutEmpty(Heap& heap, Args args) {
  List items;
  for (const Value& item : *args[0].list) {
    if (item.IsTrue()) items.push_back(item);
  }
  return heap.NewList(std::move(items));
}

template <bool kSorted>
Value ToStrings(Heap& heap, Args args) {
  List items;
  for (const Value& item : *args[0].list) {
    if (!heap.Step(item.text.size())) return {};
    if (item.kind != Value::kNil)
      items.push_back(Value::View(TextOf(heap, item)));
  }
  if constexpr (kSorted) {
    std::sort(items.begin(), items.end(),
              [](const Value& a, const Value& b) { return a.text < b.text; });
  }
  return heap.NewList(std::move(items));
}

constexpr Function kListFunctions[] = {
    {"contains", "vv", Contains},
    {"in", "vv",
     [](Heap& heap, Args in) {
       return Value::Bool(HasText(heap, in[0], in[1]));
     }},
    {"containsAny", "lv", IfAnyItem<true, true>},
    {"containsNone", "lv", IfAnyItem<true, false>},
    {"containsNotAll", "lv", IfAnyItem<false, true>},
    {"containsAll", "lv", IfAnyItem<false, false>},
    {"sprig_contains", "ss", Contains},
    {"sprig_has", "vl",
     [](Heap& heap, Args in) {
       return Value::Bool(HasItem(heap, *in[1].list, in[0]));
     }},
    {"sprig_list", "v*", ListOf},
    {"sprig_first", "l",
     [](Heap&, Args in) {
       return in[0].IsTrue() ? in[0].list->front() : Value();
     }},
    {"sprig_last", "l",
     [](Heap&, Args in) {
       return in[0].IsTrue() ? in[0].list->back() : Value();
     }},
    {"sprig_rest", "l", WithoutEnd<true>},
    {"sprig_initial", "l", WithoutEnd<false>},
    {"sprig_prepend", "lv", WithItem<true>},
    {"sprig_append", "lv", WithItem<false>},
    {"sprig_concat", "l*", Concatenated},
    {"sprig_reverse", "l",
     [](Heap& heap, Args in) {
       return heap.NewList(List(in[0].list->rbegin(), in[0].list->rend()));
     }},
    {"sprig_uniq", "l", WithoutDuplicates},
    {"sprig_without", "lv*", WithoutItems},
    {"sprig_compact", "l", WithoutEmpty},
    {"sprig_toStrings", "l", ToStrings<false>},
    {"sprig_sortAlpha", "l", ToStrings<true>},
};

}  // namespace

absl::Span<const Function> ListFunctions() { return kListFunctions; }

}  // namespace jaco::jobs::tmpl
