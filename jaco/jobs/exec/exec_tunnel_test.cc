#include "jaco/jobs/exec/exec_tunnel.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::jobs {
namespace {

struct EchoWorld {
  server::testing::ManualLoop loop;
  Prng prng{1};
  int open_streams = 0;
};

// Returns its input through a small buffer, in pieces of random size.
class EchoStream final : public env::ByteStream {
 public:
  explicit EchoStream(EchoWorld* world) : world_(*world) {
    ++world_.open_streams;
  }

  void Read(absl::Span<char> space, Done done) override {
    space_ = space;
    read_ = std::move(done);
    Transfer();
  }
  void Write(absl::Span<const absl::string_view> pieces, Done done) override {
    bytes_ = pieces.front();
    written_ = std::move(done);
    Transfer();
  }
  void Close() override {
    --world_.open_streams;
    read_ = nullptr;
    written_ = nullptr;
  }

 private:
  void Transfer() {
    if (!read_ || !written_) return;
    const size_t size =
        bytes_.copy(space_.data(), 1 + world_.prng.Below(space_.size()));
    for (Done* one : {&read_, &written_}) {
      world_.loop.Post([done = std::exchange(*one, nullptr), size]() mutable {
        done(size);
      });
    }
  }

  EchoWorld& world_;
  absl::Span<char> space_;
  absl::string_view bytes_;
  Done read_, written_;
};

// Connects a tunnel to a relay through a network that delays and loses steps
// and results, and delivers some steps after their timeout.
class ExecTunnelTest : public ::testing::Test, public EchoWorld {
 protected:
  using Result = absl::StatusOr<AgentRequestResult>;

  void SetUp() override { Connect(); }

  void Connect() {
    tunnel_ = std::make_shared<ExecTunnel>(
        ExecTunnel::Options{&loop, &loop, Milliseconds(500),
                            [this](const ExecStep& step, ExecRelay::Done done) {
                              Send(step, std::move(done));
                            },
                            [] {}});
    loss_percent_ = 0;
    tunnel_->Open();
    loop.Advance(Seconds(1));
  }

  Duration Delay() {
    if (loss_percent_ == 100) return Seconds(100'000);
    return prng.Between(Duration(), prng.Below(100) < loss_percent_
                                        ? Seconds(4)
                                        : Milliseconds(20));
  }

  void Send(const ExecStep& step, ExecRelay::Done done) {
    const auto once = std::make_shared<ExecRelay::Done>(std::move(done));
    const auto answer = [this, once](Duration delay, const Result& result) {
      loop.After(delay, [once, result] {
        if (*once) std::exchange(*once, nullptr)(result);
      });
    };
    answer(Seconds(1), MakeError(ErrorCode::kTimeout, "lost"));
    loop.After(Delay(), [this, step, answer] {
      if (step.kind() != ExecStep::KIND_OPEN) {
        return relay_->Serve(step, [this, answer](const Result& result) {
          answer(Delay(), result);
        });
      }
      AgentRequestResult result;
      result.set_offset(++sessions_);
      const absl::Status status =
          relay_->Open(sessions_, std::make_unique<EchoStream>(this));
      answer(Delay(), status.ok() ? Result(result) : status);
    });
  }

  std::optional<ExecRelay> relay_{&loop};
  std::shared_ptr<ExecTunnel> tunnel_;
  uint64_t loss_percent_ = 0;
  uint64_t sessions_ = 0;
};

TEST_F(ExecTunnelTest, DeliversEveryByteOnceOverALossyNetwork) {
  constexpr int kFrames = 60;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    prng = Prng(seed);
    Connect();
    loss_percent_ = 25;
    std::string sent, received;
    for (int round = 0, frames = 0;
         frames < kFrames || received.size() < sent.size(); ++round) {
      ASSERT_LT(round, 10'000) << tunnel_->status();
      if (frames < kFrames && tunnel_->HasSpace()) {
        const std::string data(prng.Below(50'000), static_cast<char>(frames++));
        sent += data;
        tunnel_->Write({ExecFrame::kStdin, data});
      }
      loop.Advance(Delay() / 4);
      if (const auto frame = tunnel_->Read()) received += frame->data;
    }
    ASSERT_TRUE(sent == received);
  }
}

TEST_F(ExecTunnelTest, AStalledReaderStopsTheWriterAndKeepsTheSession) {
  int frames = 0;
  for (; tunnel_->HasSpace(); loop.Advance(Seconds(1))) {
    ASSERT_LT(++frames, 32);
    tunnel_->Write({ExecFrame::kStdin, std::string(64 << 10, 'x')});
  }
  loop.Advance(ExecRelay::kIdleTimeout * 3);
  for (; tunnel_->Read(); loop.Advance(Seconds(1))) --frames;
  EXPECT_EQ(frames, 0);
}

TEST_F(ExecTunnelTest, KeepsTheSessionWithoutReadsOrInput) {
  for (int i = 0; i < 2; ++i)
    tunnel_->Write({ExecFrame::kStdin, std::string(kExecFrameBytesMax, 'x')});
  loop.Advance(ExecRelay::kIdleTimeout * 3);
  EXPECT_EQ(open_streams, 1);
  tunnel_->Close();
  loop.Advance(Seconds(1));
  EXPECT_EQ(open_streams, 0);
}

TEST_F(ExecTunnelTest, BothEndsGiveUpAfterALongPartition) {
  loss_percent_ = 100;
  loop.Advance(ExecRelay::kIdleTimeout - Seconds(2));
  EXPECT_TRUE(tunnel_->status().ok());
  EXPECT_EQ(open_streams, 1);
  loop.Advance(Seconds(5));
  EXPECT_EQ(CodeOf(tunnel_->status()), ErrorCode::kTimeout);
  EXPECT_EQ(open_streams, 0);
}

TEST_F(ExecTunnelTest, DoesNotReopenAfterARestartOfTheAgent) {
  relay_.emplace(&loop);
  loop.Advance(Seconds(3));
  EXPECT_EQ(CodeOf(tunnel_->status()), ErrorCode::kNotFound);
  EXPECT_EQ(open_streams, 0);
}

TEST_F(ExecTunnelTest, LimitsTheSessionsOfANode) {
  std::vector<std::shared_ptr<ExecTunnel>> open;
  for (; tunnel_->status().ok() && open.size() < 100; Connect())
    open.push_back(tunnel_);
  EXPECT_EQ(open.size(), ExecRelay::kSessionsMax);
  EXPECT_EQ(CodeOf(tunnel_->status()), ErrorCode::kRateLimited);
}

}  // namespace
}  // namespace jaco::jobs
