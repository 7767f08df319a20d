#include "jaco/jobs/model/template.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/template_functions.h"
#include "jaco/jobs/model/template_syntax.h"

namespace jaco::jobs {
namespace {

using stencil::Piece;
using stencil::Term;
using stencil::Value;

// Bounds the time to render a template. Each value costs its size in bytes plus
// kStepCost.
constexpr size_t kCostMax = 16 * kRenderedBytesMax;
constexpr size_t kStepCost = 64;
constexpr size_t kInputNameBytesMax = 1024;
constexpr absl::string_view kFields =
    " Address Port Tags Name ID AllocID JobID Node Datacenter Key Value ";

// Returns the input that a call reads, if any.
std::optional<InputName> InputOfCall(const Term& call) {
  if (call.kind != Term::kCall || call.arguments.empty()) return std::nullopt;
  std::string name = call.arguments[0].text;
  if (absl::StartsWith(call.text, "key"))
    return InputName(Input::KIND_KEY, name);
  if (call.text == "ls" || call.text == "tree") {
    if (!absl::EndsWith(name, "/")) name += '/';
    return InputName(Input::KIND_PREFIX, name);
  }
  if (call.text != "service" && call.text != "nomadService")
    return std::nullopt;
  return InputName(Input::KIND_SERVICE, std::string(ServiceQuery(name).name));
}

// Walks a parsed template to collect its inputs and find its first error.
struct Survey {
  void Visit(const std::vector<Piece>& pieces) {
    const size_t outer = variables.size();
    for (const Piece& piece : pieces) {
      const size_t before = variables.size();
      line = piece.line;
      Visit(piece.term);
      if (piece.kind == Piece::kAssign) Know(piece.variables[0]);
      variables.insert(variables.end(), piece.variables.begin(),
                       piece.variables.end());
      Visit(piece.body);
      Visit(piece.otherwise);
      if (piece.kind != Piece::kDeclare) variables.resize(before);
    }
    variables.resize(outer);
  }

  void Visit(const Term& term) {
    if (term.kind == Term::kPath && term.text != ".") Know(term.text);
    for (const std::string& field : term.fields) {
      if (!absl::StrContains(kFields, absl::StrCat(" ", field, " "))) {
        Fail("unknown field .", field, "; the fields are", kFields);
      }
    }
    if (term.kind != Term::kCall) return;
    const stencil::Function* function = stencil::FindFunction(term.text);
    if (function == nullptr) {
      return Fail("the function \"", term.text, "\" is not supported");
    }
    if (term.arguments.size() < function->arguments_min ||
        term.arguments.size() > function->arguments_max) {
      return Fail(term.text, " has the wrong number of arguments");
    }
    if (const std::optional<InputName> input = InputOfCall(term)) {
      const Term& name = term.arguments[0];
      if (name.kind != Term::kText || name.text.empty() ||
          name.text.size() > kInputNameBytesMax || !IsUtf8(name.text)) {
        return Fail(term.text, " takes a quoted name of 1 to ",
                    kInputNameBytesMax, " bytes of UTF-8");
      }
      if (input->first == Input::KIND_SERVICE) {
        if (!IsServiceName(input->second)) {
          return Fail(term.text,
                      " takes NAME or TAG.NAME, optionally followed by |any to "
                      "include unhealthy instances");
        }
        if (!ServiceQuery(name.text).any) {
          healthy_of.emplace(absl::StripSuffix(name.text, "|passing"));
        }
      }
      inputs.insert(*input);
    }
    for (const Term& argument : term.arguments) Visit(argument);
  }

  void Know(const std::string& variable) {
    constexpr size_t kVariablesMax = 64;
    if (variables.size() > kVariablesMax) return Fail("too many variables");
    if (std::count(variables.begin(), variables.end(), variable) == 0) {
      Fail("the variable ", variable, " is not defined");
    }
  }

  template <typename... Words>
  void Fail(const Words&... words) {
    if (error.empty()) error = absl::StrCat("line ", line, ": ", words...);
  }

