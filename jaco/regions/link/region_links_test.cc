#include "jaco/regions/link/region_links.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <optional>

#include "jaco/base/error.h"
#include "jaco/regions/link/testing/link_world.h"

namespace jaco::regions {
namespace {

using ::testing::HasSubstr;

// A body without an end, which counts its pieces.
class EndlessBody final : public net::BodyStream {
 public:
  explicit EndlessBody(std::shared_ptr<int> pieces)
      : pieces_(std::move(pieces)) {}
  std::optional<std::string> Next(Ready) override {
    ++*pieces_;
    return std::string(64 << 10, 'x');
  }

 private:
  const std::shared_ptr<int> pieces_;
};

class RegionLinksTest : public ::testing::Test {
 protected:
  struct Pending {
    net::RequestHandle handle;
    std::optional<absl::StatusOr<net::HttpResponse>> result;
    Duration took;
    bool authenticated = false;

    std::string text() const {
      if (!result) return "no result";
      return result->ok() ? (*result)->body : result->status().ToString();
    }
  };

  // Sends a request from east, and lets `time` pass.
  Pending& Send(const std::string& region, Duration time = Seconds(5)) {
    Pending& pending = pending_.emplace_back();
    pending.handle = east_.links.Forward(
        region,
        {.method = "GET", .target = "/v1/jobs?region=a&b", .token = "t"},
        [&pending] { pending.authenticated = true; },
        [this, &pending, sent = world_.reactor.Now()](
            absl::StatusOr<net::HttpResponse> result) {
          pending.result = std::move(result);
          pending.took = world_.reactor.Now() - sent;
        });
    world_.reactor.RunFor(time);
    return pending;
  }

  void HoldRequests() {
    west_.handler = [this](const auto&, net::HttpReply reply) {
      held_.push_back(std::move(reply));
    };
  }

