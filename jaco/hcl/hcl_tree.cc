#include "jaco/hcl/hcl_tree.h"

#include <cstddef>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "jaco/hcl/hcl_syntax.h"
#include "jaco/hcl/hcl_types.h"

namespace jaco::jobs::file {
namespace {

// A variable or a local.
struct Definition {
  int line = 0;
  // The expression. Null for a variable without a default.
  const Syntax* syntax = nullptr;
  const Syntax* type = nullptr;
  std::optional<Value> value;
  bool evaluating = false;
};
using Definitions = std::map<std::string, Definition>;

std::string NearestDefinition(const std::string& name,
                              const Definitions& definitions) {
  std::vector<std::string> names;
  for (const auto& [other, definition] : definitions) names.push_back(other);
  return DidYouMean(name, names);
}

// Evaluates syntax trees. `depth` includes the locals that are being evaluated,
// which bounds the recursion.
class Evaluator {
 public:
  // Creates an evaluator without definitions, for which any reference is an
  // error.
  explicit Evaluator(Source& source) : source_(source) {}
  Evaluator(Source& source, Definitions& variables, Definitions& locals)
      : source_(source), variables_(&variables), locals_(&locals) {}

  Value Of(const Syntax& syntax, int depth = 0) {
    const int line = syntax.line;
    if (!source_.Allows(line, depth) ||
        !source_.Spend(line, kValueBytes + syntax.text.size())) {
      return {};
    }
    switch (syntax.kind) {
      case Syntax::kNull:
        return {.line = line};
      case Syntax::kBool:
        return {.kind = Value::kBool, .line = line, .text = syntax.text};
      case Syntax::kNumber:
        return {.kind = Value::kNumber, .line = line, .text = syntax.text};
      case Syntax::kText:
        return {.kind = Value::kText, .line = line, .text = syntax.text};
      case Syntax::kTemplate:
        return Template(syntax, depth);
      case Syntax::kList:
        return List(syntax, depth);
      case Syntax::kObject:
        return Object(syntax, depth);
      case Syntax::kReference:
        return Reference(syntax, depth);
      case Syntax::kCall:
        return Call(syntax, depth);
      case Syntax::kAttribute:
        return Attribute(syntax, depth);
      case Syntax::kBlock:
        return Block(syntax, depth);
    }
    return {};
  }

  // Returns the value of a definition, or null after an error.
  const Value* Resolve(const std::string& name, Definition& local, int depth) {
    if (local.evaluating) {
      source_.Fail(local.line, "the local ", Quoted(name),
                   " depends on itself");
    } else if (!local.value.has_value()) {
      local.evaluating = true;
      local.value = Of(*local.syntax, depth + 1);
      local.evaluating = false;
    }
    return source_.ok() ? &*local.value : nullptr;
  }

 private:
  const std::string& TextOf(const Value& value, int line) {
    if (!value.IsScalar()) {
      source_.Fail(line, "expected a string, found ", Shown(value));
    }
    return value.text;
  }

  Value Template(const Syntax& syntax, int depth) {
    // A string that consists only of "${x}" evaluates to x and keeps x's type.
    if (syntax.parts.size() == 1) return Of(syntax.parts[0], depth + 1);
    Value text{.kind = Value::kText, .line = syntax.line};
    for (const Syntax& part : syntax.parts) {
      text.text += TextOf(Of(part, depth), part.line);
    }
    return text;
  }

  Value List(const Syntax& syntax, int depth) {
    Value list{.kind = Value::kList, .line = syntax.line};
    for (const Syntax& part : syntax.parts) {
      list.items.push_back(Of(part, depth + 1));
    }
    return list;
  }

  Value Object(const Syntax& syntax, int depth) {
    Value object{.kind = Value::kObject, .line = syntax.line};
    std::set<std::string> names;
    for (size_t i = 0; i < syntax.parts.size(); i += 2) {
      const int line = syntax.parts[i].line;
      Value item = Of(syntax.parts[i + 1], depth + 1);
      item.name = TextOf(Of(syntax.parts[i], depth + 1), line);
      if (!names.insert(item.name).second) {
        source_.Fail(line, Quoted(item.name), " is set twice");
      }
      object.items.push_back(std::move(item));
    }
    return object;
  }

  Value Attribute(const Syntax& syntax, int depth) {
    Value value = Of(syntax.parts[0], depth + 1);
    value.name = syntax.text;
    value.line = syntax.line;
    return value;
  }

  Value Block(const Syntax& syntax, int depth) {
    if (syntax.text == "dynamic") {
      source_.Fail(syntax.line, "\"dynamic\" blocks are not supported yet");
    }
    Value block = List(syntax, depth);
    block.kind = Value::kObject;
    block.name = syntax.text;
    block.block = true;
    block.label = syntax.label;
    return block;
  }

