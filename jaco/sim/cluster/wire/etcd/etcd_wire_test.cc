#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "google/protobuf/message.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/cluster/wire/etcd/probes.h"
#include "jaco/sim/cluster/wire/etcd/rig.h"
#include "jaco/sim/cluster/world/etcd/call_tap.h"
#include "jaco/sim/cluster/world/etcd/channel.h"
#include "jaco/sim/cluster/world/etcd/wire_call.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim::etcd_wire {
namespace {

void ExpectProbePasses(void (*probe)(Rig&), uint64_t seeds) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    Rig rig{Prng(seed)};
    probe(rig);
    rig.Finish();
    const auto& violation = rig.site().findings.first();
    ASSERT_FALSE(violation.has_value())
        << "seed " << seed << ": " << violation->detail;
  }
}

TEST(EtcdProbeTest, Traffic) { ExpectProbePasses(ProbeTraffic, 20); }
TEST(EtcdProbeTest, BadGrpcRequests) {
  ExpectProbePasses(ProbeBadGrpcRequests, 20);
}
TEST(EtcdProbeTest, LargeMessages) { ExpectProbePasses(ProbeLargeMessages, 1); }
TEST(EtcdProbeTest, UnfinishedRequests) {
  ExpectProbePasses(ProbeUnfinishedRequests, 20);
}
TEST(EtcdProbeTest, UnreadResponses) {
  ExpectProbePasses(ProbeUnreadResponses, 20);
}
TEST(EtcdProbeTest, LargeResponse) {
  ExpectProbePasses(ProbeLargeResponse, 20);
}
TEST(EtcdProbeTest, RequestLimit) { ExpectProbePasses(ProbeRequestLimit, 8); }
TEST(EtcdProbeTest, StreamLimit) { ExpectProbePasses(ProbeStreamLimit, 20); }
TEST(EtcdProbeTest, Routes) { ExpectProbePasses(ProbeRoutes, 20); }
TEST(EtcdProbeTest, BadJson) { ExpectProbePasses(ProbeBadJson, 20); }
TEST(EtcdProbeTest, Pipelining) { ExpectProbePasses(ProbePipelining, 20); }
TEST(EtcdProbeTest, Slots) { ExpectProbePasses(ProbeSlots, 20); }
TEST(EtcdProbeTest, BadBytes) { ExpectProbePasses(ProbeBadBytes, 20); }
TEST(EtcdProbeTest, Backpressure) { ExpectProbePasses(ProbeBackpressure, 20); }
TEST(EtcdProbeTest, BlockedWrite) { ExpectProbePasses(ProbeBlockedWrite, 20); }
TEST(EtcdProbeTest, StuckClients) { ExpectProbePasses(ProbeStuckClients, 20); }
TEST(EtcdProbeTest, Shutdown) { ExpectProbePasses(ProbeShutdown, 20); }

TEST(EtcdWireWorldTest, PassesWithKeysAndJobs) {
  SwarmOptions options;
  options.keys = true;
  options.hosts = 2;
  options.client_streams = true;
  options.fault_time = Seconds(3);
  const RunResult result = sim::Run(1, options, nullptr);
  ASSERT_FALSE(result.violation.has_value()) << result.violation->detail;
  EXPECT_GT(result.key_calls, 0u);
  EXPECT_EQ(sim::Run(1, options, nullptr).hash, result.hash);
}

// Plays a faulty transport or service.
class EtcdWireCheckerTest : public ::testing::Test, public server::Responder {
 protected:
  EtcdWireCheckerTest() { record_->method = &method_; }
  void TearDown() override {
    if (call_ != nullptr) call_->Cancel();
  }

  bool HasRoom() const override { return true; }
  void Send(const google::protobuf::Message& /*message*/) override {}
  void End(const absl::Status& /*status*/) override {}

  void Begin(server::CallMetadata received) {
    tap_.Expect(record_);
    call_ = tap_.Begin(method_, std::move(received), this);
  }
  void ReviewRepeatedly() {
    for (int i = 0; i < kOverdueReviews; ++i) tap_.Review();
  }
  void CallGateway() {
    Channel channel(rig_.site(), rig_.backend(), {.gateway_percent = 100},
                    Prng(1));
    WireCall call(channel, method_, {}, this);
    call.Send(etcdserverpb::RangeRequest());
    rig_.RunFor(Seconds(5));
  }
  std::string Violated() const {
    return rig_.site().findings.first().value_or(Violation()).invariant;
  }

  const etcd::Method& method_ =
      **etcd::FindGrpcMethod("/etcdserverpb.KV/Range");
  Rig rig_{Prng(1)};
  CallTap tap_{rig_.site(), rig_.backend().service};
  const std::shared_ptr<CallRecord> record_ = std::make_shared<CallRecord>();
  std::shared_ptr<server::Call> call_;
};

TEST_F(EtcdWireCheckerTest, ReportsARepeatedRequest) {
  record_->requests = {""};
  Begin({});
  call_->Receive(etcdserverpb::RangeRequest());
  EXPECT_EQ(Violated(), "");
  call_->Receive(etcdserverpb::RangeRequest());
  EXPECT_EQ(Violated(), "etcd_request_intact");
}

TEST_F(EtcdWireCheckerTest, ReportsALostToken) {
  record_->metadata.token = "token";
  Begin({});
  EXPECT_EQ(Violated(), "etcd_request_intact");
}

TEST_F(EtcdWireCheckerTest, ReportsChangedMetadata) {
  Begin({.has_leader = true});
  EXPECT_EQ(Violated(), "etcd_request_intact");
}

TEST_F(EtcdWireCheckerTest, ReportsACallThatOutlivesItsClient) {
  Begin({});
  ReviewRepeatedly();
  EXPECT_EQ(Violated(), "");
  record_->is_client_gone = true;
  ReviewRepeatedly();
  EXPECT_EQ(Violated(), "etcd_call_released");
}

TEST_F(EtcdWireCheckerTest, ReportsAMissedDeadline) {
  record_->metadata.timeout = Seconds(1);
  Begin(record_->metadata);
  rig_.RunFor(Seconds(1));
  ReviewRepeatedly();
  EXPECT_EQ(Violated(), "etcd_deadline");
}

TEST_F(EtcdWireCheckerTest, ReportsAnEarlyTimeout) {
  record_->metadata.timeout = Seconds(1);
  Begin(record_->metadata);
  rig_.calls()[0]->Finish(etcd::MakeError(etcd::Error::kDeadlineExceeded));
  EXPECT_EQ(Violated(), "etcd_deadline");
}

TEST_F(EtcdWireCheckerTest, ReportsAResponseThatWasNotEncoded) {
  rig_.backend().compute = [](env::Task /*job*/, env::Task done) { done(); };
  rig_.OnRequest([](ScriptedCall& call) {
    SendValue(call, 100'000);
    call.Finish(absl::OkStatus());
  });
  CallGateway();
  EXPECT_EQ(Violated(), "etcd_response_intact");
}

TEST_F(EtcdWireCheckerTest, ReportsALeakedSlot) {
  rig_.Configure({.streams_max = 1, .limits_gateway = true});
  rig_.backend().gateway.slots->Acquire(0, [] {});
  CallGateway();
  EXPECT_EQ(Violated(), "etcd_call_progress");
}

TEST_F(EtcdWireCheckerTest, ReportsAnUnexpectedResponse) {
  rig_.Configure({.gateway = false});
  ProbeBadJson(rig_);
  EXPECT_EQ(Violated(), "etcd_wire_protocol");
}

}  // namespace
}  // namespace jaco::sim::etcd_wire
