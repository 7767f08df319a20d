#include "jaco/agent/checks/task_probes.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/checks/http_redirect.h"
#include "jaco/agent/checks/http_verdict.h"
#include "jaco/agent/checks/task_probes_grpc.h"
#include "jaco/agent/checks/task_probes_tls.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/base/host_port.h"
#include "jaco/base/ip_address.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_event_loop.h"

namespace jaco::agent {
namespace {

constexpr size_t kOutputBytesMax = 512;
// Read up to this much of a response, so that the task does not get a
// connection reset while it is still sending.
constexpr size_t kAnswerBytesMax = 64 << 10;
// As in Nomad, a check fails if its tenth response is also a redirect.
constexpr int kProbeRequestsMax = 10;

std::string TargetOf(absl::string_view path) {
  std::string target = absl::StartsWith(path, "/") ? "" : "/";
  for (const char c : path) {
    if (absl::ascii_isgraph(c)) {
      target += c;
    } else {
      absl::StrAppend(&target, "%", absl::Hex(c, absl::kZeroPad2));
    }
  }
  return target;
}

// Returns the HTTP request, or nullopt if its request line or a header contains
// a line break.
std::optional<std::string> RequestOf(const Probe& probe) {
  std::string head;
  bool is_fit = true;
  const auto add = [&](const std::string& line) {
    is_fit &= line.find_first_of("\r\n") == std::string::npos;
    absl::StrAppend(&head, line, "\r\n");
  };
  const auto add_default = [&](absl::string_view name,
                               const absl::AlphaNum& value) {
    for (const auto& header : probe.headers) {
      if (absl::EqualsIgnoreCase(header.first, name)) return;
    }
    add(absl::StrCat(name, ": ", value));
  };
  const std::string method = probe.method.empty() ? "GET" : probe.method;
  add(absl::StrCat(method, " ", TargetOf(probe.path), " HTTP/1.1"));
  add_default("Host", JoinHostPort(probe.address, probe.port));
  add_default("User-Agent", "jaco-check");
  add_default("Connection", "close");
  if (!probe.body.empty() || (method != "GET" && method != "HEAD")) {
    add_default("Content-Length", probe.body.size());
  }
  for (const auto& [name, value] : probe.headers) {
    add(absl::StrCat(name, ": ", value));
  }
  if (!is_fit) return std::nullopt;
  return absl::StrCat(head, "\r\n", probe.body);
}

// Starts a non-blocking connect. Sets errno on failure.
env::Descriptor Dial(const std::string& address, uint16_t port) {
  const addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                          .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), absl::StrCat(port).c_str(), &hints,
                  &found) != 0) {
    errno = EINVAL;
    return {};
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found,
                                                             freeaddrinfo);
  env::Descriptor connection(
      socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!connection.ok() ||
      (connect(connection.get(), found->ai_addr, found->ai_addrlen) != 0 &&
       errno != EINPROGRESS)) {
    return {};
  }
  return connection;
}

}  // namespace

class Probes::PendingProbe : public std::enable_shared_from_this<PendingProbe> {
 public:
  PendingProbe(Probes* all, uint64_t number, Probe probe, Duration elapsed,
               Done done)
      : all_(*all),
        number_(number),
        probe_(std::move(probe)),
        started_(env::PosixClock().Now() - elapsed),
        done_(std::move(done)),
        socket_(all_.loop_->io_context()),
        timer_(all_.loop_->After(probe_.timeout - elapsed, [this] {
          End({false, absl::StrCat("no response within ",
                                   probe_.timeout.milliseconds(), " ms")});
        })) {}
  ~PendingProbe() { all_.loop_->Cancel(timer_); }

  void Connect() {
    peer_ = JoinHostPort(probe_.address, probe_.port);
    if (probe_.kind == Probe::Kind::kHttp) {
      request_ = RequestOf(probe_).value_or("");
      if (request_.empty()) return FailSoon("its request has a line break");
    }
    if (IpBytes(probe_.address).empty()) return Resolve();
    addresses_ = {probe_.address};
    DialNext(0);
  }

