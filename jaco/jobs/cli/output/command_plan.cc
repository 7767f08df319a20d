#include "jaco/jobs/cli/output/command_plan.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::jobs::cli {
namespace {

constexpr std::pair<absl::string_view, absl::string_view> kFates[] = {
    {"Place", "to place"},
    {"DestructiveUpdate", "to replace"},
    {"InPlaceUpdate", "to update in place"},
    {"Migrate", "to move"},
    {"Stop", "to stop"},
    {"Ignore", "unchanged"}};

// Returns the +, - or ~ prefix, or an empty string for an unchanged part.
absl::string_view MarkOf(const cmd::Json& part) {
  const std::string type = part["Type"].Text();
  if (type == "Added") return "+ ";
  if (type == "Deleted") return "- ";
  return type == "Edited" ? "~ " : "";
}

std::string NotesOf(const cmd::Json& part) {
  std::string notes;
  for (const cmd::Json& note : part["Annotations"].Items()) {
    absl::StrAppend(&notes, " (", note.Text(), ")");
  }
  return notes;
}

// The API reports these fields in nanoseconds.
constexpr absl::string_view kDurationFields[] = {
    "Delay",         "Grace",       "HealthyDeadline", "Interval",
    "KillTimeout",   "MaxDelay",    "MinHealthyTime",  "ProgressDeadline",
    "ShutdownDelay", "Splay",       "Stagger",         "StopOnClientAfter",
    "StartInterval", "StartPeriod", "Timeout"};

std::string QuotedSide(const cmd::Json& field, absl::string_view side) {
  std::string text = field[side].Text();
  int64_t nanoseconds = 0;
  if (std::ranges::count(kDurationFields, field["Name"].Text()) > 0 &&
      absl::SimpleAtoi(text, &nanoseconds)) {
    text = absl::FormatDuration(absl::Nanoseconds(nanoseconds));
  }
  return absl::StrCat("\"", text, "\"");
}

std::string FormatField(const cmd::Json& field, const std::string& indent) {
  const absl::string_view mark = MarkOf(field);
  if (mark.empty()) return "";
  std::vector<std::string> values;
  if (mark != "+ ") values.push_back(QuotedSide(field, "Old"));
  if (mark != "- ") values.push_back(QuotedSide(field, "New"));
  return cmd::Line(indent, mark, field["Name"].Text(), ": ",
                   absl::StrJoin(values, " => "), NotesOf(field));
}

// Formats one block of a diff. `kind` is empty for blocks that do not have a
// user-chosen name.
std::string FormatBlock(const cmd::Json& block, absl::string_view kind,
                        const std::string& indent) {
  const absl::string_view mark = MarkOf(block);
  if (mark.empty()) return "";
  const std::string name = block[kind == "Job" ? "ID" : "Name"].Text();
  std::string text =
      kind.empty()
          ? cmd::Line(indent, mark, name, NotesOf(block))
          : cmd::Line(indent, mark, kind, " \"", name, "\"", NotesOf(block));
  const std::string deeper = indent + "  ";
  if (kind.empty() || mark == "~ ") {
    for (const cmd::Json& field : block["Fields"].Items()) {
      text += FormatField(field, deeper);
    }
    for (const cmd::Json& object : block["Objects"].Items()) {
      text += FormatBlock(object, "", deeper);
    }
  }
  for (const cmd::Json& group : block["TaskGroups"].Items()) {
    text += FormatBlock(group, "Group", deeper);
  }
  for (const cmd::Json& task : block["Tasks"].Items()) {
    text += FormatBlock(task, "Task", deeper);
  }
  return text;
}

// Rewrites warnings of the form `Group "GROUP" of job "JOB" ...`.
std::string FormatDataWarningsOfStack(const cmd::Json& plan) {
  std::string text;
  for (const cmd::Json& warning : plan["DataWarnings"].Items()) {
    const std::vector<std::string> parts =
        absl::StrSplit(warning.Text(), absl::MaxSplits('"', 4));
    if (parts.size() != 5 || parts[0] != "Group ") {
      text += cmd::Line("Warning: ", warning.Text());
    } else if (absl::StartsWith(parts[4], " has no volume, so")) {
      // As with Docker, this is normal for a stateless service.
      text += cmd::Line(
          "Service \"", parts[1],
          "\" gets new containers, which keep only what is in volumes.");
    } else {
      text += cmd::Line("Warning: service \"", parts[1], "\"", parts[4]);
    }
  }
  return text;
}

}  // namespace

std::string FormatDiff(const cmd::Json& diff) {
  if (!MarkOf(diff).empty()) return FormatBlock(diff, "Job", "");
  return cmd::Line("Job \"", diff["ID"].Text(), "\" is unchanged.");
}

std::string FormatDryRunResult(const cmd::Json& plan, const JobTerms& terms) {
  std::string text;
  for (const auto& [group, counts] :
       plan["Annotations"]["DesiredTGUpdates"].Members()) {
    std::vector<std::string> parts;
    for (const auto& [member, words] : kFates) {
      const int64_t count = counts[member].Number();
      if (count > 0) parts.push_back(absl::StrCat(count, " ", words));
    }
    if (parts.empty()) continue;
    const int64_t canaries = counts["Canary"].Number();
    if (canaries > 0) {
      parts.back() += absl::StrCat(
          "; ", canaries, canaries == 1 ? " canary comes" : " canaries come",
          " first");
    }
    text += cmd::Line(terms.NameGroup(group), ": ", absl::StrJoin(parts, ", "),
                      ".");
  }
  std::vector<std::string> victims;
  for (const cmd::Json& one : InOrder(plan["Annotations"]["PreemptedAllocs"])) {
    victims.push_back(cmd::Line("It preempts ", AllocationLabel(one), "."));
  }
  return text + cmd::FirstLines(victims) +
         (terms.is_stack() ? FormatDataWarningsOfStack(plan)
                           : FormatDataWarnings(plan));
}

std::string FormatDataWarnings(const cmd::Json& plan) {
  std::string text;
  for (const cmd::Json& warning : plan["DataWarnings"].Items()) {
    text += cmd::Line("Warning: ", warning.Text());
  }
  return text;
}

bool ChangesAnything(const cmd::Json& plan) {
  for (const auto& [group, counts] :
       plan["Annotations"]["DesiredTGUpdates"].Members()) {
    for (const auto& [member, words] : kFates) {
      if (member != "Ignore" && counts[member].Number() > 0) return true;
    }
  }
  return !MarkOf(plan["Diff"]).empty() ||
         !plan["FailedTGAllocs"].Members().empty();
}

}  // namespace jaco::jobs::cli
