#include "jaco/cmd/sim/history_command.h"

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/cmd/sim/history/history_file.h"
#include "jaco/cmd/sim/runner/text_file.h"

namespace jaco::sim {
namespace {

int CheckHistoryFile(const std::string& path) {
  const auto loaded = LoadText(path);
  if (!loaded.ok()) {
    std::fprintf(stderr, "Error: not_found: %s\n",
                 std::string(loaded.status().message()).c_str());
    return kUsage;
  }
  const std::string& text = *loaded;
  const auto history = ParseHistory(text);
  if (!history.ok()) {
    std::fprintf(stderr, "Error: %s: %s: %s\n",
                 std::string(ErrorCodeName(CodeOf(history.status()))).c_str(),
                 path.c_str(), std::string(history.status().message()).c_str());
    return kUsage;
  }
  const auto violation = CheckHistory(*history);
  if (!violation.has_value()) {
    std::printf("%zu operations, no violation\n", history->size());
    return kOk;
  }
  std::printf("VIOLATION: %s: %s\n", violation->invariant.c_str(),
              violation->detail.c_str());
  constexpr size_t kOffendersMax = 20;
  constexpr size_t kLineBytesMax = 160;  // Truncates long list results.
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n');
  for (const PastOperation* offender :
       Offenders(*history, *violation, kOffendersMax)) {
    const absl::string_view line = lines[offender->line - 1];
    std::printf("  line %zu: %s%s\n", offender->line,
                std::string(line.substr(0, kLineBytesMax)).c_str(),
                line.size() > kLineBytesMax ? " ..." : "");
  }
  return kSafety;
}

class HistoryCommand final : public Command {
 public:
  cmd::CommandParser AddTo(cmd::CommandParser& program) override {
    cmd::CommandParser parser =
        program.AddCommand("check-history",
                           "Check a history recorded by clients of real "
                           "servers for linearizability");
    parser
        .Add("file", &path_,
             "Read the history from this file, as written by tools/torture")
        .Required();
    return parser;
  }
  int Run() override { return CheckHistoryFile(path_); }

 private:
  std::string path_;
};

}  // namespace

std::unique_ptr<Command> MakeHistoryCommand() {
  return std::make_unique<HistoryCommand>();
}

}  // namespace jaco::sim
