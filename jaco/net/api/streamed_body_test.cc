#include "jaco/net/api/streamed_body.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace jaco::net {
namespace {

// A stream that returns the given pieces one by one and then ends.
class Pieces final : public BodyStream {
 public:
  Pieces(std::vector<std::string> pieces, bool* gone)
      : pieces_(std::move(pieces)), gone_(gone) {}
  ~Pieces() override { *gone_ = true; }

  std::optional<std::string> Next(Ready ready) override {
    if (next_ == pieces_.size()) return std::nullopt;
    if (pieces_[next_].empty()) ready_ = std::move(ready);
    return pieces_[next_++];
  }
  std::string Heartbeat() override { return "{}"; }

 private:
  std::vector<std::string> pieces_;
  size_t next_ = 0;
  Ready ready_;
  bool* gone_;
};

class StreamedBodyTest : public testing::Test {
 protected:
  StreamedBody Of(std::vector<std::string> pieces, bool chunked) {
    return {std::make_unique<Pieces>(std::move(pieces), &gone_), chunked};
  }
  bool gone_ = false;
};

TEST_F(StreamedBodyTest, InChunks) {
  StreamedBody body = Of({"a", std::string(17, 'x')}, /*chunked=*/true);
  EXPECT_EQ(body.Next(nullptr), "1\r\na\r\n");
  EXPECT_EQ(body.Next(nullptr), "11\r\nxxxxxxxxxxxxxxxxx\r\n");
  EXPECT_FALSE(body.ended());
  EXPECT_EQ(body.Next(nullptr), "0\r\n\r\n");
  EXPECT_TRUE(body.ended());
  EXPECT_TRUE(gone_);
  EXPECT_EQ(body.Next(nullptr), "");
  EXPECT_EQ(body.Heartbeat(), "");
}

TEST_F(StreamedBodyTest, ToTheEndOfTheConnection) {
  StreamedBody body = Of({"ab", "c"}, /*chunked=*/false);
  EXPECT_EQ(body.Next(nullptr), "ab");
  EXPECT_EQ(body.Next(nullptr), "c");
  EXPECT_EQ(body.Next(nullptr), "");
  EXPECT_TRUE(body.ended());
}

TEST_F(StreamedBodyTest, NoBytesAreNotTheEnd) {
  StreamedBody body = Of({"", "a"}, /*chunked=*/true);
  EXPECT_EQ(body.Next(nullptr), "");
  EXPECT_FALSE(body.ended());
  EXPECT_EQ(body.Heartbeat(), "2\r\n{}\r\n");
  EXPECT_EQ(body.Next(nullptr), "1\r\na\r\n");
}

TEST_F(StreamedBodyTest, ABodyThatIsNotWantedEndsItsStream) {
  { const StreamedBody body = Of({"a"}, /*chunked=*/true); }
  EXPECT_TRUE(gone_);
}

}  // namespace
}  // namespace jaco::net
