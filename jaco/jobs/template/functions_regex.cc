// The template functions for regular expressions. Only rendering compiles them,
// so the state machine does not depend on the version of RE2.

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/hcl/go_text.h"
#include "jaco/jobs/template/functions.h"
#include "re2/re2.h"

namespace jaco::jobs::tmpl {
namespace {

// Returns `pattern`, or an empty one if parsing it would exceed a limit.
std::string ChargedPattern(Heap& heap, absl::string_view pattern) {
  constexpr size_t kCostPerStep = 4;
  const size_t steps = hcl::PatternSteps(pattern);
  if (steps > hcl::kPatternStepsMax)
    heap.Fail("the regular expression is too large");
  return std::string(heap.Spend(steps * kCostPerStep) ? pattern : "");
}

// Finds the successive matches of a pattern in a text.
class MatchCursor {
 public:
  MatchCursor(Heap& heap, const Value& pattern, const Value& text)
      : heap_(heap),
        regex_(ChargedPattern(heap, pattern.text), RE2::Quiet),
        text_(text.text.empty() ? "" : text.text) {
    if (!regex_.ok()) {
      heap.Fail("the regular expression is not valid");
      return;
    }
    groups_.resize(regex_.NumberOfCapturingGroups() + 1);
    // RE2 may keep a copy of all groups for each instruction.
    heap.Spend((Heap::kStepBytes + text_.size() / kScanDiscount) *
               regex_.ProgramSize() * groups_.size());
  }

  // Moves to the next match, or returns false. As in Go, an empty match
  // directly after another match does not count.
  bool Next() {
    while (Search()) {
      const auto begin = static_cast<size_t>(groups_[0].data() - text_.data());
      const size_t end = begin + groups_[0].size();
      absl::string_view rest = text_.substr(end);
      from_ = end > begin
                  ? end
                  : end + std::max<size_t>(hcl::TakeCodePoint(&rest).size(), 1);
      if (std::exchange(matched_, true) && end == end_) continue;
      before_ = text_.substr(end_, begin - end_);
      end_ = end;
      return true;
    }
    return false;
  }

  // Returns the text between the previous match and this one.
  absl::string_view Before() const { return before_; }
  absl::string_view After() const { return text_.substr(end_); }

  // Returns the text of the group with this name or number, if there is one.
  absl::string_view Captured(absl::string_view name = "0") const {
    size_t index = 0;
    if (!absl::SimpleAtoi(name, &index)) {
      const auto& names = regex_.NamedCapturingGroups();
      const auto found = names.find(std::string(name));
      if (found == names.end()) return "";
      index = found->second;
    }
    if (index >= groups_.size()) return "";
    return {groups_[index].data(), groups_[index].size()};
  }

 private:
  // A search may scan all remaining text, but rarely does.
  static constexpr size_t kScanDiscount = 16;

  bool Search() {
    return from_ <= text_.size() &&
           heap_.Step((text_.size() - from_) / kScanDiscount) &&
           regex_.Match({text_.data(), text_.size()}, from_, text_.size(),
                        RE2::UNANCHORED, groups_.data(),
                        static_cast<int>(groups_.size()));
  }

  Heap& heap_;
  const RE2 regex_;
  absl::string_view text_;
  absl::string_view before_;
  std::vector<re2::StringPiece> groups_;
  size_t from_ = 0;
  size_t end_ = 0;
  bool matched_ = false;
};

// The arguments are the pattern, the text and the replacement.
template <bool kExpands>
Value ReplaceMatches(Heap& heap, Args args) {
  MatchCursor match(heap, args[0], args[1]);
  const auto group = [&match](absl::string_view name) {
    return match.Captured(name);
  };
  std::string text;
  while (match.Next() && heap.Spend(args[2].Size())) {
    absl::StrAppend(&text, match.Before());
    for (absl::string_view rest = args[2].text;
         !rest.empty() && heap.AllowsText(text.size());) {
      absl::StrAppend(&text, kExpands ? hcl::TakeReplacement(&rest, group)
                                      : std::exchange(rest, {}));
    }
  }
  return heap.NewText(absl::StrCat(text, match.After()));
}

Value HasMatch(Heap& heap, Args args) {
  return Value::Bool(MatchCursor(heap, args[0], args[1]).Next());
}

Value FirstMatch(Heap& heap, Args args) {
  MatchCursor match(heap, args[0], args[1]);
  return Value::View(match.Next() ? match.Captured() : "");
}

Value AllMatches(Heap& heap, Args args) {
  MatchCursor match(heap, args[0], args[1]);
  List found;
  while (found.size() < static_cast<size_t>(args[2].integer) && match.Next())
    found.push_back(Value::View(match.Captured()));
  return heap.NewList(std::move(found));
}

// An empty match at either end of the text does not split it.
Value SplitAtMatches(Heap& heap, Args args) {
  MatchCursor match(heap, args[0], args[1]);
  const auto limit = static_cast<size_t>(args[2].integer);
  List parts;
  while (parts.size() + 1 < limit && match.Next()) {
    if (match.After().size() == args[1].Size()) continue;
    parts.push_back(Value::View(match.Before()));
    if (match.After().empty() && match.Captured().empty())
      return heap.NewList(std::move(parts));
  }
  if (limit > 0) parts.push_back(Value::View(match.After()));
  return heap.NewList(std::move(parts));
}

constexpr Function kRegexFunctions[] = {
    {"regexMatch", "ss", HasMatch},
    {"regexReplaceAll", "sss",
     [](Heap& heap, Args in) {
       return ReplaceMatches<true>(heap, {in[0], in[2], in[1]});
     }},
    {"sprig_regexMatch", "ss", HasMatch},
    {"sprig_regexFind", "ss", FirstMatch},
    {"sprig_regexFindAll", "ssi", AllMatches},
    {"sprig_regexReplaceAll", "sss", ReplaceMatches<true>},
    {"sprig_regexReplaceAllLiteral", "sss", ReplaceMatches<false>},
    {"sprig_regexSplit", "ssi", SplitAtMatches},
};

}  // namespace

absl::Span<const Function> RegexFunctions() { return kRegexFunctions; }

}  // namespace jaco::jobs::tmpl
