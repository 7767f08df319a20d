// Randomized conversations that check the promises of the HTTP server.

#ifndef JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_SCENARIOS_H_
#define JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_SCENARIOS_H_

#include <cstdint>

#include "absl/status/status.h"

namespace jaco::sim {

class HttpTestBed;

// Runs one of the scenarios below on a new test bed. An error describes the
// broken promise.
absl::Status RunHttpScenario(uint64_t seed);

// http_scenarios.cc: the syntax and framing of messages.
void CheckHttpPipeline(HttpTestBed& bed);
void CheckHttpMalformedRequest(HttpTestBed& bed);
void CheckHttpHeaderLimit(HttpTestBed& bed);
void CheckHttpBodyLimit(HttpTestBed& bed);
void CheckHttpTruncatedRequest(HttpTestBed& bed);

// http_time_scenarios.cc: slow clients, slow handlers and shutdown.
void CheckHttpSlowRequest(HttpTestBed& bed);
void CheckHttpSlowReader(HttpTestBed& bed);
void CheckHttpSlowHandler(HttpTestBed& bed);
void CheckHttpBlockingQuery(HttpTestBed& bed);
void CheckHttpQuietStream(HttpTestBed& bed);
void CheckHttpShutdown(HttpTestBed& bed);

// http_access_scenarios.cc: who is served.
void CheckHttpAuthentication(HttpTestBed& bed);
void CheckHttpElection(HttpTestBed& bed);
void CheckHttpThrottling(HttpTestBed& bed);
void CheckHttpArchives(HttpTestBed& bed);
void CheckHttpEviction(HttpTestBed& bed);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_SCENARIOS_H_
