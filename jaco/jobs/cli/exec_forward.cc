#include "jaco/jobs/cli/exec_forward.h"

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/exec_terminal.h"
#include "jaco/jobs/exec/transport/port_multiplexer.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

bool IsDigits(const std::string& text) {
  return text.find_first_not_of("0123456789") == std::string::npos;
}

std::optional<uint16_t> ParsePortNumber(const std::string& text) {
  uint32_t number = 0;
  if (!IsDigits(text) || !absl::SimpleAtoi(text, &number) ||
      number > UINT16_MAX)
    return std::nullopt;
  return static_cast<uint16_t>(number);
}

absl::StatusOr<env::Descriptor> ListenLocally(const std::string& host,
                                              uint16_t port) {
  const auto address = SocketAddress::Parse(host, port);
  if (!address) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("--address: \"", host, "\" is not an IP address"));
  }
  env::Descriptor listener(socket(address->storage.ss_family,
                                  SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
                                  0));
  const int on = 1;
  if (listener.ok() &&
      setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ==
          0 &&
      bind(listener.get(), address->get(), address->size) == 0 &&
      listen(listener.get(), SOMAXCONN) == 0)
    return listener;
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("cannot listen on port ", port, " of ", host, ": ",
                   env::ErrnoText(errno), "; choose another local port"));
}

// Returns, for example, "127.0.0.1:8080".
std::string NameOfListener(const env::Descriptor& listener,
                           const std::string& host) {
  SocketAddress address = {.size = sizeof(sockaddr_storage)};
  char port[NI_MAXSERV] = {};
  getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address.storage),
              &address.size);
  getnameinfo(address.get(), address.size, nullptr, 0, port, sizeof(port),
              NI_NUMERICSERV);
  return absl::StrContains(host, ':') ? absl::StrCat("[", host, "]:", port)
                                      : absl::StrCat(host, ":", port);
}

// The main thread runs the session and takes the signals.
absl::StatusOr<int> RunForwarding(net::WebSocketClient& socket,
                                  MultiplexerOptions options) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return absl::UnknownError(env::ErrnoText(errno));
  const env::Descriptor ours(ends[0]);
  options.in = env::Descriptor(ends[1]);
  options.out = env::Descriptor(dup(ends[1]));
  const auto handler = signal(SIGPIPE, SIG_IGN);
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  absl::Status status;
  std::thread thread([&] { status = RunPortMultiplexer(std::move(options)); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  auto code = AttachToExec(socket, {.in = ours.get(), .out = ours.get()});
  shutdown(ours.get(), SHUT_RDWR);
  thread.join();
  signal(SIGPIPE, handler);
  if (!status.ok()) return status;
  return code;
}

}  // namespace

std::optional<PortMapping> ParsePortMapping(const std::string& text) {
  const size_t colon = text.find(':');
  const std::string remote = text.substr(colon + 1);
  const bool is_number = IsDigits(remote);
  if (absl::StrContains(remote, ':') || absl::StrContains(remote, '/') ||
      (is_number && ParsePortNumber(remote).value_or(0) == 0))
    return std::nullopt;
  if (colon == 0 || (colon == std::string::npos && !is_number))
    return PortMapping{0, remote};
  const auto local = ParsePortNumber(text.substr(0, colon));
  if (!local) return std::nullopt;
  return PortMapping{*local, remote};
}

int ForwardPorts(JobClient& client, const RunningTask& task,
                 const std::string& address,
                 const std::vector<std::string>& mappings) {
  MultiplexerOptions options;
  std::vector<std::string> remotes;
  std::string query, announcement;
  for (const std::string& text : mappings) {
    const auto mapping = ParsePortMapping(text);
    if (!mapping) {
      return client.Fail(
          ErrorCode::kValidationFailed,
          absl::StrCat("\"", text,
                       "\" is not [LOCAL:]REMOTE with TCP ports from 1 to "
                       "65535, such as 8080:80"));
    }
    auto listener = client.Take(ListenLocally(address, mapping->local));
    if (!listener) return 1;
    absl::StrAppend(&query, "&port=", net::PercentEncode(mapping->remote));
    announcement +=
        cmd::Line("Forwarding from ", NameOfListener(*listener, address),
                  " to port ", mapping->remote);
    remotes.push_back(mapping->remote);
    options.listeners.push_back(*std::move(listener));
  }
  options.on_ready = [&] { client.session().Say(announcement); };
  options.on_failure = [&](size_t port, absl::string_view why) {
    client.session().Tell(cmd::Line("Warning: cannot connect to port ",
                                    remotes[port], " of the task: ", why));
  };
  const auto socket = OpenExecSession(client, task, query);
  if (socket == nullptr) return 1;
  const auto code = RunForwarding(*socket, std::move(options));
  if (!code.ok()) {
    return client.Fail(
        {"", absl::StrCat("cannot forward: ", code.status().message())});
  }
  if (*code == 128 + SIGINT) return 0;
  if (*code == 128 + SIGTERM || *code == 128 + SIGHUP) return *code;
  return client.Fail({"", "the node has stopped forwarding"});
}

}  // namespace jaco::jobs::cli
