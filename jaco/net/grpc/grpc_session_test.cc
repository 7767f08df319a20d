#include "jaco/net/grpc/grpc_session.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/net/grpc/testing/grpc_pair.h"

namespace jaco::net {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;
using ::testing::SizeIs;
using Kind = GrpcEvent::Kind;

// ---- Calls.

TEST(GrpcSessionTest, AUnaryCallIsOneEvent) {
  GrpcPair pair;
  const int32_t stream =
      pair.client.Begin("/test.Service/Unary",
                        {{"token", "abc"}, {"user-agent", "test"}}, Seconds(5));
  pair.client.Send(stream, "question");
  pair.client.HalfClose(stream);
  const auto events = pair.ToServer();
  ASSERT_THAT(events, SizeIs(1));
  EXPECT_EQ(events[0].kind, Kind::kCall);
  EXPECT_EQ(events[0].stream, stream);
  EXPECT_EQ(events[0].method, 1);
  EXPECT_EQ(events[0].message, "question");
  EXPECT_EQ(events[0].timeout, Seconds(5));
  EXPECT_THAT(events[0].metadata, ElementsAre(Pair("token", "abc")));
  EXPECT_TRUE(pair.server.IsOpen(stream));

  pair.server.Answer(stream, "answer");
  EXPECT_FALSE(pair.server.IsOpen(stream));
  const auto answers = pair.ToClient();
  ASSERT_THAT(answers, SizeIs(2));
  EXPECT_EQ(answers[0].message, "answer");
  EXPECT_EQ(answers[1].status, absl::OkStatus());
  EXPECT_THAT(answers[1].fields,
              ElementsAre(Pair(":status", "200"),
                          Pair("content-type", "application/grpc"),
                          Pair("grpc-status", "0")));
}

TEST(GrpcSessionTest, AResetOfAnIdleStreamLeavesTheOtherCallsAlone) {
  const auto reset = [](char stream) {
    return std::string("\0\0\4\3\0\0\0\0", 8) + stream +
           std::string("\0\0\0\10", 4);
  };
  for (size_t piece = 1; piece <= 40; ++piece) {
    GrpcPair pair;
    const int32_t kept = pair.client.Call("/test.Service/Unary", "");
    const int32_t cancelled = pair.client.Call("/test.Service/Unary", "");
    pair.ToServer();
    const std::string bytes =
        reset(101) + reset(static_cast<char>(cancelled)) + reset(103);
    for (size_t at = 0; at < bytes.size(); at += piece)
      ASSERT_TRUE(pair.server.Feed(bytes.substr(at, piece)).ok());
    EXPECT_FALSE(pair.server.IsOpen(cancelled));
    EXPECT_THAT(pair.FramesToClient(), IsEmpty());
    EXPECT_TRUE(pair.server.IsOpen(kept));
    EXPECT_TRUE(pair.EndOfCall("/test.Service/Unary").status.ok());
  }
}

TEST(GrpcSessionTest, AnErrorBeforeAnyMessageIsOneFrame) {
  GrpcPair pair;
  const int32_t stream = pair.client.Call("/test.Service/Unary", "");
  pair.ToServer();
  pair.server.End(stream, absl::InvalidArgumentError("100 % wrong"));
  EXPECT_THAT(pair.FramesToClient(),
              ElementsAre(GrpcPair::Frame{
                  NGHTTP2_HEADERS,
                  NGHTTP2_FLAG_END_STREAM | NGHTTP2_FLAG_END_HEADERS, stream}));
  const auto answers = pair.ToClient();
  ASSERT_THAT(answers, SizeIs(1));
  EXPECT_EQ(answers[0].status, absl::InvalidArgumentError("100 % wrong"));
  EXPECT_THAT(answers[0].fields,
              Contains(Pair("grpc-message", "100 %25 wrong")));
}

TEST(GrpcSessionTest, StreamsGoBothWays) {
  GrpcPair pair;
  const int32_t stream = pair.client.Begin("/test.Service/Stream");
  auto events = pair.ToServer();
  ASSERT_THAT(events, SizeIs(1));
  EXPECT_EQ(events[0].kind, Kind::kCall);

  pair.client.Send(stream, "one");
  pair.client.Send(stream, "");
  events = pair.ToServer();
  ASSERT_THAT(events, SizeIs(2));
  EXPECT_EQ(events[0].kind, Kind::kMessage);
  EXPECT_EQ(events[0].message, "one");

  pair.server.Send(stream, "first");
  ASSERT_THAT(pair.ToClient(), SizeIs(1));

  // A half-close by the client does not end the call.
  pair.client.HalfClose(stream);
  events = pair.ToServer();
  ASSERT_THAT(events, SizeIs(1));
  EXPECT_EQ(events[0].kind, Kind::kHalfClosed);
  pair.server.Send(stream, "second");
  auto answers = pair.ToClient();
  ASSERT_THAT(answers, SizeIs(1));
  EXPECT_EQ(answers[0].message, "second");

  // An error in the middle of a stream arrives after the earlier messages.
  pair.server.Send(stream, "third");
  pair.server.End(stream, absl::UnavailableError("etcdserver: no leader"));
  pair.server.Send(stream, "too late");
  answers = pair.ToClient();
  ASSERT_THAT(answers, SizeIs(2));
  EXPECT_EQ(answers[0].message, "third");
  EXPECT_EQ(answers[1].status, absl::UnavailableError("etcdserver: no leader"));
}

TEST(GrpcSessionTest, AStreamMayEndWithoutAnyMessage) {
  GrpcPair pair;
  const int32_t stream = pair.client.Begin("/test.Service/Stream");
  pair.client.HalfClose(stream);
  pair.ToServer();
  pair.server.End(stream, absl::OkStatus());
  EXPECT_EQ(pair.EndOf(stream).status, absl::OkStatus());
}

// If the client is still sending, the stream is reset after the response.
TEST(GrpcSessionTest, FinishingBeforeClientClosesStream) {
  GrpcPair pair;
  const int32_t stream = pair.client.Begin("/test.Service/Stream");
  pair.ToServer();
  pair.server.Send(stream, "last");
  pair.server.End(stream, absl::OkStatus());
  const auto frames = pair.FramesToClient();
  ASSERT_FALSE(frames.empty());
  EXPECT_EQ(frames.back().type, NGHTTP2_RST_STREAM);
  const auto answers = pair.ToClient();
  ASSERT_THAT(answers, SizeIs(2));
  EXPECT_EQ(answers[0].message, "last");
  EXPECT_EQ(answers[1].status, absl::OkStatus());
  EXPECT_EQ(answers[1].reset, std::nullopt);
  EXPECT_FALSE(pair.server.IsOpen(stream));
}

TEST(GrpcSessionTest, AnswersToCancelledCallsAreDropped) {
  GrpcPair pair;
  const int32_t stream = pair.client.Call("/test.Service/Unary", "x");
  pair.ToServer();
  pair.client.Cancel(stream);
  const auto events = pair.ToServer();
  ASSERT_THAT(events, SizeIs(1));
  EXPECT_EQ(events[0].kind, Kind::kCancelled);
  EXPECT_EQ(events[0].stream, stream);
  pair.server.Answer(stream, "late");
  pair.server.End(stream, absl::AbortedError("later"));
  EXPECT_THAT(pair.FramesToClient(), IsEmpty());
  EXPECT_FALSE(pair.server.done());
}

// By default nghttp2 closes the connection after a thousand resets.
TEST(GrpcSessionTest, ToleratesBurstOfCancellations) {
  GrpcPair pair;
  for (int i = 0; i < 5000; ++i) {
    const int32_t stream = pair.client.Call("/test.Service/Unary", "x");
    pair.ToServer();
    pair.client.Cancel(stream);
  }
  pair.ToServer();
  EXPECT_TRUE(pair.EndOfCall("/test.Service/Unary").status.ok());
}

// ---- Errors of the frame layer.

TEST(GrpcSessionTest, ErrorsAreWordedAsByGrpcGo) {
  GrpcPair pair;
  EXPECT_EQ(pair.EndOfCall("/test.Service/Nope").status,
            absl::UnimplementedError("no /test.Service/Nope"));
  const int32_t zipped =
      pair.client.Begin("/test.Service/Unary", {{"grpc-encoding", "zstd"}});
  EXPECT_EQ(pair.EndOf(zipped).status,
            absl::UnimplementedError("grpc: Decompressor is not installed for "
                                     "grpc-encoding \"zstd\""));
  const int32_t large =
      pair.client.Call("/test.Service/Unary", std::string((2 << 20) + 10, 'x'));
  EXPECT_EQ(pair.EndOf(large).status,
            absl::ResourceExhaustedError("grpc: received message larger than "
                                         "max (2097162 vs. 2097152)"));
  const int32_t full =
      pair.client.Call("/test.Service/Unary", std::string(2 << 20, 'x'));
  EXPECT_EQ(pair.EndOf(full).status, absl::OkStatus());
}

GrpcMetadata Request(absl::string_view method, absl::string_view type) {
  return {{":method", std::string(method)},
          {":scheme", "http"},
          {":path", "/test.Service/Unary"},
          {":authority", "localhost"},
          {"content-type", std::string(type)}};
}

std::string HttpStatusOf(GrpcPair* pair, const GrpcMetadata& fields) {
  const int32_t stream = pair->client.BeginWith(fields);
  pair->client.HalfClose(stream);
  const GrpcClientEvent end = pair->EndOf(stream);
  return end.fields.empty() ? "" : end.fields[0].second;
}

TEST(GrpcSessionTest, OtherRequestsGetAnHttpStatus) {
  GrpcPair pair;
  EXPECT_EQ(HttpStatusOf(&pair, Request("POST", "application/json")), "415");
  EXPECT_EQ(HttpStatusOf(&pair, Request("POST", "application/grpcx")), "415");
  EXPECT_EQ(HttpStatusOf(&pair, Request("GET", "application/grpc")), "405");
  for (const char* type : {"application/grpc", "application/grpc+proto",
                           "application/grpc;charset=utf-8"}) {
    EXPECT_EQ(HttpStatusOf(&pair, Request("POST", type)), "200") << type;
  }
  // Each field counts as its size plus 32 bytes.
  GrpcMetadata fields = Request("POST", "application/grpc");
  fields.resize(1000, {"x-more", std::string(40, 'x')});
  EXPECT_EQ(HttpStatusOf(&pair, fields), "431");
}

TEST(GrpcSessionTest, MalformedRequestsAreReset) {
  GrpcPair pair;
  const GrpcMetadata good = Request("POST", "application/grpc");
  std::vector<GrpcMetadata> bad = {{good[0]}, {good[2], good[4]}};
  bad.push_back(good);
  bad.back().insert(bad.back().begin(), {":path", "/other"});
  bad.push_back(good);
  bad.back().emplace_back(":path", "/late");
  bad.push_back(good);
  bad.back().insert(bad.back().begin(), {":unknown", ""});
  for (const GrpcMetadata& fields : bad) {
    const int32_t stream = pair.client.BeginWith(fields);
    EXPECT_EQ(pair.EndOf(stream).reset, NGHTTP2_PROTOCOL_ERROR);
  }
  EXPECT_EQ(pair.EndOfCall("/test.Service/Unary").status, absl::OkStatus());
}

// The etcd 3.5.0 client sends this authority.
TEST(GrpcSessionTest, AnyAuthorityWillDo) {
  GrpcPair pair;
  GrpcMetadata fields = Request("POST", "application/grpc");
  fields[3].second = "#initially=[127.0.0.1:2379]";
  const int32_t stream = pair.client.BeginWith(fields);
  pair.client.Send(stream, "x");
  pair.client.HalfClose(stream);
  EXPECT_EQ(pair.EndOf(stream).status, absl::OkStatus());
}

TEST(GrpcSessionTest, AUnaryCallHasOneMessage) {
  GrpcPair pair;
  const int32_t none = pair.client.Begin("/test.Service/Unary");
  pair.client.HalfClose(none);
  EXPECT_EQ(pair.EndOf(none).status.code(), absl::StatusCode::kInternal);
  const int32_t two = pair.client.Begin("/test.Service/Unary");
  pair.client.Send(two, "one");
  pair.client.Send(two, "two");
  EXPECT_EQ(pair.EndOf(two).status.code(), absl::StatusCode::kInternal);
}

TEST(GrpcSessionTest, TheServerLearnsOfACallThatTheSessionEnds) {
  GrpcPair pair;
  const int32_t stream = pair.client.Begin("/test.Service/Stream");
  pair.ToServer();
  pair.client.Send(stream, std::string(3 << 20, 'x'));
  const auto events = pair.ToServer();
  ASSERT_THAT(events, SizeIs(1));
  EXPECT_EQ(events[0].kind, Kind::kCancelled);
  EXPECT_EQ(pair.EndOf(stream).status.code(),
            absl::StatusCode::kResourceExhausted);
}

// ---- Concurrent calls.

TEST(GrpcSessionTest, BytesMayBeCutAnywhere) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    GrpcPair pair(seed);
    std::vector<std::pair<int32_t, std::string>> calls;
    for (int i = 0; i < 20; ++i) {
      const std::string text =
          absl::StrCat(i, std::string(pair.prng.Below(40'000), 'x'));
      calls.emplace_back(pair.client.Call("/test.Service/Unary", text), text);
    }
    for (const auto& [stream, text] : calls) {
      const GrpcClientEvent end = pair.EndOf(stream);
      EXPECT_EQ(end.status, absl::OkStatus());
      EXPECT_EQ(end.message, text);  // EndOf echoes the request.
    }
  }
}

TEST(GrpcSessionTest, ShortAnswersPassLongOnes) {
  GrpcPair pair;
  const int32_t large = pair.client.Call("/test.Service/Unary", "");
  const int32_t larger = pair.client.Call("/test.Service/Unary", "");
  const int32_t small = pair.client.Call("/test.Service/Unary", "");
  pair.ToServer();
  pair.server.Answer(large, std::string(3 << 20, 'x'));
  pair.server.Answer(larger, std::string(3 << 20, 'x'));
  std::string out;
  pair.server.Drain(100'000, &out);
  pair.server.Answer(small, "small");
  const size_t before = out.size();
  pair.server.Drain(before + 100'000, &out);
  const auto frames = GrpcPair::FramesIn(out.substr(before));
  const auto end =
      std::find(frames.begin(), frames.end(),
                GrpcPair::Frame{
                    NGHTTP2_HEADERS,
                    NGHTTP2_FLAG_END_STREAM | NGHTTP2_FLAG_END_HEADERS, small});
  ASSERT_NE(end, frames.end());
  EXPECT_LE(end - frames.begin(), 5);
}

TEST(GrpcSessionTest, ATurnWithManyCallsDrainsAtOnce) {
  GrpcPair pair;
  for (int i = 0; i < 100; ++i) pair.client.Call("/test.Service/Unary", "x");
  for (const GrpcEvent& event : pair.ToServer()) {
    pair.server.Answer(event.stream, "y");
  }
  std::string out;
  pair.server.Drain(1 << 20, &out);
  EXPECT_THAT(GrpcPair::FramesIn(out), SizeIs(300));
  EXPECT_FALSE(pair.server.wants_to_send());
}

// ---- Flow control.

TEST(GrpcSessionTest, ASlowReaderDoesNotHoldUpTheOthers) {
  GrpcPair pair;
  // The client's window for this stream is 4 MiB and is never reopened.
  const int32_t slow = pair.client.Begin("/test.Service/Stream");
  pair.client.set_reads(false);
  pair.ToServer();
  for (int i = 0; i < 10; ++i) {
    pair.server.Send(slow, std::string(1 << 20, 'x'));
  }
  pair.ToClient();
  EXPECT_GE(pair.server.UnreadBytes(slow), 5u << 20);
  pair.client.set_reads(true);
  EXPECT_EQ(pair.EndOfCall("/test.Service/Unary").status, absl::OkStatus());
}

TEST(GrpcSessionTest, AClientThatReadsNothingMaySendNoMoreThanItsWindow) {
  GrpcPair pair;
  const int32_t stream = pair.client.Begin("/test.Service/Stream");
  pair.client.set_reads(false);
  pair.ToServer();
  for (int i = 0; i < 6; ++i)
    pair.server.Send(stream, std::string(1 << 20, 'y'));
  pair.ToClient();
  size_t received = 0;
  for (int i = 0; i < 100; ++i) {
    pair.client.Send(stream, std::string(100'000, 'x'));
    for (const GrpcEvent& event : pair.ToServer()) {
      received += event.message.size();
    }
    pair.ToClient();
  }
  EXPECT_LE(received, kHttp2StreamWindowBytes);
  EXPECT_GE(received, kHttp2StreamWindowBytes - 200'000);
}

TEST(GrpcSessionTest, AnswersMayBeLargerThanAllWindows) {
  GrpcPair pair;
  const int32_t stream = pair.client.Call("/test.Service/Unary", "x");
  pair.ToServer();
  pair.server.Answer(stream, std::string(20 << 20, 'y'));
  const GrpcClientEvent end = pair.EndOf(stream);
  EXPECT_EQ(end.status, absl::OkStatus());
  EXPECT_EQ(end.message.size(), 20u << 20);
}

TEST(GrpcSessionTest, UnfinishedMessagesHaveALimitTogether) {
  GrpcPair pair;
  pair.options.unfinished_bytes_max = 3 << 20;
  std::vector<int32_t> streams;
  for (int i = 0; i < 4; ++i) {
    streams.push_back(pair.client.Begin("/test.Service/Unary"));
    pair.client.Send(streams.back(), std::string(1 << 20, 'x'));
    pair.ToServer();
  }
  int refused = 0;
  for (const GrpcClientEvent& event : pair.ToClient()) {
    EXPECT_EQ(event.status.code(), absl::StatusCode::kResourceExhausted);
    ++refused;
  }
  EXPECT_EQ(refused, 1);
  pair.client.HalfClose(streams[0]);
  EXPECT_EQ(pair.EndOf(streams[0]).status, absl::OkStatus());
}

TEST(GrpcSessionTest, UnreadAnswersHaveALimitTogether) {
  GrpcPair pair;
  pair.options.all_unread_bytes_max = 3 << 20;
  std::vector<int32_t> streams;
  streams.reserve(5);
  for (int i = 0; i < 5; ++i) {
    streams.push_back(pair.client.Call("/test.Service/Unary", "request"));
  }
  pair.ToServer();
  EXPECT_FALSE(pair.server.HasUnreadAnswers());
  for (int i = 0; i < 4; ++i) {
    pair.server.Answer(streams[i], std::string(1 << 20, 'x'));
  }
  pair.server.Answer(streams[4], "small");
  EXPECT_TRUE(pair.server.HasUnreadAnswers());
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(pair.EndOf(streams[i]).status.ok(), i != 3) << i;
  }
  EXPECT_FALSE(pair.server.HasUnreadAnswers());
  const int32_t later = pair.client.Call("/test.Service/Unary", "request");
  pair.ToServer();
  pair.server.Answer(later, std::string(1 << 20, 'x'));
  EXPECT_EQ(pair.EndOf(later).status, absl::OkStatus());
}

// ---- The connection.

TEST(GrpcSessionTest, AnswersPings) {
  GrpcPair pair;
  pair.ToServer();
  pair.ToClient();
  for (int i = 0; i < 3000; ++i) {
    nghttp2_submit_ping(pair.client.session(), NGHTTP2_FLAG_NONE, nullptr);
  }
  pair.ToServer();
  const auto frames = pair.FramesToClient();
  EXPECT_EQ(std::count_if(
                frames.begin(), frames.end(),
                [](const auto& frame) { return frame.type == NGHTTP2_PING; }),
            3000);
}

TEST(GrpcSessionTest, OpenCallsSurviveAShutdown) {
  GrpcPair pair;
  const int32_t stream = pair.client.Call("/test.Service/Unary", "x");
  pair.ToServer();
  pair.server.Shutdown();
  pair.ToClient();
  pair.ToServer();
  EXPECT_FALSE(pair.server.done());
  pair.server.Answer(stream, "y");
  const auto answers = pair.ToClient();
  ASSERT_THAT(answers, SizeIs(2));
  EXPECT_EQ(answers[0].message, "y");
  EXPECT_TRUE(pair.server.done());
}

TEST(GrpcSessionTest, ShutdownServesCallsInTransit) {
  GrpcPair pair;
  const int32_t stream = pair.client.Call("/test.Service/Unary", "x");
  std::string in_transit;
  pair.client.Drain(1 << 20, &in_transit);
  pair.server.Shutdown();
  EXPECT_THAT(pair.ToClient(), SizeIs(0));
  EXPECT_FALSE(pair.server.done());
  ASSERT_TRUE(pair.server.Feed(in_transit).ok());
  EXPECT_THAT(pair.ToServer(), SizeIs(1));
  EXPECT_TRUE(pair.server.HasUnansweredCalls());
  pair.server.Answer(stream, "y");
  EXPECT_FALSE(pair.server.HasUnansweredCalls());
  EXPECT_EQ(pair.ToClient().at(0).message, "y");
  EXPECT_TRUE(pair.server.done());
}

TEST(GrpcSessionTest, BytesThatAreNotHttp2AreAnError) {
  const GrpcSessionOptions options;
  GrpcSession server(&options);
  EXPECT_FALSE(server.Feed("GET / HTTP/1.1\r\n\r\n").ok());
  EXPECT_TRUE(server.done());
  EXPECT_FALSE(server.Feed("x").ok());
}

TEST(GrpcSessionTest, TheClientRefusesHeadersThatExpandTooMuch) {
  GrpcPair pair;
  ASSERT_EQ(pair.client.Call("/test.Service/Unary", ""), 1);
  pair.ToServer();
  pair.ToClient();
  // A HEADERS frame with ":status: 200" and 4,095 times "accept-encoding".
  const std::string frame =
      std::string("\0\x10\0\1\4\0\0\0\1\x88", 10) + std::string(4095, '\x90');
  ASSERT_TRUE(pair.client.Feed(frame).ok());
  pair.ToServer();
  const auto events = pair.ToClient();
  ASSERT_THAT(events, SizeIs(1));
  EXPECT_EQ(events[0].status.message(),
            "the headers of the response are too large");
}

TEST(GrpcSessionTest, MayBeDestroyedWithOpenCalls) {
  GrpcPair pair;
  pair.client.Call("/test.Service/Unary", "x");
  pair.client.Begin("/test.Service/Stream");
  EXPECT_THAT(pair.ToServer(), Not(IsEmpty()));
}

}  // namespace
}  // namespace jaco::net
