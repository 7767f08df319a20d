// From a service of a compose file to a group.

#ifndef JACO_JOBS_COMPOSE_SERVICE_H_
#define JACO_JOBS_COMPOSE_SERVICE_H_

#include <cstdint>

#include "jaco/base/time.h"
#include "jaco/jobs/compose/document.h"
#include "jaco/jobs/job.pb.h"

namespace jaco::jobs::compose {

inline constexpr int64_t kSecond = Seconds(1).nanoseconds();

// `group` has the defaults of a service job, and one task. It gets one service.
// The result says whether the compose file wants a copy on every host.
bool FillGroup(const Document& document, const Value& service, Group& group);

// The parts of that, which take their keys from those of the service.
void FillPorts(const Document& document, Keys& keys, Group& group);
void FillHealthCheck(const Document& document, Keys& keys, Service& service);
void FillRestart(const Document& document, Keys& keys, Group& group);
void FillResources(const Document& document, Keys& keys, Keys& deploy,
                   Task& task);
// The group has its health check already.
void FillUpdate(const Document& document, Keys& deploy, Group& group);

}  // namespace jaco::jobs::compose

#endif  // JACO_JOBS_COMPOSE_SERVICE_H_
