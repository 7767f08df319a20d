#include "jaco/net/grpc/wire_protocol.h"

#include "gtest/gtest.h"

namespace jaco::net {
namespace {

TEST(WireProtocolTest, DetectsAllThreeProtocols) {
  EXPECT_EQ(DetectProtocol("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
            WireProtocol::kHttp2);
  for (const char* bytes : {"GET /", "POST /v3/kv/range HTTP/1.1\r\n", "PUT",
                            "OPTIONS *", "PRI * HTTP/1.1", "PROPFIND"}) {
    EXPECT_EQ(DetectProtocol(bytes), WireProtocol::kHttp1) << bytes;
  }
  EXPECT_EQ(DetectProtocol("\x16\x03\x01"), WireProtocol::kTls);
  for (const char* bytes : {"\x15", "JACOPEER"}) {
    EXPECT_NE(DetectProtocol(bytes), WireProtocol::kHttp2);
  }
  EXPECT_EQ(DetectProtocol("\x80\x2e"), WireProtocol::kUnknown);
  EXPECT_EQ(DetectProtocol("get /"), WireProtocol::kUnknown);
}

TEST(WireProtocolTest, WaitsAsLongAsItMust) {
  const absl::string_view preface = "PRI * HTTP/2.0";
  for (size_t size = 0; size < preface.size(); ++size) {
    EXPECT_EQ(DetectProtocol(preface.substr(0, size)), std::nullopt);
  }
  EXPECT_EQ(DetectProtocol("PO"), WireProtocol::kHttp1);
}

}  // namespace
}  // namespace jaco::net
