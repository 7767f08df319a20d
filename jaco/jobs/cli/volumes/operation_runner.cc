#include "jaco/jobs/cli/volumes/operation_runner.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/time_argument.h"
#include "jaco/jobs/cli/output/command_usage.h"

namespace jaco::jobs::cli {
namespace {

constexpr char kOperationsPath[] = "/v1/volumes/operations";

std::string BriefDuration(absl::Duration time) {
  return absl::FormatDuration(absl::Trunc(time, time < absl::Seconds(10)
                                                    ? absl::Milliseconds(1)
                                                    : absl::Seconds(1)));
}

std::string OperationSummary(const cmd::Json& operation) {
  const std::string kind = operation["Kind"].Text();
  if (kind == "open") return "";
  const absl::Time end = cmd::TimeOf(operation["ModifyTime"]);
  std::string text =
      absl::StrCat("Finished the ", OperationLabel(operation), ".");
  const std::vector<cmd::Json> backups = operation["Backups"].Items();
  if (kind == "backup" && !backups.empty())
    absl::StrAppend(&text, " Its ID is ", cmd::ShortId(backups[0]["ID"]), ".");
  if (kind == "move") {
    absl::StrAppend(&text, " The data was out of use for ",
                    BriefDuration(end - cmd::TimeOf(operation["StopTime"])),
                    ".");
  } else if (const int64_t pause = operation["Pause"].Nanoseconds();
             pause > 0) {
    absl::StrAppend(&text, " Tasks were paused for ",
                    BriefDuration(absl::Nanoseconds(pause)), ".");
  }
  return cmd::Line(text);
}

}  // namespace

std::string OperationLabel(const cmd::Json& operation) {
  const std::string kind = operation["Kind"].Text();
  const std::string node = operation["NodeName"].Text();
  const std::string repository = "repository " + operation["Repository"].Text();
  if (kind == "list") return "listing of " + repository;
  if (kind == "open")
    return absl::StrCat("opening of ", repository, " on ", node);
  if (kind == "prune") return "check of " + repository;
  if (kind == "cluster_backup") return "backup of the cluster to " + repository;
  std::string names;
  for (const cmd::Json& item : operation["Items"].Items())
    absl::StrAppend(&names, names.empty() ? "\"" : ", \"", item["Name"].Text(),
                    "\"");
  if (kind == "adopt")
    return absl::StrCat("switch of ", names, " to the copy on ", node);
  return absl::StrCat(kind == "refresh" ? "standby copy" : kind, " of ", names,
                      " to ", kind == "backup" ? repository : node);
}

std::string OperationProgress(const cmd::Json& operation) {
  std::string phase = operation["Phase"].Text();
  if (phase == "stopping") return "stopping the tasks";
  if (phase == "finishing")
    return operation["Kind"].Text() == "prune" ? "pruning"
                                               : "copying the last changes";
  if (phase == "switching") return "taking the old copy out of use";
  const int64_t done = operation["BytesDone"].Number();
  const int64_t total = operation["BytesTotal"].Number();
  if (done > 0) absl::StrAppend(&phase, ", ", BinarySize(done));
  if (done > 0 && total >= done)
    absl::StrAppend(&phase, " of ", BinarySize(total), " (", done * 100 / total,
                    "%)");
  return phase;
}

bool IsOperationActive(const cmd::Json& operation) {
  const std::string phase = operation["Phase"].Text();
  return phase != "done" && phase != "failed";
}

absl::StatusOr<int64_t> ParseCopyInterval(const std::string& text) {
  absl::Duration time;
  if (absl::ParseDuration(cmd::TimeForServer(text), &time) &&
      time >= absl::ZeroDuration())
    return absl::ToInt64Nanoseconds(time);
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("--every \"", text,
                                "\" is not a duration such as 5m or 24h"));
}

