// Turns syntax trees into values.

#ifndef JACO_HCL_EVAL_EVALUATOR_H_
#define JACO_HCL_EVAL_EVALUATOR_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/hcl/hcl_syntax.h"
#include "jaco/hcl/local_files.h"
#include "jaco/hcl/tree.h"

namespace jaco::hcl {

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

// Returns the result of DidYouMean for the names of `definitions`.
std::string NearestDefinition(const std::string& name,
                              const Definitions& definitions);

// Errors are recorded in the source. `depth` includes the locals that are being
// evaluated, which bounds the recursion.
class Evaluator {
 public:
  // Creates an evaluator without definitions, for which any reference other
  // than to a loop variable is an error.
  explicit Evaluator(Source& source) : source_(source) {}
  // `files` may be null.
  Evaluator(Source& source, Definitions& variables, Definitions& locals,
            const LocalFiles* files)
      : source_(source),
        variables_(&variables),
        locals_(&locals),
        files_(files) {}

  Value Of(const Syntax& syntax, int depth = 0);

  // Returns the value of a definition, or null after an error.
  const Value* Resolve(const std::string& name, Definition& local, int depth);

 private:
  // A loop variable.
  struct Binding {
    absl::string_view name;
    const Value* value;
  };

  // Literals and calls, in evaluator.cc.

  Value Dispatch(const Syntax& syntax, int depth);
  std::string TextOf(const Syntax& syntax, int depth);
  // Returns nullopt instead of recording an ordinary error.
  std::optional<Value> Attempt(const Syntax& syntax, int depth);
  Value Template(const Syntax& syntax, int depth);
  Value List(const Syntax& syntax, int depth);
  Value Object(const Syntax& syntax, int depth);
  Value Block(const Syntax& syntax, int depth);
  Value Invoke(const Syntax& syntax, int depth);
  Value Try(const Syntax& syntax, int depth);
  Value Convert(const Syntax& syntax, int depth);

  // In operators.cc.

  Value Unary(const Syntax& syntax, int depth);
  Value Operations(const Syntax& syntax, int depth);
  Value Condition(const Syntax& syntax, int depth);

  // In references.cc.

  Value Reference(const Syntax& syntax, int depth);
  Value ForAgent(const Syntax& syntax);
  Value Defined(const Syntax& syntax, int depth);
  // Returns a copy of the part of `whole` that `keys` select.
  Value Select(const Value& whole, absl::Span<const Syntax> keys, int line,
               int depth);
  Value Splat(const Value& whole, const Syntax& splat, int depth);

  // In loops.cc.

  // Returns an object with a key and a value for each item of a collection.
  std::vector<Value> Entries(const Syntax& collection, int depth);
  Value For(const Syntax& syntax, int depth);
  Value Repetition(const Syntax& syntax, int depth);
  void ExpandDynamic(const Syntax& syntax, int depth, Value& parent);
  std::optional<std::string> LabelOf(const Syntax& labels, int depth);

  Source& source_;
  Definitions* variables_ = nullptr;
  Definitions* locals_ = nullptr;
  const LocalFiles* files_ = nullptr;
  std::vector<Binding> bindings_;  // The innermost is last.
};

}  // namespace jaco::hcl

#endif  // JACO_HCL_EVAL_EVALUATOR_H_
