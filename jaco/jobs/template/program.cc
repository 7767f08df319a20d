#include "jaco/jobs/template/program.h"

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/template/functions.h"
#include "jaco/jobs/template/functions_input.h"
#include "jaco/jobs/template/literals.h"

namespace jaco::jobs::tmpl {
namespace {

constexpr size_t kVariablesMax = 1024;

constexpr size_t kBasicVariablesMax = 64;
constexpr size_t kBasicArgumentsMax = 64;
constexpr absl::string_view kBasicFields =
    " Address Port Tags Name ID AllocID JobID Node Datacenter Key Value ";
constexpr absl::string_view kBasicFunctions =
    " env key keyExists keyOrDefault ls tree service nomadService eq ne lt le "
    "gt ge not and or len index contains add parseInt join split replaceAll "
    "toLower toUpper trimSpace base64Encode base64Decode ";
constexpr absl::string_view kMoreFields =
    " Namespace NodeAddress NodeID Path ServiceMeta Status ";

// Returns the text with which every value of `term` begins.
std::string FixedPrefixOf(const Term& term) {
  if (term.kind != Term::kCall || term.arguments.empty() ||
      term.arguments[0].kind != Term::kText)
    return "";
  const std::string& first = term.arguments[0].text;
  if (term.text == "printf") return first.substr(0, first.find('%'));
  return term.text == "print" ? first : "";
}

// Walks a syntax tree to resolve its functions, collect its inputs and find its
// first error.
class Checker {
 public:
  Checker(Program& program, Dialect dialect)
      : program_(program), full_(dialect == Dialect::kFull) {}

  std::string FirstError() && {
    if (full_) Declare("$");
    Visit(program_.tree.pieces);
    for (auto& [name, pieces] : program_.tree.named) Visit(pieces);
    return error_.empty() && !may_have_maps_ ? field_error_ : error_;
  }

 private:
  template <typename... Words>
  void Fail(const Words&... words) {
    if (error_.empty()) error_ = absl::StrCat("line ", line_, ": ", words...);
  }

  void Visit(std::vector<Piece>& pieces) {
    const size_t outer = variables_.size();
    for (Piece& piece : pieces) Visit(piece);
    KeepVariables(outer);
  }

  void Visit(Piece& piece) {
    const size_t outer = variables_.size();
    line_ = piece.line;
    Visit(piece.term);
    for (const std::string& name : piece.variables) {
      piece.declares ? Declare(name) : CheckVariable(name);
    }
    if (piece.kind == Piece::kTemplate &&
        !program_.tree.named.contains(piece.text)) {
      Fail("the template ", Quote(piece.text), " is not defined");
    }
    Visit(piece.body);
    Visit(piece.otherwise);
    if (piece.kind != Piece::kAction) KeepVariables(outer);
  }

  void Visit(Term& term) {
    if (term.kind == Term::kAssign ||
        (term.kind == Term::kVariable && term.text != "."))
      CheckVariable(term.text);
    for (const std::string& field : term.fields) CheckField(field);
    if (term.kind == Term::kCall) CheckCall(term);
    for (Term& argument : term.arguments) Visit(argument);
    if (term.kind == Term::kDeclare) Declare(term.text);
  }

  void Declare(absl::string_view name) {
    variables_.push_back(names_.insert(name));
  }

  void KeepVariables(size_t count) {
    for (; variables_.size() > count; variables_.pop_back())
      names_.erase(variables_.back());
  }

  void CheckVariable(absl::string_view name) {
    if (variables_.size() > (full_ ? kVariablesMax : kBasicVariablesMax))
      return Fail("too many variables");
    if (!names_.contains(name)) Fail("the variable ", name, " is not defined");
  }

  void CheckField(const std::string& name) {
    may_have_maps_ |= full_ && name == "ServiceMeta";
    if (!field_error_.empty() || IsAmong(name, kBasicFields)) return;
    if (full_ && IsAmong(name, kMoreFields)) return;
    field_error_ = absl::StrCat("line ", line_, ": unknown field .", name,
                                "; the fields are", kBasicFields,
                                full_ ? kMoreFields.substr(1) : "");
  }

