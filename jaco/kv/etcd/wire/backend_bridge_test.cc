#include "jaco/kv/etcd/wire/backend_bridge.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::net {
namespace {

using google::protobuf::Message;

class ServedCall final : public server::Call {
 public:
  using Call::HasRoom;

  void SendBytes(size_t bytes) {
    etcdserverpb::WatchResponse response;
    response.mutable_cancel_reason()->resize(bytes, 'x');
    Send(response);
  }

  std::string steps;

 private:
  void OnMessage(Message&&) override { steps += "message "; }
  void OnHalfClose() override { steps += "half-close "; }
  void OnWritable() override { steps += "resume "; }
};

class BackendBridgeTest : public testing::Test,
                          private server::CallSource,
                          private server::Responder {
 protected:
  BackendBridgeTest() {
    bridge_.emplace(
        EtcdBackend{.service = this,
                    .page = nullptr,
                    .grpc = {},
                    .compute = nullptr,
                    .report_unsent = [this](size_t bytes) { unsent_ = bytes; }},
        BackendBridge::Loops{&server_, &clients_, &server_}, &clients_);
    backend_ = bridge_->ClientBackend();
    call_ = backend_.service->Begin(
        **etcd::FindGrpcMethod("/etcdserverpb.Watch/Watch"), {.token = "t"},
        this);
    call_->Receive(etcdserverpb::WatchRequest());
    Settle();
  }
  ~BackendBridgeTest() override {
    call_->Cancel();
    bridge_.reset();
  }

  void Settle() {
    for (int i = 0; i < 4; ++i) {
      clients_.Run();
      server_.Run();
    }
  }

  server::testing::ManualLoop server_;
  server::testing::ManualLoop clients_;
  server::OpenCalls open_{.clock = &server_};
  server::CallCounts counts_;
  std::optional<BackendBridge> bridge_;
  EtcdBackend backend_;
  std::shared_ptr<server::Call> call_;
  const std::shared_ptr<ServedCall> served_ = std::make_shared<ServedCall>();
  size_t unsent_ = 0;
  bool has_room_ = true;
  int responses_ = 0;
  std::optional<absl::Status> status_;

 private:
  std::shared_ptr<server::Call> Begin(const etcd::Method& method,
                                      server::CallMetadata metadata,
                                      server::Responder* responder) override {
    served_->Begin(method, metadata, responder, &open_, &counts_);
    return served_;
  }
  bool HasRoom() const override { return has_room_; }
  void Send(const Message&) override { ++responses_; }
  void End(const absl::Status& status) override { status_ = status; }
};

TEST_F(BackendBridgeTest, CarriesACallInBothDirections) {
  call_->HalfClose();
  Settle();
  EXPECT_EQ(served_->metadata().token, "t");
  EXPECT_EQ(served_->steps, "message half-close ");
  served_->SendBytes(1);
  served_->End(absl::NotFoundError("gone"));
  server_.Run();
  EXPECT_EQ(responses_, 0);
  clients_.Run();
  EXPECT_EQ(responses_, 1);
  EXPECT_EQ(status_, absl::NotFoundError("gone"));
}

TEST_F(BackendBridgeTest, DropsResponsesThatCrossACancellation) {
  call_->Cancel();
  served_->SendBytes(1);
  Settle();
  EXPECT_FALSE(served_->IsOpen());
  EXPECT_EQ(responses_, 0);
}

TEST_F(BackendBridgeTest, CancelsOpenCallsAtItsEnd) {
  call_->Cancel();
  bridge_.reset();
  EXPECT_FALSE(served_->IsOpen());
}

TEST_F(BackendBridgeTest, PausesAStreamUntilItsConnectionHasRoom) {
  has_room_ = false;
  while (served_->HasRoom() && responses_ < 100) {
    served_->SendBytes(BackendBridge::kStreamWindowBytes / 8);
    Settle();
  }
  EXPECT_EQ(responses_, 8);
  EXPECT_EQ(served_->steps, "message ");
  has_room_ = true;
  call_->Resume();
  Settle();
  EXPECT_EQ(served_->steps, "message resume ");
  EXPECT_TRUE(served_->HasRoom());
}

TEST_F(BackendBridgeTest, CountsResponsesUntilTheConnectionsDo) {
  served_->SendBytes(1'000'000);
  server_.Run();
  EXPECT_GT(unsent_, 1'000'000U);
  backend_.report_unsent(700);
  Settle();
  EXPECT_EQ(unsent_, 700U);
}

}  // namespace
}  // namespace jaco::net