  InputNames inputs;
  // The services whose health affects the output.
  std::set<std::string> healthy_of;
  std::string error;
  std::vector<std::string> variables;
  int line = 0;
};

Value Named(absl::string_view name, Value value) {
  value.name = name;
  return value;
}

Value RecordOf(const Instance& instance) {
  std::vector<Value> tags;
  for (const std::string& tag : instance.tags())
    tags.push_back(Value::Text(tag));
  return Value::Of(Value::kRecord,
                   {Named("Address", Value::Text(instance.address())),
                    Named("Port", Value::Number(instance.port())),
                    Named("Name", Value::Text(instance.name())),
                    Named("ID", Value::Text(instance.id())),
                    Named("AllocID", Value::Text(instance.allocation_id())),
                    Named("JobID", Value::Text(instance.job_id())),
                    Named("Node", Value::Text(instance.host_name())),
                    Named("Datacenter", Value::Text(instance.datacenter())),
                    Named("Tags", Value::Of(Value::kList, std::move(tags)))});
}

// Returns the result of a call to `service`, `ls` or `tree`.
Value ListOf(const Term& call, const Input& input) {
  const ServiceQuery query(call.arguments[0].text);
  std::vector<Value> items;
  for (const Instance& one : input.instances()) {
    if (query.Takes(one)) items.push_back(RecordOf(one));
  }
  for (const Input::Entry& entry : input.entries()) {
    if (entry.key().empty()) continue;
    if (call.text == "ls" && absl::StrContains(entry.key(), '/')) continue;
    items.push_back(Value::Of(Value::kRecord,
                              {Named("Key", Value::Text(entry.key())),
                               Named("Value", Value::Text(entry.value()))}));
  }
  return Value::Of(Value::kList, std::move(items));
}

// Renders a parsed template in which `Survey` has found no error.
class Rendering {
 public:
  Rendering(const Inputs& inputs, const Variables& variables)
      : inputs_(inputs), variables_(variables) {}

  absl::StatusOr<std::string> Of(const std::vector<Piece>& pieces) && {
    Run(pieces, Value());
    if (!status_.ok()) return status_;
    return std::move(text_);
  }

 private:
  template <typename... Words>
  Value Fail(const Words&... words) {
    status_.Update(absl::InvalidArgumentError(
        absl::StrCat("line ", line_, ": ", words...)));
    return {};
  }

  void Spend(size_t bytes, size_t steps = 1) {
    cost_ += bytes + steps * kStepCost;
    if (cost_ > kCostMax) Fail("the template takes too many steps");
    if (std::max(bytes, text_.size()) > kRenderedBytesMax) {
      Fail("the text grows to more than ", kRenderedBytesMax, " bytes");
    }
  }

  void Run(const std::vector<Piece>& pieces, const Value& dot) {
    const size_t outer = scope_.size();
    for (auto piece = pieces.begin(); piece != pieces.end() && status_.ok();
         ++piece) {
      Run(*piece, dot);
    }
    scope_.resize(outer);
  }

  void Run(const Piece& piece, const Value& dot) {
    if (piece.kind == Piece::kText) return Print(piece.text);
    line_ = piece.line;
    const Value value = ValueOf(piece.term, dot);
    if (piece.kind == Piece::kPrint) return Print(value.Printed());
    if (piece.kind == Piece::kAssign) {
      Variable(piece.variables[0]) = value;
      return;
    }
    const size_t outer = scope_.size();
    for (const std::string& name : piece.variables)
      scope_.emplace_back(name, value);
    if (piece.kind == Piece::kDeclare) return;
    if (!value.IsTrue()) {
      Run(piece.otherwise, dot);
    } else if (piece.kind == Piece::kRange) {
      Repeat(piece, value);
    } else {
      Run(piece.body, piece.kind == Piece::kWith ? value : dot);
    }
    scope_.resize(outer);
  }

  void Repeat(const Piece& piece, const Value& list) {
    if (list.kind != Value::kList) Fail("range takes a list");
    for (size_t i = 0; i < list.Items().size() && status_.ok(); ++i) {
      const Value& item = list.Items()[i];
      Spend(item.text.size());
      if (!piece.variables.empty()) scope_.back().second = item;
      if (piece.variables.size() == 2) {
        scope_.rbegin()[1].second = Value::Number(static_cast<int64_t>(i));
      }
      Run(piece.body, item);
    }
  }

