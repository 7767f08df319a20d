#include "jaco/net/grpc/grpc_message.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"

namespace jaco::net {
namespace {

constexpr size_t kBytesMax = 1000;

// Returns the characters of a string literal, including embedded zeros.
template <size_t kSize>
std::string Bytes(const char (&text)[kSize]) {
  return std::string(text, kSize - 1);
}

// Returns all messages in `stream`, fed in pieces of `piece_bytes`.
std::vector<std::string> ReadAll(absl::string_view stream, size_t piece_bytes) {
  GrpcMessageReader reader(kBytesMax);
  std::vector<std::string> messages;
  while (!stream.empty()) {
    absl::string_view piece = stream.substr(0, piece_bytes);
    stream.remove_prefix(piece.size());
    while (true) {
      auto message = reader.Next(&piece);
      EXPECT_TRUE(message.ok()) << message.status();
      if (!message.ok() || !message->has_value()) break;
      messages.push_back(*std::move(*message));
    }
    EXPECT_TRUE(piece.empty());
  }
  EXPECT_TRUE(reader.between_messages());
  return messages;
}

TEST(GrpcMessageTest, HasAPrefixOfFiveBytes) {
  GrpcOutbox outbox;
  outbox.Push("abc");
  char bytes[100];
  const size_t size = outbox.Read(bytes, sizeof(bytes));
  EXPECT_EQ(std::string(bytes, size), Bytes("\0\0\0\0\3abc"));
}

TEST(GrpcMessageTest, MessagesMayBeCutAnywhere) {
  const std::vector<std::string> messages = {"one", "", "",
                                             std::string(300, 'x'), "last"};
  for (size_t piece = 1; piece < 330; ++piece) {
    GrpcOutbox outbox;
    for (const std::string& message : messages) outbox.Push(message);
    std::string stream;
    while (!outbox.empty()) {
      std::string buffer(piece, '\0');
      buffer.resize(outbox.Read(buffer.data(), piece));
      ASSERT_FALSE(buffer.empty());
      stream += buffer;
    }
    EXPECT_EQ(ReadAll(stream, 331 - piece), messages);
  }
}

TEST(GrpcMessageTest, AnOutboxThatIsNeverEmptyKeepsItsOrder) {
  Prng prng(1);
  GrpcOutbox outbox;
  std::string sent;
  std::string read;
  for (int i = 0; i < 1000; ++i) {
    std::string message(prng.Below(50), static_cast<char>('a' + i % 26));
    sent += message;
    outbox.Push(std::move(message));
    std::string buffer(prng.Below(60), '\0');
    buffer.resize(outbox.Read(buffer.data(), buffer.size()));
    read += buffer;
  }
  read.resize(read.size() + outbox.bytes());
  outbox.Read(read.data() + read.size() - outbox.bytes(), outbox.bytes());
  std::string all;
  for (const std::string& message : ReadAll(read, 7)) all += message;
  EXPECT_EQ(all, sent);
}

absl::Status ErrorOf(absl::string_view stream) {
  GrpcMessageReader reader(kBytesMax);
  return reader.Next(&stream).status();
}

TEST(GrpcMessageTest, RefusesInTheWordsOfGrpcGo) {
  EXPECT_EQ(ErrorOf(Bytes("\0\0\0\3\xe9")),
            absl::ResourceExhaustedError(
                "grpc: received message larger than max (1001 vs. 1000)"));
  EXPECT_EQ(ErrorOf(Bytes("\0\0\0\3\xe8")), absl::OkStatus());
  EXPECT_EQ(ErrorOf(Bytes("\1\0\0\0\1")).code(), absl::StatusCode::kInternal);
  EXPECT_EQ(ErrorOf(Bytes("\2\0\0\0\1")).code(), absl::StatusCode::kInternal);
}

TEST(GrpcMessageTest, AnAnnouncedSizeTakesNoMemory) {
  GrpcMessageReader reader(1u << 31);
  const std::string bytes = Bytes("\0\x7f\xff\xff\xff") + "ab";
  absl::string_view piece = bytes;
  EXPECT_EQ(*reader.Next(&piece), std::nullopt);
  EXPECT_EQ(reader.buffered_bytes(), 2);
  EXPECT_FALSE(reader.between_messages());
}

TEST(GrpcMessageTest, DecompressesGzipWithinTheLimit) {
  const auto read = [](const std::string& body, size_t bytes_max) {
    GrpcMessageReader reader(bytes_max);
    reader.AcceptGzip();
    const std::string stream =
        Bytes("\1\0\0\0") + static_cast<char>(body.size()) + body;
    absl::string_view piece = stream;
    return reader.Next(&piece);
  };
  const std::string gzip = Bytes(
      "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\xab\xa8\x18\x05\xa3\x80\xfa\x00"
      "\x00\xd2\x14\x9f\xdf\x58\x02\x00\x00");
  EXPECT_EQ(read(gzip, 600).value(), std::string(600, 'x'));
  EXPECT_EQ(read(gzip + gzip, 1200).value(), std::string(1200, 'x'));
  EXPECT_TRUE(absl::IsResourceExhausted(read(gzip, 599).status()));
  EXPECT_TRUE(absl::IsInternal(read(gzip + "junk", 600).status()));
  for (size_t size = 0; size < gzip.size(); ++size) {
    EXPECT_TRUE(absl::IsInternal(read(gzip.substr(0, size), 600).status()));
  }
}

}  // namespace
}  // namespace jaco::net
