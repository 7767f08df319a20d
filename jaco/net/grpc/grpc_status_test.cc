#include "jaco/net/grpc/grpc_status.h"

#include <string>

#include "gtest/gtest.h"

namespace jaco::net {
namespace {

TEST(GrpcStatusTest, TextsOfEtcdNeedNoEscape) {
  EXPECT_EQ(EncodeGrpcText("etcdserver: key is not provided"),
            "etcdserver: key is not provided");
}

TEST(GrpcStatusTest, OtherBytesAreEscaped) {
  EXPECT_EQ(EncodeGrpcText("50 % \xc3\xa4\n~"), "50 %25 %C3%A4%0A~");
  EXPECT_EQ(DecodeGrpcText("50 %25 %C3%a4%0A~"), "50 % \xc3\xa4\n~");
}

TEST(GrpcStatusTest, ABrokenEscapeStandsForItself) {
  EXPECT_EQ(DecodeGrpcText("%"), "%");
  EXPECT_EQ(DecodeGrpcText("%4"), "%4");
  EXPECT_EQ(DecodeGrpcText("%zz%41"), "%zzA");
}

TEST(GrpcStatusTest, EveryByteComesBack) {
  std::string all;
  for (int i = 0; i < 256; ++i) all += static_cast<char>(i);
  EXPECT_EQ(DecodeGrpcText(EncodeGrpcText(all)), all);
}

TEST(GrpcStatusTest, LongTextsAreCut) {
  EXPECT_LE(EncodeGrpcText(std::string(100'000, '\n')).size(),
            kGrpcTextBytesMax);
  EXPECT_LE(EncodeGrpcText(std::string(100'000, 'a')).size(),
            kGrpcTextBytesMax);
}

TEST(GrpcStatusTest, ReadsTrailers) {
  EXPECT_EQ(MakeGrpcStatus("0", ""), absl::OkStatus());
  EXPECT_EQ(MakeGrpcStatus("5", "a%20b"), absl::NotFoundError("a b"));
  EXPECT_EQ(MakeGrpcStatus("16", "").code(),
            absl::StatusCode::kUnauthenticated);
  for (const char* code : {"", "17", "-1", "x"}) {
    EXPECT_EQ(MakeGrpcStatus(code, "").code(), absl::StatusCode::kUnknown);
  }
}

}  // namespace
}  // namespace jaco::net
