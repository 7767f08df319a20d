// Watches and updates one key on an etcd-compatible server, or watches the
// heartbeats of etcd_load, and prints the event latency as one line of JSON.
// tools/bench/side-by-side runs this program.

#include <poll.h>

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/cli/command_parser.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/net/grpc/grpc_client_session.h"
#include "tools/bench/etcd/histogram.h"
#include "tools/bench/etcd/link.h"
#include "tools/bench/etcd/program.h"

namespace jaco::bench {
namespace {

constexpr char kKey[] = "watched";
constexpr size_t kValueBytes = 256;
// Timeout for creating all watches, and for receiving the final events.
constexpr uint64_t kPatience = 60 * kSecond;

struct Options {
  uint64_t port = 0;
  uint64_t watchers = 100;
  uint64_t connections = 4;
  uint64_t rate = 500;
  uint64_t warm_up_ms = 1000;
  uint64_t time_ms = 5000;
  bool heartbeats = false;
};

class Connection {
 public:
  explicit Connection(uint16_t port) : link_(port, /*tls=*/false) {}

  int socket() const { return link_.socket(); }
  bool alive() const { return link_.alive(); }
  net::GrpcClientSession& session() { return session_; }

  void Send() {
    session_.Drain(size_t{1} << 20, &out_);
    if (!out_.empty()) out_.erase(0, link_.Write(out_));
  }

  std::vector<net::GrpcClientEvent> Receive() {
    if (!session_.Feed(link_.Read()).ok()) link_.End();
    return session_.TakeEvents();
  }

 private:
  Link link_;
  std::string out_;
  net::GrpcClientSession session_;
};

class Watching {
 public:
  explicit Watching(const Options& options) : options_(options) {
    for (uint64_t i = 0; i <= options.connections; ++i) {
      connections_.push_back(
          std::make_unique<Connection>(static_cast<uint16_t>(options.port)));
    }
  }

  // Runs the benchmark. Returns false if the server misbehaves.
  bool Run();
  void Print() const;

 private:
  Connection& writer() { return *connections_.front(); }
  void BeginWatches();
  void PutWhatIsDue(uint64_t now);
  bool Turn();
  void OnResponse(const std::string& message, uint64_t now);

