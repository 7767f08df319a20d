// Adapts Asio's timers and errors to the interfaces of jaco/env.

#ifndef JACO_NET_ASIO_REACTOR_H_
#define JACO_NET_ASIO_REACTOR_H_

#include <boost/asio/io_context.hpp>
#include <boost/system/error_code.hpp>
#include <memory>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/env/reactor.h"

namespace jaco::net {

class AsioReactor final : public env::Reactor {
 public:
  // `context` must outlive the reactor and its timers.
  explicit AsioReactor(boost::asio::io_context& context) : context_(context) {}

  std::unique_ptr<env::Timer> NewTimer() override;
  void Post(env::Task task) override;
  Instant Now() const override;
  absl::Time WallNow() const override;

 private:
  boost::asio::io_context& context_;
};

// Returns a socket's or TLS's error with the code that env::ByteStream defines.
absl::Status StreamError(const boost::system::error_code& error);

}  // namespace jaco::net

#endif  // JACO_NET_ASIO_REACTOR_H_
