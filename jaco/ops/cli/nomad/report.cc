#include "jaco/ops/cli/nomad/report.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/cli/command_words.h"

namespace jaco::cmd::nomad {
namespace {

// Indexed by Kind and Action.
constexpr const char* kKindNames[] = {"namespace", "pool",     "policy",
                                      "role",      "variable", "job"};
constexpr const char* kActionNames[] = {"create",    "update",  "start",
                                        "unchanged", "skipped", "differs",
                                        "refused",   "failed"};

const char* NameOf(Kind kind) { return kKindNames[static_cast<int>(kind)]; }
const char* NameOf(Action action) {
  return kActionNames[static_cast<int>(action)];
}

std::vector<std::string> NeverCopied() {
  return {"ACL tokens (jaco cannot take over their secrets)",
          "auth methods and binding rules", "volumes and their data",
          "the scheduler's configuration", "earlier versions of jobs"};
}

std::string Indented(absl::string_view text) {
  std::string lines;
  for (const absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    lines += Line("    ", absl::StripAsciiWhitespace(line));
  }
  return lines;
}

// Formats a table in which each row is followed by its reason and notes.
std::string FormatItems(const std::vector<const Item*>& items) {
  if (items.empty()) return "";
  Rows rows = {{"ACTION", "KIND", "NAMESPACE", "NAME"}};
  for (const Item* item : items) {
    const bool also_starts = item->starts && item->action != Action::kStart;
    rows.push_back(
        {absl::StrCat(NameOf(item->action), also_starts ? ", start" : ""),
         NameOf(item->kind), item->name_space, item->name});
  }
  const std::vector<std::string> lines = absl::StrSplit(Columns(rows), '\n');
  std::string text = lines[0] + "\n";
  for (size_t i = 0; i < items.size(); ++i) {
    absl::StrAppend(&text, lines[i + 1], "\n", Indented(items[i]->reason));
    for (const std::string& note : items[i]->notes) {
      text += Indented("note: " + note);
    }
  }
  return text + "\n";
}

std::string FormatCounts(const Plan& plan) {
  std::map<Action, int64_t> counts;
  for (const Item& item : plan.items) ++counts[item.action];
  std::vector<std::string> parts;
  parts.reserve(counts.size());
  for (const auto& [action, count] : counts) {
    parts.push_back(absl::StrCat(
        count, action <= Action::kStart ? " to " : " ",
        action == Action::kDiffers ? "different" : NameOf(action)));
  }
  return parts.empty() ? "no objects" : absl::StrJoin(parts, ", ");
}

std::string FormatAdvice(const Plan& plan) {
  int64_t started = 0;
  int64_t stopped = 0;
  bool differs = false;
  for (const Item& item : plan.items) {
    differs = differs || item.action == Action::kDiffers;
    if (item.starts) {
      ++started;
    } else if (item.kind == Kind::kJob && item.action == Action::kCreate) {
      ++stopped;
    }
  }
  std::string text;
  if (started > 0) {
    text += Line(Counted(started, "job"),
                 " will start in jaco, and will also keep running in Nomad.");
  }
  if (stopped > 0) {
    text += Line(Counted(stopped, "job"),
                 " will arrive stopped. `jaco job start JOB` starts one.");
  }
  if (differs) {
    text +=
        "jaco keeps the objects that differ, unless you pass --overwrite.\n";
  }
  return text;
}

}  // namespace

int64_t CountWrites(const Plan& plan) {
  return std::ranges::count_if(plan.items, &Item::writes);
}

bool IsComplete(const Plan& plan) {
  return plan.gaps.empty() &&
         std::ranges::all_of(plan.items, [](const Item& item) {
           return item.action <= Action::kSkipped;
         });
}

std::string FormatPlan(const Plan& plan) {
  std::vector<const Item*> shown;
  for (const Item& item : plan.items) {
    if (item.action != Action::kUnchanged || !item.notes.empty()) {
      shown.push_back(&item);
    }
  }
  std::string text = FormatItems(shown);
  for (const std::string& note : plan.notes) text += Line(note);
  absl::StrAppend(&text, "Never copied: ", absl::StrJoin(NeverCopied(), ", "),
                  ".\n", FormatAdvice(plan));
  for (const std::string& gap : plan.gaps) {
    text += Line("Incomplete: ", gap, ".");
  }
  return text + Line("Plan: ", FormatCounts(plan), ".");
}

std::string FormatResult(const Plan& plan, int64_t planned) {
  std::vector<const Item*> failed;
  for (const Item& item : plan.items) {
    if (item.action == Action::kFailed) failed.push_back(&item);
  }
  const int64_t done = std::ranges::count_if(plan.items, &Item::done);
  return FormatItems(failed) +
         Line("Imported ", done, " of ", Counted(planned, "object"), ".");
}

std::string PlanToJson(const Plan& plan) {
  std::vector<std::string> items;
  items.reserve(plan.items.size());
  for (const Item& item : plan.items) {
    items.push_back(absl::StrCat(
        R"({"kind":")", NameOf(item.kind), R"(","namespace":)",
        JsonString(item.name_space), R"(,"name":)", JsonString(item.name),
        R"(,"action":")", NameOf(item.action), R"(","starts":)",
        item.starts ? "true" : "false", R"(,"done":)",
        item.done ? "true" : "false", R"(,"reason":)", JsonString(item.reason),
        R"(,"notes":)", JsonStrings(item.notes), "}"));
  }
  return absl::StrCat(R"({"complete":)", IsComplete(plan) ? "true" : "false",
                      R"(,"gaps":)", JsonStrings(plan.gaps), R"(,"notes":)",
                      JsonStrings(plan.notes), R"(,"never_copied":)",
                      JsonStrings(NeverCopied()), R"(,"items":[)",
                      absl::StrJoin(items, ","), "]}");
}

}  // namespace jaco::cmd::nomad
