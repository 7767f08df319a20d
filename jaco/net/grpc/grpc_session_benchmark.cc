// Measures the server's CPU time per call over loopback TCP, with a small
// request, a small response and no service logic. A separate process generates
// the load.
//
//   bazel run --config=opt //jaco/net/grpc:grpc_session_benchmark

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <list>
#include <string>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/net/grpc/grpc_client_session.h"
#include "jaco/net/grpc/testing/grpc_socket_server.h"

namespace jaco::net {
namespace {

constexpr double kSeconds = 0.5;

double Now(clockid_t clock) {
  timespec time = {};
  clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) +
         1e-9 * static_cast<double>(time.tv_nsec);
}

// One connection shared by several clients, each with one open call.
class Load {
 public:
  Load(uint16_t port, int clients)
      : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    JACO_CHECK(connect(socket_, reinterpret_cast<sockaddr*>(&address),
                       sizeof(address)) == 0);
    const int on = 1;
    setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    for (int i = 0; i < clients; ++i) Call();
    Write();
  }

  int socket() const { return socket_; }

  void Turn() {
    char bytes[64 << 10];
    const ssize_t size = read(socket_, bytes, sizeof(bytes));
    if (size <= 0) _exit(0);
    JACO_CHECK(session_.Feed({bytes, static_cast<size_t>(size)}).ok());
    for (const GrpcClientEvent& event : session_.TakeEvents()) {
      if (event.kind == GrpcClientEvent::Kind::kEnd) Call();
    }
    Write();
  }

 private:
  void Call() {
    session_.Call("/etcdserverpb.KV/Put", std::string(16 + 256, 'x'));
  }
  void Write() {
    std::string out;
    session_.Drain(SIZE_MAX, &out);
    if (send(socket_, out.data(), out.size(), MSG_NOSIGNAL) < 0) _exit(0);
  }

  const int socket_;
  GrpcClientSession session_;
};

[[noreturn]] void MakeLoad(uint16_t port, int clients, int connections) {
  std::list<Load> loads;
  std::vector<pollfd> sockets;
  for (int i = 0; i < connections; ++i) {
    loads.emplace_back(port, clients / connections);
    sockets.push_back({.fd = loads.back().socket(), .events = POLLIN});
  }
  while (true) {
    poll(sockets.data(), sockets.size(), -1);
    auto load = loads.begin();
    for (const pollfd& socket : sockets) {
      if (socket.revents != 0) load->Turn();
      ++load;
    }
  }
}

void Measure(int clients, int connections) {
  GrpcSessionOptions options;
  options.find_method = [](absl::string_view) { return GrpcMethod(); };
  uint64_t calls = 0;
  GrpcSocketServer server(&options,
                          [&](const GrpcEvent& event, GrpcSession* session) {
                            ++calls;
                            session->Answer(event.stream, std::string(28, 'y'));
                          });
  const pid_t child = fork();
  JACO_CHECK(child >= 0);
  if (child == 0) MakeLoad(server.port(), clients, connections);
  const double warm = Now(CLOCK_MONOTONIC) + kSeconds / 5;
  while (Now(CLOCK_MONOTONIC) < warm) server.Turn(100);
  calls = 0;
  const uint64_t writes = server.writes();
  const double cpu = Now(CLOCK_PROCESS_CPUTIME_ID);
  const double begin = Now(CLOCK_MONOTONIC);
  while (Now(CLOCK_MONOTONIC) < begin + kSeconds) server.Turn(100);
  const auto count = static_cast<double>(calls);
  std::printf("%4d / %-4d %8.2f us %8.0f thousand/s %8.2f calls a write\n",
              clients, connections,
              1e6 * (Now(CLOCK_PROCESS_CPUTIME_ID) - cpu) / count,
              1e-3 * count / (Now(CLOCK_MONOTONIC) - begin),
              count / static_cast<double>(server.writes() - writes));
  kill(child, SIGKILL);
  waitpid(child, nullptr, 0);
}

}  // namespace
}  // namespace jaco::net

int main() {
  std::printf("clients / connections, the server's CPU a call\n");
  jaco::net::Measure(1, 1);
  jaco::net::Measure(64, 64);
  jaco::net::Measure(64, 8);
  jaco::net::Measure(1000, 8);
  return 0;
}
