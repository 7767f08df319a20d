#include "jaco/agent/supervisor/exec_stream.h"

#include <sys/socket.h>

#include <boost/asio/local/stream_protocol.hpp>
#include <cstddef>
#include <utility>

#include "absl/strings/string_view.h"

namespace jaco::agent {
namespace {

class ExecStream final : public env::ByteStream {
 public:
  using Socket = boost::asio::local::stream_protocol::socket;

  explicit ExecStream(Socket socket) : socket_(std::move(socket)) {}

  void Read(absl::Span<char> space, Done done) override {
    socket_.async_read_some(boost::asio::buffer(space.data(), space.size()),
                            Handler{std::move(done)});
  }
  void Write(absl::Span<const absl::string_view> pieces, Done done) override {
    while (pieces.front().empty()) pieces.remove_prefix(1);
    socket_.async_write_some(
        boost::asio::buffer(pieces.front().data(), pieces.front().size()),
        Handler{std::move(done)});
  }
  void Close() override {
    boost::system::error_code ignored;
    socket_.close(ignored);
  }

 private:
  struct Handler {
    void operator()(boost::system::error_code error, size_t size) {
      if (!error) return done(size);
      if (error == boost::asio::error::operation_aborted)
        return done(absl::CancelledError());
      done(error == boost::asio::error::eof
               ? absl::OutOfRangeError(error.message())
               : absl::UnavailableError(error.message()));
    }

    Done done;
  };

  Socket socket_;
};

}  // namespace

std::unique_ptr<env::ByteStream> OpenExecStream(
    boost::asio::io_context& context, env::Descriptor* theirs) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return nullptr;
  env::Descriptor ours(ends[0]);
  *theirs = env::Descriptor(ends[1]);
  ExecStream::Socket socket(context);
  boost::system::error_code error;
  socket.assign({}, ours.get(), error);
  if (error) return nullptr;
  ours.Release();
  return std::make_unique<ExecStream>(std::move(socket));
}

}  // namespace jaco::agent
