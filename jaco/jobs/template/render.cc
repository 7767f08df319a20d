#include "jaco/jobs/template/render.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/template/format.h"
#include "jaco/jobs/template/functions.h"
#include "jaco/jobs/template/functions_input.h"
#include "jaco/jobs/template/inputs.h"

namespace jaco::jobs::tmpl {
namespace {

// Bounds the stack. It counts the blocks, expressions and templates that are in
// progress.
constexpr int kRenderDepthMax = 500;

class Renderer {
 public:
  Renderer(const SyntaxTree& tree, bool error_on_missing_key,
           const RenderContext& context)
      : tree_(tree),
        error_on_missing_key_(error_on_missing_key),
        variables_(context.variables),
        inputs_(heap_, context) {}

  absl::StatusOr<std::string> Run(const Value& dot) && {
    RunTemplate(tree_.pieces, dot);
    if (!inputs_.status().ok()) return inputs_.status();
    if (heap_.ok()) return std::move(text_);
    return absl::InvalidArgumentError(
        absl::StrCat("line ", line_, ": ", failed_function_, heap_.error()));
  }

 private:
  // How a piece has ended. An error leaves all loops, as kBreak leaves one.
  enum Flow { kNext, kBreak, kContinue };
  using Scope = std::vector<std::pair<absl::string_view, Value>>;

  // The caller must decrement `depth_` when it is done.
  void Descend() {
    if (++depth_ > kRenderDepthMax)
      heap_.Fail("templates call each other too deeply");
  }

  void RunTemplate(const std::vector<Piece>& pieces, const Value& dot) {
    Scope outer = std::exchange(scope_, Scope{{"$", dot}});
    const int line = line_;
    RunPieces(pieces, dot);
    if (heap_.ok()) line_ = line;
    scope_ = std::move(outer);
  }

  Flow RunPieces(const std::vector<Piece>& pieces, const Value& dot) {
    const size_t outer = scope_.size();
    Descend();
    Flow flow = kNext;
    for (size_t i = 0; i < pieces.size() && flow == kNext && heap_.ok(); ++i)
      flow = RunPiece(pieces[i], dot);
    --depth_;
    scope_.resize(outer);
    return heap_.ok() ? flow : kBreak;
  }

  Flow RunPiece(const Piece& piece, const Value& dot) {
    if (piece.kind == Piece::kText) return Write(piece.text);
    if (piece.kind == Piece::kBreak) return kBreak;
    if (piece.kind == Piece::kContinue) return kContinue;
    line_ = piece.line;
    const size_t outer = scope_.size();
    const Value value = Evaluate(piece.term, dot);
    for (const std::string& name : piece.variables)
      Set(name, value, piece.declares);
    if (piece.kind == Piece::kAction) {
      if (!piece.variables.empty()) return kNext;
      return Write(value.kind == Value::kNil ? "<no value>"
                                             : TextOf(heap_, value));
    }
    const Flow flow = RunBlock(piece, value, dot);
    scope_.resize(outer);
    return flow;
  }

  Flow RunBlock(const Piece& piece, const Value& value, const Value& dot) {
    const bool is_range = piece.kind == Piece::kRange;
    if (piece.kind == Piece::kTemplate) {
      heap_.Spend(piece.text.size());
      RunTemplate(tree_.named.at(piece.text), value);
      return kNext;
    }
    if (!value.IsTrue() || (is_range && value.integer < 0))
      return RunPieces(piece.otherwise, dot);
    if (!is_range)
      return RunPieces(piece.body, piece.kind == Piece::kWith ? value : dot);
    RunRange(piece, value);
    return kNext;
  }

  void RunRange(const Piece& piece, const Value& over) {
    if (over.kind == Value::kList) {
      for (size_t i = 0; i < over.list->size(); ++i) {
        if (!Iterate(piece, Value::Unsigned(i), (*over.list)[i])) break;
      }
    } else if (over.kind == Value::kMap) {
      // The body may change the map.
      const Value copy = heap_.NewMap(*over.map);
      for (const auto& [name, field] : *copy.map) {
        if (!Iterate(piece, Value::View(name), field)) break;
      }
    } else if (over.kind == Value::kInteger) {
      for (int64_t i = 0; i < over.integer; ++i) {
        if (!Iterate(piece, Value::Integer(i), Value::Integer(i))) break;
      }
    } else {
      heap_.Fail("range takes a list, a map or an integer");
    }
  }

