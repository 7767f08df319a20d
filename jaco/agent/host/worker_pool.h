#ifndef JACO_AGENT_HOST_WORKER_POOL_H_
#define JACO_AGENT_HOST_WORKER_POOL_H_

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace jaco::agent {

// Starts jobs in order, on threads that are created when they are needed.
class WorkerPool {
 public:
  explicit WorkerPool(size_t threads_max) : threads_max_(threads_max) {}
  // Waits for the running jobs and drops the others.
  ~WorkerPool();

  void Submit(absl::AnyInvocable<void()> job);

 private:
  void Work();

  const size_t threads_max_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<absl::AnyInvocable<void()>> jobs_;
  size_t unfinished_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_WORKER_POOL_H_
