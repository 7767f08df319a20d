// Finds the stack or job, and the service or task, that the argument of `logs`,
// `exec` or `port-forward` names.

#ifndef JACO_COMPOSE_CLI_TASK_TARGET_H_
#define JACO_COMPOSE_CLI_TASK_TARGET_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/cli/exec_commands.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// All functions return nullopt or false after printing an error.

struct TaskTarget {
  cmd::Json job;
  std::string task = {};  // Empty if the argument names the whole job.
};

// `word` is STACK, STACK/SERVICE, JOB, JOB/TASK, or a SERVICE of the project in
// the working directory. If it is empty, it stands for that project. A name of
// both a stack and a service means the service only if `prefers_service`.
std::optional<TaskTarget> FindTaskTarget(jobs::cli::JobClient& client,
                                         const std::string& word,
                                         bool prefers_service);

bool CheckHasService(jobs::cli::JobClient& client, const cmd::Json& stack,
                     const std::string& service);

// Makes `options` select a service of the stack. `options.index` is as the user
// wrote it, counted from `first_index`.
bool SelectService(jobs::cli::JobClient& client, const cmd::Json& stack,
                   const std::string& service, uint64_t first_index,
                   jobs::cli::ExecOptions& options);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_TASK_TARGET_H_
