// Writes keys to a running server over the etcd API and prints the throughput
// and latency:
//
//   bazel run --config=opt //tools/bench:keys_load -- PORT[,PORT...]
//   [NAME=NUMBER...]
//
// PORT is a local `etcd_listen` port without TLS. NAME is a key of kSettings.
// Use only a server whose data can be overwritten.

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <list>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/net/grpc/grpc_client_session.h"

namespace jaco {
namespace {

std::map<std::string, uint64_t>& Settings() {
  static auto* const kSettings = new std::map<std::string, uint64_t>{
      {"keys", 10'000'000},  // total number of keys at the end
      {"first", 0},          // number of keys that already exist
      {"value", 800},        // value size in bytes
      {"recent", 50},        // percent of writes that update a recent key
      {"batch", 1},          // writes per transaction; above 1, only new keys
      {"clients", 64},       // each has one call in flight
      {"connections", 8},
      {"rate", 0},       // maximum writes per second, or 0 for no limit
      {"seconds", 0},    // time limit, or 0 for no limit
      {"report", 10},    // seconds between progress lines
      {"spaces", 1000},  // number of key prefixes
  };
  return *kSettings;
}

double Now() {
  return std::chrono::duration<double>(
             std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

// Returns key number `i`. Keys are unordered, like names with random parts.
std::string Key(uint64_t i) {
  uint64_t hash = (i + 1) * 0x9e3779b97f4a7c15;
  hash = (hash ^ (hash >> 31)) * 0xbf58476d1ce4e5b9;
  hash ^= hash >> 29;
  return absl::StrFormat("/registry/pods/space-%03d/pod-%016x",
                         hash % Settings()["spaces"], hash);
}

// Generates the sequence of writes.
class Writes {
 public:
  Writes() : next_(Settings()["first"]) {
    while (text_.size() < 1 << 20) absl::StrAppend(&text_, random_());
  }

  bool done() const { return next_ >= Settings()["keys"]; }

  // Returns the next transaction, or a single put if the batch size is 1.
  std::string Next() {
    if (Settings()["batch"] == 1) return NextPut().SerializeAsString();
    etcdserverpb::TxnRequest txn;
    for (uint64_t i = 0; i < Settings()["batch"] && !done(); ++i) {
      *txn.add_success()->mutable_request_put() = NextPut();
    }
    return txn.SerializeAsString();
  }

 private:
  etcdserverpb::PutRequest NextPut() {
    etcdserverpb::PutRequest put;
    const uint64_t recent = std::min(next_, Settings()["keys"] / 16);
    if (Settings()["batch"] == 1 && recent > 0 &&
        random_() % 100 < Settings()["recent"]) {
      put.set_key(Key(next_ - 1 - random_() % recent));
    } else {
      put.set_key(Key(next_++));
    }
    const uint64_t size = Settings()["value"];
    while (put.value().size() < size) {
      const uint64_t part = std::min<uint64_t>(size - put.value().size(), 4096);
      put.mutable_value()->append(text_, random_() % (text_.size() - part),
                                  part);
    }
    return put;
  }

  std::mt19937_64 random_;
  std::string text_;
  uint64_t next_;
};

// Collects call latencies.
class Latencies {
 public:
  void Add(double seconds) { micros_.push_back(1e6F * float(seconds)); }
  void Add(const Latencies& other) {
    micros_.insert(micros_.end(), other.micros_.begin(), other.micros_.end());
  }
  size_t count() const { return micros_.size(); }
  double Millis(double part) {
    if (micros_.empty()) return 0;
    const auto place = static_cast<size_t>(part * double(micros_.size() - 1));
    std::nth_element(micros_.begin(), micros_.begin() + ptrdiff_t(place),
                     micros_.end());
    return 1e-3 * micros_[place];
  }

 private:
  std::vector<float> micros_;
};

class Connection {
 public:
  explicit Connection(uint16_t port)
      : socket_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    JACO_CHECK_MSG(connect(socket_, reinterpret_cast<sockaddr*>(&address),
                           sizeof(address)) == 0,
                   absl::StrCat("nobody serves port ", port));
    const int on = 1;
    setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  }

  int socket_number() const { return socket_; }
  size_t open() const { return begun_.size(); }

  void Put(std::string request) {
    const char* const path = Settings()["batch"] == 1 ? "/etcdserverpb.KV/Put"
                                                      : "/etcdserverpb.KV/Txn";
    begun_[session_.Call(path, std::move(request))] = Now();
  }
  void Send() {
    std::string out;
    session_.Drain(SIZE_MAX, &out);
    for (absl::string_view left = out; !left.empty();) {
      const ssize_t sent = send(socket_, left.data(), left.size(), 0);
      JACO_CHECK_MSG(sent > 0, "the server has closed a connection");
      left.remove_prefix(static_cast<size_t>(sent));
    }
  }
  void Receive(Latencies* latencies, std::map<std::string, uint64_t>* errors) {
    char bytes[64 << 10];
    const ssize_t size = read(socket_, bytes, sizeof(bytes));
    JACO_CHECK_MSG(size > 0, "the server has closed a connection");
    JACO_CHECK(session_.Feed({bytes, static_cast<size_t>(size)}).ok());
    for (const net::GrpcClientEvent& event : session_.TakeEvents()) {
      if (event.kind != net::GrpcClientEvent::Kind::kEnd) continue;
      if (!event.status.ok()) ++(*errors)[event.status.ToString()];
      latencies->Add(Now() - begun_.at(event.stream));
      begun_.erase(event.stream);
    }
  }

 private:
  const int socket_;
  net::GrpcClientSession session_;
  std::map<int32_t, double> begun_;
};

class Load {
 public:
  explicit Load(const std::vector<uint16_t>& ports) {
    for (uint64_t i = 0; i < Settings()["connections"]; ++i) {
      connections_.emplace_back(ports[i % ports.size()]);
      sockets_.push_back(
          {.fd = connections_.back().socket_number(), .events = POLLIN});
    }
  }

  void Run() {
    while (MayBegin() || IsOpen()) {
      Begin();
      poll(sockets_.data(), sockets_.size(), 1);
      Receive();
      if (Now() - reported_ >= double(Settings()["report"])) Report();
    }
    Report();
    std::printf("total: ");
    Print(&all_, Now() - begun_, stall_);
    for (const auto& [error, count] : errors_) {
      std::printf("%d times %s\n", int(count), error.c_str());
    }
  }

 private:
  bool MayBegin() const {
    const uint64_t seconds = Settings()["seconds"];
    return !writes_.done() &&
           (seconds == 0 || Now() - begun_ < double(seconds));
  }
  bool IsOpen() const {
    return std::any_of(connections_.begin(), connections_.end(),
                       [](const Connection& c) { return c.open() > 0; });
  }
  void Begin() {
    const auto rate = double(Settings()["rate"]);
    const size_t clients = Settings()["clients"] / connections_.size();
    for (Connection& connection : connections_) {
      while (connection.open() < clients && MayBegin() &&
             (rate == 0 || double(puts_) < (Now() - begun_) * rate)) {
        connection.Put(writes_.Next());
        ++puts_;
      }
      connection.Send();
    }
  }
  void Receive() {
    auto connection = connections_.begin();
    for (const pollfd& socket : sockets_) {
      if (socket.revents != 0) {
        connection->Receive(&recent_, &errors_);
        recent_stall_ = std::max(recent_stall_, Now() - answered_);
        answered_ = Now();
      }
      ++connection;
    }
  }
  void Report() {
    all_.Add(recent_);
    stall_ = std::max(stall_, recent_stall_);
    std::printf("%5.0f s: ", Now() - begun_);
    Print(&recent_, Now() - reported_, recent_stall_);
    recent_ = {};
    recent_stall_ = 0;
    reported_ = Now();
  }
  static void Print(Latencies* latencies, double seconds, double stall) {
    std::printf(
        "%8d puts %6.0f/s; p50 %5.1f p99 %5.1f p99.9 %5.1f longest %5.0f ms; "
        "without an answer for %4.0f ms\n",
        int(latencies->count()), double(latencies->count()) / seconds,
        latencies->Millis(0.5), latencies->Millis(0.99),
        latencies->Millis(0.999), latencies->Millis(1), 1e3 * stall);
    std::fflush(stdout);
  }

  Writes writes_;
  std::list<Connection> connections_;
  std::vector<pollfd> sockets_;
  Latencies recent_;  // since the last progress line
  Latencies all_;
  std::map<std::string, uint64_t> errors_;
  const double begun_ = Now();
  uint64_t puts_ = 0;
  double reported_ = begun_;
  double answered_ = begun_;
  double recent_stall_ = 0;
  double stall_ = 0;
};

int Main(const std::vector<std::string>& arguments) {
  std::vector<uint16_t> ports;
  for (const absl::string_view text :
       absl::StrSplit(arguments.empty() ? "" : arguments[0], ',')) {
    int port = 0;
    if (absl::SimpleAtoi(text, &port)) ports.push_back(uint16_t(port));
  }
  bool known = !ports.empty();
  for (size_t i = 1; i < arguments.size(); ++i) {
    const std::pair<std::string, std::string> setting =
        absl::StrSplit(arguments[i], absl::MaxSplits('=', 1));
    known = known && Settings().contains(setting.first) &&
            absl::SimpleAtoi(setting.second, &Settings()[setting.first]);
  }
  if (!known) {
    std::fprintf(stderr, "usage: keys_load PORT[,PORT...] [NAME=NUMBER...]\n");
    return 2;
  }
  Load(ports).Run();
  return 0;
}

}  // namespace
}  // namespace jaco

int main(int argc, char** argv) { return jaco::Main({argv + 1, argv + argc}); }