  bool HasRightCount(const Term& call) const {
    const size_t count = call.arguments.size();
    if (call.text == "nomadService") return count == 1 || (full_ && count == 3);
    if (!full_ && call.text == "service") return count == 1;
    if (!full_ && call.text == "index") return count == 2;
    return call.function->Takes(count) &&
           (full_ || count <= kBasicArgumentsMax);
  }

  void CheckCall(Term& call) {
    const bool is_basic = IsAmong(call.text, kBasicFunctions);
    may_have_maps_ |= !is_basic;
    call.function = full_ || is_basic ? FindFunction(call.text) : nullptr;
    if (call.function == nullptr)
      return Fail("the function ", Quote(call.text), " is not supported");
    if (!HasRightCount(call))
      return Fail(call.text, " has the wrong number of arguments");
    if (call.function->input_kind.has_value()) AddInput(call);
  }

  void AddInput(const Term& call) {
    const Input::Kind kind = KindOf(*call.function);
    program_.access.lists_services |= kind == Input::KIND_SERVICES;
    program_.access.reads_nodes |= kind == Input::KIND_NODES;
    if (IsFromVault(kind) || kind == Input::KIND_SERVICES) return;
    List literals;
    for (const Term& term :
         NamingArguments(*call.function, absl::MakeConstSpan(call.arguments))) {
      if (term.kind != Term::kText) return AddComputedInput(call, term);
      literals.push_back(Value::View(term.text));
    }
    const std::string query =
        full_ ? QueryOf(kind, literals) : std::string(literals[0].text);
    const absl::StatusOr<InputName> input = InputOf(kind, query);
    if (!input.ok()) return Fail(call.text, " ", input.status().message());
    if (!full_ && kind == Input::KIND_SERVICE && !IsServiceName(input->second))
      return Fail(call.text, " takes a name without underscores");
    program_.access.names.insert(*input);
    if (kind == Input::KIND_SERVICE && !ServiceQuery(query).any)
      program_.health_watched.emplace(absl::StripSuffix(query, "|passing"));
  }

  void AddComputedInput(const Term& call, const Term& name) {
    if (!full_) return Fail(call.text, " takes a quoted name");
    const Input::Kind kind = KindOf(*call.function);
    program_.access.any_service |= kind == Input::KIND_SERVICE;
    if (kind == Input::KIND_KEY || kind == Input::KIND_PREFIX)
      program_.access.key_prefixes.insert(FixedPrefixOf(name));
  }

  Program& program_;
  const bool full_;
  // The variables in scope, by name and in the order of their declaration.
  std::multiset<absl::string_view> names_;
  std::vector<std::multiset<absl::string_view>::iterator> variables_;
  int line_ = 0;
  std::string error_;
  // A field that no record has is a mistake, unless it may belong to a map.
  std::string field_error_;
  bool may_have_maps_ = false;
};

}  // namespace

absl::StatusOr<Program> Compile(absl::string_view text, Dialect dialect,
                                const Delimiters& delimiters) {
  absl::StatusOr<SyntaxTree> tree = Parse(text, dialect, delimiters);
  if (!tree.ok()) return tree.status();
  Program program;
  program.tree = *std::move(tree);
  const std::string error = Checker(program, dialect).FirstError();
  if (!error.empty()) return absl::InvalidArgumentError(error);
  return program;
}

absl::StatusOr<Program> Compile(const Template& one, absl::string_view text) {
  Delimiters delimiters;
  if (!one.left_delimiter().empty()) delimiters.left = one.left_delimiter();
  if (!one.right_delimiter().empty()) delimiters.right = one.right_delimiter();
  absl::StatusOr<Program> full = Compile(text, Dialect::kFull, delimiters);
  if (full.ok()) return full;
  absl::StatusOr<Program> basic = Compile(text, Dialect::kBasic, delimiters);
  if (basic.ok()) return basic;
  return full;
}

}  // namespace jaco::jobs::tmpl
