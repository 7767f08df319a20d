#include "jaco/sim/cluster/kv/history/key_history.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

// Parses a text proto in which ' stands for ".
template <typename Message>
Message Parse(const std::string& text) {
  Message message;
  JACO_CHECK_MSG(google::protobuf::TextFormat::ParseFromString(
                     absl::StrReplaceAll(text, {{"'", "\""}}), &message),
                 text);
  return message;
}

// Provides a store that behaves correctly unless the test overrides it.
class KeyHistoryTest : public ::testing::Test {
 protected:
  using CallNumber = KeyHistory::CallNumber;

  CallNumber Call(const std::string& request) {
    return history_.OnCall(Parse<etcdserverpb::TxnRequest>(request), ++now_);
  }
  // Executes `request` in the store and reports its changes as a watch would.
  etcdserverpb::TxnResponse Do(const std::string& request) {
    KeyChanges changes;
    etcdserverpb::TxnResponse response = store_.Run(
        Parse<etcdserverpb::TxnRequest>(request), revision_ + 1, &changes);
    if (!changes.empty()) {
      history_.OnChanges(++revision_, std::move(changes), ++now_, findings_);
    }
    response.mutable_header()->set_revision(revision_);
    return response;
  }
  void Answer(CallNumber call, etcdserverpb::TxnResponse response) {
    history_.OnAnswer(call, std::move(response), ++now_, findings_);
  }
  void CallAndDo(const std::string& request) {
    const CallNumber call = Call(request);
    Answer(call, Do(request));
  }
  std::string Verdict() {
    if (!findings_.first().has_value()) history_.Check(findings_);
    return findings_.first().has_value() ? findings_.first()->detail : "";
  }
  void ExpectFinding(const std::string& part) {
    EXPECT_NE(Verdict().find(part), std::string::npos) << Verdict();
  }

  static std::string PutOf(const std::string& key, const std::string& value) {
    return absl::StrCat("success { request_put { key: '", key, "' value: '",
                        value, "' } }");
  }

  KeyState store_;
  int64_t revision_ = 1;
  uint64_t now_ = 0;
  KeyHistory history_;
  Findings findings_;
};

constexpr char kRead[] =
    "success { request_range { key: 'k' range_end: 'l' } }";

TEST_F(KeyHistoryTest, AcceptsValidHistory) {
  CallAndDo(PutOf("k1", "a"));
  CallAndDo(kRead);
  CallAndDo(
      "compare { key: 'k1' target: VALUE value: 'a' }"
      "success { request_put { key: 'k1' value: 'b' prev_kv: true } }"
      "success { request_txn { compare { key: 'k1' target: VERSION version: 1 }"
      "                        success { request_range { key: 'k1' } } } }");
  const CallNumber lost = Call(PutOf("k2", "c"));
  Do(PutOf("k2", "c"));
  EXPECT_EQ(lost, 3u);
  CallAndDo("success { request_delete_range { key: 'k' range_end: 'l' } }");
  CallAndDo(kRead);
  EXPECT_EQ(Verdict(), "");
}

TEST_F(KeyHistoryTest, AnOldReadIsDetected) {
  const etcdserverpb::TxnResponse old = Do(kRead);
  CallAndDo(PutOf("k1", "a"));
  Answer(Call(kRead), old);
  ExpectFinding("got a response at revision 1, but 2 had been seen");
}

TEST_F(KeyHistoryTest, ASerializableReadMayBeOldButNotWrong) {
  const std::string read =
      "success { request_range { key: 'k1' serializable: true } }";
  const etcdserverpb::TxnResponse old = Do(read);
  CallAndDo(PutOf("k1", "a"));
  Answer(Call(read), old);
  EXPECT_EQ(Verdict(), "");
  etcdserverpb::TxnResponse wrong = old;
  wrong.mutable_header()->set_revision(2);
  Answer(Call(read), wrong);
  ExpectFinding("} returned {");
}

TEST_F(KeyHistoryTest, ALostWriteIsDetected) {
  const CallNumber call = Call(PutOf("k1", "a"));
  etcdserverpb::TxnResponse response = Do(PutOf("k1", "a"));
  Answer(call, response);
  const CallNumber lost = Call(PutOf("k1", "b"));
  response.mutable_header()->set_revision(3);
  Answer(lost, response);
  ExpectFinding("revision 3 was seen, but watches only reached 2");
}

TEST_F(KeyHistoryTest, AWriteWithTwoEffectsIsDetected) {
  Call(PutOf("k1", "a"));
  Do(PutOf("k1", "a"));
  Do(PutOf("k1", "a"));
  ExpectFinding("for the second time");
}

TEST_F(KeyHistoryTest, ARefusedWriteHasNoEffect) {
  history_.OnRefused(Call(PutOf("k1", "a")));
  Do(PutOf("k1", "a"));
  ExpectFinding("although it was rejected");
}

TEST_F(KeyHistoryTest, AnEffectBeforeItsCauseIsDetected) {
  Do(PutOf("k1", "a"));
  Call(PutOf("k1", "a"));
  ExpectFinding("before it was made");
}

TEST_F(KeyHistoryTest, AWrongBranchIsDetected) {
  CallAndDo(PutOf("k1", "a"));
  const CallNumber call = Call(
      "compare { key: 'k1' target: VALUE value: 'other' }"
      "success { request_put { key: 'k1' value: 'b' } }");
  Answer(call, Do(PutOf("k1", "b")));
  ExpectFinding("} returned {");
}

TEST_F(KeyHistoryTest, AHalfTransactionIsDetected) {
  Call(absl::StrCat(PutOf("k1", "a"), PutOf("k2", "b")));
  Do(PutOf("k1", "a"));
  ExpectFinding("but watches saw");
}

TEST_F(KeyHistoryTest, DetectsVanishedKeys) {
  CallAndDo(PutOf("k1", "a"));
  Do("success { request_delete_range { key: 'k1' } }");
  ExpectFinding("no client requested");
}

TEST_F(KeyHistoryTest, AllowsLeasedKeysToExpire) {
  CallAndDo("success { request_put { key: 'k1' value: 'a' lease: 7 } }");
  Do("success { request_delete_range { key: 'k1' } }");
  EXPECT_EQ(Verdict(), "");
}

}  // namespace
}  // namespace jaco::sim
