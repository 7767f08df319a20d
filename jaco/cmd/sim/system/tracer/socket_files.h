// A program's TCP and UDP sockets. Results are negative errno values on
// failure.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_SOCKET_FILES_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_SOCKET_FILES_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/cmd/sim/system/tracer/virtual_file.h"
#include "jaco/sim/process/sockets/tcp_socket.h"
#include "jaco/sim/process/sockets/udp_socket.h"

namespace jaco::sim {

// In all methods, `fd` is a duplicate of the program's descriptor. -EAGAIN
// means that the call would block.
class SocketFile : public VirtualFile {
 public:
  struct Received {
    std::string data;
    size_t full_size = 0;  // Larger than `data` if a datagram did not fit.
    std::optional<SocketAddress> from;
  };

  virtual IpSocket& socket() = 0;
  virtual bool IsStream() const = 0;
  virtual long Connect(int fd, const SocketAddress& to) = 0;
  // Returns the number of bytes that were taken.
  virtual long Send(int fd, absl::string_view data,
                    const std::optional<SocketAddress>& to) = 0;
  // Takes up to `size` bytes, or only looks at them with `peek`. Returns 0 on
  // success, with no data at the end of a stream.
  virtual long Receive(int fd, size_t size, bool peek, Received& received) = 0;
  // Returns what FIONREAD reports.
  virtual size_t Available() = 0;
  // Returns the value of SO_ERROR.
  int TakeError(int fd);

  // The options that the program has set, by level and name.
  std::map<std::pair<int, int>, std::string> options;
};

class TcpFile final : public SocketFile {
 public:
  explicit TcpFile(std::shared_ptr<TcpSocket> socket);
  ~TcpFile() override;

  void Update() override;
  TcpSocket& socket() override { return *socket_; }
  bool IsStream() const override { return true; }
  long Connect(int fd, const SocketAddress& to) override;
  long Send(int fd, absl::string_view data,
            const std::optional<SocketAddress>& to) override;
  long Receive(int fd, size_t size, bool peek, Received& received) override;
  size_t Available() override { return socket_->received().size(); }

  // Requires a backlog.
  std::shared_ptr<TcpSocket> Accept(int fd);
  long ShutDown(int how);
  bool is_input_shut_down() const { return is_input_shut_down_; }

 private:
  const std::shared_ptr<TcpSocket> socket_;
  size_t announced_ = 0;  // Received bytes that have made the file readable.
  bool is_input_shut_down_ = false;
  bool has_reported_connect_ = false;
};

class UdpFile final : public SocketFile {
 public:
  explicit UdpFile(std::shared_ptr<UdpSocket> socket);
  ~UdpFile() override { socket_->Close(); }

  void Update() override;
  UdpSocket& socket() override { return *socket_; }
  bool IsStream() const override { return false; }
  long Connect(int /*fd*/, const SocketAddress& to) override {
    return -socket_->Connect(to);
  }
  long Send(int fd, absl::string_view data,
            const std::optional<SocketAddress>& to) override;
  long Receive(int fd, size_t size, bool peek, Received& received) override;
  size_t Available() override;

 private:
  const std::shared_ptr<UdpSocket> socket_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_SOCKET_FILES_H_
