// Generates load on local etcd-compatible servers and prints the throughput and
// latency as one line of JSON. tools/bench/side-by-side runs this program.

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/base/prng.h"
#include "jaco/cli/command_parser.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "tools/bench/etcd/calls.h"
#include "tools/bench/etcd/histogram.h"
#include "tools/bench/etcd/program.h"

namespace jaco::bench {
namespace {

struct Options {
  std::vector<std::string> ports;
  std::string what = "put";
  uint64_t clients = 1;
  uint64_t connections = 0;
  uint64_t keys = 100'000;
  uint64_t value = 256;
  uint64_t limit = 0;
  uint64_t revision = 0;
  uint64_t rate = 0;
  uint64_t calls = 0;
  uint64_t warm_up_ms = 1000;
  uint64_t time_ms = 5000;
  bool in_order = false;
  bool tls = false;
};

// Generates each request together with the gRPC method to call.
class Requests {
 public:
  explicit Requests(const Options& options)
      : options_(options),
        prng_(Now()),
        noise_(kNoiseBytes + options.value, '\0') {
    for (char& byte : noise_) byte = static_cast<char>(prng_.Next());
  }

  absl::string_view Next(uint64_t due, std::string* message) {
    if (options_.what == "heartbeat") return Heartbeat(due, message);
    if (options_.what == "grant") return Grant(message);
    if (options_.what == "keep-alive") return KeepAlive(message);
    if (options_.what == "list" || options_.what == "list-keys" ||
        options_.what == "count") {
      return List(message);
    }
    const bool reads = options_.what == "mixed"
                           ? prng_.Chance(1, 2)
                           : options_.what != "put" && options_.what != "txn";
    if (reads) return Get(message);
    if (options_.what == "txn") return Compare(message);
    FillPut(&put_);
    put_.SerializeToString(message);
    return "/etcdserverpb.KV/Put";
  }

 private:
  // Values are slices of this many random bytes, so they do not compress.
  static constexpr size_t kNoiseBytes = size_t{256} << 10;

  absl::string_view Get(std::string* message) {
    get_.set_key(Key());
    get_.set_serializable(options_.what == "stale-get");
    get_.SerializeToString(message);
    return "/etcdserverpb.KV/Range";
  }
  // Builds a read of the range that holds all keys of the load. With
  // --in-order, each read starts where the previous page ended.
  absl::string_view List(std::string* message) {
    get_.set_key(KeyOf(
        options_.in_order ? next_++ * options_.limit % options_.keys : 0));
    get_.set_range_end(KeyOf(options_.keys));
    get_.set_limit(static_cast<int64_t>(options_.limit));
    get_.set_revision(static_cast<int64_t>(options_.revision));
    get_.set_keys_only(options_.what == "list-keys");
    get_.set_count_only(options_.what == "count");
    get_.SerializeToString(message);
    return "/etcdserverpb.KV/Range";
  }
  // Builds a compare-and-swap transaction, as a lock or counter would.
  absl::string_view Compare(std::string* message) {
    etcdserverpb::Compare& compare = txn_.compare_size() == 0
                                         ? *txn_.add_compare()
                                         : *txn_.mutable_compare(0);
    auto& put = *(txn_.success_size() == 0 ? txn_.add_success()
                                           : txn_.mutable_success(0))
                     ->mutable_request_put();
    FillPut(&put);
    compare.set_key(put.key());
    compare.set_target(etcdserverpb::Compare::VERSION);
    compare.set_result(etcdserverpb::Compare::GREATER);
    compare.set_version(0);
    txn_.SerializeToString(message);
    return "/etcdserverpb.KV/Txn";
  }
  // Builds an update in the form that Kubernetes uses. The value starts with
  // `due`, from which etcd_watch computes the latency of the event.
  absl::string_view Heartbeat(uint64_t due, std::string* message) {
    if (txn_.compare().empty()) {
      etcdserverpb::Compare& compare = *txn_.add_compare();
      compare.set_target(etcdserverpb::Compare::MOD);
      compare.set_result(etcdserverpb::Compare::GREATER);
      compare.set_mod_revision(0);
      txn_.add_success();
      txn_.add_failure();
    }
    auto& put = *txn_.mutable_success(0)->mutable_request_put();
    FillPut(&put);
    std::string time;
    AppendLittleEndian(due, &time);
    put.mutable_value()->replace(0, time.size(), time);
    txn_.mutable_compare(0)->set_key(put.key());
    txn_.mutable_failure(0)->mutable_request_range()->set_key(put.key());
    txn_.SerializeToString(message);
    return "/etcdserverpb.KV/Txn";
  }
  // Builds a lease grant. Lease IDs start at 1.
  absl::string_view Grant(std::string* message) {
    etcdserverpb::LeaseGrantRequest grant;
    grant.set_id(static_cast<int64_t>(Number()) + 1);
    grant.set_ttl(3600);
    grant.SerializeToString(message);
    return "/etcdserverpb.Lease/LeaseGrant";
  }
  absl::string_view KeepAlive(std::string* message) {
    etcdserverpb::LeaseKeepAliveRequest renewal;
    renewal.set_id(static_cast<int64_t>(Number()) + 1);
    renewal.SerializeToString(message);
    return "/etcdserverpb.Lease/LeaseKeepAlive";
  }
  void FillPut(etcdserverpb::PutRequest* put) {
    put->set_key(Key());
    put->mutable_value()->assign(noise_, prng_.Below(kNoiseBytes),
                                 options_.value);
  }
  static std::string KeyOf(uint64_t number) {
    return absl::StrFormat("k%015d", number);
  }
  std::string Key() { return KeyOf(Number()); }
  uint64_t Number() {
    return options_.in_order ? next_++ % options_.keys
                             : prng_.Below(options_.keys);
  }

