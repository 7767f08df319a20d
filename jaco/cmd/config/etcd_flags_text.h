// The documentation of etcd's flags, generated from their table.

#ifndef JACO_CMD_CONFIG_ETCD_FLAGS_TEXT_H_
#define JACO_CMD_CONFIG_ETCD_FLAGS_TEXT_H_

#include <string>

namespace jaco::cmd {

// Returns the text for `jaco-etcd --help`.
std::string EtcdHelp();

// Return the Markdown tables of docs/manual/reference/etcd-flags.md.
std::string EtcdFlagsManualTable();
std::string EtcdGatesManualTable();

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_ETCD_FLAGS_TEXT_H_
