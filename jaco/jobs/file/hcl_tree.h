// HCL with its variables and locals put in.

#ifndef JACO_JOBS_FILE_HCL_TREE_H_
#define JACO_JOBS_FILE_HCL_TREE_H_

#include <map>
#include <string>
#include <vector>

#include "jaco/jobs/file/tree.h"

namespace jaco::jobs::file {

// Values for variables; later members win.
struct HclInputs {
  struct File {
    Source source;
    Value values;  // an object
  };

  const std::map<std::string, std::string>& environment;
  std::vector<File> files;
  const std::map<std::string, std::string>& flags;
};

// The one block "job" of a file. References to other things than variables and
// locals stay as the text "${...}".
Value ReadHclJob(Source& source, HclInputs inputs);

// The attributes and blocks of a text that has no variables, as an object.
Value ReadHcl(Source& source);

// The attributes of a file of variables, as an object.
Value ReadHclVariables(Source& source);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_HCL_TREE_H_