  void Print(const std::string& text) {
    text_ += text;
    Spend(text.size());
  }

  Value& Variable(const std::string& name) {
    return std::find_if(scope_.rbegin(), scope_.rend(),
                        [&](const auto& one) { return one.first == name; })
        ->second;
  }

  Value ValueOf(const Term& term, const Value& dot) {
    if (!status_.ok()) return {};
    Value value = Value::Text(term.text);
    if (term.kind == Term::kNumber) value = Value::Number(term.number);
    if (term.kind == Term::kBool) value = Value::Bool(term.number != 0);
    if (term.kind == Term::kCall) value = Call(term, dot);
    if (term.kind == Term::kPath)
      value = term.text == "." ? dot : Variable(term.text);
    for (const std::string& field : term.fields) value = FieldOf(value, field);
    Spend(value.text.size(), 1 + value.Items().size());
    return value;
  }

  Value FieldOf(const Value& record, const std::string& name) {
    for (const Value& field : record.Items()) {
      if (record.kind == Value::kRecord && field.name == name) return field;
    }
    return Fail("unknown field .", name);
  }

  Value Call(const Term& call, const Value& dot) {
    stencil::Arguments arguments;
    for (const Term& term : call.arguments) {
      arguments.push_back(ValueOf(term, dot));
      if (call.text == (arguments.back().IsTrue() ? "or" : "and")) break;
    }
    if (!status_.ok()) return {};
    if (const auto function = stencil::FindFunction(call.text)->call) {
      const Value value = function(arguments);
      return value.kind == Value::kError ? Fail(call.text, ": ", value.text)
                                         : value;
    }
    const std::optional<InputName> name = InputOfCall(call);
    if (!name.has_value()) {
      return Value::Text(
          std::string(variables_.Find(arguments[0].text).value_or("")));
    }
    const Input& input = inputs_.at(*name);
    if (input.too_large()) {
      return Fail(name->second, " has more than ", kEntriesMax, " keys or ",
                  kInputBytesMax, " bytes");
    }
    if (name->first != Input::KIND_KEY) {
      Spend(input.ByteSizeLong());
      return ListOf(call, input);
    }
    if (call.text == "keyExists") return Value::Bool(input.has_value());
    if (arguments.size() == 2 && input.value().empty()) return arguments[1];
    if (input.has_value()) return Value::Text(input.value());
    status_.Update(absl::UnavailableError(absl::StrCat("key ", name->second)));
    return {};
  }

  const Inputs& inputs_;
  const Variables& variables_;
  std::vector<std::pair<std::string, Value>> scope_;
  std::string text_;
  size_t cost_ = 0;
  int line_ = 1;
  absl::Status status_;
};

void AddServicesIn(absl::string_view text, std::set<std::string>& names) {
  constexpr absl::string_view kOpening = "${service.";
  for (size_t open = text.find(kOpening); open != text.npos;
       open = text.find(kOpening)) {
    text.remove_prefix(open + kOpening.size());
    const size_t close = text.substr(0, kNameBytesMax).find('}');
    if (close != text.npos) names.emplace(text.substr(0, close));
  }
}

// Returns the value without its quotes and without a trailing comment. Returns
// nullopt if the quoting is malformed.
std::optional<std::string> Unquoted(absl::string_view value) {
  if (value.empty() || (value[0] != '"' && value[0] != '\'')) {
    return std::string(
        absl::StripAsciiWhitespace(value.substr(0, value.find(" #"))));
  }
  size_t end = 1;
  while (end < value.size() && value[end] != value[0]) {
    end += value[0] == '"' && value[end] == '\\' ? 2 : 1;
  }
  if (end >= value.size()) return std::nullopt;
  const absl::string_view rest =
      absl::StripAsciiWhitespace(value.substr(end + 1));
  if (!rest.empty() && rest[0] != '#') return std::nullopt;
  const absl::string_view inner = value.substr(1, end - 1);
  std::string text;
  if (value[0] == '"' && absl::CUnescape(inner, &text)) return text;
  return std::string(inner);
}

}  // namespace

bool IsServiceName(absl::string_view name) {
  constexpr size_t kLabelBytesMax = 63;
  return !name.empty() && name.size() <= kLabelBytesMax && name[0] != '-' &&
         name.back() != '-' &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return c == '-' ||
                  absl::ascii_isalnum(static_cast<unsigned char>(c));
         });
}

