#include "jaco/app/record/input_log.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "jaco/app/record/sealed_records.h"
#include "jaco/base/error.h"
#include "jaco/server/api.h"
#include "jaco/server/crypto/crypto_library.h"
#include "jaco/server/permissions.h"

namespace jaco::record {
namespace {

server::Keyring KeyOf(char digit) {
  return *server::Keyring::FromText(std::string(64, digit));
}

// A tiny server whose environment calls back into it during a call.
class InputLogTest : public ::testing::Test,
                     public Sink,
                     public env::Clock,
                     public Observer {
 protected:
  static void Build(InputLog& input_log, std::string* said, uint64_t fact) {
    input_log.On(Input::kOrder, [&input_log, said, fact](Unpacker& arguments) {
      *said += arguments.Take<std::string>() +
               input_log.Ask<std::string>([] { return "asked "; });
      input_log.CallOut([&input_log] { input_log.Enter(Input::kToken); });
      *said += std::to_string(input_log.Now().nanoseconds()) + " ";
      input_log.Check(fact);
    });
    input_log.On(Input::kToken, [said](Unpacker&) { *said += "nested "; });
  }

  InputLogTest() {
    InputLog input_log(this, this);
    Build(input_log, &recorded_, 1);
    input_log.Enter(Input::kOrder, std::string("first "));
    input_log.Now();  // A read outside any input.
    input_log.Enter(Input::kOrder, std::string("second "));
    Flush();
  }

  // Returns the server's output followed by the outcome of the replay.
  std::string Replay(const std::string& file, uint64_t fact = 1,
                     char key = 'a') {
    std::istringstream in(file);
    EXPECT_EQ(ReadPreface(in)->key_path, "path");
    RecordReader opener(&in, KeyOf(key));
    InputLog input_log(&opener, this);
    std::string said;
    Build(input_log, &said, fact);
    while (input_log.PlayEvent()) {
    }
    return said + input_log.divergence() +
           std::string(opener.status().message());
  }

  void Add(Record::Tag tag, absl::string_view bytes) override {
    sealer_.Add(tag, bytes);
  }
  void Flush() override { file_ += sealer_.Take(); }
  Instant Now() const override { return Instant() + Nanoseconds(now_ns_ += 7); }
  absl::Time WallNow() const override { return absl::UnixEpoch(); }
  void OnEvent(uint64_t, absl::Time, Input) override {}
  void OnNote(absl::string_view) override {}
  void OnFrame(bool, uint64_t, absl::string_view) override {}

  const absl::Status crypto_ = server::PrepareCryptoLibrary();
  mutable int64_t now_ns_ = 0;
  RecordWriter sealer_{{"version", "path"}, KeyOf('a')};
  std::string file_;
  std::string recorded_;
};

TEST_F(InputLogTest, ReplayReturnsRecordedResults) {
  EXPECT_EQ(recorded_, "first asked nested 21 second asked nested 49 ");
  EXPECT_EQ(Replay(file_), recorded_);
  EXPECT_EQ(file_.find("first"), std::string::npos);
}

TEST_F(InputLogTest, DetectsDivergence) {
  EXPECT_EQ(Replay(file_, /*fact=*/2),
            "first asked nested 21 the server's messages, responses or timers "
            "differ from the recording");
}

TEST_F(InputLogTest, TheLastEventRunsThoughItsAnswersWereNeverWritten) {
  EXPECT_EQ(Replay(file_.substr(0, file_.size() - 1)),
            "first asked nested 21 second asked nested 42 ");
}

TEST_F(InputLogTest, ReportsWrongKeyAndCorruption) {
  EXPECT_EQ(Replay(file_, 1, 'b'), "the key does not decrypt this recording");
  file_.back() ^= 1;
  EXPECT_TRUE(
      Replay(file_).ends_with("the recording is corrupt from this point on"));
}

TEST(ValuesTest, StructsAndErrorsRoundTrip) {
  server::Caller caller{.identity = "ci",
                        .read_only = true,
                        .agent = server::Caller::Agent::kHost};
  caller.rights = std::make_shared<server::Permissions>(
      server::Permissions{.variables = {{"a/*", 3}}});
  const std::string bytes = Packer::Pack(absl::StatusOr<server::Caller>(caller),
                                         MakeError(ErrorCode::kNoLeader, "why"),
                                         absl::InfiniteFuture(), int64_t{-5});
  Unpacker unpacker(bytes);
  const auto back = unpacker.Take<absl::StatusOr<server::Caller>>();
  EXPECT_EQ(back->agent, caller.agent);
  EXPECT_EQ(back->rights->variables.at(0).glob, "a/*");
  EXPECT_EQ(CodeOf(unpacker.Take<absl::Status>()), ErrorCode::kNoLeader);
  EXPECT_EQ(unpacker.Take<absl::Time>(), absl::InfiniteFuture());
  EXPECT_EQ(unpacker.Take<int64_t>(), -5);
  EXPECT_TRUE(unpacker.ok());
  unpacker.Take<std::string>();
  EXPECT_FALSE(unpacker.ok());
}

}  // namespace
}  // namespace jaco::record
