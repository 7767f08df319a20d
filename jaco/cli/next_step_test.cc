#include "jaco/cli/next_step.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/cli/testing/manual_page_test.h"

namespace jaco::cmd {
namespace {

TEST(NextStepTest, EveryCodeOfTheListHasANextStep) {
  for (const char* code :
       {"join_token_consumed", "join_token_expired", "join_token_invalid",
        "quorum_lost", "token_exists", "cluster_already_initialized",
        "node_already_member", "peer_untrusted", "peer_unreachable",
        "not_a_member", "cluster_uninitialized", "disk_full", "data_loss"}) {
    EXPECT_NE(NextStep(code, "words"), "") << code;
  }
  EXPECT_NE(NextStep("permission_denied", "cannot read f: Permission denied"),
            "");
  // These errors have no single next step that always applies.
  EXPECT_EQ(NextStep("permission_denied", "the bootstrap key is needed"), "");
  EXPECT_EQ(NextStep("no such code", ""), "");
  for (const char* message :
       {"the archive is corrupt", "s.db: the etcd snapshot is corrupt",
        "s.db: the file is truncated: it has 2 of 5 pages",
        "corrupt cluster"}) {
    EXPECT_THAT(std::string(NextStep("data_loss", message)),
                testing::Not(testing::HasSubstr("SMART")));
  }
}

TEST(NextStepTest, EveryCauseOfDistrustHasItsNextStep) {
  const auto next = [](absl::string_view why) {
    return std::string(NextStep(
        "peer_untrusted",
        absl::StrCat("the certificate of a:7000 is not to be trusted: ", why)));
  };
  EXPECT_THAT(next("its authority's certificate is not yet valid: it is good"),
              testing::AllOf(testing::HasSubstr("clocks"),
                             testing::HasSubstr("jaco cluster rotate-ca")));
  EXPECT_THAT(next("its authority's certificate has expired: it is good"),
              testing::HasSubstr("jaco cluster rotate-ca"));
  EXPECT_THAT(next("certificate has expired: it is good from"),
              testing::HasSubstr("jaco cluster status"));
  EXPECT_THAT(next("IP address mismatch: it is for a, 10.0.0.5"),
              testing::HasSubstr("one of the names"));
  EXPECT_THAT(next("self-signed certificate in certificate chain"),
              testing::HasSubstr("the same cluster as"));
  EXPECT_THAT(std::string(NextStep("peer_untrusted",
                                   "a:7001 is the port for servers, not ...")),
              testing::HasSubstr("7000"));
}

TEST(NextStepTest, TheManualHasTheTable) {
  CompareTable("docs/manual/reference/errors.md", ErrorTable());
}

TEST(NextStepTest, TheTableHasEveryCode) {
  for (int code = 0; code <= static_cast<int>(ErrorCode::kInternal); ++code) {
    EXPECT_THAT(
        ErrorTable(),
        testing::HasSubstr(absl::StrCat(
            "\n| `", ErrorCodeName(static_cast<ErrorCode>(code)), "` |")));
  }
}

}  // namespace
}  // namespace jaco::cmd
