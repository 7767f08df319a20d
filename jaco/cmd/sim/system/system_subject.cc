#include "jaco/cmd/sim/system/system_subject.h"

#include <cstdio>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/cmd/sim/runner/text_file.h"
#include "jaco/cmd/sim/system/system_run.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/sandbox.h"
#include "jaco/cmd/sim/system/tracer/tracer_session.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/faults/schedule.h"
#include "jaco/sim/option_fields.h"

namespace jaco::sim {
namespace {

// The built-in options that affect unmodified programs.
constexpr absl::string_view kSystemOptions[] = {
    "power_loss",   "drift_ppm_max", "link_delay_us", "link_tail_us",
    "loss_ppm",     "duplicate_ppm", "reorder_ppm",   "disk_us",
    "disk_tail_us", "disk_done_us",  "fault_time_us", "liveness_time_us"};

// The verdicts that a run cannot be judged. They cannot be ignored.
constexpr absl::string_view kInconclusiveVerdicts[] = {
    "cannot_start",    "client_protocol", "nondeterministic",
    "nothing_checked", "program_hung",    "unsupported_call"};

// Returns `least` times a power of two up to 2^`doublings`.
Duration DrawDoubled(Prng& prng, Duration least, uint64_t doublings) {
  return least * (int64_t{1} << prng.Below(doublings + 1));
}

// Real servers notice a fault after about a second, so faults last longer and
// are rarer than in jaco's own worlds.
FaultOptions DrawSystemFault(uint64_t seed, FaultKind kind, size_t kinds) {
  Prng prng = MakeStream(seed, Stream::kSwarm, 1, static_cast<uint64_t>(kind));
  const bool is_basic = kind == FaultKind::kCrash ||
                        kind == FaultKind::kPartition ||
                        kind == FaultKind::kIsolate;
  // A seed has about five kinds, or most of them if the file allows few.
  const bool is_on = is_basic ? prng.Chance(2, 3) : prng.Chance(3, kinds + 1);
  const FaultOptions faults{DrawDoubled(prng, Seconds(3), 2),
                            DrawDoubled(prng, Milliseconds(250), 4)};
  return is_on ? faults : FaultOptions();
}

bool CannotBeRepeated(const RunResult& result) {
  return result.violation.has_value() &&
         (result.violation->invariant == "program_hung" ||
          result.violation->invariant == "cannot_start");
}

}  // namespace

absl::Status SystemSubject::CheckHost() const {
  for (const SystemService& service : system_.services) {
    const absl::Status status =
        Sandbox::Create(service.guest, CallFilter()).status();
    if (status.ok()) continue;
    return absl::UnavailableError(
        absl::StrCat("cannot start ", service.name, ": ", status.message(),
                     "; the simulator needs Linux 5.12 or later, with user "
                     "namespaces and ptrace"));
  }
  return absl::OkStatus();
}

absl::Span<const CustomOption> SystemSubject::custom_options() const {
  static const auto& option =
      *new CustomOption{.name = kClientFaultsOption, .choices = {0, 0, 1}};
  return {&option, 1};
}

std::vector<std::string> SystemSubject::supported_options() const {
  std::vector<std::string> names(std::begin(kSystemOptions),
                                 std::end(kSystemOptions));
  for (int i = 0; i < kFaultKinds; ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if (IsSystemFault(kind)) names.emplace_back(FaultKindName(kind));
  }
  return names;
}

SwarmOptions SystemSubject::DrawOptions(uint64_t seed) const {
  Prng prng = MakeStream(seed, Stream::kSwarm);
  SwarmOptions options;
  options.servers = system_.servers();
  options.power_loss = system_.power_loss;
  options.fault_time = system_.fault_time;
  options.liveness_time = system_.recovery_time;
  options.link.delay_base = DrawDoubled(prng, Microseconds(50), 5);
  options.link.delay_tail = DrawDoubled(prng, Microseconds(20), 6);
  options.disk.job_base = DrawDoubled(prng, Microseconds(50), 6);
  options.disk.job_tail = DrawDoubled(prng, Microseconds(50), 6);
  if (prng.Chance(1, 4)) options.link.loss = 1000u << prng.Below(4);
  if (prng.Chance(1, 2)) options.link.duplicate = 4000u << prng.Below(5);
  if (prng.Chance(1, 2)) options.link.reorder = 4000u << prng.Below(7);
  if (prng.Chance(1, 2))
    options.drift_ppm_max = int64_t{10} << 2 * prng.Below(4);
  for (const FaultKind kind : system_.faults) {
    options.FaultsOf(kind) = DrawSystemFault(seed, kind, system_.faults.size());
  }
  DrawCustomValues(seed, custom_options(), options);
  return options;
}

Scenario SystemSubject::Draw(uint64_t seed, const SwarmOptions& options) const {
  return {.seed = seed,
          .options = options,
          .faults = DrawSchedule(seed, options),
          .system = true};
}

absl::Status SystemSubject::Check(const Scenario& scenario) const {
  SwarmOptions options = scenario.options;
  if (std::exchange(options.servers, SwarmOptions().servers) !=
      system_.servers()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the system file has ", system_.servers(),
                     " servers, not ", scenario.options.servers));
  }
  absl::Status status =
      CheckOnlyTheseOptions(options, kSystemOptions, "--system");
  status.Update(CheckCustomValues(custom_options(), options));
  if (!scenario.operations.empty()) {
    status.Update(
        absl::InvalidArgumentError("a scenario for --system has no operations, "
                                   "because its clients are programs"));
  }
  for (const Fault& fault : scenario.faults) {
    if (IsSystemFault(fault.kind)) continue;
    status.Update(absl::InvalidArgumentError(absl::StrCat(
        "\"", FaultKindName(fault.kind), "\" is not supported with --system")));
  }
  for (const absl::string_view verdict : kInconclusiveVerdicts) {
    if (!options.ignored_checks.contains(std::string(verdict))) continue;
    status.Update(absl::InvalidArgumentError(absl::StrCat(
        verdict, " cannot be ignored, because such a run has no verdict")));
  }
  return status;
}