  Value Reference(const Syntax& syntax, int depth) {
    const int line = syntax.line;
    if (variables_ == nullptr) {
      source_.Fail(line, "expected a plain value, found the reference ",
                   Quoted(*syntax.label),
                   "; put strings in quotes, and write \"$${\" ", "for \"${\"");
      return {};
    }
    if (syntax.text != "var" && syntax.text != "local") {
      return ForAgent(syntax, depth);
    }
    const Value* value = Defined(syntax, depth);
    for (size_t i = 1; value != nullptr && i < syntax.parts.size(); ++i) {
      value =
          ItemOf(*value, TextOf(Of(syntax.parts[i], depth + 1), line), line);
    }
    if (value == nullptr) return {};
    Value copy = source_.Copy(*value, line, depth);
    copy.name.clear();
    return copy;
  }

  Value ForAgent(const Syntax& syntax, int depth) {
    for (const Syntax& key : syntax.parts) {
      if (key.kind == Syntax::kText || key.kind == Syntax::kNumber) continue;
      source_.Fail(syntax.line, "the key in ", Quoted(*syntax.label),
                   " must be a literal");
    }
    return Of(
        {.kind = Syntax::kText, .line = syntax.line, .text = *syntax.label},
        depth);
  }

  const Value* Defined(const Syntax& syntax, int depth) {
    const bool variable = syntax.text == "var";
    Definitions& definitions = variable ? *variables_ : *locals_;
    const std::string name =
        syntax.parts.empty() ? "" : Of(syntax.parts[0], depth + 1).text;
    if (!source_.ok()) return nullptr;
    const auto found = definitions.find(name);
    if (found != definitions.end()) return Resolve(name, found->second, depth);
    source_.Fail(syntax.line, "there is no ", variable ? "variable " : "local ",
                 Quoted(name), NearestDefinition(name, definitions));
    return nullptr;
  }

  const Value* ItemOf(const Value& whole, const std::string& key, int line) {
    size_t index = 0;
    if (whole.kind == Value::kList && absl::SimpleAtoi(key, &index) &&
        index < whole.items.size()) {
      return &whole.items[index];
    }
    // Charge the linear search to the expansion budget, so that a file with
    // many lookups cannot take too long.
    if (whole.kind == Value::kObject &&
        source_.Spend(line, whole.items.size())) {
      for (const Value& item : whole.items) {
        if (item.name == key) return &item;
      }
    }
    source_.Fail(line, "there is no item ", Quoted(key), " in ", Shown(whole));
    return nullptr;
  }

  Value Call(const Syntax& syntax, int depth) {
    if (syntax.text == "concat") return Concat(List(syntax, depth));
    if (syntax.text == "join") return Join(List(syntax, depth));
    source_.Fail(
        syntax.line, "the function ", Quoted(syntax.text),
        " is not supported yet; the available functions are concat and join");
    return {};
  }

  Value Concat(Value arguments) {
    Value all{.kind = Value::kList, .line = arguments.line};
    for (Value& list : arguments.items) {
      if (list.kind != Value::kList) {
        source_.Fail(all.line, "concat takes lists, not ", Shown(list));
      }
      for (Value& item : list.items) all.items.push_back(std::move(item));
    }
    return all;
  }

  Value Join(const Value& arguments) {
    Value text{.kind = Value::kText, .line = arguments.line};
    if (arguments.items.size() != 2 ||
        arguments.items[1].kind != Value::kList) {
      source_.Fail(text.line, "join takes a separator and a list");
      return {};
    }
    absl::string_view separator;
    for (const Value& item : arguments.items[1].items) {
      if (!source_.Spend(text.line, separator.size())) break;
      absl::StrAppend(&text.text, separator, TextOf(item, text.line));
      separator = TextOf(arguments.items[0], text.line);
    }
    return text;
  }

  Source& source_;
  Definitions* variables_ = nullptr;
  Definitions* locals_ = nullptr;
};

// Reads the top level of a job file.
class HclFile {
 public:
  explicit HclFile(Source& source) : source_(source) {}

  Value Read(HclInputs& inputs) {
    const Syntax body = ParseHclBody(source_);
    for (const Syntax& member : body.parts) {
      if (source_.ok()) Declare(member);
    }
    if (job_ == nullptr) source_.Fail(1, "the file has no block job \"NAME\"");
    if (source_.ok()) SetVariables(inputs);
    if (!source_.ok()) return {};
    Evaluator evaluator(source_, variables_, locals_);
    // Resolve locals in file order, so that a long chain of them needs no deep
    // recursion.
    for (const std::string& name : local_names_) {
      evaluator.Resolve(name, locals_[name], 0);
    }
    return evaluator.Of(*job_);
  }

 private:
  void Declare(const Syntax& block) {
    const std::string& type = block.text;
    const bool labelled = type == "job" || type == "variable";
    if (!labelled && type != "locals" && type != "variables") {
      source_.Fail(block.line, "unknown key ", Quoted(type), " outside the job",
                   DidYouMean(type, {"job", "variable", "locals"}));
    } else if (block.kind != Syntax::kBlock ||
               block.label.has_value() != labelled) {
      source_.Fail(block.line, "expected ", type, labelled ? " \"NAME\"" : "",
                   " { ... }");
    } else if (type == "job") {
      if (job_ != nullptr)
        source_.Fail(block.line, "a file can have only one job");
      job_ = &block;
    } else if (type == "variable") {
      DeclareVariable(block);
    } else {
      DeclareEach(block);
    }
  }