  const Options& options_;
  std::vector<std::unique_ptr<Connection>> connections_;  // writer first
  uint64_t created_ = 0;
  uint64_t begun_ = 0;
  uint64_t counts_from_ = 0;
  uint64_t puts_ = 0;
  uint64_t events_ = 0;  // includes the warm-up
  Histogram times_;
};

void Watching::BeginWatches() {
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key(options_.heartbeats ? "k" : kKey);
  if (options_.heartbeats) {
    create.set_range_end("l");
    create.set_prev_kv(true);  // As Kubernetes does.
  }
  const std::string bytes = request.SerializeAsString();
  std::vector<int32_t> streams;
  streams.reserve(options_.connections);
  for (uint64_t i = 0; i < options_.connections; ++i) {
    streams.push_back(
        connections_[i + 1]->session().Begin("/etcdserverpb.Watch/Watch"));
  }
  for (uint64_t i = 0; i < options_.watchers; ++i) {
    const uint64_t place = i % options_.connections;
    connections_[place + 1]->session().Send(streams[place], bytes);
  }
}

// Starts due puts without waiting for earlier ones. Each value holds the time
// when its put was due.
void Watching::PutWhatIsDue(uint64_t now) {
  for (; puts_ <= (now - begun_) * options_.rate / kSecond; ++puts_) {
    etcdserverpb::PutRequest put;
    put.set_key(kKey);
    AppendLittleEndian(begun_ + puts_ * kSecond / options_.rate,
                       put.mutable_value());
    put.mutable_value()->resize(kValueBytes);
    writer().session().Call("/etcdserverpb.KV/Put", put.SerializeAsString());
  }
}

bool Watching::Turn() {
  std::vector<pollfd> sockets;
  for (const auto& connection : connections_) {
    connection->Send();
    if (!connection->alive()) return false;
    sockets.push_back(
        {.fd = connection->socket(), .events = POLLIN, .revents = 0});
  }
  poll(sockets.data(), sockets.size(), options_.heartbeats ? 20 : 1);
  for (size_t i = 0; i < sockets.size(); ++i) {
    if (sockets[i].revents == 0) continue;
    for (const net::GrpcClientEvent& event : connections_[i]->Receive()) {
      if (i > 0) OnResponse(event.message, Now());
    }
  }
  return true;
}

void Watching::OnResponse(const std::string& message, uint64_t now) {
  etcdserverpb::WatchResponse response;
  if (!response.ParseFromString(message)) return;
  if (response.created()) ++created_;
  for (const mvccpb::Event& event : response.events()) {
    ByteReader value(event.kv().value());
    const auto due = value.Read<uint64_t>();
    ++events_;
    if (due >= counts_from_) times_.Add(now - due);
  }
}

bool Watching::Run() {
  BeginWatches();
  const uint64_t patience = Now() + kPatience;
  while (created_ < options_.watchers) {
    if (!Turn() || Now() > patience) return false;
  }
  begun_ = Now();
  counts_from_ = begun_ + options_.warm_up_ms * kSecond / 1000;
  const uint64_t end = counts_from_ + options_.time_ms * kSecond / 1000;
  for (uint64_t now = begun_; now < end; now = Now()) {
    if (!options_.heartbeats) PutWhatIsDue(now);
    if (!Turn()) return false;
  }
  // Wait for the remaining events, because they have the highest latency.
  while (events_ < puts_ * options_.watchers) {
    if (!Turn() || Now() > end + kPatience) return false;
  }
  return true;
}

void Watching::Print() const {
  absl::PrintF(
      "{\"calls\": %d, \"all_calls\": %d, \"per_second\": %.1f, \"p50_us\": "
      "%.1f, \"p99_us\": %.1f, \"longest_us\": %.1f, \"cpu_s\": %.3f}\n",
      times_.count(), events_,
      1e3 * static_cast<double>(times_.count()) /
          static_cast<double>(options_.time_ms),
      Micros(times_.Quantile(0.5)), Micros(times_.Quantile(0.99)),
      Micros(times_.greatest()), CpuSeconds());
}

int Main(int argc, char** argv) {
  Options options;
  cmd::CommandParser parser("Measure the latency of watch events",
                            "etcd_watch");
  parser.Add("--port", &options.port, "Connect to this local port")
      .Required()
      .Between(uint64_t{1}, uint64_t{65'535});
  parser
      .Add("--watchers", &options.watchers, "Open this many watches on the key")
      .Between(uint64_t{1}, uint64_t{1'000'000});
  parser
      .Add("--connections", &options.connections,
           "Spread the watches over this many connections")
      .Between(uint64_t{1}, uint64_t{1000});
  parser
      .Add("--rate", &options.rate, "Write the key this many times per second")
      .Positive();
  parser.Add("--warm-up-ms", &options.warm_up_ms,
             "Warm up for this long before measuring");
  parser
      .Add("--time-ms", &options.time_ms,
           "Measure for this long after the warm-up")
      .Positive();
  parser.AddFlag("--heartbeats", &options.heartbeats,
                 "Watch the heartbeats of etcd_load instead of writing");
  if (const auto code = ReadOptions(parser, argc, argv)) return *code;
  Watching watching(options);
  if (!watching.Run()) {
    std::fprintf(stderr, "port %d does not serve watches\n",
                 static_cast<int>(options.port));
    return 1;
  }
  watching.Print();
  return 0;
}

}  // namespace
}  // namespace jaco::bench

int main(int argc, char** argv) { return jaco::bench::Main(argc, argv); }
