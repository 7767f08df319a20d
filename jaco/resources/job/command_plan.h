// The answer to a dry run, for people.

#ifndef JACO_RESOURCES_JOB_COMMAND_PLAN_H_
#define JACO_RESOURCES_JOB_COMMAND_PLAN_H_

#include <string>

#include "jaco/resources/job/command_answer.h"

namespace jaco::cmd {

// The changes in a "Diff", a line each: + added, - deleted, ~ edited. Blocks
// that are added or deleted as a whole are only named.
std::string FormatDiff(const Json& diff);

// The fate of the allocations of each group, and of those that make room.
std::string FormatForecast(const Json& plan);

// Whether running the job would change it or an allocation, or leave something
// without a place.
bool ChangesAnything(const Json& plan);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_PLAN_H_
