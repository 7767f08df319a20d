#include "jaco/kv/mvcc/range.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {
namespace {

using etcd::Error;
using etcdserverpb::RangeRequest;

RangeRequest All() {
  RangeRequest request;
  request.set_key("a");
  request.set_range_end(std::string(1, '\0'));
  return request;
}

std::string KeysOf(const etcdserverpb::RangeResponse& response) {
  std::string keys;
  for (const auto& kv : response.kvs()) absl::StrAppend(&keys, kv.key());
  return keys;
}

class RangeReaderTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const char key : {'a', 'b', 'c', 'd'}) Put(key);
  }
  void Put(char key) {
    store_.Do(absl::StrCat("put { key: '", std::string(1, key), "' }"));
  }

  testing::TestKvStore store_;  // At revision 5 after SetUp.
};

TEST_F(RangeReaderTest, ReadsOneRevisionWhateverIsWritten) {
  RangeReader reader(All());
  EXPECT_EQ(*reader.Step(store_.rows(), 2), false);
  Put('e');
  store_.Do("delete_range { key: 'c' }");
  EXPECT_EQ(*reader.Step(store_.rows(), 2), true);
  const auto response = reader.Take();
  EXPECT_EQ(KeysOf(response), "abcd");
  EXPECT_EQ(response.header().revision(), 5);
}

TEST_F(RangeReaderTest, RestartsWhenLatestRevisionIsCompacted) {
  RangeReader reader(All());
  EXPECT_EQ(*reader.Step(store_.rows(), 2), false);
  store_.Do("delete_range { key: 'a' }");
  store_.Do("compact { revision: 6 }");
  while (!*reader.Step(store_.rows(), 2)) {
  }
  const auto response = reader.Take();
  EXPECT_EQ(KeysOf(response), "bcd");
  EXPECT_EQ(response.count(), 3);
  EXPECT_EQ(response.header().revision(), 6);
}

TEST_F(RangeReaderTest, FailsWhenItsOldRevisionIsCompacted) {
  RangeRequest request = All();
  request.set_revision(4);
  RangeReader reader(request);
  EXPECT_EQ(*reader.Step(store_.rows(), 2), false);
  store_.Do("compact { revision: 5 }");
  EXPECT_EQ(etcd::ErrorOf(reader.Step(store_.rows(), 2).status()),
            Error::kCompacted);
}

TEST_F(RangeReaderTest, EndsBeforeTheAnswerTakesTooMuchMemory) {
  RangeReader reader(All(), 200);
  EXPECT_EQ(etcd::ErrorOf(reader.Step(store_.rows(), 100).status()),
            Error::kAnswerTooLarge);
}

TEST_F(RangeReaderTest, StopsAfterTheLimitAndStillCountsAllKeys) {
  RangeRequest request = All();
  request.set_limit(1);
  request.set_revision(5);
  store_.Do("delete_range { key: 'd' }");
  RangeReader reader(request);
  ASSERT_EQ(*reader.Step(store_.rows(), 2), true);
  const auto response = reader.Take();
  EXPECT_EQ(KeysOf(response), "a");
  EXPECT_TRUE(response.more());
  EXPECT_EQ(response.count(), 4);
}

TEST_F(RangeReaderTest, FilteredKeysAreCountedButAreNotMore) {
  RangeRequest request = All();
  request.set_limit(1);
  request.set_max_mod_revision(2);
  RangeReader reader(request);
  ASSERT_EQ(*reader.Step(store_.rows(), 100), true);
  const auto response = reader.Take();
  EXPECT_FALSE(response.more());
  EXPECT_EQ(response.count(), 4);
}

// A lock reads only the oldest key under its prefix. That read must not hold
// all the keys in memory.
TEST_F(RangeReaderTest, HoldsNoMoreThanTheLimit) {
  RangeRequest request = All();
  request.set_limit(1);
  request.set_sort_target(RangeRequest::CREATE);
  request.set_sort_order(RangeRequest::DESCEND);
  RangeReader reader(request, 200);
  ASSERT_EQ(*reader.Step(store_.rows(), 100), true);
  const auto response = reader.Take();
  EXPECT_EQ(KeysOf(response), "d");
  EXPECT_TRUE(response.more());
  EXPECT_EQ(response.count(), 4);
}

TEST_F(RangeReaderTest, SerializedKeysParseAsTheSameResponse) {
  store_.Do("put { key: 'b' value: 'text' }");
  for (int variant = 0; variant < 32; ++variant) {
    RangeRequest request = All();
    request.set_limit(variant & 3);
    request.set_keys_only((variant & 4) != 0);
    request.set_min_mod_revision((variant & 8) != 0 ? 4 : 0);
    if ((variant & 16) != 0) request.set_sort_order(RangeRequest::DESCEND);
    const auto keys = std::make_shared<std::string>();
    RangeReader reader(request);
    reader.SerializeKeysTo(keys);
    while (!reader.Step(store_.rows(), 1).value()) {
    }
    EXPECT_EQ(keys->empty(), (variant & 16) != 0);
    etcdserverpb::RangeResponse parsed;
    ASSERT_TRUE(
        parsed.ParseFromString(*keys + reader.Take().SerializeAsString()));
    EXPECT_EQ(parsed.DebugString(), store_.Range(request, 0)->DebugString());
  }
}

TEST_F(RangeReaderTest, DropsSerializedKeysWhenItStartsAgain) {
  const auto keys = std::make_shared<std::string>();
  RangeReader reader(All());
  reader.SerializeKeysTo(keys);
  ASSERT_FALSE(reader.Step(store_.rows(), 2).value());
  store_.Do("delete_range { key: 'a' }");
  store_.Do("compact { revision: 6 }");
  ASSERT_TRUE(reader.Step(store_.rows(), 100).value());
  etcdserverpb::RangeResponse parsed;
  ASSERT_TRUE(parsed.ParseFromString(*keys));
  EXPECT_EQ(KeysOf(parsed), "bcd");
}

}  // namespace
}  // namespace jaco::kv
