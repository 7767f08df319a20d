#include "jaco/cmd/sim/runner/output.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/runner/words.h"

namespace jaco::sim {
namespace {

constexpr size_t kSeedsShown = 10;

std::string FailureJson(const SeedReport& report, const Reproduction& again) {
  return absl::StrCat("{\"seed\":", report.seed,
                      ",\"outcome\":", JsonString(OutcomeName(report.outcome)),
                      ",\"invariant\":", JsonString(report.invariant),
                      ",\"event\":", report.events, ",\"simulated_seconds\":",
                      SecondsText(report.simulated_ns),
                      ",\"detail\":", JsonString(report.detail),
                      ",\"reproduce\":", JsonString(again(report.seed)), "}");
}

// Formats `count` for each `unit` of `ns`, with two decimals if it is small.
std::string RatioText(uint64_t count, int64_t ns, int64_t unit) {
  const auto hundredths = static_cast<uint64_t>(static_cast<__int128>(count) *
                                                unit * 100 / (ns > 0 ? ns : 1));
  if (hundredths >= 1000) return absl::StrCat(hundredths / 100);
  return absl::StrCat(hundredths / 100, ".",
                      absl::Dec(hundredths % 100, absl::kZeroPad2));
}

std::string PerSecond(uint64_t count, int64_t ns) {
  return RatioText(count, ns, 1'000'000'000);
}

}  // namespace

std::string SecondsText(int64_t ns) {
  const int64_t ms = ns / 1'000'000;
  char text[32];
  std::snprintf(text, sizeof(text), "%lld.%03lld",
                static_cast<long long>(ms / 1000),
                static_cast<long long>(ms % 1000));
  return text;
}

std::string ResultJson(const HuntResult& result, const Reproduction& again) {
  std::string failures;
  for (const SeedReport& report : result.failures) {
    absl::StrAppend(&failures, failures.empty() ? "" : ",",
                    FailureJson(report, again));
  }
  std::string causes;
  for (const Cause& cause : GroupByCause(result.failures)) {
    absl::StrAppend(&causes, causes.empty() ? "" : ",",
                    "{\"cause\":", JsonString(cause.name),
                    ",\"failures\":", cause.failures.size(),
                    ",\"first\":", cause.failures.front().seed, "}");
  }
  std::string goals;
  for (const auto& [name, runs] : result.goals) {
    absl::StrAppend(&goals, goals.empty() ? "" : ",", JsonString(name), ":",
                    runs);
  }
  return absl::StrCat(
      "{\"seeds\":", result.seeds, ",\"events\":", result.events,
      ",\"simulated_seconds\":", SecondsText(result.simulated_ns),
      ",\"wall_seconds\":", SecondsText(result.wall_ns), ",\"failures\":[",
      failures, "],\"causes\":[", causes,
      "],\"finished\":", result.interrupted ? "false" : "true",
      ",\"next\":", result.next,
      // Scripts written for earlier releases may read this field.
      ",\"states\":0",
      result.situations.empty()
          ? ""
          : ",\"situations\":" + SituationsJson(result.situations),
      goals.empty() ? "" : ",\"sometimes\":{" + goals + "}", ",\"hash\":\"",
      absl::Hex(result.hash, absl::kZeroPad16), "\"}");
}

void PrintFailure(const SeedReport& report, const std::string& again,
                  std::FILE* out, const std::string& name) {
  const std::string seed = "seed " + std::to_string(report.seed);
  std::fprintf(out, "FAILED %s: %s: %s at event %llu, %s s\n  %s\n",
               (name.empty() ? seed : name).c_str(),
               std::string(OutcomeName(report.outcome)).c_str(),
               report.invariant.c_str(),
               static_cast<unsigned long long>(report.events),
               SecondsText(report.simulated_ns).c_str(), report.detail.c_str());
  if (!again.empty()) std::fprintf(out, "  %s\n", again.c_str());
  std::fflush(out);
}

std::vector<Cause> GroupByCause(const std::vector<SeedReport>& failures) {
  std::vector<Cause> causes;
  for (const SeedReport& failure : failures) {
    const std::string name = CauseOf(failure);
    auto cause = std::find_if(
        causes.begin(), causes.end(),
        [&name](const Cause& known) { return known.name == name; });
    if (cause == causes.end()) cause = causes.insert(causes.end(), {name, {}});
    cause->failures.push_back(failure);
  }
  std::stable_sort(causes.begin(), causes.end(),
                   [](const Cause& a, const Cause& b) {
                     return a.failures.size() > b.failures.size();
                   });
  return causes;
}

void PrintCauses(const std::vector<Cause>& causes) {
  for (const Cause& cause : causes) {
    std::string seeds;
    for (size_t i = 0; i < std::min(cause.failures.size(), kSeedsShown); ++i) {
      absl::StrAppend(&seeds, " ", cause.failures[i].seed);
    }
    std::printf("%6zu x %s\n         seeds%s%s\n", cause.failures.size(),
                cause.name.c_str(), seeds.c_str(),
                cause.failures.size() > kSeedsShown ? " ..." : "");
  }
}

std::string RatesText(const HuntResult& result) {
  return absl::StrCat(result.seeds, " seeds, ",
                      PerSecond(result.seeds, result.wall_ns), "/s, ",
                      result.failures.size(), " failed");
}

bool PrintGoals(const HuntResult& result) {
  for (const auto& [name, runs] : result.goals) {
    if (runs == 0) continue;
    std::printf("sometimes: %llu of %llu runs reached \"%s\"\n",
                static_cast<unsigned long long>(runs),
                static_cast<unsigned long long>(result.seeds), name.c_str());
  }
  const std::vector<std::string> missed = result.MissedGoals();
  for (const std::string& name : missed) {
    std::printf("FAILED: sometimes: no run reached \"%s\"\n", name.c_str());
  }
  return missed.empty();
}

void PrintRates(const HuntResult& result, std::FILE* out) {
  std::fprintf(
      out,
      "%llu seeds in %s s: %s seeds/s, %s events/s, "
      "simulated:wall %s:1, %llu operations, %llu crashes, %llu snapshots, "
      "%llu repairs, %s%zu failed\n",
      static_cast<unsigned long long>(result.seeds),
      SecondsText(result.wall_ns).c_str(),
      PerSecond(result.seeds, result.wall_ns).c_str(),
      PerSecond(result.events, result.wall_ns).c_str(),
      RatioText(static_cast<uint64_t>(result.simulated_ns), result.wall_ns, 1)
          .c_str(),
      static_cast<unsigned long long>(result.operations),
      static_cast<unsigned long long>(result.crashes),
      static_cast<unsigned long long>(result.installs),
      static_cast<unsigned long long>(result.repairs),
      result.steps == 0 ? ""
                        : absl::StrCat(result.steps, " steps, ", result.walks,
                                       " whole walks, ")
                              .c_str(),
      result.failures.size());
}

}  // namespace jaco::sim
