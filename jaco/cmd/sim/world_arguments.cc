#include "jaco/cmd/sim/world_arguments.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/runner/text_file.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/setting.h"
#include "jaco/sim/option_fields.h"
#include "jaco/sim/shrink/settings.h"

namespace jaco::sim {
namespace {

// Returns true if a ParseScenario error suggests a valid scenario that uses a
// feature which this version lacks. Depends on the wording of those errors.
bool IsOfOtherVersion(absl::string_view error) {
  if (absl::StartsWith(error, "it ") ||
      absl::StrContains(error, "is negative") ||
      absl::StrContains(error, "there are only")) {
    return false;
  }
  return !absl::StartsWith(error, "line ") ||
         absl::StrContains(error, "has no field named");
}

void WarnNever(absl::string_view what, absl::string_view why) {
  std::fputs(
      absl::StrCat("Warning: ", what, " never happens: ", why, "\n").c_str(),
      stderr);
}

// Warns about events after the fault phase, which never run. This happens
// easily when a user adds events to a shrunk scenario.
template <typename Event>
void WarnOfLate(const std::vector<Event>& events, const char* what,
                Duration time) {
  if (events.empty() || events.back().at <= Instant() + time) return;
  WarnNever(absl::StrCat("the ", what, " with at_us ",
                         (events.back().at - Instant()).microseconds()),
            absl::StrCat("fault_time_us is ", time.microseconds()));
}

// Warns about faults and operations that the scenario's options do not enable.
void WarnOfMisplaced(const Subject& subject, const Scenario& scenario) {
  if (!subject.IsCluster()) return;
  const auto fault = std::find_if(scenario.faults.begin(),
                                  scenario.faults.end(), [](const Fault& each) {
                                    return each.kind == FaultKind::kWipe ||
                                           each.kind == FaultKind::kLongOff;
                                  });
  if (fault != scenario.faults.end() && !scenario.options.walk) {
    WarnNever(FaultKindName(fault->kind), "it needs a walk");
  }
  std::set<std::string> checked;
  for (const Operation& operation : scenario.operations) {
    const std::string& what = operation.what;
    if (!checked.insert(what).second) continue;
    const std::string option = subject.MissingOption(scenario.options, what);
    if (!option.empty())
      return WarnNever(what, "it needs the option " + option);
  }
}

void WarnOfUnfair(const Subject& subject, const Scenario& scenario,
                  const std::string& name) {
  if (!subject.IsCluster() || IsFair(scenario)) return;
  std::fprintf(
      stderr,
      "Warning: with these options even correct servers may fail (%s)\n",
      name.c_str());
}

}  // namespace

void WorldArguments::AddTo(cmd::CommandParser& parser) {
  const cmd::CommandOption servers =
      parser
          .Add("--servers", &servers_,
               "Start with this many servers (default: 3 or 5, by seed); a "
               "seed may add spares")
          .Between(1, kNodesMax)
          .LastValueWins();
  parser
      .Add("--seconds", &seconds_,
           "Inject faults for this many simulated seconds (default 30)")
      .Between(1, 1'000'000)
      .LastValueWins();
  parser
      .Add("--clients", &clients_,
           "Run this many clients of each kind (default: 1 to 5, by seed)")
      .Between(1, 1000)
      .LastValueWins();
  parser
      .Add("--set", &set_,
           "Set NAME=VALUE, where NAME is an option from scenario files or a "
           "kind of fault. crash=500ms/2s injects crashes every 500ms for 2s, "
           "and crash=off disables them. May be repeated")
      .OneWord();
  parser
      .Add("--lying-disk", &lying_disk_,
           "Inject a bug: make one in this many syncs succeed without syncing")
      .Between(uint64_t{1}, uint64_t{1'000'000})
      .LastValueWins();
  if (!program_.subject.IsCluster()) {
    parser
        .Add("--ignore", &ignore_,
             "Ignore violations of this check, so that a known weakness does "
             "not hide others. May be repeated")
        .OneWord();
    return;
  }
  parser
      .Add("--rocksdb", &rocksdb_,
           "Keep state in RocksDB (true) or in memory (false)")
      .LastValueWins();
  parser
      .Add("--keys", &keys_,
           "Enable (true) or disable (false) the key-value clients")
      .LastValueWins();
  parser
      .AddFlag("--walk", &walk_,
               "Grow the cluster to nine servers with join tokens, then remove "
               "them again")
      .Excludes(servers);
  parser.AddFlag(
      "--with-jobs", &with_jobs_,
      "Run jobs on simulated nodes, which otherwise only some seeds do");
  parser.AddFlag("--regions", &regions_,
                 "Run two or three federated regions, which otherwise only "
                 "some seeds do");
}

absl::Status WorldArguments::Check(uint64_t seed) const {
  SwarmOptions any;
  any.servers = servers_.value_or(1);
  absl::Status status;
  for (const std::string& text : set_) {
    status.Update(ApplySetting(text, any, program_.subject.custom_options(),
                               program_.subject.supported_options()));
  }
  if (!status.ok()) return status;
  if (any.servers + any.spares > kNodesMax) return CheckOptions(any);
  const Scenario scenario = ScenarioOf(seed);
  status = CheckOptions(scenario.options);
  if (status.ok()) status = program_.subject.Check(scenario);
  if (!status.ok()) return status;
  WarnIfUnfair(seed);
  WarnOfMisplaced(program_.subject, scenario);
  return status;
}

void WorldArguments::WarnIfUnfair(uint64_t seed) const {
  WarnOfUnfair(program_.subject, ScenarioOf(seed), absl::StrCat("seed ", seed));
}

SwarmOptions WorldArguments::OptionsOf(uint64_t seed) const {
  SwarmOptions options = program_.subject.DrawOptions(seed);
  const auto sets = [this](absl::string_view prefix) {
    return std::ranges::any_of(set_, [prefix](const std::string& text) {
      return absl::StartsWith(text, prefix);
    });
  };
  const bool sets_servers = servers_.has_value() || sets("servers=");
  // In a walk, each initial server would start a cluster of its own.
  if (options.walk && sets_servers) options = DrawSwarmOptions(seed);
  // A world with regions has no other workload, and only some kinds of fault.
  if (options.regions > 0 &&
      (sets_servers || keys_ || lying_disk_ || !set_.empty()))
    options = DrawSwarmOptions(seed);
  if (regions_ || (sets("regions=") && !sets("regions=0")))
    options = DrawRegionWorld(seed);
  if (sets("volumes=1") || sets("volumes=true"))
    options = DrawVolumeWorld(seed);
  const int regions = regions_ ? options.regions : 0;
  if (walk_) program_.subject.MakeWalk(seed, options);
  if (with_jobs_) MakeJobs(seed, options);
  // Subject::Check refuses other workloads beside --regions.
  if (regions_) options.regions = regions;
  options.servers =
      servers_.value_or(std::max(options.servers, sets("regions=3") ? 3 : 1));
  options.rocksdb = rocksdb_.value_or(options.rocksdb);
  options.keys = keys_.value_or(options.keys);
  options.clients = clients_.value_or(options.clients);
  options.ignored_checks.insert(ignore_.begin(), ignore_.end());
  options.lying_disk_one_in = lying_disk_.value_or(0);
  if (seconds_.has_value()) options.fault_time = Seconds(*seconds_);
  for (const std::string& text : set_) {
    // Already validated.
    ApplySetting(text, options, program_.subject.custom_options())
        .IgnoreError();
  }
  // Where two options exclude each other, the seed's choice gives way.
  if (!sets("volumes=")) options.volumes = HasVolumes(options);
  if (options.job_files && !sets("upgrade_from=")) options.upgrade_from = 0;
  if (options.upgrade_from > 0 && !sets("job_files="))
    options.job_files = false;
  if (options.containers && !options.job_files) {
    if (!sets("http_api=")) options.http_api = false;
    if (options.http_api && !sets("containers=")) options.containers = false;
  }
  options.spares = std::min(options.spares, kNodesMax - options.servers);
  return options;
}

Scenario WorldArguments::ScenarioOf(uint64_t seed) const {
  return program_.subject.Draw(seed, OptionsOf(seed));
}

std::string WorldArguments::Text() const {
  std::string text;
  const auto add = [&text](const char* flag, const auto& value) {
    if (value.has_value()) absl::StrAppend(&text, " ", flag, " ", *value);
  };
  const auto add_bool = [&text](const char* flag,
                                const std::optional<bool>& value) {
    if (!value.has_value()) return;
    absl::StrAppend(&text, " ", flag, *value ? " true" : " false");
  };
  add("--servers", servers_);
  add_bool("--rocksdb", rocksdb_);
  add_bool("--keys", keys_);
  add("--seconds", seconds_);
  add("--clients", clients_);
  add("--lying-disk", lying_disk_);
  for (const std::string& set : set_) {
    absl::StrAppend(&text, " --set ", ShellWord(set));
  }
  for (const std::string& check : ignore_) {
    absl::StrAppend(&text, " --ignore ", ShellWord(check));
  }
  if (walk_) text += " --walk";
  if (regions_) text += " --regions";
  if (with_jobs_) text += " --with-jobs";
  return text;
}

std::string WorldArguments::Reproduction(uint64_t seed) const {
  return absl::StrCat(program_.name, " run --seed ", seed, Text());
}

void ScenarioArguments::AddTo(cmd::CommandParser& parser) {
  const cmd::CommandOption seed =
      parser.Add("--seed", &seed_, "Run the scenario generated from this seed");
  parser
      .Add("--scenario", &file_,
           "Run the scenario in this file instead of a seed")
      .Excludes(seed);
  world_.AddTo(parser);
}

absl::StatusOr<Scenario> ScenarioArguments::Load() const {
  if (seed_.empty() == file_.empty()) {
    return absl::InvalidArgumentError("--seed or --scenario is required");
  }
  if (file_.empty()) {
    uint64_t seed = 0;
    if (!absl::SimpleAtoi(seed_, &seed)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--seed ", seed_, ": not a number from 0 to 2^64 - 1"));
    }
    const absl::Status checked = world_.Check(seed);
    if (!checked.ok()) return checked;
    return world_.ScenarioOf(seed);
  }
  if (!world_.Text().empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "these options cannot be used with --scenario; set them in the file:",
        world_.Text()));
  }
  std::error_code error;
  if (std::filesystem::file_size(file_, error) > kScenarioBytesMax && !error) {
    return absl::InvalidArgumentError(
        absl::StrCat(file_, ": it is larger than 64 MiB"));
  }
  const auto text = LoadText(file_);
  if (!text.ok()) return text.status();
  auto scenario = ParseScenario(*text);
  absl::Status status = scenario.status();
  if (status.ok() && scenario->exec && program_.subject.IsCluster()) {
    return absl::InvalidArgumentError(absl::StrCat(
        file_, ": it is for an external server; name the server with --exec"));
  }
  if (status.ok() && scenario->system &&
      program_.subject.node_names().empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        file_,
        ": it is for a system of programs; name its file with --system"));
  }
  if (status.ok()) {
    status =
        CheckCustomValues(program_.subject.custom_options(), scenario->options);
  }
  if (status.ok()) status = program_.subject.Check(*scenario);
  if (status.ok()) {
    WarnOfUnfair(program_.subject, *scenario, file_);
    WarnOfMisplaced(program_.subject, *scenario);
    WarnOfLate(scenario->faults, "fault", scenario->options.fault_time);
    WarnOfLate(scenario->operations, "operation", scenario->options.fault_time);
    return scenario;
  }
  const std::string message = absl::StrCat(file_, ": ", status.message());
  return IsOfOtherVersion(status.message())
             ? absl::UnimplementedError(message)
             : absl::InvalidArgumentError(message);
}

std::string ScenarioArguments::Reproduction() const {
  if (!file_.empty()) {
    return absl::StrCat(program_.name, " run --scenario ", ShellWord(file_));
  }
  return absl::StrCat(program_.name, " run --seed ", seed_, world_.Text());
}

std::string ScenarioArguments::Name() const {
  return file_.empty() ? absl::StrCat("seed ", seed_) : file_;
}

}  // namespace jaco::sim
