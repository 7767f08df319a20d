// Words the problems of a job, in a stack's terms if it is one.

#ifndef JACO_JOBS_HEALTH_JOB_PROBLEM_H_
#define JACO_JOBS_HEALTH_JOB_PROBLEM_H_

#include <string>

#include "jaco/jobs/health/health.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

bool IsStackJob(const Job& job);

// Rewrites "job version N" in the description of a stack's deployment. The
// revisions of a stack count from 1.
std::string WithRevisionNumber(const std::string& description);

Problem ProblemOfJob(const Job& job, Problem::Severity severity,
                     const std::string& code, const std::string& what);

// Sorts the problems and lets the worst one decide the job's health.
void Conclude(JobHealth& job);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_JOB_PROBLEM_H_
