#include "jaco/jobs/state/blob_table.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;

class BlobTableTest : public ::testing::Test {
 protected:
  // Applies a command at the next index, which is also its time. "$" stands for
  // the blob's name. Returns the error message.
  std::string Apply(const std::string& text) {
    const auto command = testing::Parsed<BlobCommand>(absl::StrReplaceAll(
        text, {{"$", absl::StrCat("name_space: 'default' digest: '", digest_,
                                  "'")}}));
    fsm::CommandContext context;
    context.index = raft::LogIndex(++index_);
    context.time_unix_ms = index_;
    return std::string(blobs_.Apply(context, command, rig_.tables.versions())
                           .status()
                           .message());
  }
  Job UserIn(const std::string& name_space) const {
    Job job = testing::WithTask(
        testing::JobOf("a", 0),
        absl::StrCat("uploads { destination: 'u' digests: '", digest_, "' }"));
    job.set_id(JobKey(name_space, "a"));
    return job;
  }

  testing::JobRig rig_;
  BlobTable& blobs_ = rig_.tables.mutable_blobs();
  const std::string digest_ = "sha256:" + std::string(64, 'a');
  uint32_t index_ = 0;
};

TEST_F(BlobTableTest, RefusesInvalidAndOversizedBlobs) {
  for (const char* fields :
       {"$ bytes: 1", "$ chunk_bytes: 1", "$ bytes: 1 chunk_bytes: 524289",
        "name_space: 'a' bytes: 1 chunk_bytes: 1"}) {
    EXPECT_THAT(Apply(absl::StrCat("open {", fields, "}")), HasSubstr("needs"));
  }
  EXPECT_THAT(Apply("open { $ bytes: 8193 chunk_bytes: 2 }"),
              HasSubstr("limit of 8192"));
  EXPECT_THAT(Apply("open { $ bytes: 9 chunk_bytes: 2 } total_bytes_max: 8"),
              HasSubstr("limit is 8"));
  EXPECT_TRUE(blobs_.rows().empty());
}

TEST_F(BlobTableTest, CompletesOnlyTheAttemptThatWasVerified) {
  EXPECT_EQ(Apply("open { $ bytes: 8 chunk_bytes: 2 }"), "");
  EXPECT_EQ(Apply("open { $ bytes: 9 chunk_bytes: 2 complete: true }"), "");
  EXPECT_NE(Apply("set_complete { $ id: 1 complete: true }"), "");
  EXPECT_FALSE(blobs_.CheckUploads(UserIn("default")).ok());
  EXPECT_EQ(Apply("set_complete { $ id: 2 complete: true }"), "");
  EXPECT_NE(Apply("remove { $ id: 1 }"), "");
  EXPECT_THAT(Apply("open { $ bytes: 8 chunk_bytes: 2 }"), HasSubstr("not 8"));
  EXPECT_EQ(Apply("purge { ids: [1, 2] }"), "");
  EXPECT_EQ(blobs_.rows().size(), 1U);
  EXPECT_TRUE(blobs_.CheckUploads(UserIn("default")).ok());
  EXPECT_FALSE(blobs_.CheckUploads(UserIn("team")).ok());
}

TEST_F(BlobTableTest, KeepsRecentBlobsAndThoseOfOldVersions) {
  Apply("open { $ bytes: 8 chunk_bytes: 2 }");
  Apply("set_complete { $ id: 1 complete: true }");
  Apply("open { $ bytes: 8 chunk_bytes: 2 }");
  Apply("collect_after_ms: 2");
  ASSERT_EQ(blobs_.TotalBytes(), 8U);
  rig_.Register(UserIn("default"));
  rig_.Register(testing::JobOf("a", 0));
  Apply("collect_after_ms: 0");
  EXPECT_EQ(blobs_.TotalBytes(), 8U);
  rig_.Do("job_stop { job_id: 'a' purge: true }");
  Apply("collect_after_ms: 3");
  EXPECT_EQ(blobs_.TotalBytes(), 0U);
}

}  // namespace
}  // namespace jaco::jobs
