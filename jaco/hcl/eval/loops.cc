#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/hcl/eval/evaluator.h"
#include "jaco/hcl/eval/values.h"

namespace jaco::hcl {
namespace {

struct DynamicParts {
  const Syntax* for_each = nullptr;
  const Syntax* iterator = nullptr;
  const Syntax* labels = nullptr;
  const Syntax* content = nullptr;
};

const Syntax** SlotFor(const Syntax& member, DynamicParts& parts) {
  if (member.kind == Syntax::kBlock) {
    return member.text == "content" && !member.label ? &parts.content : nullptr;
  }
  if (member.text == "for_each") return &parts.for_each;
  if (member.text == "iterator") return &parts.iterator;
  return member.text == "labels" ? &parts.labels : nullptr;
}

std::optional<DynamicParts> PartsOfDynamic(Source& source,
                                           const Syntax& block) {
  DynamicParts parts;
  for (const Syntax& member : block.parts) {
    const Syntax** slot = SlotFor(member, parts);
    if (slot == nullptr || *slot != nullptr) {
      source.Fail(member.line, "unexpected ", Quoted(member.text),
                  "; a dynamic block takes for_each, iterator, labels and a "
                  "content block, once each");
      return std::nullopt;
    }
    *slot = member.kind == Syntax::kBlock ? &member : &member.parts[0];
  }
  if (!block.label || parts.for_each == nullptr || parts.content == nullptr) {
    source.Fail(block.line,
                "expected dynamic \"TYPE\" with for_each and a content block");
    return std::nullopt;
  }
  if (parts.iterator != nullptr &&
      (parts.iterator->kind != Syntax::kReference ||
       !parts.iterator->parts.empty())) {
    source.Fail(parts.iterator->line, "iterator takes a name without quotes");
  }
  return parts;
}

// Returns the object of a for expression's named results.
Value Keyed(Source& source, std::vector<Value> results, bool grouped) {
  std::map<std::string, Value> groups;
  for (Value& result : results) {
    Value& group = groups[result.name];
    if (!grouped && !group.items.empty()) {
      source.Fail(
          result.line, Quoted(result.name),
          " is set twice; write \"...\" after the value to group by key");
    }
    group.kind = Value::kList;
    group.line = result.line;
    group.items.push_back(std::move(result));
  }
  Value object{.kind = Value::kObject};
  for (auto& [name, group] : groups) {
    AddMember(object, name, std::move(grouped ? group : group.items[0]));
  }
  return object;
}

}  // namespace

std::vector<Value> Evaluator::Entries(const Syntax& collection, int depth) {
  Value whole = Of(collection, depth + 1);
  if (whole.kind != Value::kList && whole.kind != Value::kObject) {
    source_.Fail(whole.line, "expected a list or map to loop over, found ",
                 Shown(whole));
  }
  Normalize(whole);
  std::vector<Value> entries;
  for (Value& item : whole.items) {
    if (!source_.Spend(whole.line, 2 * kValueBytes)) break;
    Value entry{.kind = Value::kObject};
    AddMember(entry, "key",
              whole.kind == Value::kObject  ? TextValue(item.name)
              : whole.typing == Value::kSet ? item
                                            : CountValue(entries.size()));
    AddMember(entry, "value", std::move(item));
    entries.push_back(std::move(entry));
  }
  return entries;
}

Value Evaluator::For(const Syntax& syntax, int depth) {
  const std::vector<Syntax>& parts = syntax.parts;
  const bool keyed = parts.size() > Syntax::kResultKey;
  Value list = EmptyList();
  for (const Value& entry : Entries(parts[Syntax::kCollection], depth)) {
    if (!source_.ok()) break;
    bindings_.push_back({parts[Syntax::kKeyName].text, &entry.items[0]});
    bindings_.push_back({parts[Syntax::kItemName].text, &entry.items[1]});
    if (IsTrue(source_, Of(parts[Syntax::kFilter], depth + 1))) {
      const std::string name =
          keyed ? TextOf(parts[Syntax::kResultKey], depth + 1) : "";
      AddMember(list, name, Of(parts[Syntax::kResult], depth + 1));
    }
    bindings_.resize(bindings_.size() - 2);
  }
  if (!keyed) return list;
  return Keyed(source_, std::move(list.items), !syntax.text.empty());
}

Value Evaluator::Repetition(const Syntax& syntax, int depth) {
  const Value sections = For(syntax.parts[0], depth);
  Value text = TextValue("");
  for (const Value& section : sections.items) text.text += section.text;
  return text;
}

void Evaluator::ExpandDynamic(const Syntax& syntax, int depth, Value& parent) {
  const std::optional<DynamicParts> parts = PartsOfDynamic(source_, syntax);
  if (!parts.has_value()) return;
  const std::string& type = *syntax.label;
  const std::string& name =
      parts->iterator == nullptr ? type : parts->iterator->text;
  for (const Value& entry : Entries(*parts->for_each, depth)) {
    if (!source_.Spend(syntax.line, type.size())) break;
    bindings_.push_back({name, &entry});
    Value block = Of(*parts->content, depth);
    if (parts->labels != nullptr) block.label = LabelOf(*parts->labels, depth);
    bindings_.pop_back();
    AddMember(parent, type, std::move(block));
  }
}

std::optional<std::string> Evaluator::LabelOf(const Syntax& labels, int depth) {
  const Value list = As(source_, Value::kList, Of(labels, depth + 1));
  if (list.items.empty()) return std::nullopt;
  if (list.items.size() > 1) {
    source_.Fail(labels.line, "a block has at most one label");
  }
  return As(source_, Value::kText, list.items[0]).text;
}

}  // namespace jaco::hcl
