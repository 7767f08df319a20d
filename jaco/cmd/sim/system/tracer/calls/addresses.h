// Converts the paths and socket addresses in a program's calls.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_ADDRESSES_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_ADDRESSES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/sim/process/sockets/ip_network.h"

namespace jaco::sim {

// Returns the absolute form of `path`, relative to the program's descriptor
// `directory` or to AT_FDCWD. Symbolic links are resolved, in the last
// component only with `follow`. Returns nullopt if the directory does not
// exist.
std::optional<std::string> ResolveGuestPath(SystemCall& call, int directory,
                                            const std::string& path,
                                            bool follow);

// Returns nullopt unless the program has an IPv4 address at `address`.
std::optional<SocketAddress> GetIpAddress(SystemCall& call, uint64_t address,
                                          uint64_t size);
// `size_address` points to the size of the buffer, and gets that of the
// address.
void PutIpAddress(SystemCall& call, const std::optional<SocketAddress>& value,
                  uint64_t address, uint64_t size_address);

// Returns the path in a Unix socket address, or an empty string for any other.
std::string GetSocketPath(SystemCall& call, uint64_t address, uint64_t size);
// Returns true if the address has a path, but not that of one of the node's own
// files. A socket in a mounted directory would be a way out of the simulation.
bool IsForeignSocket(SystemCall& call, uint64_t address, uint64_t size);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_ADDRESSES_H_
