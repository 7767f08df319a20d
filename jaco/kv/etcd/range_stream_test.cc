#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "jaco/kv/etcd/methods/range_stream_call.h"
#include "jaco/kv/etcd/testing/etcd_world.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::server {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using etcdserverpb::RangeStreamResponse;
using ::testing::HasSubstr;

// The store has five keys at revision 6. Two keys fill a chunk.
class RangeStreamTest : public ::testing::Test {
 protected:
  RangeStreamTest() {
    for (const char* key : {"a", "b", "c", "d", "e"}) {
      etcdserverpb::PutRequest put;
      put.set_key(key);
      put.set_value(std::string(RangeStreamCall::kChunkBytes / 2, 'v'));
      world_.Ask<etcdserverpb::PutResponse>("KV/Put", put);
    }
    all_.set_key("a");
    all_.set_range_end("z");
  }

  // Merges the chunks as clients do.
  static std::string Merged(testing::TestCall& call) {
    RangeResponse merged;
    for (const auto& chunk : call.TakeMessages<RangeStreamResponse>()) {
      EXPECT_FALSE(merged.has_header());
      EXPECT_LE(chunk.range_response().kvs_size(), 2);
      merged.MergeFrom(chunk.range_response());
    }
    return merged.SerializeAsString();
  }
  std::string Whole() {
    return world_.Ask<RangeResponse>("KV/Range", all_).SerializeAsString();
  }
  // Returns a call whose client accepts only the first chunk.
  std::unique_ptr<testing::TestCall> Stalled() {
    auto call = world_.Open("KV/RangeStream");
    call->Send(RangeRequest(all_));
    call->SetWritable(false);
    return call;
  }

  testing::EtcdWorld world_;
  RangeRequest all_;
};

TEST_F(RangeStreamTest, ChunksAddUpToTheResponseOfRange) {
  for (const bool count_only : {false, true}) {
    for (int limit = 0; limit <= 6; ++limit) {
      all_.set_count_only(count_only);
      all_.set_limit(limit);
      const auto call = world_.Open("KV/RangeStream");
      call->Send(RangeRequest(all_));
      EXPECT_TRUE(Merged(*call) == Whole()) << limit;
      EXPECT_EQ(call->status(), absl::OkStatus());
    }
  }
}

TEST_F(RangeStreamTest, SlowClientReadsOneRevision) {
  const std::string before = Whole();
  const auto call = Stalled();
  world_.Do("KV/DeleteRange", "key: 'd'");
  EXPECT_FALSE(call->status().has_value());
  call->SetWritable(true);
  EXPECT_TRUE(Merged(*call) == before);
}

TEST_F(RangeStreamTest, FailsIfItsRevisionIsCompacted) {
  const auto call = Stalled();
  world_.Do("KV/DeleteRange", "key: 'd'");
  world_.Do("KV/Compact", "revision: 7");
  call->SetWritable(true);
  EXPECT_EQ(call->TakeAnswers().size(), 1);
  EXPECT_EQ(call->status(), etcd::MakeError(etcd::Error::kCompacted));
}

TEST_F(RangeStreamTest, RefusesSortingAndFilters) {
  EXPECT_THAT(world_.Do("KV/RangeStream", "key: 'a' sort_order: DESCEND"),
              HasSubstr("custom sort orders"));
  EXPECT_THAT(world_.Do("KV/RangeStream", "key: 'a' min_mod_revision: 2"),
              HasSubstr("revision filters"));
}

}  // namespace
}  // namespace jaco::server
