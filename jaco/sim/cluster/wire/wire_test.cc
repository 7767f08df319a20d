#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/net/peer_protocol/frame_reader.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/cluster/wire/http/http_scenarios.h"
#include "jaco/sim/cluster/wire/http/http_test_bed.h"
#include "jaco/sim/cluster/wire/http/http_wire_workload.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/http/http_ledger.h"
#include "jaco/sim/cluster/world/http/http_port.h"
#include "jaco/sim/cluster/world/http/response_reader.h"
#include "jaco/sim/cluster/world/peer/frame_ledger.h"
#include "jaco/sim/cluster/world/peer/peer_port.h"
#include "jaco/sim/cluster/world/peer/sim_peer_link.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/observer.h"

namespace jaco::sim {
namespace {

TEST(ResponseReaderTest, RejectsMalformedResponses) {
  for (const char* rest :
       {"\r\n", "Content-Length: x\r\n\r\n", "No colon\r\n\r\n",
        "Content-Length: 0\r\nContent-Length: 0\r\n\r\n",
        "Content-Length: 0\r\nTransfer-Encoding: chunked\r\n\r\n",
        "Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n"}) {
    std::string input = std::string("HTTP/1.1 200 OK\r\n") + rest;
    EXPECT_FALSE(ResponseReader().Consume(input, false).ok()) << rest;
  }
}

TEST(HttpLedgerTest, FindsChangedAndRepeatedMessages) {
  HttpLedger ledger;
  const auto handle = [&](const char* tag, const char* body) {
    return ledger
        .Handle(
            {.method = "GET", .target = "/", .body = body, .content_type = tag},
            server::Caller::Local(), [](const net::HttpResponse&) {},
            [](uint64_t, const net::HttpRequest&, net::HttpReply reply) {
              reply({.body = "a"});
            })
        .ok();
  };
  const auto record = ledger.Add({.target = "/"}, "");
  ledger.Add({.target = "/"}, "");
  EXPECT_TRUE(handle("1;", ""));
  EXPECT_FALSE(handle("1;", ""));
  EXPECT_FALSE(handle("2;", "changed"));
  for (const char body : {'a', 'b'}) {
    std::string input =
        "HTTP/1.1 200 OK\r\nCache-Control: no-store\r\nContent-Type: "
        "application/json\r\nContent-Length: 1\r\n\r\n";
    input += body;
    ResponseReader reader;
    ASSERT_TRUE(reader.Consume(input, false).ok());
    EXPECT_EQ(record->Compare(reader).ok(), body == 'a');
  }
}

TEST(FrameLedgerTest, FindsChangedRepeatedAndWithheldFrames) {
  FrameBacklog backlog;
  backlog.Push({std::make_shared<const std::string>("ab")});
  std::string start = net::EncodeHello({.sender = 1});
  net::AppendFrameHeader(2, &start);
  EXPECT_FALSE(FrameLedger().OnWrite({start, "ba"}, backlog).ok());
  FrameLedger ledger;
  EXPECT_TRUE(ledger.OnWrite({start, "ab"}, backlog).ok());
  ledger.OnWritten(start.size() + 1);
  EXPECT_FALSE(ledger.OnWrite({"ab"}, backlog).ok());
  ledger.OnReceived(start.size() + 2);
  EXPECT_FALSE(ledger.OnRead().ok());
  Fabric::Parcel parcel;
  EXPECT_FALSE(ledger.OnDelivered("aa", &parcel).ok());
  EXPECT_TRUE(ledger.OnDelivered("ab", &parcel).ok());
  EXPECT_FALSE(ledger.OnDelivered("ab", &parcel).ok());
}

TEST(FrameLedgerTest, FindsQueuesThatDropEarlyOrGrowTooLarge) {
  FrameBacklog backlog;
  net::PeerTransportOptions limits;
  limits.queue_frames_max = 2;
  limits.queue_bytes_max = 5;
  const auto expect_drops = [&](size_t size, uint64_t dropped) {
    EXPECT_TRUE(backlog.CheckSend(size, dropped, limits).ok());
    EXPECT_FALSE(backlog.CheckSend(size, 1 - dropped, limits).ok());
  };
  backlog.Push({std::make_shared<const std::string>("ab")});
  expect_drops(3, 0);
  expect_drops(4, 1);
  backlog.Push({std::make_shared<const std::string>("c")});
  expect_drops(1, 1);
}

TEST(StreamLeakTest, FindsPeerConnectionsThatPileUp) {
  SwarmOptions options;
  options.peer_streams = true;
  Trace trace(nullptr);
  World world(1, options, trace);
  while (world.Leader() == kWorld) ASSERT_TRUE(world.Step());
  auto& port = *static_cast<PeerPort*>(world.fabric().stream_port(1));
  for (int i = 0; i < 2002; ++i) SimPeerLink::OpenInvalid(port, 2, "x");
  EXPECT_THAT(world.findings().first().value().detail,
              ::testing::HasSubstr("connections have leaked"));
}

// Once the goal is reached, makes server 1 hold a connection that its client
// has closed.
struct LeakingRunner final : Runner {
  explicit LeakingRunner(World& driven) : world(driven) {}

