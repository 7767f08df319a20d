#include "jaco/agent/volumes/artifact/source.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/volumes/artifact/download.h"

namespace jaco::agent {
namespace {

std::string DescribeSource(const ArtifactSpec& spec) {
  constexpr const char* kKinds[] = {"file", "compressed", "archive", "git"};
  const auto source = ParseArtifactSource(spec);
  if (!source.ok()) return std::string(source.status().message());
  return absl::StrCat(kKinds[static_cast<int>(source->kind)], " ",
                      source->url.Text(), " ", source->file_name, source->ref,
                      "|", absl::StrJoin(source->subdirectory, "/"));
}

TEST(ArtifactSourceTest, ReadsNomadsForms) {
  const std::pair<const char*, const char*> cases[] = {
      {"https://u:p@A.test:443/b c#d", "file https://a.test/b%20c b c|"},
      {"http::http://[::1]:8/a.jar", "file http://[::1]:8/a.jar a.jar|"},
      {"http://a/b.gz?ref=1&x=%2F", "compressed http://a/b.gz?ref=1&x=%2F b|"},
      {"http://a/b.tar.gz//*/c", "archive http://a/b.tar.gz b.tar.gz|*/c"},
      {"http://a/b.zip?archive=false", "file http://a/b.zip b.zip|"},
      {"http://a/b?archive=zip", "archive http://a/b b|"},
      {"http://a?filename=b", "file http://a/ b|"},
      {"git::https://a/b//c?ref=v1", "git https://a/b v1|c"},
      {"github.com/o/r/a/b", "git https://github.com/o/r.git |a/b"},
      {"gitlab.com/o/r.git//a", "git https://gitlab.com/o/r.git |a"}};
  for (const auto& [source, expected] : cases) {
    EXPECT_EQ(DescribeSource({source}), expected);
  }
  EXPECT_EQ(DescribeSource({.source = "http://a/b?filename=c&x=1",
                            .options = {{"filename", "d"}, {"x", "&"}}}),
            "file http://a/b?x=%26 d|");
}

TEST(ArtifactSourceTest, NamesWhatItRefuses) {
  const std::pair<const char*, const char*> cases[] = {
      {"/srv/a", "only http://"},
      {"file:///srv/a", "only http://"},
      {"git::ssh://a/b", "only http://"},
      {"s3::https://a/b", "only http://"},
      {"http://a/b?checksum=file:/srv/a", "only http://"},
      {"http://a\\@b/c", "invalid user, host or port"},
      {"http://a@b@c/d", "invalid user, host or port"},
      {"http://%61/b", "invalid user, host or port"},
      {"http:///a/b", "invalid user, host or port"},
      {"http://a/b\nc", "control character"},
      {"http://a/..%2Fb", "no valid name"},
      {"http://a/b.zip//../c", "must not contain .."},
      {"http://a/b?checksum=md5:12", "invalid checksum"},
      {"git::http://a/b?ref=--help", "not a branch"},
      {"git::http://a/b?checksum=1", "has no checksum"},
      {"git::http://a/b?sshkey=1", "sshkey"}};
  for (const auto& [source, expected] : cases) {
    EXPECT_THAT(DescribeSource({source}), testing::HasSubstr(expected))
        << source;
  }
  EXPECT_THAT(
      DescribeSource({.source = "http://a/b", .headers = {{"A", "\n"}}}),
      testing::HasSubstr("invalid character"));
}

TEST(ArtifactSourceTest, SendsEmptyHeadersAndOnlyOneAuthorization) {
  const auto source =
      ParseArtifactSource({.source = "http://u:p@a/b",
                           .headers = {{"A", ""}, {"authorization", "t"}}});
  ASSERT_TRUE(source.ok());
  EXPECT_THAT(HeadersFor(*source, source->url),
              testing::ElementsAre("A;", "authorization: t"));
}

TEST(ArtifactSourceTest, FindsAChecksumInAList) {
  const std::string a(32, 'a'), b(64, 'b');
  const std::string list = a + " *./a\r\n\nSHA256 (b) = " + b;
  EXPECT_EQ(FindChecksum(list, "a")->hex, a);
  EXPECT_EQ(FindChecksum(list, "b")->algorithm, "sha256");
  EXPECT_FALSE(FindChecksum(list, "c"));
  EXPECT_EQ(FindChecksum(b, "c")->hex, b);
  const std::string builds = a + " amd64/app\n" + b + " ./arm64/app\n";
  EXPECT_EQ(FindChecksum(builds, "/v1/amd64/app")->hex, a);
  EXPECT_EQ(FindChecksum(builds, "/v1/arm64/app")->hex, b);
  EXPECT_EQ(FindChecksum(builds + b + " app", "/v1/app")->hex, b);
}

TEST(ArtifactSourceTest, RecognizesMetadataAddresses) {
  for (const char* address :
       {"169.254.0.1", "::ffff:169.254.255.1", "febf::1", "fd00:ec2::1"}) {
    EXPECT_TRUE(IsMetadataAddress(address)) << address;
  }
  for (const char* address : {"169.255.0.1", "127.0.0.1", "fd00::1"}) {
    EXPECT_FALSE(IsMetadataAddress(address)) << address;
  }
}

}  // namespace
}  // namespace jaco::agent
