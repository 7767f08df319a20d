#include "jaco/cmd/sim/replay_command.h"

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/app/record/recorded_app.h"
#include "jaco/app/record/recorder.h"
#include "jaco/app/record/recording_file.h"
#include "jaco/base/error.h"
#include "jaco/base/printable.h"
#include "jaco/base/secret_text.h"
#include "jaco/base/version.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cmd/sim/runner/crash_reporter.h"
#include "jaco/cmd/sim/runner/replay_printer.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {
namespace {

namespace fs = std::filesystem;
using record::Record;

int RefuseReplay(const absl::Status& status) {
  std::fprintf(stderr, "Error: %s: %s\n",
               std::string(ErrorCodeName(CodeOf(status))).c_str(),
               cmd::Printable(status.message()).c_str());
  return kUsage;
}

absl::StatusOr<fs::path> FileAt(const std::string& path) {
  std::error_code error;
  if (fs::is_regular_file(path, error)) return fs::path(path);
  const std::vector<fs::path> all = record::RecordingsIn(path);
  if (all.empty()) {
    return MakeError(
        ErrorCode::kNotFound,
        absl::StrCat(
            path, " has no recording; create one with `jacod --record DIR`"));
  }
  if (all.size() > 1) {
    std::fprintf(stderr,
                 "This is the newest of %zu recordings; the one before is %s\n",
                 all.size(), all[all.size() - 2].c_str());
  }
  return all.back();
}

// Loads the recording's key. A path taken from the recording must be a regular
// file, because reading a pipe could block forever.
absl::StatusOr<server::Keyring> KeyAt(const std::string& given,
                                      const record::RecordingHeader& preface) {
  std::error_code error;
  if (given.empty() && !fs::is_regular_file(preface.key_path, error)) {
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat("the recording is encrypted with the key ",
                                  preface.key_path,
                                  " on the host that recorded it; pass a copy "
                                  "of that key with --key"));
  }
  const auto text = cmd::ReadInput(given.empty() ? preface.key_path : given,
                                   cmd::kSecretBytesMax, nullptr);
  if (!text.ok()) return text.status();
  return server::Keyring::FromText(cmd::CleanSecret(*text).value_or(""));
}

class ReplayCommand final : public Command {
 public:
  cmd::CommandParser AddTo(cmd::CommandParser& program) override {
    cmd::CommandParser parser = program.AddCommand(
        "replay", "Replay a server from the inputs saved by `jacod --record`");
    parser
        .Add("recording", &path_,
             "Replay this recording, or the newest one in this directory")
        .Required();
    parser.Add(
        "--key", &key_,
        "Read the recording's key from this file instead of its original path");
    parser
        .Add("--until,--at", &until_,
             "Stop after this event and show the server's state")
        .Positive();
    parser.AddFlag("--trace", &trace_,
                   "Print a line for each event and each of its effects");
    parser.Add("--from", &from_, "Start printing at this event");
    parser
        .Add("-o,--output", &output_,
             "Set the output format: text, or json for one object at the end")
        .OneOf({"text", "json"});
    parser.SetFooter(
        "Examples:\n  jaco-sim replay /var/lib/jaco/recordings\n"
        "  jaco-sim replay 000007.recording --key record.key --trace --from "
        "9000 --until 9100");
    return parser;
  }

  int Run() override {
    const auto path = FileAt(path_);
    if (!path.ok()) return RefuseReplay(path.status());
    std::ifstream in(*path, std::ios::binary);
    if (!in)
      return RefuseReplay(MakeError(ErrorCode::kPermissionDenied,
                                    path->string() + " cannot be read"));
    const auto preface = record::ReadPreface(in);
    if (!preface.ok()) return RefuseReplay(preface.status());
    if (preface->version != kVersion) {
      return RefuseReplay(
          MakeError(ErrorCode::kConfigMismatch,
                    absl::StrCat("version ", preface->version,
                                 " made this recording; replay it with the "
                                 "jaco-sim of that version")));
    }
    const auto key = KeyAt(key_, *preface);
    if (!key.ok()) return RefuseReplay(key.status());
    record::RecordReader records(&in, *key);
    SimFileSystem files(Prng(1));
    if (const absl::Status put = record::RestoreFiles(records, files);
        !put.ok())
      return RefuseReplay(put);
    return Replay(path->string(), records, files);
  }

 private:
  int Replay(const std::string& path, record::RecordReader& records,
             env::FileSystem& files) {
    const bool is_json = output_ == "json";
    ReplayPrinter story(
        {.trace = trace_, .from = from_, .out = is_json ? stderr : stdout});
    const CrashReporter last_words(absl::StrCat(
        "jaco-sim replay ", path, key_.empty() ? "" : " --key ", key_));
    record::RecordedApp stage(&records, &story, &files, &story);
    record::InputLog& input_log = stage.input_log();
    while (input_log.events() < until_ && input_log.PlayEvent()) {
      if (input_log.events() == 1) story.Follow(&stage.front()->server());
    }
    const Record* left = records.Peek();
    ReplayEnd end{.divergence = input_log.divergence()};
    if (!records.status().ok()) {
      end.why = std::string(records.status().message());
    } else if (left == nullptr) {
      end.why = "the recording ends here";
    } else {
      end.why = left->tag == Record::Tag::kEnd
                    ? "the recording ends here: " + left->bytes
                    : "as asked";
    }
    std::fputs((is_json ? story.Json(end) : story.Text(end)).c_str(), stdout);
    story.Follow(nullptr);
    if (!end.divergence.empty()) return kSafety;
    return records.status().ok() ? kOk : kUsage;
  }

  std::string path_;
  std::string key_;
  uint64_t until_ = UINT64_MAX;
  uint64_t from_ = 0;
  bool trace_ = false;
  std::string output_ = "text";
};

}  // namespace

std::unique_ptr<Command> MakeReplayCommand() {
  return std::make_unique<ReplayCommand>();
}

}  // namespace jaco::sim
