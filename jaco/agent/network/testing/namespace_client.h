// Sockets and commands in the network namespaces of a test.

#ifndef JACO_AGENT_NETWORK_TESTING_NAMESPACE_CLIENT_H_
#define JACO_AGENT_NETWORK_TESTING_NAMESPACE_CLIENT_H_

#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <string>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/network/bridge/subnet.h"
#include "jaco/base/check.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// The namespace to which these functions return the calling thread.
inline constexpr char kNode[] = "/run/node";

struct Endpoint {
  std::string address;
  uint16_t port = 0;
};

inline void Enter(const std::string& path) {
  const env::Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  JACO_CHECK(setns(file.get(), CLONE_NEWNET) == 0);
}

inline std::string ShellIn(const std::string& path, const std::string& script) {
  Enter(path);
  const auto output = RunNetworkTool(
      {{"sh", "-e"}, script, {absl::StrCat("PATH=", kSystemPath)}});
  Enter(kNode);
  EXPECT_TRUE(output.ok()) << output.status();
  return output.value_or("");
}

// `attach` is bind or connect. Returns no socket if it fails.
inline env::Descriptor SocketIn(const std::string& path, int type,
                                decltype(&connect) attach, const Endpoint& at) {
  Enter(path);
  env::Descriptor file(socket(AF_INET, type | SOCK_CLOEXEC, 0));
  Enter(kNode);
  const timeval timeout = {.tv_sec = 2};
  const int on = 1;
  setsockopt(file.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
  setsockopt(file.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
  setsockopt(file.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  const sockaddr_in place = {
      AF_INET, htons(at.port), {htonl(*ParseIpv4(at.address))}};
  if (attach(file.get(), reinterpret_cast<const sockaddr*>(&place),
             sizeof(place)) != 0)
    return {};
  return file;
}

// Returns the client's address as a server on port 80 in `server` sees it.
inline std::string SeenAs(const std::string& client, const Endpoint& to,
                          const std::string& server) {
  const env::Descriptor listener =
      SocketIn(server, SOCK_STREAM, bind, {"0.0.0.0", 80});
  EXPECT_EQ(listen(listener.get(), 1), 0);
  // Closing would not free the port while another thread is starting a child.
  const absl::Cleanup stop = [&] { shutdown(listener.get(), SHUT_RDWR); };
  if (!SocketIn(client, SOCK_STREAM, connect, to).ok()) return "unreachable";
  sockaddr_in from = {};
  socklen_t size = sizeof(from);
  const env::Descriptor accepted(
      accept(listener.get(), reinterpret_cast<sockaddr*>(&from), &size));
  return Ipv4Text(ntohl(from.sin_addr.s_addr));
}

inline std::string ReceiveOnce(const env::Descriptor& file) {
  char bytes[512];
  const ssize_t size = read(file.get(), bytes, sizeof(bytes));
  return size > 0 ? std::string(bytes, static_cast<size_t>(size)) : "nothing";
}

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_TESTING_NAMESPACE_CLIENT_H_
