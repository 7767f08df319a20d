#ifndef JACO_KV_CLI_COMMAND_LEASE_H_
#define JACO_KV_CLI_COMMAND_LEASE_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/command_line.h"

namespace jaco::cmd {

// Parses a hexadecimal lease ID. Returns 0 for an empty string and
// validation_failed for invalid input.
absl::StatusOr<int64_t> ParseLease(absl::string_view name);

// Adds the commands `kv lease grant`, `revoke`, `list`, `timetolive` and
// `keep-alive`.
void AddLeaseCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_KV_CLI_COMMAND_LEASE_H_
