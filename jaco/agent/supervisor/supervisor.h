// The supervisor is the process between an agent and one task. It starts the
// task, stores its output, and stops it on request or when its lease expires.
// It then kills all of the task's descendants and records how the task ended.
// task_protocol.h describes its files and messages.

#ifndef JACO_AGENT_SUPERVISOR_SUPERVISOR_H_
#define JACO_AGENT_SUPERVISOR_SUPERVISOR_H_

namespace jaco::agent {

// Runs the supervisor and never returns if this process was started as one. A
// program that uses PosixProcesses must call this first in main.
void SuperviseIfAsked(int argc, char** argv);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_SUPERVISOR_H_
