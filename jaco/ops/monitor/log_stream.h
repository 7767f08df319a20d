// Streams a server's log for GET /v1/agent/monitor.

#ifndef JACO_OPS_MONITOR_LOG_STREAM_H_
#define JACO_OPS_MONITOR_LOG_STREAM_H_

#include <memory>

#include "absl/status/statusor.h"
#include "jaco/base/logger.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/log_tail.h"
#include "jaco/net/api/query.h"

namespace jaco::net {

struct LogStreamRequest {
  LogLevel least = LogLevel::kInfo;
  bool plain = false;  // Send plain lines instead of Nomad's frames.
  bool json = false;   // Format each line as a JSON object.
};

// Parses ?log_level=&plain=&log_json=, as sent by `nomad monitor`. Returns
// validation_failed for invalid values.
absl::StatusOr<LogStreamRequest> ReadLogStreamRequest(const Query& query);

// Returns a stream of the most recent lines followed by all new ones. A frame
// is {"Data": lines in base64, "FileEvent": "log"}; {} is a heartbeat. `tail`
// must outlive the stream.
std::unique_ptr<BodyStream> StreamLog(LogTail* tail, LogStreamRequest request);

// The number of past lines that a stream starts with.
inline constexpr size_t kLogStreamHistory = 10;

}  // namespace jaco::net

#endif  // JACO_OPS_MONITOR_LOG_STREAM_H_
