#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "tools/bench/commits/trial.h"
#include "tools/bench/etcd/program.h"

namespace jaco::bench {
namespace {

namespace asio = boost::asio;
using Tcp = asio::ip::tcp;

// A circular log file. The file is filled in advance, so a sync only has to
// write data and no metadata.
class Ring {
 public:
  static constexpr size_t kBytes = size_t{16} << 20;

  explicit Ring(const std::string& path)
      : file_(open(path.c_str(), O_WRONLY | O_CREAT, 0600)) {
    JACO_CHECK(file_ >= 0);
    const std::string page(4096, 'x');
    for (size_t at = 0; at < kBytes; at += page.size()) {
      JACO_CHECK(write(file_, page.data(), page.size()) > 0);
    }
    JACO_CHECK(fdatasync(file_) == 0);
  }
  ~Ring() { close(file_); }
  Ring(const Ring&) = delete;
  Ring& operator=(const Ring&) = delete;

  void Append(const char* bytes, size_t size) {
    if (at_ + size > kBytes) at_ = 0;
    JACO_CHECK(pwrite(file_, bytes, size, static_cast<off_t>(at_)) ==
               static_cast<ssize_t>(size));
    JACO_CHECK(fdatasync(file_) == 0);
    at_ += size;
  }

 private:
  const int file_;
  size_t at_ = 0;
};

// Runs a follower, which reports the number of durable bytes after each append.
// The first report tells the leader that the follower is ready.
void Follow(Tcp::socket leader, const std::string& path) {
  Ring ring(path);
  std::string bytes(Ring::kBytes / 4, '\0');
  leader.set_option(Tcp::no_delay(true));
  boost::system::error_code error;
  for (uint64_t durable = 0; !error;) {
    asio::write(leader, asio::buffer(&durable, sizeof(durable)), error);
    const size_t size = leader.read_some(asio::buffer(bytes), error);
    ring.Append(bytes.data(), size);
    durable += size;
  }
}

uint64_t Hear(Tcp::socket& follower) {
  uint64_t durable = 0;
  asio::read(follower, asio::buffer(&durable, sizeof(durable)));
  return durable;
}

void AwaitOne(std::vector<Tcp::socket>& followers, uint64_t bytes) {
  pollfd sockets[kServers - 1];
  for (size_t i = 0; i < followers.size(); ++i) {
    sockets[i] = {.fd = followers[i].native_handle(), .events = POLLIN};
  }
  for (uint64_t most = 0; most < bytes;) {
    poll(sockets, followers.size(), -1);
    for (size_t i = 0; i < followers.size(); ++i) {
      if (sockets[i].revents != 0) most = std::max(most, Hear(followers[i]));
    }
  }
}

}  // namespace

double CommitByBareLog(const Trial& trial) {
  asio::io_context context;
  Tcp::acceptor port(context, {asio::ip::address_v4::loopback(), 0});
  std::vector<std::jthread> threads;
  std::vector<Tcp::socket> followers;
  for (size_t i = 1; i < kServers; ++i) {
    followers.emplace_back(context).connect(port.local_endpoint());
    followers.back().set_option(Tcp::no_delay(true));
    threads.emplace_back(Follow, port.accept(),
                         absl::StrCat(trial.directory, "/", i));
    Hear(followers.back());
  }
  Ring ring(trial.directory + "/0");
  const std::string batch(trial.clients * kCommandBytes, 'x');
  const uint64_t begun = Now();
  uint64_t commits = 0;
  while (Now() < begun + trial.time_ms * kSecond / 1000) {
    for (Tcp::socket& to : followers) asio::write(to, asio::buffer(batch));
    ring.Append(batch.data(), batch.size());
    commits += trial.clients;
    AwaitOne(followers, commits * kCommandBytes);
  }
  return 1e6 * static_cast<double>(commits) / Micros(Now() - begun);
}

}  // namespace jaco::bench
