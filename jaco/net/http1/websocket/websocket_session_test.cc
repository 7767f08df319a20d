#include "jaco/net/http1/websocket/websocket_session.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::net {
namespace {

using server::testing::ManualLoop;

class ManualTimer final : public env::Timer {
 public:
  explicit ManualTimer(ManualLoop* loop) : loop_(loop) {}
  void Set(Duration delay, env::Task task) override {
    Cancel();
    id_ = loop_->After(delay, std::move(task));
  }
  void Cancel() override { loop_->Cancel(id_); }

 private:
  ManualLoop* const loop_;
  env::TimerId id_ = 0;
};

// Holds the pending operations until the test completes them.
struct HeldStream final : env::ClientStream {
  void Read(absl::Span<char> into, Done done) override {
    space = into;
    read = std::move(done);
  }
  void Write(absl::Span<const absl::string_view> pieces, Done done) override {
    bytes = pieces.front();
    written = std::move(done);
  }
  void Close() override {
    read = nullptr;
    written = nullptr;
  }
  void SetTimeout(Duration) override {}
  void ClearTimeout() override {}
  void Cancel() override {}
  bool HasHungUp() override { return false; }
  void ShutDown(bool, env::Task) override {}

  absl::Span<char> space;
  absl::string_view bytes;
  Done read, written;
};

struct BodyState {
  std::vector<std::string> received;
  BodyStream::Ready resume;
  std::string failure;
  int unsent = 0;
};

// Pauses after every message.
struct PausingBody final : BodyStream {
  explicit PausingBody(BodyState* shared) : state(*shared) {}
  std::optional<std::string> Next(Ready) override {
    if (state.unsent == 0) return "";
    return absl::StrCat(state.unsent--);
  }
  bool Receive(absl::string_view message, Ready ready) override {
    state.received.emplace_back(message);
    state.resume = std::move(ready);
    return false;
  }
  std::string Failure() override { return state.failure; }

  BodyState& state;
};

class WebSocketSessionTest : public ::testing::Test, public env::Reactor {
 protected:
  std::unique_ptr<env::Timer> NewTimer() override {
    return std::make_unique<ManualTimer>(&loop_);
  }
  void Post(env::Task task) override { loop_.Post(std::move(task)); }
  Instant Now() const override { return loop_.Now(); }
  absl::Time WallNow() const override { return loop_.WallNow(); }

  void SetUp() override {
    session_ = std::make_shared<WebSocketSession>(stream_, this, "",
                                                  [this] { TearDown(); });
    session_->Start();
  }
  void TearDown() override {
    if (session_ != nullptr) std::exchange(session_, nullptr)->Stop();
    stream_->Close();
  }
  void Serve() { session_->Serve(std::make_unique<PausingBody>(&body_)); }

  // Lets the client read and write until nothing moves.
  void Exchange() {
    for (loop_.Run();; loop_.Run()) {
      unread_ += client_.TakeOutput();
      if (stream_->written) {
        client_.Feed(stream_->bytes.substr(0, 1));
        std::exchange(stream_->written, nullptr)(1);
      } else if (stream_->read && !unread_.empty()) {
        const size_t size =
            unread_.copy(stream_->space.data(), stream_->space.size());
        unread_.erase(0, size);
        std::exchange(stream_->read, nullptr)(size);
      } else {
        return;
      }
    }
  }

  ManualLoop loop_;
  BodyState body_;
  WebSocketCodec client_{[](uint8_t* bytes, size_t size) {
    std::ranges::fill(bytes, bytes + size, 7);
  }};
  std::string unread_;
  const std::shared_ptr<HeldStream> stream_ = std::make_shared<HeldStream>();
  std::shared_ptr<WebSocketSession> session_;
};

TEST_F(WebSocketSessionTest, HoldsMessagesUntilTheBodyWantsThem) {
  std::string first;
  session_->AwaitMessage(Seconds(5),
                         [&](const std::string& message) { first = message; });
  for (const char* text : {"token", "a", "b"}) client_.Send(text);
  Exchange();
  EXPECT_EQ(first, "token");
  Serve();
  loop_.Advance(Seconds(300));
  ASSERT_EQ(absl::StrJoin(body_.received, ","), "a");
  EXPECT_FALSE(stream_->read);
  body_.resume();
  Exchange();
  EXPECT_EQ(absl::StrJoin(body_.received, ","), "a,b");
}

TEST_F(WebSocketSessionTest, EndsWithoutAFirstMessage) {
  session_->AwaitMessage(Seconds(5), [](const std::string&) {});
  loop_.Advance(Seconds(5));
  EXPECT_EQ(session_, nullptr);
}

TEST_F(WebSocketSessionTest, PullsOnlyAsFastAsTheClientReads) {
  body_.unsent = 10;
  Serve();
  loop_.Advance(Seconds(30));
  EXPECT_EQ(body_.unsent, 9);
  Exchange();
  for (int i = 10; i > 0; --i)
    EXPECT_EQ(client_.TakeMessage(), absl::StrCat(i));
}

TEST_F(WebSocketSessionTest, LastsAsLongAsTheClientAnswersPings) {
  Serve();
  for (int i = 0; i < 10; ++i) {
    loop_.Advance(Seconds(50));
    Exchange();
  }
  ASSERT_NE(session_, nullptr);
  loop_.Advance(WebSocketSession::kSilenceMax);
  EXPECT_EQ(session_, nullptr);
}

TEST_F(WebSocketSessionTest, SendsAFailureThatIsTooLongForACloseFrame) {
  body_.failure = std::string(122, 'x') + "é";
  Serve();
  loop_.Advance(WebSocketSession::kPingInterval);
  Exchange();
  EXPECT_EQ(client_.TakeMessage(),
            absl::StrCat(R"({"error":")", body_.failure, "\"}"));
  EXPECT_EQ(session_, nullptr);
}

TEST_F(WebSocketSessionTest, RejectsAnOversizedMessage) {
  Serve();
  client_.Send(std::string(WebSocketCodec::kMessageBytesMax + 1, 'x'));
  Exchange();
  EXPECT_TRUE(body_.received.empty());
  EXPECT_EQ(session_, nullptr);
}

TEST(WebSocketCodecTest, LimitsTheFragmentsOfEachMessage) {
  WebSocketCodec codec;
  const auto receive = [&codec](int fragments) {
    for (int i = 1; i <= fragments; ++i) {
      const char kind = i == 1 ? '\x01' : i == fragments ? '\x80' : '\0';
      codec.Feed(std::string{kind, '\x81', 0, 0, 0, 0, 'x'});
    }
    return codec.TakeMessage().value_or("");
  };
  EXPECT_EQ(receive(4096), std::string(4096, 'x'));
  EXPECT_EQ(receive(2), "xx");
  EXPECT_EQ(receive(4097), "");
  EXPECT_TRUE(codec.input_ended());
  EXPECT_EQ(codec.TakeOutput(), "\x88\x02\x03\xf1");  // Close code 1009.
}

TEST(WebSocketAcceptTest, MatchesTheExampleOfRfc6455) {
  EXPECT_EQ(WebSocketAccept("dGhlIHNhbXBsZSBub25jZQ=="),
            "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
}

}  // namespace
}  // namespace jaco::net
