// Parses the native syntax of HCL2.

#ifndef JACO_HCL_HCL_SYNTAX_H_
#define JACO_HCL_HCL_SYNTAX_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/hcl/tree.h"

namespace jaco::hcl {

struct Syntax {
  enum Kind {
    kNull,
    kBool,        // `text` is the value.
    kNumber,      // `text` is the value, normalized by PlainNumber.
    kText,        // `text` is the value.
    kTemplate,    // `parts` are concatenated.
    kList,        // `parts` are the items.
    kObject,      // `parts` alternate between keys and values.
    kReference,   // `text` is the first name; `parts` are the keys after it.
    kCall,        // `text` is the function; `parts` are the arguments.
    kExpansion,   // The only part is a last argument that "..." follows.
    kTraversal,   // `parts` are a value and the keys after it.
    kSplat,       // A key that applies the keys in `parts` to each item.
    kUnary,       // `text` is the operator; the only part is the operand.
    kOperations,  // `parts` alternate between operands and operators.
    kCondition,   // `parts` are the condition and the two results.
    kFor,         // `parts` are a ForPart each; `text` is "..." if it groups.
    kRepetition,  // The only part is a kFor, whose items are concatenated.
    kDirective,   // `text` is the keyword. It only occurs during parsing.
    kAttribute,   // `text` is the name; the only part is the value.
    kBlock,       // `text` is the type; `parts` are attributes and blocks.
  };

  // Only a kFor that builds an object has a kResultKey.
  enum ForPart {
    kKeyName,
    kItemName,
    kCollection,
    kFilter,
    kResult,
    kResultKey
  };

  Kind kind = kNull;
  int line = 0;
  std::string text;
  std::vector<Syntax> parts;
  // For a block, its label. For a reference, its source text enclosed in "${"
  // and "}".
  std::optional<std::string> label;
};

// Parses the whole source as the body of a block. Lines must end with "\n".
Syntax ParseHclBody(Source& source);
// Also accepts the layout of HCL 1, in which Nomad reads files other than jobs:
// quoted names, commas or spaces between members, and "{" on its own line.
Syntax ParseHcl1Body(Source& source);
// Parses the whole source as a single value.
Syntax ParseHclValue(Source& source);

}  // namespace jaco::hcl

#endif  // JACO_HCL_HCL_SYNTAX_H_
