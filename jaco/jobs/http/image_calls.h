// Serves PUT /v1/jobs/images.

#ifndef JACO_JOBS_HTTP_IMAGE_CALLS_H_
#define JACO_JOBS_HTTP_IMAGE_CALLS_H_

#include "jaco/jobs/model/job.pb.h"
#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

// `job` is the valid job in the body, to which the caller has access.
void AnswerImageQueries(net::RouteCall call, Job job);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_IMAGE_CALLS_H_