RunResult SystemSubject::RunVariant(const Scenario& scenario,
                                    uint64_t last_event) const {
  const TracerSession session(settings_.hang_limit);
  return RunSystem(system_, scenario, {.last_event = last_event}).result;
}

RunResult SystemSubject::Run(const Scenario& scenario, Observer* observer,
                             uint64_t last_event) const {
  const TracerSession session(settings_.hang_limit);
  CallLog calls;
  const RunResult first =
      RunSystem(system_, scenario, {.last_event = last_event, .calls = &calls})
          .result;
  const bool has_outputs = observer != nullptr ||
                           !settings_.history_file.empty() ||
                           !settings_.core_directory.empty();
  const bool is_sampled = runs_++ % settings_.repeat_every == 0;
  const bool is_doubted = is_sampled || first.violation.has_value();
  if (!has_outputs && (!is_doubted || CannotBeRepeated(first))) return first;

  // Observers see the second run, which ends where the runs differ.
  calls.Rewind();
  auto [second, history, notes] =
      RunSystem(system_, scenario,
                {observer, last_event, &calls, settings_.core_directory,
                 !settings_.history_file.empty()});
  if (!settings_.history_file.empty()) {
    const absl::Status saved = SaveText(history, settings_.history_file);
    if (!saved.ok()) notes.push_back(absl::StrCat("Error: ", saved.message()));
  }
  for (const std::string& note : notes)
    std::fprintf(stderr, "%s\n", note.c_str());
  const bool is_explained = second.violation.has_value() &&
                            second.violation->invariant == "nondeterministic";
  if (second.hash != first.hash && !is_explained) {
    second.liveness = false;
    second.violation = Violation{
        "nondeterministic",
        absl::StrCat("one run of this scenario had ", first.events,
                     " events, and the next differed and had ", second.events)};
  }
  return second;
}

}  // namespace jaco::sim
