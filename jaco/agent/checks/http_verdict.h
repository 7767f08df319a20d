#ifndef JACO_AGENT_CHECKS_HTTP_VERDICT_H_
#define JACO_AGENT_CHECKS_HTTP_VERDICT_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

struct HttpRedirect {
  std::string location;
  bool keeps_method = false;  // If true, the body is also sent again.

  bool operator==(const HttpRedirect&) const = default;
};

struct HttpVerdict {
  ProbeResult result;  // A failure if the response is a redirect.
  std::optional<HttpRedirect> redirect;
};

// Returns the verdict of an HTTP health check from the start of the response,
// or nullopt if more data is needed. A 2xx status line is enough, so sloppy
// servers pass as they do with curl.
std::optional<HttpVerdict> HttpVerdictOf(absl::string_view answer);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CHECKS_HTTP_VERDICT_H_
