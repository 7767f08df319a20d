#include "jaco/jobs/model/template/program.h"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/model/template/functions.h"
#include "jaco/jobs/model/template/literals.h"

namespace jaco::jobs::tmpl {
namespace {

constexpr size_t kInputNameBytesMax = 1024;
constexpr size_t kVariablesMax = 1024;

constexpr size_t kBasicVariablesMax = 64;
constexpr size_t kBasicArgumentsMax = 64;
constexpr absl::string_view kBasicFields =
    " Address Port Tags Name ID AllocID JobID Node Datacenter Key Value ";
constexpr absl::string_view kBasicFunctions =
    " env key keyExists keyOrDefault ls tree service nomadService eq ne lt le "
    "gt ge not and or len index contains add parseInt join split replaceAll "
    "toLower toUpper trimSpace base64Encode base64Decode ";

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
    if (!field_error_.empty() || IsAmong(name, kBasicFields)) return;
    field_error_ = absl::StrCat("line ", line_, ": unknown field .", name,
                                "; the fields are", kBasicFields);
  }

  bool HasRightCount(const Term& call) const {
    const size_t count = call.arguments.size();
    if (call.text == "nomadService") return count == 1 || (full_ && count == 3);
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
    if (const std::optional<InputName> input = InputOf(call))
      AddInput(call, *input);
  }

  void AddInput(const Term& call, const InputName& input) {
    const Term& query = QueryOf(call);
    if (query.kind != Term::kText || query.text.empty() ||
        query.text.size() > kInputNameBytesMax || !IsUtf8(query.text)) {
      return Fail(call.text, " takes a quoted name of 1 to ",
                  kInputNameBytesMax, " bytes of UTF-8");
    }
    program_.inputs.insert(input);
    if (input.first != Input::KIND_SERVICE) return;
    if (!IsServiceName(input.second)) {
      Fail(call.text,
           " takes NAME or TAG.NAME, optionally followed by |any to include "
           "unhealthy instances");
    } else if (!ServiceQuery(query.text).any) {
      program_.health_watched.emplace(
          absl::StripSuffix(query.text, "|passing"));
    }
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

absl::StatusOr<Program> Compile(absl::string_view text, Dialect dialect) {
  absl::StatusOr<SyntaxTree> tree = Parse(text, dialect);
  if (!tree.ok()) return tree.status();
  Program program;
  program.tree = *std::move(tree);
  const std::string error = Checker(program, dialect).FirstError();
  if (!error.empty()) return absl::InvalidArgumentError(error);
  return program;
}

absl::StatusOr<Program> Compile(absl::string_view text) {
  absl::StatusOr<Program> full = Compile(text, Dialect::kFull);
  if (full.ok()) return full;
  absl::StatusOr<Program> basic = Compile(text, Dialect::kBasic);
  if (basic.ok()) return basic;
  return full;
}

const Term& QueryOf(const Term& call) {
  return call.text == "nomadService" ? call.arguments.back()
                                     : call.arguments.front();
}

std::optional<InputName> InputOf(const Term& call) {
  if (call.function->call != nullptr) return std::nullopt;
  std::string name = QueryOf(call).text;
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

}  // namespace jaco::jobs::tmpl