  // Returns false if the loop is to end.
  bool Iterate(const Piece& piece, const Value& key, const Value& item) {
    if (piece.variables.size() == 2) Variable(piece.variables[0]) = key;
    if (!piece.variables.empty()) Variable(piece.variables.back()) = item;
    return heap_.Step() && RunPieces(piece.body, item) != kBreak;
  }

  Flow Write(absl::string_view text) {
    if (!heap_.Step(text.size()) ||
        !heap_.AllowsText(text_.size() + text.size()))
      return kBreak;
    absl::StrAppend(&text_, text);
    return kNext;
  }

  Value& Variable(absl::string_view name) {
    for (size_t i = scope_.size(); i-- > 0;) {
      heap_.Spend(name.size());
      if (scope_[i].first == name) return scope_[i].second;
    }
    // `and` or `or` has skipped the declaration.
    heap_.Fail(absl::StrCat("the variable ", name, " is not defined"));
    return scope_.front().second;
  }

  Value Set(absl::string_view name, const Value& value, bool declares) {
    if (declares) scope_.emplace_back(name, value);
    return Variable(name) = value;
  }

  Value Evaluate(const Term& term, const Value& dot) {
    Descend();
    Value value = heap_.Step() ? WithoutFields(term, dot) : Value();
    --depth_;
    if (value.kind == Value::kNil) return value;
    for (const std::string& field : term.fields) value = FieldOf(value, field);
    return value;
  }

  Value WithoutFields(const Term& term, const Value& dot) {
    if (term.kind == Term::kText) return Value::View(term.text);
    if (term.kind == Term::kConstant) return term.constant;
    if (term.kind == Term::kCall) return Call(term, dot);
    if (term.kind == Term::kVariable)
      return term.text == "." ? dot : Variable(term.text);
    return Set(term.text, Evaluate(term.arguments[0], dot),
               term.kind == Term::kDeclare);
  }

  Value FieldOf(const Value& from, const std::string& name) {
    heap_.Spend(name.size());
    if (from.methods != nullptr && from.methods->contains(name))
      return from.methods->at(name);
    if (from.map != nullptr && from.map->contains(name))
      return from.map->at(name);
    if (from.kind == Value::kMap) {
      if (!error_on_missing_key_) return from.ItemOrZero(name);
      return heap_.Fail(absl::StrCat("the map has no key ", name));
    }
    return heap_.Fail(absl::StrCat("unknown field .", name));
  }

  Value Call(const Term& call, const Value& dot) {
    List args;
    args.reserve(call.arguments.size());
    for (const Term& term : call.arguments) {
      args.push_back(Evaluate(term, dot));
      if (call.text == (args.back().IsTrue() ? "or" : "and")) break;
    }
    if (!heap_.ok()) return {};
    Value result;
    if (call.function->Prepare(heap_, args)) {
      if (call.function->call == nullptr) return CallWithContext(call, args);
      result = call.function->call(heap_, args);
    }
    if (!heap_.ok()) failed_function_ = call.text + ": ";
    return result;
  }

  Value CallWithContext(const Term& call, Args args) {
    if (call.text == "executeTemplate") return ExecuteNamed(args);
    if (call.text == "node") return OwnNode(heap_, variables_);
    if (call.function->input_kind.has_value())
      return inputs_.Call(*call.function, args);
    return ReadVariable(call, args);
  }

  Value ExecuteNamed(Args args) {
    const auto found = tree_.named.find(std::string(args[0].text));
    if (found == tree_.named.end())
      return heap_.Fail("executeTemplate: the template is not defined");
    std::string outer = std::exchange(text_, {});
    RunTemplate(found->second, args.size() == 2 ? args[1] : Value());
    return heap_.NewText(std::exchange(text_, std::move(outer)));
  }

  Value ReadVariable(const Term& call, Args args) {
    const std::optional<absl::string_view> text = variables_.Find(args[0].text);
    if (!text.has_value() && args.size() == 2) return args[1];
    if (call.text == "mustEnv" && text.value_or("").empty())
      return heap_.Fail("mustEnv: the variable is not set or is empty");
    return Value::View(text.value_or(""));
  }

  const SyntaxTree& tree_;
  const bool error_on_missing_key_;
  const Variables& variables_;
  Heap heap_;
  Scope scope_;
  InputReader inputs_;
  std::string text_;
  int line_ = 1;
  int depth_ = 0;
  std::string failed_function_;  // A prefix for the error, such as "add: ".
};

}  // namespace

absl::StatusOr<std::string> Execute(const Program& program, const Value& dot,
                                    bool error_on_missing_key,
                                    const RenderContext& context) {
  return Renderer(program.tree, error_on_missing_key, context).Run(dot);
}

}  // namespace jaco::jobs::tmpl
