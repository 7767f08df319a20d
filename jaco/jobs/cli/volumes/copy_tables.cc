#include "jaco/jobs/cli/volumes/copy_tables.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/volumes/operation_runner.h"
#include "jaco/jobs/model/restore_event.h"

namespace jaco::jobs::cli {
namespace {

std::string CopyStatusTitle(const cmd::Json& status) {
  const std::string kind = status["Kind"].Text();
  if (kind == "backup")
    return absl::StrCat("Last backup to ", status["Repository"].Text(), ":");
  if (kind == "open") return "Opened:";
  if (kind == "prune") return "Last check:";
  return kind == "cluster_backup" ? "Last cluster backup:"
                                  : absl::StrCat("Last ", kind, ":");
}

std::string StateOfCopy(const cmd::Json& copy) {
  if (copy["Deleting"].IsTrue()) return "erasing";
  if (copy["Missing"].IsTrue()) return copy["Copy"].Text() + " (missing)";
  return copy["Copy"].Text() +
         (copy["State"].Text() == "ready" ? "" : " (node down)");
}

std::string DataTimeOfCopy(const cmd::Json& copy) {
  return copy["UseTime"].Nanoseconds() == 0
             ? cmd::Ago(copy["DataTime"], absl::Now())
             : cmd::Moment(copy["UseTime"]) + " or later";
}

bool WasCopyRestored(const cmd::Json& copy) {
  Volume volume;
  for (const cmd::Json& event : copy["History"].Items())
    volume.add_history()->set_message(event["Message"].Text());
  return LastRestoreOf(volume) != nullptr;
}

}  // namespace

std::string NodeOfCopy(const cmd::Json& copy) {
  const std::string name = copy["NodeName"].Text();
  return name.empty() ? cmd::ShortId(copy["NodeID"]) : name;
}

void AddCopyStatusRows(const cmd::Json& object, cmd::Rows& rows) {
  for (const cmd::Json& status : object["Statuses"].Items()) {
    std::string text = cmd::Ago(status["SuccessTime"], absl::Now());
    if (text.empty()) text = "never";
    if (status["Damaged"].IsTrue())
      text += "; the repository has missing or corrupt data";
    if (status["FailureTime"].Nanoseconds() != 0)
      absl::StrAppend(&text, "; failed ",
                      cmd::Ago(status["FailureTime"], absl::Now()), ": ",
                      status["Error"].Text());
    rows.push_back({CopyStatusTitle(status), text});
  }
}

std::string LastBackupOf(const cmd::Json& copy) {
  cmd::Json newest;
  bool fails = false, is_damaged = false;
  for (const cmd::Json& status : copy["Statuses"].Items()) {
    if (status["Kind"].Text() != "backup") continue;
    fails = fails || status["FailureTime"].Nanoseconds() != 0;
    if (status["SuccessTime"].Nanoseconds() <= newest.Nanoseconds()) continue;
    newest = status["SuccessTime"];
    is_damaged = status["Damaged"].IsTrue();
  }
  const char* none = WasCopyRestored(copy) ? "none since restore" : "never";
  return absl::StrCat(newest.IsNull() ? none : cmd::Ago(newest, absl::Now()),
                      is_damaged ? " (may be lost)" : "",
                      fails ? " (failing)" : "");
}

std::string FormatCopies(const std::vector<cmd::Json>& copies) {
  cmd::Rows rows = {{"NAME", "ID", "NODE", "STATE", "DATA FROM", "KEPT UNTIL"}};
  for (const cmd::Json& one : copies) {
    rows.push_back(
        {one["Name"].Text(), cmd::ShortId(one["ID"]), NodeOfCopy(one),
         StateOfCopy(one), DataTimeOfCopy(one),
         one["Deleting"].IsTrue() ? "" : cmd::Moment(one["ExpireTime"])});
  }
  AddNamespaceColumn(copies, rows);
  std::sort(rows.begin() + 1, rows.end());
  return copies.empty() ? "" : cmd::Columns(rows);
}

std::string FormatCopyHistory(const cmd::Json& copy) {
  cmd::Rows rows;
  for (const cmd::Json& event : copy["History"].Items())
    rows.push_back({cmd::Moment(event["Time"]), event["Message"].Text()});
  return rows.empty() ? "" : cmd::Columns(rows);
}

std::string FormatActiveOperations(const cmd::Json& operations,
                                   const std::string& name) {
  cmd::Rows rows = {{"ID", "OPERATION", "STARTED", "PROGRESS"}};
  const auto is_named = [&](const cmd::Json& item) {
    return item["Name"].Text() == name;
  };
  for (const cmd::Json& one : operations.Items()) {
    if (IsOperationActive(one) &&
        (name.empty() || absl::c_any_of(one["Items"].Items(), is_named)))
      rows.push_back({cmd::ShortId(one["ID"]), OperationLabel(one),
                      cmd::Ago(one["CreateTime"], absl::Now()),
                      OperationProgress(one)});
  }
  return rows.size() == 1 ? "" : cmd::Columns(rows);
}

}  // namespace jaco::jobs::cli
