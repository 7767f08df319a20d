// Parses the subset of HCL2 that job files may use.

#ifndef JACO_HCL_HCL_SYNTAX_H_
#define JACO_HCL_HCL_SYNTAX_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/hcl/tree.h"

namespace jaco::jobs::file {

struct Syntax {
  enum Kind {
    kNull,
    kBool,       // `text` is the value.
    kNumber,     // `text` is the value, normalized by PlainNumber.
    kText,       // `text` is the value.
    kTemplate,   // `parts` are concatenated.
    kList,       // `parts` are the items.
    kObject,     // `parts` alternate between keys and values.
    kReference,  // `text` is the first name; `parts` are the keys after it.
    kCall,       // `text` is the function; `parts` are the arguments.
    kAttribute,  // `text` is the name; the only part is the value.
    kBlock,      // `text` is the type; `parts` are attributes and blocks.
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
// Parses the whole source as a single value.
Syntax ParseHclValue(Source& source);

}  // namespace jaco::jobs::file

#endif  // JACO_HCL_HCL_SYNTAX_H_
