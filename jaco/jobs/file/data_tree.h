// JSON and YAML as values.

#ifndef JACO_JOBS_FILE_DATA_TREE_H_
#define JACO_JOBS_FILE_DATA_TREE_H_

#include "jaco/jobs/file/tree.h"

namespace boost::json {
class value;
}  // namespace boost::json

namespace jaco::jobs::file {

Value ReadJson(Source& source);
// The values have no lines; `source` only takes the error.
Value TreeOfJson(Source& source, const boost::json::value& json);

// One document, with aliases and merges (<<) put in. Numbers keep their text.
Value ReadYaml(Source& source);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_DATA_TREE_H_
