#include "jaco/kv/etcd/transport/client_thread.h"

#include <pthread.h>
#include <sched.h>

#include <mutex>
#include <thread>
#include <utility>

namespace jaco::net {

// The server's loop, its store and its flushes can keep three cores busy.
bool ClientThread::HasSpareCore() {
  constexpr int kCoresMin = 4;
  cpu_set_t cores;
  return sched_getaffinity(0, sizeof(cores), &cores) == 0 &&
         CPU_COUNT(&cores) >= kCoresMin;
}

void ClientThread::Start() {
  thread_ = std::thread([this] { loop_.Run(); });
  pthread_setname_np(thread_.native_handle(), "jaco-clients");
}

void ClientThread::Stop() {
  if (!thread_.joinable()) return;
  paced_server_.Release();
  // A direct call would have no effect before the thread has begun to run.
  loop_.Post([this] { loop_.Stop(); });
  thread_.join();
}

void ClientThread::PacedLoop::Post(env::Task task) {
  {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] {
      return is_released_ || waiting_tasks_ < kWaitingTasksMax;
    });
    ++waiting_tasks_;
  }
  loop_->Post([this, task = std::move(task)]() mutable {
    {
      const std::lock_guard lock(mutex_);
      --waiting_tasks_;
    }
    changed_.notify_one();
    task();
  });
}

void ClientThread::PacedLoop::Release() {
  const std::lock_guard lock(mutex_);
  is_released_ = true;
  changed_.notify_one();
}

}  // namespace jaco::net
