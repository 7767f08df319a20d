#include "jaco/sim/cluster/lifecycle/daemon/sim_recording.h"

#include <cstdint>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/app/record/input_log.h"
#include "jaco/app/record/recorded_app.h"
#include "jaco/app/record/recording_file.h"
#include "jaco/app/record/sealed_records.h"
#include "jaco/base/logger.h"
#include "jaco/base/prng.h"
#include "jaco/raft/raft.h"
#include "jaco/sim/env/sim_entropy.h"

namespace jaco::sim {
namespace {

record::RecordingKey SimRecordingKey() {
  SimEntropy entropy(1);
  return {server::Keyring::Create(entropy), "record.key"};
}

void CopyIntoRecording(SimFileSystem& files, const std::string& path,
                       record::RecordingWriter& writer) {
  if (files.HasFile(path)) {
    const std::string contents = files.Contents(path);
    std::istringstream in(contents);
    return writer.AddFile(path, contents.size(), in);
  }
  writer.AddDirectory(path);
  const std::vector<std::string> names = files.List(path).value();
  for (const std::string& name : names)
    CopyIntoRecording(files, absl::StrCat(path, "/", name), writer);
}

// Enables all log levels, which must not change what a server does.
struct ReplayAudience final : record::Observer, Logger {
  void OnEvent(uint64_t /*number*/, absl::Time /*time*/,
               record::Input input) override {
    last = std::string(record::InputName(input));
  }
  void OnNote(absl::string_view text) override {
    absl::StrAppend(&last, ", ", text);
  }
  void OnFrame(bool /*sent*/, uint64_t /*peer*/,
               absl::string_view /*frame*/) override {}
  bool Enabled(LogLevel /*level*/) const override { return true; }
  void Write(LogLevel /*level*/, absl::string_view /*subsystem*/,
             absl::string_view message) override {
    OnNote(message);
  }

  std::string last;  // Describes the latest event.
};

std::string ReplayedStateOf(app::App& app) {
  const server::Server& server = app.inside().server();
  std::string text = absl::StrCat(server::LifecycleName(server.lifecycle()));
  if (const raft::Raft* raft = server.raft()) {
    absl::StrAppend(&text, ", term ", raft->term().value(), ", last index ",
                    raft->last().index.value(), ", applied index ",
                    raft->applied().value(), ", digest ",
                    absl::Hex(server.state().digest().low));
  }
  return text;
}

}  // namespace

std::unique_ptr<app::App> SimRecording::Start(
    const app::Settings& settings, const env::Environment& environment,
    SimFileSystem& files, const app::ProgramContext& context,
    uint64_t bytes_max) {
  context_ = context;
  bytes_max_ = bytes_max;
  auto writer = std::make_unique<record::RecordingWriter>(&file_, bytes_max,
                                                          SimRecordingKey());
  writer_ = writer.get();
  // Reading a clone triggers no injected fault.
  CopyIntoRecording(*files.Clone(), settings.server.data_dir, *writer);
  return std::make_unique<record::RecordedApp>(std::move(writer), settings,
                                               environment, &files, context);
}

std::string SimRecording::Check(app::App& original) const {
  constexpr char kLimit[] = "half of record_bytes";
  writer_->Flush();
  const std::string bytes = file_.str();
  if (bytes.size() > bytes_max_) return "the recording exceeds its size limit";
  std::istringstream in(bytes);
  absl::Status status = record::ReadPreface(in).status();
  record::RecordReader records(&in, SimRecordingKey().ring);
  SimFileSystem files(Prng(1));
  status.Update(record::RestoreFiles(records, files));
  if (!status.ok())
    return absl::StrContains(status.message(), kLimit) ? "" : status.ToString();

  ReplayAudience audience;
  record::RecordedApp replay(&records, &audience, &files, &audience, context_);
  record::InputLog& log = replay.input_log();
  while (log.PlayEvent()) {
  }
  if (!log.divergence().empty())
    return absl::StrCat(log.divergence(), " at its event ", log.events(), " (",
                        audience.last, ")");
  if (!records.status().ok()) return records.status().ToString();
  if (const record::Record* end = records.Peek())
    return absl::StrContains(end->bytes, kLimit)
               ? ""
               : "the recording ends early: " + end->bytes;
  const std::string expected = ReplayedStateOf(original);
  const std::string actual = ReplayedStateOf(replay);
  return actual == expected ? ""
                            : absl::StrCat("it ends with {", actual,
                                           "} instead of {", expected, "}");
}

}  // namespace jaco::sim
