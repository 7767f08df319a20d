#include "jaco/net/asio_reactor.h"

#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <utility>

#include "absl/time/clock.h"

namespace jaco::net {
namespace {

class AsioTimer final : public env::Timer {
 public:
  explicit AsioTimer(boost::asio::io_context& context) : timer_(context) {}
  ~AsioTimer() override { ++*generation_; }

  void Set(Duration delay, env::Task task) override {
    timer_.expires_after(std::chrono::nanoseconds(delay.nanoseconds()));
    timer_.async_wait(
        [current = generation_, mine = ++*generation_,
         task = std::move(task)](boost::system::error_code) mutable {
          if (*current == mine) task();
        });
  }

  void Cancel() override {
    ++*generation_;
    timer_.cancel();
  }

 private:
  boost::asio::steady_timer timer_;
  // Asio cannot cancel a wait that has expired but whose handler has not run.
  const std::shared_ptr<uint64_t> generation_ = std::make_shared<uint64_t>(0);
};

}  // namespace

std::unique_ptr<env::Timer> AsioReactor::NewTimer() {
  return std::make_unique<AsioTimer>(context_);
}

void AsioReactor::Post(env::Task task) {
  boost::asio::post(context_, std::move(task));
}

Instant AsioReactor::Now() const {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return Instant::FromNanoseconds(std::chrono::nanoseconds(now).count());
}

absl::Time AsioReactor::WallNow() const { return absl::Now(); }

absl::Status StreamError(const boost::system::error_code& error) {
  namespace asio_error = boost::asio::error;
  absl::StatusCode code = absl::StatusCode::kAborted;
  // TLS reports truncation if the other side closes without an alert, as jaco's
  // peers do.
  if (error == asio_error::eof ||
      error == boost::asio::ssl::error::stream_truncated) {
    code = absl::StatusCode::kOutOfRange;
  } else if (error == asio_error::connection_reset ||
             error == asio_error::connection_refused ||
             error == asio_error::broken_pipe) {
    code = absl::StatusCode::kUnavailable;
  } else if (error == asio_error::operation_aborted) {
    code = absl::StatusCode::kCancelled;
  }
  return absl::Status(code, error.message());
}

}  // namespace jaco::net
