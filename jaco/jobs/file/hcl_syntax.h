// The grammar of the part of HCL2 that job files may use.

#ifndef JACO_JOBS_FILE_HCL_SYNTAX_H_
#define JACO_JOBS_FILE_HCL_SYNTAX_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/jobs/file/tree.h"

namespace jaco::jobs::file {

struct Syntax {
  enum Kind {
    kNull,
    kBool,       // `text` is the value
    kNumber,     // `text` is the value, in its plain form
    kText,       // `text` is the value
    kTemplate,   // `parts` are joined
    kList,       // `parts` are the items
    kObject,     // `parts` are keys and values in turn
    kReference,  // `text` is the first name, `parts` are the keys behind it
    kCall,       // `text` is the function, `parts` are the arguments
    kAttribute,  // `text` is the name, the one part is the value
    kBlock,      // `text` is the type, `parts` are attributes and blocks
  };

  Kind kind = kNull;
  int line = 0;
  std::string text;
  std::vector<Syntax> parts;
  // A block's label; or a reference as it was written, within "${" and "}".
  std::optional<std::string> label;
};

// The whole text as a block. Its lines end with "\n".
Syntax ParseHclBody(Source& source);
// The whole text as one value.
Syntax ParseHclValue(Source& source);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_HCL_SYNTAX_H_