  LinkWorld world_;
  FakeRegionServer& east_ = world_.Add("east", "e:1");
  FakeRegionServer& west_ = world_.Add("west", "w:1");
  std::vector<net::HttpReply> held_;
  std::deque<Pending> pending_;
};

TEST_F(RegionLinksTest, ARequestTakesOneRoundTripOnAnOpenLink) {
  EXPECT_EQ(Send("west").text(), "west");
  EXPECT_EQ(Send("west").took, LinkWorld::kDelay * 2);
  EXPECT_EQ(world_.connections, 1U);
  EXPECT_EQ(west_.served.back().target, "/v1/jobs?region=west&b");
}

TEST_F(RegionLinksTest, NothingIsSentToAnotherClusterAtTheSameAddress) {
  FakeRegionServer& other = world_.Add("other", "o:1");
  world_.addresses["west"].servers = {"o:1"};
  EXPECT_THAT(Send("west").text(), HasSubstr("belongs to another cluster"));
  EXPECT_TRUE(other.served.empty());
}

TEST_F(RegionLinksTest, AProofDoesNotHoldOnAnotherConnection) {
  west_.behind_proxy = true;
  EXPECT_THAT(Send("west").text(), HasSubstr("must not terminate TLS"));
  EXPECT_TRUE(west_.served.empty());
}

TEST_F(RegionLinksTest, ARemovedRegionMayOnlyCallServices) {
  HoldRequests();
  Pending& open = Send("west", Milliseconds(1200));
  EXPECT_TRUE(open.authenticated);
  west_.distrusted.insert("east");
  EXPECT_THAT(Send("west").text(), HasSubstr("does not trust"));
  EXPECT_THAT(open.text(), HasSubstr("lost the connection"));
  EXPECT_EQ(west_.served.size(), 1U);

  std::string echo;
  east_.links.Call(world_.addresses["west"], "echo", "hello", Seconds(1),
                   [&](const auto& result) { echo = result.value_or(""); });
  world_.reactor.RunFor(Seconds(1));
  EXPECT_EQ(echo, "hello");
}

TEST_F(RegionLinksTest, ALongWaitSucceedsButSilenceFailsWithinFiveSeconds) {
  HoldRequests();
  Pending& waiting = Send("west", Seconds(600));
  ASSERT_FALSE(waiting.result);
  west_.is_cut_off = true;
  EXPECT_EQ(CodeOf(Send("west").result.value().status()), ErrorCode::kTimeout);
  EXPECT_THAT(waiting.text(), HasSubstr("may still take effect"));
  EXPECT_THAT(Send("west").text(), HasSubstr("No path to region"));
}

TEST_F(RegionLinksTest, ACallHasATimeout) {
  absl::Status status;
  east_.links.Call(world_.addresses["west"], "never", "", Seconds(20),
                   [&](const auto& result) { status = result.status(); });
  world_.reactor.RunFor(Seconds(19));
  EXPECT_TRUE(status.ok());
  world_.reactor.RunFor(Seconds(1));
  EXPECT_THAT(status.message(), HasSubstr("did not respond in time"));
}

TEST_F(RegionLinksTest, AnotherServerReplacesOneThatCannotServe) {
  const std::function<void(FakeRegionServer&)> faults[] = {
      [](auto& server) { server.is_cut_off = true; },
      [](auto& server) { server.knows_leader = false; },
      [](auto& server) { server.links.Finish([] {}); }};
  FakeRegionServer* used = &west_;
  ASSERT_EQ(Send("west").text(), "west");
  for (const auto& fault : faults) {
    world_.addresses["west"].servers.erase(
        world_.addresses["west"].servers.begin(),
        world_.addresses["west"].servers.end() - 1);
    FakeRegionServer& next =
        world_.Add("west", "w:" + std::to_string(world_.servers.size()));
    fault(*used);
    world_.reactor.RunFor(Seconds(5));
    EXPECT_EQ(Send("west").text(), "west");
    EXPECT_EQ(next.served.size(), 1U);
    used = &next;
  }
}

TEST_F(RegionLinksTest, RemovingAServerFailsNoRequest) {
  HoldRequests();
  Pending& begun = Send("west", Seconds(1));
  FakeRegionServer& next = world_.Add("west", "w:2");
  west_.is_removed = true;
  EXPECT_EQ(Send("west", Seconds(1)).text(), "west");
  EXPECT_EQ(next.served.size(), 1U);
  ASSERT_EQ(held_.size(), 1U);
  held_[0]({.body = "late"});
  world_.reactor.RunFor(Seconds(1));
  EXPECT_EQ(begun.text(), "late");
}

TEST_F(RegionLinksTest, AReadThatARemovalInterruptsIsRepeated) {
  ASSERT_EQ(Send("west").text(), "west");
  world_.Add("west", "w:2");
  HoldRequests();
  Pending& begun = Send("west", Seconds(1));
  west_.is_removed = true;
  held_.at(0)({.status = 500, .body = "removed"});
  world_.reactor.RunFor(Seconds(1));
  EXPECT_EQ(begun.text(), "west");
}

TEST_F(RegionLinksTest, ARemovedServerDoesNotKeepRequestsWaiting) {
  HoldRequests();
  Pending& waiting = Send("west", Seconds(1));
  west_.is_removed = true;
  EXPECT_THAT(Send("west").text(), HasSubstr("No path to region"));
  EXPECT_THAT(waiting.text(), HasSubstr("lost the connection"));
}

TEST_F(RegionLinksTest, ASlowClientPausesItsStreamAndNoOtherRequest) {
  const auto pieces = std::make_shared<int>();
  west_.handler = [&](const auto&, net::HttpReply reply) {
    reply({.stream = std::make_unique<EndlessBody>(pieces)});
  };
  Pending& slow = Send("west", Seconds(30));
  EXPECT_EQ(*pieces, 8);
  west_.handler = nullptr;
  EXPECT_EQ(Send("west").took, LinkWorld::kDelay * 2);

  net::BodyStream& body = *slow.result.value().value().stream;
  for (int i = 0; i < 4; ++i) EXPECT_NE(body.Next([] {}), "");
  world_.reactor.RunFor(Seconds(1));
  EXPECT_EQ(*pieces, 12);

  slow = {};
  world_.reactor.RunFor(Seconds(1));
  EXPECT_EQ(pieces.use_count(), 1);
}

TEST_F(RegionLinksTest, ResponsesDoNotPileUpOnASlowNetwork) {
  west_.is_slow = true;
  west_.handler = [](const auto&, net::HttpReply reply) {
    reply({.body = std::string(kLinkBacklogBytes + 1, 'x')});
  };
  Send("west", Seconds(15));
  Send("west");
  EXPECT_EQ(world_.connections, 1U);
  EXPECT_EQ(west_.served.size(), 1U);
}

TEST_F(RegionLinksTest, RequestsDoNotPileUpOnASlowNetwork) {
  west_.is_slow = true;
  east_.links.Call(world_.addresses["west"], "echo",
                   std::string(kLinkBacklogBytes + 1, 'x'), Seconds(1),
                   [](const auto&) {});
  EXPECT_EQ(Send("west", Seconds(15)).text(), "no result");
  EXPECT_THAT(Send("west").text(), HasSubstr("too slow"));
}

TEST_F(RegionLinksTest, ALostLinkBreaksItsStreams) {
  west_.handler = [&](const auto&, net::HttpReply reply) {
    reply({.stream = std::make_unique<EndlessBody>(std::make_shared<int>())});
  };
  net::BodyStream& body = *Send("west").result.value().value().stream;
  west_.links.Close();
  world_.reactor.RunFor(Seconds(1));
  while (body.Next([] {})) {
  }
  EXPECT_TRUE(body.IsBroken());
}

TEST_F(RegionLinksTest, ARequestGoesOnToTheAuthorityButDoesNotCircle) {
  FakeRegionServer& south = world_.Add("south", "s:1");
  const auto send_to = [](const char* region) {
    return [region](const auto&, net::HttpReply reply) {
      reply({.status = 500, .body = "no path", .forward_to = region});
    };
  };
  west_.handler = send_to("south");
  EXPECT_EQ(Send("west").text(), "south");
  EXPECT_EQ(south.served.back().token, "t");
  south.handler = send_to("west");
  EXPECT_EQ(Send("west").text(), "no path");
}

TEST_F(RegionLinksTest, AResponseCannotAddHeaderFields) {
  west_.handler = [](const auto&, net::HttpReply reply) {
    reply({.content_type = "text/plain\r\nSet-Cookie: a=b"});
  };
  EXPECT_THAT(Send("west").text(), HasSubstr("invalid response"));
}

}  // namespace
}  // namespace jaco::regions
