// Evaluates HCL, substituting variables and locals.

#ifndef JACO_HCL_HCL_TREE_H_
#define JACO_HCL_HCL_TREE_H_

#include <map>
#include <string>
#include <vector>

#include "jaco/hcl/local_files.h"
#include "jaco/hcl/tree.h"

namespace jaco::hcl {

// Values for variables. Later members take precedence.
struct HclInputs {
  struct File {
    Source source;
    Value values;  // An object.
  };

  const std::map<std::string, std::string>& environment;
  std::vector<File> files;
  const std::map<std::string, std::string>& flags;
  // If null, file() and its relatives are refused.
  const LocalFiles* local_files = nullptr;
};

// Returns the file's single `job` block. References to anything other than
// variables and locals are kept as "${...}" text.
Value ReadHclJob(Source& source, HclInputs inputs);

// Returns the attributes and blocks of a text without variables as an object.
Value ReadHcl(Source& source);

// Returns the attributes of a variable file as an object.
Value ReadHclVariables(Source& source);

}  // namespace jaco::hcl

#endif  // JACO_HCL_HCL_TREE_H_
