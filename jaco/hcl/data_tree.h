// Parses JSON and YAML into `Value` trees.

#ifndef JACO_HCL_DATA_TREE_H_
#define JACO_HCL_DATA_TREE_H_

#include "jaco/hcl/tree.h"

namespace boost::json {
class value;  // NOLINT(readability-identifier-naming): Boost's name
}  // namespace boost::json

namespace jaco::hcl {

Value ReadJson(Source& source);
// Converts parsed JSON. The values have no line numbers, and `source` is only
// used to record an error.
Value TreeOfJson(Source& source, const boost::json::value& json);

// Parses one YAML document, expanding aliases and merge keys (<<). Numbers keep
// their original text.
Value ReadYaml(Source& source);
// Like the above, but `resolve` decides the kind of each unquoted scalar.
Value ReadYamlWith(Source& source, void (*resolve)(Value&));

}  // namespace jaco::hcl

#endif  // JACO_HCL_DATA_TREE_H_