ServiceQuery::ServiceQuery(absl::string_view text) {
  any = absl::ConsumeSuffix(&text, "|any");
  if (!any) absl::ConsumeSuffix(&text, "|passing");
  const size_t dot = text.rfind('.');
  name = text.substr(dot + 1);
  if (dot != text.npos) tag = text.substr(0, dot);
}

bool ServiceQuery::Takes(const Instance& instance) const {
  return (any || instance.healthy()) &&
         (tag.empty() ||
          std::count(instance.tags().begin(), instance.tags().end(), tag) > 0);
}

std::set<std::string> HealthWatchedBy(absl::string_view text) {
  Survey survey;
  if (const auto pieces = stencil::Parse(text); pieces.ok())
    survey.Visit(*pieces);
  return std::move(survey.healthy_of);
}

std::string ValidateTemplate(absl::string_view text) {
  const auto pieces = stencil::Parse(text);
  if (!pieces.ok()) return std::string(pieces.status().message());
  Survey survey;
  survey.Visit(*pieces);
  return survey.error;
}

std::string PathInTask(absl::string_view destination) {
  absl::string_view directory;
  if (absl::ConsumePrefix(&destination, "${NOMAD_TASK_DIR}/")) {
    directory = "local/";
  } else if (absl::ConsumePrefix(&destination, "${NOMAD_SECRETS_DIR}/")) {
    directory = "secrets/";
  }
  if (absl::StrContains(destination, "${")) return "";
  return absl::StrCat(directory, absl::StripPrefix(destination, "./"));
}

std::set<std::string> ServicesInVariables(const Task& task) {
  std::set<std::string> names;
  for (const Pair& pair : task.env()) AddServicesIn(pair.value(), names);
  for (const std::string& arg : task.args()) AddServicesIn(arg, names);
  return names;
}

InputNames InputsOf(const Task& task) {
  Survey survey;
  for (const Template& one : task.templates()) {
    if (const auto pieces = stencil::Parse(one.text()); pieces.ok()) {
      survey.Visit(*pieces);
    }
  }
  for (const std::string& name : ServicesInVariables(task)) {
    survey.inputs.emplace(Input::KIND_SERVICE, ServiceQuery(name).name);
  }
  return std::move(survey.inputs);
}

InputNames InputsOf(const Group& group) {
  InputNames names;
  for (const Task& task : group.tasks()) names.merge(InputsOf(task));
  return names;
}

absl::StatusOr<std::string> Render(absl::string_view text, const Inputs& inputs,
                                   const Variables& variables) {
  const auto pieces = stencil::Parse(text);
  if (!pieces.ok()) return pieces.status();
  Survey survey;
  survey.Visit(*pieces);
  if (!survey.error.empty()) return absl::InvalidArgumentError(survey.error);
  return Rendering(inputs, variables).Of(*pieces);
}

absl::StatusOr<Variables::Values> ReadEnvironment(absl::string_view text) {
  Variables::Values values;
  int number = 0;
  for (absl::string_view line :
       absl::StrSplit(absl::StripPrefix(text, "\xef\xbb\xbf"), '\n')) {
    ++number;
    line = absl::StripPrefix(absl::StripAsciiWhitespace(line), "export ");
    if (line.empty() || line[0] == '#') continue;
    const size_t sign = line.find('=');
    const absl::string_view name =
        absl::StripAsciiWhitespace(line.substr(0, sign));
    const std::optional<std::string> value =
        Unquoted(absl::StripAsciiWhitespace(line.substr(sign + 1)));
    if (sign == line.npos || name.empty() || HasControl(name) ||
        !value.has_value() || absl::StrContains(*value, '\0')) {
      return absl::InvalidArgumentError(absl::StrCat(
          "line ", number, " of the rendered template is not NAME=VALUE"));
    }
    values[std::string(name)] = *value;
  }
  return values;
}

}  // namespace jaco::jobs
