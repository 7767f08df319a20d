// The process that stands between an agent and one task: it starts the task,
// keeps its output, stops it when it is told to or when the lease is over, ends
// all that descends from it, and records how it ended. task_protocol.h has its
// files and messages.

#ifndef JACO_ENV_POSIX_SUPERVISOR_H_
#define JACO_ENV_POSIX_SUPERVISOR_H_

namespace jaco::env {

// A program that uses PosixProcesses calls this first in main. The call does
// not return in a process that was started as a supervisor.
void SuperviseIfAsked(int argc, char** argv);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_SUPERVISOR_H_