  env::Descriptor OrderScript() {
    const std::string launch_spec =
        EncodeLaunchSpec({.spec = {.command = probe_.command,
                                   .args = probe_.args,
                                   .lease = started_ + probe_.timeout}});
    int ends[2] = {-1, -1};
    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends);
    env::Descriptor own(ends[0]), theirs(ends[1]);
    if (!own.ok() ||
        send(own.get(), launch_spec.data(), launch_spec.size(), 0) < 0) {
      FailSoon(absl::StrCat("cannot send the script to the supervisor: ",
                            env::ErrnoText(errno)));
      return {};
    }
    Take(std::move(own), Socket::wait_read, &PendingProbe::HearScript);
    return theirs;
  }

 private:
  using Socket = boost::asio::posix::stream_descriptor;
  using Step = void (PendingProbe::*)();
  using Resolver = boost::asio::ip::tcp::resolver;

  void Resolve() {
    resolver_.emplace(all_.loop_->io_context());
    resolver_->async_resolve(
        probe_.address, "0", Resolver::numeric_service,
        [weak = weak_from_this()](boost::system::error_code error,
                                  const Resolver::results_type& found) {
          if (const auto self = weak.lock()) self->OnResolved(error, found);
        });
  }

  void OnResolved(boost::system::error_code error,
                  const Resolver::results_type& found) {
    if (error) {
      return End({false, absl::StrCat("cannot resolve ", probe_.address, ": ",
                                      error.message())});
    }
    for (const auto& entry : found) {
      addresses_.push_back(entry.endpoint().address().to_string());
    }
    DialNext(EHOSTUNREACH);
  }

  // Connects to the next address, or fails with `error` if none is left.
  void DialNext(int error) {
    while (!addresses_.empty()) {
      env::Descriptor connection = Dial(addresses_.front(), probe_.port);
      error = errno;
      addresses_.pop_front();
      if (!connection.ok()) continue;
      socket_ = Socket(all_.loop_->io_context());
      return Take(std::move(connection), Socket::wait_write,
                  &PendingProbe::OnConnected);
    }
    FailSoon(NoConnection(error));
  }

  void Take(env::Descriptor file, Socket::wait_type event, Step step) {
    boost::system::error_code error;
    socket_.assign(file.get(), error);
    if (error) return FailSoon(error.message());
    file.Release();
    Await(event, step);
  }

  void Await(Socket::wait_type event, Step step) {
    socket_.async_wait(
        event, [weak = weak_from_this(), step](boost::system::error_code) {
          if (const auto self = weak.lock()) ((*self).*step)();
        });
  }

  std::string NoConnection(int error) const {
    return absl::StrCat("cannot connect to ", peer_, ": ",
                        env::ErrnoText(error));
  }

  void OnConnected() {
    int error = 0;
    socklen_t size = sizeof(error);
    getsockopt(socket_.native_handle(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0) return DialNext(error);
    if (probe_.kind == Probe::Kind::kTcp) {
      return End({true, "connected to " + peer_});
    }
    if (probe_.kind == Probe::Kind::kGrpc) grpc_.emplace(probe_);
    if (probe_.tls) {
      if (!all_.tls_context_) all_.tls_context_ = ProbeTls::NewContext();
      tls_.emplace(all_.tls_context_.get(), probe_);
    }
    Process("");
    Send();
  }

  // After a send error, still reads the response, because the task may have
  // responded without reading the whole request.
  void Send() {
    const ssize_t size = send(socket_.native_handle(), unsent_.data(),
                              unsent_.size(), MSG_NOSIGNAL);
    if (size < 0 && errno != EAGAIN) unsent_.clear();
    if (size > 0) unsent_.erase(0, static_cast<size_t>(size));
    if (unsent_.empty()) return Receive();
    Await(Socket::wait_write, &PendingProbe::Send);
  }

  void Receive() {
    errno = 0;
    const std::string bytes = env::ReadRest(socket_.native_handle(),
                                            kAnswerBytesMax - received_bytes_);
    const bool goes_on = errno == EAGAIN;
    received_bytes_ += bytes.size();
    if (done_) Process(bytes);
    // A gRPC server does not close the connection after its response.
    if (!goes_on || (grpc_ && !done_)) {
      return End({false, absl::StrCat("no complete ", grpc_ ? "gRPC" : "HTTP",
                                      " response from ", peer_)});
    }
    if (!unsent_.empty()) return Await(Socket::wait_write, &PendingProbe::Send);
    Await(Socket::wait_read, &PendingProbe::Receive);
  }

  // Passes received bytes up through the protocols, and queues their output.
  void Process(const std::string& bytes) {
    const absl::Status status =
        tls_ ? tls_->Decrypt(bytes, answer_) : absl::OkStatus();
    if (!tls_) answer_ += bytes;
    if (grpc_) {
      if (const auto result = grpc_->Feed(std::exchange(answer_, "")))
        Tell(*result);
      request_ = grpc_->TakeOutput();
    } else if (const auto verdict = HttpVerdictOf(answer_)) {
      OnVerdict(*verdict);
    }
    if (!status.ok()) {
      Tell({false,
            absl::StrCat("TLS with ", peer_, " failed: ", status.message())});
    }
    unsent_ += tls_ ? tls_->Encrypt(request_) : request_;
    request_.clear();
  }

  void OnVerdict(const HttpVerdict& verdict) {
    if (!verdict.redirect) return Tell(verdict.result);
    const std::string& location = verdict.redirect->location;
    if (requests_ == kProbeRequestsMax) {
      return Tell(
          {false, absl::StrCat("stopped after ", requests_,
                               " redirects, the last one to ", location)});
    }
    if (const auto next = FollowRedirect(probe_, *verdict.redirect)) {
      return ContinueWith(*next);
    }
    Tell({false,
          absl::StrCat("the check follows redirects only within ",
                       probe_.tls ? "https://" : "http://", peer_,
                       "; set a path that does not redirect to ", location)});
  }

  // Passes the callback to a new request, while this one reads the rest of its
  // response. The shutdown frees a server that handles one connection at a
  // time.
  void ContinueWith(const Probe& probe) {
    shutdown(socket_.native_handle(), SHUT_WR);
    const Duration elapsed =
        std::min(env::PosixClock().Now() - started_, probe.timeout);
    PendingProbe& next =
        all_.Add(probe, elapsed, std::exchange(done_, nullptr));
    next.requests_ = requests_ + 1;
    next.Connect();
  }

  void HearScript() {
    const auto message = ReceiveTaskMessage(socket_.native_handle());
    if (!message) return Await(Socket::wait_read, &PendingProbe::HearScript);
    End({message->word == kPassedWord,
         message->closed ? "the task is not running" : message->rest});
  }

  void FailSoon(std::string output) {
    all_.loop_->Cancel(timer_);
    timer_ = all_.loop_->After(Duration(), [this, output = std::move(output)] {
      End({false, output});
    });
  }

  // Reports the first result and ignores later ones. The callback may destroy
  // `all_`, so it runs in a separate loop task.
  void Tell(ProbeResult result) {
    if (!done_) return;
    result.output = result.output.substr(0, kOutputBytesMax);
    all_.loop_->Post([alive = std::weak_ptr(all_.alive_),
                      done = std::exchange(done_, nullptr),
                      result = std::move(result)]() mutable {
      if (!alive.expired()) done(std::move(result));
    });
  }

  void End(ProbeResult result) {
    Tell(std::move(result));
    all_.pending_probes_.erase(uint64_t{number_});
  }

  Probes& all_;
  const uint64_t number_;
  const Probe probe_;
  const Instant started_;  // When the first request of the check started.
  int requests_ = 1;       // Includes the requests that were redirected.
  Done done_;
  Socket socket_;
  env::TimerId timer_;
  std::string peer_;
  std::optional<Resolver> resolver_;
  std::deque<std::string> addresses_;  // Those that have not been tried.
  std::optional<ProbeTls> tls_;
  std::optional<GrpcHealthCall> grpc_;
  std::string request_, answer_;  // In plaintext.
  std::string unsent_;            // As on the wire.
  size_t received_bytes_ = 0;
};

Probes::Probes(env::PosixEventLoop* loop) : loop_(loop) {}
Probes::~Probes() = default;

void Probes::Connect(const Probe& probe, Done done) {
  Add(probe, Duration(), std::move(done)).Connect();
}

env::Descriptor Probes::OrderScript(const Probe& probe, Done done) {
  return Add(probe, Duration(), std::move(done)).OrderScript();
}

Probes::PendingProbe& Probes::Add(const Probe& probe, Duration elapsed,
                                  Done done) {
  auto& pending = pending_probes_[++last_number_];
  pending = std::make_shared<PendingProbe>(this, last_number_, probe, elapsed,
                                           std::move(done));
  return *pending;
}

}  // namespace jaco::agent
