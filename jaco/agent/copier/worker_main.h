#ifndef JACO_AGENT_COPIER_WORKER_MAIN_H_
#define JACO_AGENT_COPIER_WORKER_MAIN_H_

namespace jaco::agent::copier {

// If the arguments ask for a worker, does its work and exits. A program that
// uses PosixVolumeCopier must call this function before it starts any thread.
void WorkIfAsked(int argc, char** argv);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_WORKER_MAIN_H_
