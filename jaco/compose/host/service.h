// Converts a service into a group with an `exec` task on the node's network.

#ifndef JACO_COMPOSE_HOST_SERVICE_H_
#define JACO_COMPOSE_HOST_SERVICE_H_

#include "jaco/compose/loader/document.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose {

// Fills in `group`, which must have one task and the defaults of a service job,
// and adds one `Service` to it. Returns true if the compose service is global,
// that is, runs on every node.
bool FillGroup(const Document& document, const Value& service,
               jobs::Group& group);

// Helpers of FillGroup. Each reads its own keys of the compose service.
void FillPorts(const Document& document, Keys& keys, jobs::Group& group);
void FillHealthCheck(const Document& document, Keys& keys,
                     jobs::Service& service);
void FillRestart(const Document& document, Keys& keys, jobs::Group& group);
void FillResources(const Document& document, Keys& keys, Keys& deploy,
                   jobs::Task& task);
// Must be called after FillHealthCheck.
void FillUpdate(const Document& document, Keys& deploy, jobs::Group& group);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_HOST_SERVICE_H_
