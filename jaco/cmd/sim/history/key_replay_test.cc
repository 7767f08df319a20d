#include "jaco/cmd/sim/history/key_replay.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "jaco/cmd/sim/history/history_testing.h"

namespace jaco::sim {
namespace {

using testing::Verdict;

// ---- History lines for a single key, whose value at revision N is N.

std::string Kv(int revision) {
  return absl::Substitute(R"({"key":"YQ==","value":"$0","create_revision":"2",)"
                          R"("mod_revision":"$1","version":"$2"})",
                          absl::Base64Escape(absl::StrCat(revision)), revision,
                          revision - 1);
}

std::string Put(int called, int revision, const std::string& outcome = "") {
  const std::string ok =
      absl::Substitute(R"(ok {"header":{"revision":"$0"}})", revision);
  return absl::Substitute(R"(c1 $0 $1 n put {"key":"YQ==","value":"$2"} $3)",
                          called, called + 5,
                          absl::Base64Escape(absl::StrCat(revision)),
                          outcome.empty() ? ok : outcome);
}

std::string Read(int called, int revision) {
  return absl::Substitute(
      R"(c2 $0 $1 n range {"key":"YQ=="} )"
      R"(ok {"header":{"revision":"$2"},"kvs":[$3],"count":"1"})",
      called, called + 5, revision, Kv(revision));
}

// Returns a response of a watch on that key from revision 2.
std::string See(int at, int revision) {
  return absl::Substitute(
      R"(w1 1 $0 n watch {"key":"YQ==","start_revision":"2"} )"
      R"(ok {"events":[{"kv":$1}]})",
      at, Kv(revision));
}

// Returns one response of a watch on all keys, with the revisions up to `last`.
std::string Audit(int at, int last) {
  std::vector<std::string> events;
  for (int revision = 2; revision <= last; ++revision) {
    events.push_back(absl::StrCat(
        R"({"kv":)", Kv(revision),
        revision == 2 ? "" : absl::StrCat(R"(,"prev_kv":)", Kv(revision - 1)),
        "}"));
  }
  return absl::Substitute(
      R"(w0 1 $0 n watch {"key":"AA==","range_end":"AA==",)"
      R"("start_revision":"1","prev_kv":true} ok {"events":[$1]})",
      at, absl::StrJoin(events, ","));
}

TEST(KeyReplayTest, AcceptsWhatASingleCopyCouldAnswer) {
  EXPECT_EQ(Verdict({Put(10, 2), See(16, 2), Read(20, 2),
                     Put(30, 3, "unknown no-answer"), See(41, 3), Read(50, 3),
                     Put(60, 9, "refused not-connected"), Audit(70, 3)}),
            "");
}

TEST(KeyReplayTest, AWatchMayEndEarly) {
  EXPECT_EQ(Verdict({Put(10, 2), See(16, 2), Put(20, 3), Audit(70, 3)}), "");
}

// ---- Each kind of violation, and the lines that are reported for it.

TEST(KeyReplayTest, AnAcknowledgedPutIsGone) {
  // Another client's put has the same revision.
  EXPECT_EQ(Verdict({Put(10, 2),
                     R"(c2 20 25 n put {"key":"YQ==","value":"eA=="} )"
                     R"(ok {"header":{"revision":"2"}})",
                     Audit(30, 2)}),
            "key_history: 2 3 4");
  EXPECT_EQ(Verdict({Put(10, 2), Put(20, 3), Audit(30, 2)}), "key_history: 3");
}

TEST(KeyReplayTest, AReadIsStale) {
  EXPECT_EQ(Verdict({Put(10, 2), Put(20, 3), Read(30, 2), Audit(40, 3)}),
            "key_history: 2 4 5");
}

TEST(KeyReplayTest, AReadIsStaleAfterWhatAWatchSaw) {
  EXPECT_EQ(Verdict({Put(10, 2), Put(20, 3, "unknown no-answer"), See(26, 2),
                     See(27, 3), Read(30, 2), Audit(40, 3)}),
            "key_history: 2 4 6 7");
}

TEST(KeyReplayTest, ARefusedPutTakesEffect) {
  EXPECT_EQ(Verdict({Put(10, 2, "refused not-connected"), Audit(40, 2)}),
            "key_history: 2 3");
}

TEST(KeyReplayTest, AWatchLosesAChange) {
  EXPECT_EQ(Verdict({Put(10, 2), Put(20, 3), Put(30, 4), See(36, 2), See(37, 4),
                     Audit(40, 4)}),
            "watch: 3 7");
}

TEST(KeyReplayTest, AWatchShowsAChangeTwice) {
  EXPECT_EQ(Verdict({Put(10, 2), Put(20, 3), See(36, 2), See(37, 3), See(38, 2),
                     Audit(40, 3)}),
            "watch: 2 4 6 7");
}

TEST(KeyReplayTest, TheWatchOfEverythingShowsAChangeTwice) {
  EXPECT_EQ(Verdict({Put(10, 2), Put(20, 3), Audit(40, 2), Audit(50, 2)}),
            "watch: 2 4 5");
}

}  // namespace
}  // namespace jaco::sim
