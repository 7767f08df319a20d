// Hides the credentials with which a job fetches images and artifacts.

#ifndef JACO_JOBS_HTTP_JOB_CREDENTIALS_H_
#define JACO_JOBS_HTTP_JOB_CREDENTIALS_H_

#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs::http {

enum class Credentials { kHidden, kShown };

bool HasCredentials(Job job);

// With kHidden, replaces registry passwords, and the headers, SSH keys and URL
// passwords of artifacts.
Job JobToShow(Job job, Credentials credentials);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_JOB_CREDENTIALS_H_