  bool RunUntil(Instant, absl::string_view,
                absl::FunctionRef<bool()> done) override {
    while (!done() && world.Step()) {
    }
    world.Pause(1);
    world.node(1).http()->Connect(client, "", {}, Prng(1))->Close();
    return done();
  }

  World& world;
  StreamHost client{world.queue(), kWorld};
};

TEST(StreamLeakTest, FindsHttpConnectionThatIsNotReleased) {
  SwarmOptions options;
  options.client_streams = true;
  Trace trace(nullptr);
  World world(1, options, trace);
  while (world.Leader() == kWorld) ASSERT_TRUE(world.Step());
  LeakingRunner runner(world);
  EXPECT_FALSE(HttpWireWorkload(world, {}).Recover(runner));
}

TEST(HttpScenarioTest, SeedsPass) {
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    EXPECT_EQ(RunHttpScenario(seed), absl::OkStatus()) << seed;
  }
}

TEST(HttpScenarioTest, FindsConnectionThatClosesEarly) {
  HttpTestBed bed(1);
  bed.ExpectClosed(bed.Connect(""), Seconds(80));
  EXPECT_THAT(bed.Finish().ToString(),
              ::testing::HasSubstr("closed after 75000 ms"));
}

TEST(SimApiClientTest, ReportsResponsesTimeoutsAndCrashes) {
  for (const bool streams : {false, true}) {
    SwarmOptions options;
    options.client_streams = streams;
    options.fault_time = Duration();
    Trace trace(nullptr);
    World world(1, options, trace);
    while (world.now() < Instant() + Seconds(2)) ASSERT_TRUE(world.Step());
    ApiClient client(world, "client");
    const auto call = [&](ApiRequest request) {
      absl::StatusOr<ApiResponse> result;
      client.Call(
          1, std::move(request),
          [&](const auto& response) { result = response; },
          [&](absl::string_view) {
            world.Crash(1, StopKind::kKill, Seconds(1));
          });
      while (client.busy() && world.Step()) {
      }
      return result;
    };
    EXPECT_EQ(call({.target = "/v1/jobs"}).value().status, 200);
    EXPECT_EQ(call({.target = "/v1/audit", .local = false}).value().status,
              401);
    world.Pause(1);
    EXPECT_TRUE(absl::IsDeadlineExceeded(
        call({.target = "/", .timeout = Milliseconds(10)}).status()));
    world.Resume(1);
    EXPECT_TRUE(absl::IsUnavailable(
        call({.target = "/v1/event/stream", .timeout = Seconds(20)}).status()));
    EXPECT_FALSE(world.findings().first().has_value());
  }
}

// Counts the frames for which a report can draw an arrow.
struct FrameArrowCounter final : Observer {
  void OnLine(const TraceLine& line) override {
    if (line.label.kind == EventKind::kSend) sent.insert(line.frame);
    if (line.label.kind == EventKind::kFrame) arrows += sent.erase(line.frame);
  }

  std::set<uint64_t> sent;
  uint64_t arrows = 0;
};

TEST(StreamWorldsTest, SeedsPassAndShowTheirFrames) {
  const ClusterSubject cluster;
  const Subject& subject = cluster;
  FrameArrowCounter counter;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SwarmOptions options = DrawSwarmOptions(seed);
    options.peer_streams = options.client_streams = true;
    options.fault_time = Seconds(5);
    const Scenario scenario = subject.Draw(seed, options);
    const RunResult result = subject.Run(scenario, &counter);
    EXPECT_FALSE(result.violation.has_value()) << result.violation->detail;
    EXPECT_EQ(subject.Run(scenario, nullptr).hash, result.hash);
  }
  EXPECT_GT(counter.arrows, 1000);
}

}  // namespace
}  // namespace jaco::sim
