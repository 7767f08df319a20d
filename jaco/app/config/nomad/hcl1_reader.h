// Parses HCL 1, in which Nomad's agent files are written. Unlike the HCL 2 of
// job files, it has no expressions, "${" is plain text, a name may have dots,
// and a block is the same as an assigned object.

#ifndef JACO_APP_CONFIG_NOMAD_HCL1_READER_H_
#define JACO_APP_CONFIG_NOMAD_HCL1_READER_H_

#include "jaco/hcl/tree.h"

namespace jaco::cmd {

// Returns the whole source as an object, in which each label of a block is
// another level. Records errors in `source`. Lines must end with "\n".
hcl::Value ReadHcl1(hcl::Source& source);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_NOMAD_HCL1_READER_H_