  void DeclareEach(const Syntax& block) {
    const bool local = block.text == "locals";
    for (const Syntax& member : block.parts) {
      if (member.kind != Syntax::kAttribute) {
        return source_.Fail(member.line, "expected \"=\" after ",
                            Quoted(member.text));
      }
      Define(member.text, {.line = member.line, .syntax = &member.parts[0]},
             local ? locals_ : variables_);
      if (local) local_names_.push_back(member.text);
    }
  }

  void DeclareVariable(const Syntax& block) {
    Definition variable{.line = block.line};
    std::set<std::string> seen;
    for (const Syntax& member : block.parts) {
      const std::string& key = member.text;
      if (key == "validation" || key == "sensitive") {
        source_.Fail(member.line, Quoted(key), " is not supported yet");
      } else if (key != "type" && key != "default" && key != "description") {
        source_.Fail(member.line, "unknown key ", Quoted(key), " in variable",
                     DidYouMean(key, {"type", "default", "description"}));
      } else if (member.kind != Syntax::kAttribute) {
        source_.Fail(member.line, "expected \"=\" after ", Quoted(key));
      } else if (!seen.insert(key).second) {
        source_.Fail(member.line, Quoted(key), " is set twice");
      } else if (key != "description") {
        (key == "type" ? variable.type : variable.syntax) = &member.parts[0];
      }
    }
    if (variable.type != nullptr) CheckType(source_, *variable.type);
    Define(*block.label, variable, variables_);
  }

  void Define(const std::string& name, const Definition& definition,
              Definitions& definitions) {
    if (definitions.emplace(name, definition).second) return;
    source_.Fail(definition.line, Quoted(name), " is defined twice");
  }

  void SetVariables(HclInputs& inputs) {
    for (auto& [name, variable] : variables_) {
      if (variable.syntax == nullptr) continue;
      Set(source_, name, Evaluator(source_).Of(*variable.syntax));
    }
    for (const auto& [name, text] : inputs.environment) {
      if (variables_.contains(name)) SetFromText("NOMAD_VAR_", name, text);
    }
    for (HclInputs::File& file : inputs.files) {
      for (const Value& value : file.values.items) {
        Set(file.source, value.name, value);
      }
      source_.Adopt(file.source);
    }
    for (const auto& [name, text] : inputs.flags) {
      SetFromText("--var ", name, text);
    }
    for (const auto& [name, variable] : variables_) {
      if (variable.value.has_value()) continue;
      source_.Fail(variable.line, "the variable ", Quoted(name),
                   " has no value; give it a default, or set it with --var");
    }
  }

  // Sets a variable from a flag or the environment. `text` is parsed as HCL
  // only if the variable holds a list or a map.
  void SetFromText(absl::string_view origin, const std::string& name,
                   const std::string& text) {
    Source source(absl::StrCat(origin, name), text);
    const auto found = variables_.find(name);
    Value value{.kind = Value::kText, .text = text};
    if (found != variables_.end() && HoldsMany(found->second)) {
      const Syntax syntax = ParseHclValue(source);
      value = Evaluator(source).Of(syntax);
    }
    Set(source, name, std::move(value));
    source_.Adopt(source);
  }

  static bool HoldsMany(const Definition& variable) {
    if (variable.type != nullptr) return variable.type->kind == Syntax::kCall;
    return variable.syntax != nullptr &&
           (variable.syntax->kind == Syntax::kList ||
            variable.syntax->kind == Syntax::kObject);
  }

  void Set(Source& origin, const std::string& name, Value value) {
    if (!origin.ok() || !source_.ok()) return;
    const auto found = variables_.find(name);
    if (found == variables_.end()) {
      return origin.Fail(value.line, "the job has no variable ", Quoted(name),
                         NearestDefinition(name, variables_));
    }
    const Syntax* type = found->second.type;
    const std::string misfit = type == nullptr ? "" : ConvertTo(*type, value);
    if (!misfit.empty()) {
      origin.Fail(value.line, "variable ", Quoted(name), ": ", misfit);
    }
    found->second.value = std::move(value);
  }

  Source& source_;
  const Syntax* job_ = nullptr;
  Definitions variables_;
  Definitions locals_;
  std::vector<std::string> local_names_;
};

}  // namespace

Value ReadHclJob(Source& source, HclInputs inputs) {
  return HclFile(source).Read(inputs);
}

Value ReadHcl(Source& source) {
  return Evaluator(source).Of(ParseHclBody(source));
}

Value ReadHclVariables(Source& source) {
  const Syntax body = ParseHclBody(source);
  for (const Syntax& member : body.parts) {
    if (member.kind == Syntax::kAttribute) continue;
    source.Fail(member.line, "expected \"=\" after ", Quoted(member.text));
  }
  return Evaluator(source).Of(body);
}

}  // namespace jaco::jobs::file