// `After` lets the server recognize a repetition whose first attempt was
// carried out, so that a volume does not move twice.
void OperationRunner::Run(boost::json::object request, bool always_waits) {
  const auto known = client_.Get(kOperationsPath);
  if (!known) return Follow(std::nullopt);
  int64_t after = 0;
  for (const cmd::Json& one : known->Items())
    after = std::max(after, one["CreateIndex"].Number());
  request["After"] = after;
  Follow(client_.Put(kOperationsPath, boost::json::serialize(request)),
         always_waits);
}

void OperationRunner::Follow(const std::optional<cmd::Json>& response,
                             bool always_waits) {
  const bool waits = always_waits || !detach_;
  failed_ = failed_ || !response;
  if (!response) return;
  for (const cmd::Json& note : (*response)["Notes"].Items()) Note(note.Text());
  for (const cmd::Json& started : (*response)["Operations"].Items()) {
    if (client_.wants_table() && (!waits || IsOperationActive(started)))
      client_.Say(cmd::Line("Started the ", OperationLabel(started),
                            " (operation ", cmd::ShortId(started["ID"]), ")."));
    const auto operation = waits ? Await(started) : started;
    if (operation) operations_.push_back(operation->Serialize());
    if (waits && CheckDone(operation) && client_.wants_table())
      client_.Say(OperationSummary(*operation));
    if (operation && !(*operation)["Warning"].Text().empty())
      client_.session().Tell(
          cmd::Line("Warning: ", (*operation)["Warning"].Text()));
  }
  for (const cmd::Json& error : (*response)["Errors"].Items()) {
    client_.Fail(ErrorCode::kConflict, error.Text());
    failed_ = true;
  }
}

// A restore often follows the loss of a node so closely that the servers still
// choose that node to list the backups.
std::optional<cmd::Json> OperationRunner::List(boost::json::object request) {
  request["Kind"] = "list";
  const auto attempt = [&]() -> std::optional<cmd::Json> {
    const auto response =
        client_.Put(kOperationsPath, boost::json::serialize(request));
    if (!response || (*response)["Operations"].Items().empty())
      return std::nullopt;
    return Await((*response)["Operations"].Items()[0]);
  };
  auto listing = attempt();
  if (listing && (*listing)["Error"].Text().ends_with(" is down"))
    listing = attempt();
  return CheckDone(listing) ? listing : std::nullopt;
}

std::optional<cmd::Json> OperationRunner::Await(cmd::Json operation) {
  const std::string path = PathOf("volumes/operation", operation["ID"].Text());
  std::string told = "copying";
  for (PollBackoff pace(client_.world()); IsOperationActive(operation);) {
    const std::string progress = OperationProgress(operation);
    if (std::exchange(told, progress) != progress)
      client_.session().Tell(cmd::Line("  ", progress));
    pace.Pause();
    const auto next = client_.Get(path);
    if (!next) {
      client_.session().Tell(
          cmd::Line("The ", OperationLabel(operation),
                    " may still be in progress; see `jaco volume status`."));
      return std::nullopt;
    }
    operation = *next;
  }
  return operation;
}

bool OperationRunner::CheckDone(const std::optional<cmd::Json>& operation) {
  if (operation && (*operation)["Phase"].Text() == "done") return true;
  if (operation) {
    client_.Fail(ErrorCode::kConflict,
                 absl::StrCat("the ", OperationLabel(*operation),
                              " has failed: ", (*operation)["Error"].Text()));
  }
  failed_ = true;
  return false;
}

void OperationRunner::Note(const std::string& sentence) {
  notes_.push_back(sentence);
  if (client_.wants_table()) client_.Say(cmd::Line(sentence));
}

int OperationRunner::Finish() {
  if (client_.wants_table() || (failed_ && operations_.empty()))
    return failed_ ? 1 : 0;
  const int code = client_.session().PrintBody(
      absl::StrCat(R"({"Operations":[)", absl::StrJoin(operations_, ","),
                   R"(],"Notes":)", cmd::JsonStrings(notes_), "}"));
  return failed_ ? 1 : code;
}

}  // namespace jaco::jobs::cli
