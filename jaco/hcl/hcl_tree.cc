#include "jaco/hcl/hcl_tree.h"

#include <cstddef>
#include <optional>
#include <set>
#include <utility>

#include "jaco/hcl/eval/evaluator.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/hcl_syntax.h"
#include "jaco/hcl/hcl_types.h"

namespace jaco::hcl {
namespace {

using hcl::Definition;
using hcl::Definitions;
using hcl::Evaluator;
using hcl::NearestDefinition;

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
    Evaluator evaluator(source_, variables_, locals_, inputs.local_files);
    for (const Validation& rule : validations_) Validate(rule, evaluator);
    // Resolve locals in file order, so that a long chain of them needs no deep
    // recursion.
    for (const std::string& name : local_names_) {
      evaluator.Resolve(name, locals_[name], 0);
    }
    return evaluator.Of(*job_);
  }

 private:
  struct Validation {
    std::string variable;
    const Syntax* condition = nullptr;
    const Syntax* message = nullptr;
  };

  void DeclareValidation(const std::string& variable, const Syntax& block) {
    Validation rule{variable};
    for (const Syntax& member : block.parts) {
      if (member.kind != Syntax::kAttribute) continue;
      if (member.text == "condition") rule.condition = &member.parts[0];
      if (member.text == "error_message") rule.message = &member.parts[0];
    }
    if (rule.condition == nullptr || rule.message == nullptr ||
        block.parts.size() != 2 || block.label.has_value()) {
      return source_.Fail(block.line,
                          "a validation block takes exactly the keys condition "
                          "and error_message");
    }
    validations_.push_back(std::move(rule));
  }

  void Validate(const Validation& rule, Evaluator& evaluator) {
    constexpr size_t kMessageBytesMax = 1024;
    if (IsTrue(source_, evaluator.Of(*rule.condition))) return;
    const Value message =
        As(source_, Value::kText, evaluator.Of(*rule.message));
    source_.Fail(rule.condition->line, "variable ", Quoted(rule.variable),
                 " is invalid: ", Escaped(message.text, kMessageBytesMax));
  }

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
      if (key == "validation") {
        DeclareValidation(*block.label, member);
      } else if (key != "type" && key != "default" && key != "description") {
        source_.Fail(
            member.line, "unknown key ", Quoted(key), " in variable",
            DidYouMean(key, {"type", "default", "description", "validation"}));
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
            variable.syntax->kind == Syntax::kFor ||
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
    if (type == nullptr && found->second.value.has_value()) {
      KeepKind(found->second.value->kind, value);
    }
    found->second.value = std::move(value);
  }

  // Gives a string the kind of the value that it overrides, so that `var.n ==
  // 2` holds after `--var n=2`. The text never changes: "1.10" stays a string.
  static void KeepKind(Value::Kind kind, Value& value) {
    if (value.kind != Value::kText) return;
    Value converted = value;
    if (Coerce(kind, converted) && converted.text == value.text) {
      value.kind = kind;
    }
  }

  Source& source_;
  const Syntax* job_ = nullptr;
  Definitions variables_;
  Definitions locals_;
  std::vector<Validation> validations_;
  std::vector<std::string> local_names_;
};

}  // namespace

Value ReadHclJob(Source& source, HclInputs inputs) {
  return HclFile(source).Read(inputs);
}

Value ReadHcl(Source& source) {
  return Evaluator(source).Of(ParseHcl1Body(source));
}

Value ReadHclVariables(Source& source) {
  const Syntax body = ParseHclBody(source);
  for (const Syntax& member : body.parts) {
    if (member.kind == Syntax::kAttribute) continue;
    source.Fail(member.line, "expected \"=\" after ", Quoted(member.text));
  }
  return Evaluator(source).Of(body);
}

}  // namespace jaco::hcl
