#include "jaco/kv/cli/command_range.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

// Has 60 small keys, followed by the chunks of uploads and another key.
class KeysWithUploads final : public KvClient {
 public:
  explicit KeysWithUploads(int chunks) {
    for (int i = 0; i < 60; ++i) keys_.push_back(absl::StrCat("a", 100 + i));
    for (int i = 0; i < chunks; ++i)
      keys_.push_back(absl::StrCat("~jaco/uploads/", 100 + i));
    if (chunks > 0) keys_.emplace_back("~z");
  }

  const std::vector<std::string>& keys() const { return keys_; }

 private:
  absl::StatusOr<std::string> Post(absl::string_view /*path*/,
                                   const std::string& json) override {
    etcdserverpb::RangeRequest request;
    absl::string_view text = json;
    EXPECT_TRUE(etcd::ParseGatewayJson(&text, &request).ok());
    const std::string& end = request.range_end();
    etcdserverpb::RangeResponse page;
    for (const std::string& key : keys_) {
      if (key < request.key() || (end[0] != '\0' && key >= end)) continue;
      page.set_count(page.count() + 1);
      page.set_more(page.count() > request.limit());
      if (!page.more()) page.add_kvs()->set_key(key);
    }
    std::string response;
    etcd::AppendGatewayJson(page, &response);
    return response;
  }

  std::vector<std::string> keys_;
};

void ExpectSmallPages(int chunks, int limit) {
  SCOPED_TRACE(absl::StrCat(chunks, " chunks, limit ", limit));
  KeysWithUploads source(chunks);
  etcdserverpb::RangeRequest request;
  request.set_limit(limit);
  ASSERT_TRUE(SetRange(KeyRange{.prefix = true}, &request).ok());
  std::vector<std::string> keys;
  etcdserverpb::RangeResponse page;
  for (RangeReader reader(&source, request); !reader.done();) {
    page = reader.Next().value();
    EXPECT_LE(page.kvs_size(), 50);
    for (const mvccpb::KeyValue& kv : page.kvs()) keys.push_back(kv.key());
  }
  std::vector<std::string> wanted = source.keys();
  EXPECT_EQ(page.count(), std::ssize(wanted));
  if (limit > 0)
    wanted.resize(std::min(wanted.size(), static_cast<size_t>(limit)));
  EXPECT_EQ(keys, wanted);
  EXPECT_EQ(page.more(), wanted != source.keys());
}

TEST(CommandRangeTest, SmallKeysDoNotSizeThePagesOfUploads) {
  for (const int chunks : {0, 100}) {
    for (const int limit : {0, 50, 59, 60, 61, 161, 200})
      ExpectSmallPages(chunks, limit);
  }
}

}  // namespace
}  // namespace jaco::cmd
