#include "jaco/cmd/config/etcd_flags_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/cmd/config/etcd_flag_table.h"

namespace jaco::cmd {
namespace {

struct TreatmentText {
  EtcdFlag::Treatment treatment;
  absl::string_view word;
  absl::string_view heading;
};

constexpr TreatmentText kTreatmentTexts[] = {
    {EtcdFlag::Treatment::kWorks, "Works",
     "Options that have the same meaning as in etcd"},
    {EtcdFlag::Treatment::kDiffers, "Differs",
     "Options that are accepted with a warning"},
    {EtcdFlag::Treatment::kRefused, "Refused", "Options that are refused"},
    {EtcdFlag::Treatment::kHarmless, "Harmless", "Options without effect"},
};

std::string NotesOf(const EtcdFlag& flag) {
  std::string notes;
  if (!flag.setting.empty()) {
    absl::StrAppend(&notes, "Sets `", flag.setting, "`. ");
  }
  if (!flag.note.empty()) absl::StrAppend(&notes, flag.note, ". ");
  const bool is_restricted = flag.treatment == EtcdFlag::Treatment::kDiffers ||
                             flag.treatment == EtcdFlag::Treatment::kRefused;
  if (is_restricted && !flag.neutral.empty()) {
    absl::StrAppend(&notes, "`", flag.neutral, "` is harmless. ");
  }
  return notes;
}

std::string TreatmentTable(absl::string_view column, absl::string_view prefix,
                           absl::Span<const EtcdFlag> flags) {
  std::string table =
      absl::StrCat("| ", column, " | Treatment | Notes |\n|---|---|---|\n");
  for (const TreatmentText& group : kTreatmentTexts) {
    for (const EtcdFlag& flag : flags) {
      if (flag.treatment != group.treatment) continue;
      absl::StrAppend(&table, "| `", prefix, flag.name, "`");
      if (flag.was_experimental) {
        absl::StrAppend(&table, ", `--experimental-", flag.name, "`");
      }
      absl::StrAppend(&table, " | ", group.word, " | ", NotesOf(flag), "|\n");
    }
  }
  return table;
}

}  // namespace

std::string EtcdHelp() {
  std::string text =
      "Start jacod with etcd's command-line flags.\n\n"
      "Usage: jaco-etcd [OPTIONS]\n";
  for (const TreatmentText& group : kTreatmentTexts) {
    absl::StrAppend(&text, "\n", group.heading, ":\n");
    for (const EtcdFlag& flag : EtcdFlagTable()) {
      if (flag.treatment != group.treatment) continue;
      absl::StrAppend(&text, "  --", flag.name,
                      flag.type == EtcdFlag::Type::kSwitch ? "" : " TEXT",
                      "\n");
    }
  }
  return text +
         "\n"
         "Each option can also be set by a variable, such as $ETCD_NAME. "
         "Members\n"
         "authenticate each other with peer certificates or "
         "$JACO_BOOTSTRAP_KEY.\n";
}

std::string EtcdFlagsManualTable() {
  return TreatmentTable("Flag", "--", EtcdFlagTable());
}

std::string EtcdGatesManualTable() {
  return TreatmentTable("Feature gate", "", EtcdFeatureGates());
}

}  // namespace jaco::cmd
