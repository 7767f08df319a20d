// A response body that is fetched from an agent one chunk at a time.

#ifndef JACO_JOBS_HTTP_CLIENT_AGENT_STREAM_H_
#define JACO_JOBS_HTTP_CLIENT_AGENT_STREAM_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

// A position in a log or a file.
class AgentCursor {
 public:
  struct Step {
    std::string bytes;   // For the client.
    bool pause = false;  // True to wait a moment before the next request.
    bool ended = false;
    bool broken = false;  // True if the body has ended early.
  };

  virtual ~AgentCursor() = default;

  // Returns true if the body consists of JSON frames.
  virtual bool IsFramed() const = 0;
  // Returns true if the body has a definite end that the client relies on.
  virtual bool IsDownload() const { return false; }
  // Returns the request for the next chunk.
  virtual AgentRequest NextRequest() const = 0;
  // Advances past the agent's response.
  virtual Step Take(const AgentRequestResult& result) = 0;
  // Returns the last bytes of a body that cannot be continued.
  virtual std::string BreakOff(const absl::Status& status) const = 0;
};

// Fetches the first chunk before starting the response, so that a failure can
// still be returned as an HTTP error.
void StreamFromAgent(net::RouteCall call, std::unique_ptr<AgentCursor> cursor);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CLIENT_AGENT_STREAM_H_
