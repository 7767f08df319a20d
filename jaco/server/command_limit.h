#ifndef JACO_SERVER_COMMAND_LIMIT_H_
#define JACO_SERVER_COMMAND_LIMIT_H_

#include <cstddef>

namespace jaco::server {

// The largest command that a server's Raft log accepts. It is sized for key
// store commands. The leader applies lower limits before it proposes others.
inline constexpr size_t kLogCommandBytesMax = (size_t{10} << 20) + 1024;

}  // namespace jaco::server

#endif  // JACO_SERVER_COMMAND_LIMIT_H_
