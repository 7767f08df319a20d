// A thread for the connections of the etcd port.

#ifndef JACO_KV_ETCD_TRANSPORT_CLIENT_THREAD_H_
#define JACO_KV_ETCD_TRANSPORT_CLIENT_THREAD_H_

#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_event_loop.h"

namespace jaco::net {

// Must be used on the server's event loop thread.
class ClientThread {
 public:
  // The thread waits while this many of its tasks wait for the server.
  static constexpr int kWaitingTasksMax = 4;

  // Returns true if this process may use enough cores to gain from the thread.
  static bool HasSpareCore();

  // `server` must outlive this object, and must run no task after its end.
  explicit ClientThread(env::EventLoop* server) : paced_server_(server) {}
  ~ClientThread() { Stop(); }

  env::PosixEventLoop& loop() { return loop_; }
  // The server's own clock may be recording its readings.
  const env::Clock& clock() const { return clock_; }
  // Returns the server's loop, as the thread should post to it.
  env::EventLoop& paced_server() { return paced_server_; }

  // The objects of loop() belong to the thread between these two calls.
  void Start();
  void Stop();

 private:
  class PacedLoop final : public env::EventLoop {
   public:
    explicit PacedLoop(env::EventLoop* loop) : loop_(loop) {}

    void Post(env::Task task) override;
    env::TimerId After(Duration delay, env::Task task) override {
      return loop_->After(delay, std::move(task));
    }
    void Cancel(env::TimerId timer) override { loop_->Cancel(timer); }
    // Keeps Post from ever waiting again.
    void Release();

   private:
    env::EventLoop* const loop_;
    std::mutex mutex_;
    std::condition_variable changed_;
    int waiting_tasks_ = 0;
    bool is_released_ = false;
  };

  const env::PosixClock clock_;
  PacedLoop paced_server_;
  env::PosixEventLoop loop_;
  std::thread thread_;
};

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_TRANSPORT_CLIENT_THREAD_H_
