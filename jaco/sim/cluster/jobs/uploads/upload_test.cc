// Tests uploads with real servers and agents, and triggers their checkers.

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/uploads/blob_reads.h"
#include "jaco/jobs/service/uploads/upload_service.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/testing/site.h"
#include "jaco/sim/cluster/jobs/uploads/upload_workload.h"

namespace jaco::sim {
namespace {

using ::testing::HasSubstr;

jobs::Job JobWithUpload(const std::string& digest, uint32_t count) {
  return jobs::testing::WithTask(
      jobs::testing::JobOf("a", count),
      absl::StrCat("uploads { destination: 'u' digests: '", digest, "' }"));
}

class UploadScenariosTest : public ::testing::Test, public Site {
 protected:
  // Takes two lists of missing chunks, and three requests to verify.
  static constexpr int kChunks = 70;

  UploadScenariosTest() {
    for (int i = 0; i < kChunks; ++i) {
      absl::StrAppend(&content_, "plain chunk ", 1000 + i);
    }
    digest_ = DigestOfBlob(content_);
    for (auto& host : hosts) {
      jobs::HostFacts facts = host->facts();
      jobs::SetValue(jobs::kAgentLevel, "8", facts.mutable_attributes());
      host->SetFacts(facts);
    }
    Site::Run(Seconds(3));
  }

  // Returns "OK" or the error.
  std::string Upload(const std::string& content, int rounds = 40) {
    result_.clear();
    client_.Start({content, digest_, rounds, [this](const absl::Status& end) {
                     result_ = end.ToString();
                   }});
    for (int i = 0; i < 200 && result_.empty(); ++i) Pause();
    return result_;
  }
  void Pause() { Site::Run(Milliseconds(200)); }
  void Deploy(uint32_t count) {
    Submit(JobWithUpload(digest_, count));
    Site::Run(Seconds(6));
  }
  const etcdserverpb::RangeResponse& Keys() {
    etcdserverpb::RangeRequest all;
    all.set_key("~");
    all.set_range_end("~~");
    Leader().keys().Range(all,
                          [this](const auto& got) { keys_ = got.value(); });
    Pause();
    return keys_;
  }
  // Returns the error code that the agent of a host would get, if any.
  std::string ReadAs(size_t host, const std::string& digest, uint64_t offset) {
    jobs::AgentCall call;
    call.set_secret(tables().FindHost(hosts[host]->host_id())->secret_hash());
    jobs::BlobRead& read = *call.mutable_blob_read();
    read.set_allocation_id(tables().AllocationsOf("a").at(0)->id());
    read.set_digest(digest);
    read.set_offset(offset);
    const auto blob = jobs::FindReadableBlob(tables(), call);
    return blob.ok() ? "" : std::string(ErrorCodeName(CodeOf(blob.status())));
  }

  UploadClient client_{world};
  std::string content_, digest_, result_;
  etcdserverpb::RangeResponse keys_;
};

TEST_F(UploadScenariosTest, KeepsEncryptedChunksWhileAJobNamesThem) {
  EXPECT_THAT(Upload(content_, /*rounds=*/1), HasSubstr("incomplete"));
  Submit(JobWithUpload(digest_, 1));
  Pause();
  EXPECT_FALSE(acknowledged);
  ASSERT_EQ(Upload(content_), "OK");
  Deploy(4);
  EXPECT_EQ(running, 4);
  ASSERT_EQ(Keys().count(), kChunks);
  EXPECT_THAT(keys_.SerializeAsString(), ::testing::Not(HasSubstr("plain")));
  SetKey("foreign", absl::StrCat(jobs::kChunkKeyPrefix, "1/1"));
  Leader().Get<jobs::Jobs>().Change(server::Caller::Local(),
                                    jobs::testing::Parsed<jobs::Command>(
                                        "job_stop { job_id: 'a' purge: true }"),
                                    [](const auto&) {});
  Site::Run(Seconds(20));
  EXPECT_EQ(Keys().count(), 1);
  EXPECT_TRUE(tables().blobs().rows().empty());
}

TEST_F(UploadScenariosTest, DiscardsWrongDataAndStaysBelowTheQuota) {
  EXPECT_THAT(Upload("?" + content_.substr(1)), HasSubstr("does not match"));
  const auto set_quota = [this](uint64_t bytes) {
    for (NodeNumber i = 1; i <= world.servers(); ++i) {
      world.node(i).server()->keys().SetQuota(bytes);
    }
  };
  set_quota(4 * content_.size() - 1);
  EXPECT_THAT(Upload(content_, 1), HasSubstr("raise keys_quota_bytes"));
  set_quota(0);
  SetKey(std::string(100'000, 'x'));
  Pause();
  set_quota(Leader().keys().space().bytes() * 3 / 2);
  EXPECT_THAT(Upload(content_), HasSubstr("incomplete"));
  set_quota(0);
  EXPECT_EQ(Upload(content_), "OK");
}

TEST_F(UploadScenariosTest, ServesOnlyTheUsersNode) {
  ASSERT_EQ(Upload(content_), "OK");
  Deploy(1);
  const size_t own = HostOf("a");
  EXPECT_EQ(ReadAs(own, digest_, 0), "");
  EXPECT_EQ(ReadAs(own, digest_, content_.size()), "validation_failed");
  EXPECT_EQ(ReadAs(1 - own, digest_, 0), "permission_denied");
  EXPECT_EQ(ReadAs(own, DigestOfBlob("other"), 0), "permission_denied");
}

TEST_F(UploadScenariosTest, AnotherUploadRepairsAnOverwrittenChunk) {
  ASSERT_EQ(Upload(content_), "OK");
  ASSERT_EQ(Keys().count(), kChunks);
  SetKey(keys_.kvs(1).value(), keys_.kvs(2).key());
  Deploy(1);
  EXPECT_EQ(running, 0);
  EXPECT_EQ(Upload(content_), "OK");
  Site::Run(Seconds(5));
  EXPECT_EQ(running, 1);
}

TEST(UploadRulesTest, ReportsALostBlobAndAMissingUpload) {
  jobs::testing::JobRig rig;
  auto blob =
      jobs::testing::Parsed<jobs::Blob>("name_space: 'default' complete: true");
  blob.set_digest(DigestOfBlob("x"));
  rig.tables.mutable_blobs().Put(blob);
  rig.AddHosts(1);
  rig.Launch(JobWithUpload(blob.digest(), 1));
  const agent::ProcessId id{rig.Newest("a", 0).id(), "t", 1};
  AllocationFiles files;
  files.artifacts["t"]["u"] = blob.digest();
  const auto finding = [&] {
    Findings findings;
    CheckUploadsAreKept(rig.tables, findings);
    CheckUploadsAreInstalled(rig.tables, id, files, findings);
    return findings.first().value_or(Violation()).invariant;
  };
  EXPECT_EQ(finding(), "");
  files.artifacts.clear();
  EXPECT_EQ(finding(), "task_upload");
  blob.set_complete(false);
  rig.tables.mutable_blobs().Put(blob);
  EXPECT_EQ(finding(), "upload_lost");
}

}  // namespace
}  // namespace jaco::sim
