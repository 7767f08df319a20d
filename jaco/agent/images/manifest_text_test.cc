#include "jaco/agent/images/manifest_text.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

TEST(ManifestTextTest, OnlyAnUnbrokenChainLeadsToADigest) {
  const std::string manifest = UncompressedManifest("{}", {});
  const std::string index = R"({"manifests":[{},{"digest":"sha256:)" +
                            HexDigestOf(manifest) + "\"}]}";
  EXPECT_THAT(DigestsOfImage("{}", {index, manifest}),
              testing::ElementsAre("sha256:" + HexDigestOf("{}"),
                                   "sha256:" + HexDigestOf(manifest),
                                   "sha256:" + HexDigestOf(index)));
  EXPECT_THAT(DigestsOfImage("{ }", {index, manifest}), testing::SizeIs(1));
  EXPECT_THAT(DigestsOfImage("{}", {index, manifest + " "}),
              testing::SizeIs(2));
  EXPECT_FALSE(LayersOfConfig(R"({"rootfs":{"diff_ids":["sha256:../a"]}})"));
}

TEST(ManifestTextTest, OnlyASuccessfulResponseHasADigest) {
  const std::string digest = "sha256:" + HexDigestOf("");
  const std::string header = "Docker-Content-Digest: " + digest + "\r\n";
  EXPECT_EQ(ParseRegistryHeaders("HTTP/2 200\r\n" + header).digest, digest);
  EXPECT_EQ(
      ParseRegistryHeaders("HTTP/1.1 200 Proxy\r\n\r\nHTTP/2 404\r\n" + header)
          .digest,
      "");
  EXPECT_EQ(ParseRegistryToken(R"({"access_token":"a"})"), "a");
  EXPECT_EQ(ParseRegistryToken(R"({"token":"a\nb"})"), "");
}

TEST(ManifestTextTest, FindsMirrorsButNotAliases) {
  EXPECT_TRUE(ConfiguresRegistry("[[registry]]\nprefix = 'a.io'", "a.io"));
  EXPECT_TRUE(ConfiguresRegistry("[[registry]]\nprefix = '*.io'", "a.io"));
  EXPECT_FALSE(ConfiguresRegistry("[[registry]]\n#prefix = 'a.io'", "a.io"));
  EXPECT_FALSE(ConfiguresRegistry("[aliases]\nb = 'a.io/b'", "a.io"));
}

}  // namespace
}  // namespace jaco::agent