  const Options& options_;
  Prng prng_;
  std::string noise_;
  uint64_t next_ = 0;
  etcdserverpb::PutRequest put_;
  etcdserverpb::RangeRequest get_;
  etcdserverpb::TxnRequest txn_;
};

class Load {
 public:
  Load(const Options& options, const std::vector<uint16_t>& ports);
  ~Load() { close(epoll_); }
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;

  bool connected() const {
    return std::any_of(connections_.begin(), connections_.end(),
                       [](const auto& calls) { return calls->alive(); });
  }
  void Run();
  void Print() const;

 private:
  bool IsOver(uint64_t now) const;
  // Starts a call on `connection`. Its latency is measured from `due`, even if
  // the server delays the sending.
  void Begin(size_t connection, uint64_t due);
  void BeginByRate(uint64_t now);
  void Wait(int milliseconds);
  void Send(size_t connection);
  void Receive(size_t connection);
  void OnEnd(const Calls::End& end, uint64_t now);
  void Watch(size_t connection, int operation);

  const Options& options_;
  Requests requests_;
  const int epoll_ = epoll_create1(EPOLL_CLOEXEC);
  std::vector<std::unique_ptr<Calls>> connections_;
  std::string message_;
  std::vector<Calls::End> ends_;

  uint64_t begun_ = 0;
  uint64_t counts_from_ = 0;
  uint64_t ended_ = 0;
  uint64_t issued_ = 0;  // calls started by BeginByRate
  uint64_t good_ = 0;    // successful calls, including the warm-up
  uint64_t bad_ = 0;
  Histogram times_;
  uint64_t last_good_ = 0;
  uint64_t longest_gap_ = 0;
};

Load::Load(const Options& options, const std::vector<uint16_t>& ports)
    : options_(options), requests_(options) {
  for (size_t i = 0; i < options.connections; ++i) {
    connections_.push_back(
        std::make_unique<Calls>(ports[i % ports.size()], options.tls));
    if (connections_[i]->alive()) Watch(i, EPOLL_CTL_ADD);
  }
}

void Load::Watch(size_t connection, int operation) {
  const Calls& calls = *connections_[connection];
  epoll_event event = {};
  event.events = EPOLLIN;
  if (calls.is_full()) event.events |= EPOLLOUT;
  event.data.u64 = connection;
  epoll_ctl(epoll_, operation, calls.socket(), &event);
}

bool Load::IsOver(uint64_t now) const {
  return now >= counts_from_ + options_.time_ms * kSecond / 1000 ||
         (options_.calls != 0 && good_ >= options_.calls) || !connected();
}

void Load::Run() {
  begun_ = Now();
  counts_from_ = begun_ + options_.warm_up_ms * kSecond / 1000;
  if (options_.rate == 0) {
    for (uint64_t i = 0; i < options_.clients; ++i) {
      Begin(i % connections_.size(), begun_);
    }
  }
  for (size_t i = 0; i < connections_.size(); ++i) Send(i);
  while (!IsOver(Now())) {
    if (options_.rate != 0) BeginByRate(Now());
    Wait(options_.rate == 0 ? 20 : 1);
  }
  ended_ = Now();
}

void Load::Send(size_t connection) {
  Calls& calls = *connections_[connection];
  const bool was_full = calls.is_full();
  calls.Send();
  if (was_full != calls.is_full()) Watch(connection, EPOLL_CTL_MOD);
}

void Load::Begin(size_t connection, uint64_t due) {
  const absl::string_view path = requests_.Next(due, &message_);
  connections_[connection]->Begin(path, message_, due);
}

// Starts calls on schedule even if the server is slow, so that stalls show up
// in the latency.
void Load::BeginByRate(uint64_t now) {
  for (; issued_ <= (now - begun_) * options_.rate / kSecond; ++issued_) {
    size_t connection = issued_ % connections_.size();
    for (size_t i = 0; i < connections_.size(); ++i) {
      if (connections_[connection]->alive()) break;
      connection = (connection + 1) % connections_.size();
    }
    Begin(connection, begun_ + issued_ * kSecond / options_.rate);
  }
  for (size_t i = 0; i < connections_.size(); ++i) Send(i);
}

void Load::Wait(int milliseconds) {
  epoll_event events[256];
  const int count = epoll_wait(epoll_, events, 256, milliseconds);
  for (int i = 0; i < count; ++i) Receive(events[i].data.u64);
}

void Load::Receive(size_t connection) {
  Calls& calls = *connections_[connection];
  ends_.clear();
  calls.Receive(&ends_);
  const uint64_t now = Now();
  for (const Calls::End& end : ends_) {
    OnEnd(end, now);
    const bool needs_more = options_.calls == 0 || good_ < options_.calls;
    if (options_.rate == 0 && needs_more) Begin(connection, now);
  }
  if (calls.alive()) return Send(connection);
  bad_ += calls.open();
  epoll_ctl(epoll_, EPOLL_CTL_DEL, calls.socket(), nullptr);
}

void Load::OnEnd(const Calls::End& end, uint64_t now) {
  if (!end.good) {
    ++bad_;
    return;
  }
  ++good_;
  if (now < counts_from_) return;
  times_.Add(now - end.tag);
  if (last_good_ != 0) longest_gap_ = std::max(longest_gap_, now - last_good_);
  last_good_ = now;
}

void Load::Print() const {
  const double seconds =
      static_cast<double>(std::max(ended_, counts_from_ + 1) - counts_from_) /
      kSecond;
  absl::PrintF(
      "{\"calls\": %d, \"all_calls\": %d, \"errors\": %d, \"per_second\": "
      "%.1f, \"p50_us\": %.1f, \"p99_us\": %.1f, \"p999_us\": %.1f, "
      "\"longest_us\": %.1f, \"longest_gap_ms\": %.1f, \"cpu_s\": %.3f}\n",
      times_.count(), good_, bad_,
      static_cast<double>(times_.count()) / seconds,
      Micros(times_.Quantile(0.5)), Micros(times_.Quantile(0.99)),
      Micros(times_.Quantile(0.999)), Micros(times_.greatest()),
      Micros(std::max(longest_gap_, ended_ - std::max(last_good_, begun_))) /
          1e3,
      CpuSeconds());
}

cmd::CommandParser ParserFor(Options* options) {
  cmd::CommandParser parser("Generate load on etcd-compatible servers",
                            "etcd_load");
  parser
      .Add("--port", &options->ports,
           "Connect to these comma-separated local ports")
      .Required()
      .OneWordWithCommas();
  parser.Add("--what", &options->what, "Send this kind of request")
      .OneOf({"put", "get", "stale-get", "mixed", "txn", "grant", "keep-alive",
              "list", "list-keys", "count", "heartbeat"});
  parser.Add("--clients", &options->clients, "Keep this many calls in flight")
      .Between(uint64_t{1}, uint64_t{100'000});
  parser
      .Add("--connections", &options->connections,
           "Open this many connections (default: up to 16)")
      .Between(uint64_t{1}, uint64_t{20'000});
  parser.Add("--keys", &options->keys, "Use this many keys or leases")
      .Positive();
  parser.Add("--value", &options->value, "Write values of this many bytes")
      .Between(uint64_t{0}, uint64_t{1} << 20);
  parser.Add("--limit", &options->limit, "List at most this many keys");
  parser.Add("--revision", &options->revision,
             "List or count at this revision");
  parser.Add("--rate", &options->rate,
             "Start this many calls per second instead of using --clients");
  parser.Add("--calls", &options->calls, "Stop after this many calls");
  parser.Add("--warm-up-ms", &options->warm_up_ms,
             "Warm up for this long before measuring");
  parser.Add("--time-ms", &options->time_ms,
             "Measure for this long after the warm-up");
  parser.AddFlag("--in-order", &options->in_order, "Use the keys in order");
  parser.AddFlag("--tls", &options->tls, "Connect with TLS");
  return parser;
}

// Returns a typical number of connections for this many concurrent calls.
uint64_t ConnectionsFor(uint64_t clients) {
  if (clients < 4) return clients;
  return clients < 64 ? 4 : clients < 256 ? 8 : 16;
}

int Main(int argc, char** argv) {
  Options options;
  cmd::CommandParser parser = ParserFor(&options);
  if (const auto code = ReadOptions(parser, argc, argv)) return *code;
  std::vector<uint16_t> ports;
  for (const std::string& text : options.ports) {
    uint32_t port = 0;
    if (!absl::SimpleAtoi(text, &port) || port == 0 || port > 65'535) {
      std::fprintf(stderr, "--port %s: not a port\n", text.c_str());
      return 2;
    }
    ports.push_back(static_cast<uint16_t>(port));
  }
  if (options.connections == 0) {
    options.connections =
        std::max<uint64_t>(ConnectionsFor(options.clients), ports.size());
  }
  Load load(options, ports);
  if (!load.connected()) {
    std::fprintf(stderr, "nobody serves these ports\n");
    return 1;
  }
  load.Run();
  load.Print();
  return 0;
}

}  // namespace
}  // namespace jaco::bench

int main(int argc, char** argv) { return jaco::bench::Main(argc, argv); }
