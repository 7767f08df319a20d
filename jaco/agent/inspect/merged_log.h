// Reads a task's stdout and stderr as one stream, in the order of writing.

#ifndef JACO_AGENT_INSPECT_MERGED_LOG_H_
#define JACO_AGENT_INSPECT_MERGED_LOG_H_

#include <cstddef>

#include "jaco/agent/task/task_logs.h"
#include "jaco/jobs/inspect/inspect.pb.h"

namespace jaco::agent {

inline constexpr size_t kLogPageBytesMax = 256 << 10;
inline constexpr int kLogPageChunksMax = 4096;

// Returns the next part of the log, without the node's time. Ignores
// `place.is_stderr`. A task without output has an empty log. Blocks.
inspect::LogPage ReadMergedLog(const LogLocation& place,
                               const inspect::LogQuery& query);

}  // namespace jaco::agent

#endif  // JACO_AGENT_INSPECT_MERGED_LOG_H_
