#ifndef JACO_AGENT_HOST_EXTENDED_ATTRIBUTES_H_
#define JACO_AGENT_HOST_EXTENDED_ATTRIBUTES_H_

#include <map>
#include <string>

namespace jaco::agent {

// Returns a file's extended attributes and ACLs by name, or none on any error.
// Does not follow a final symlink. Leaves out the attributes that a node adds
// by itself, which are therefore different in a faithful copy.
std::map<std::string, std::string> ExtendedAttributesOf(
    const std::string& path);

// Removes the ACLs of a new directory, so that the files of a copy do not
// inherit those of the disk.
void RemoveInheritedAcls(const std::string& directory);

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_EXTENDED_ATTRIBUTES_H_
