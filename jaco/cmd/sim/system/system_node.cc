#include "jaco/cmd/sim/system/system_node.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/cmd/sim/runner/program_exit.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/system/tracer/core_file.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"
#include "jaco/hcl/tree.h"
#include "jaco/sim/env/stream.h"
#include "re2/re2.h"

namespace jaco::sim {
namespace {

constexpr char kHealedFile[] = "run/jaco-sim/healed";
// As a service manager would wait.
constexpr Duration kServerRestartDelay = Seconds(1);
// A longer line is split.
constexpr size_t kOutputLineBytesMax = size_t{16} << 20;
constexpr size_t kRecentOutputBytes = size_t{256} << 10;
constexpr size_t kShownLineBytesMax = 2000;
constexpr size_t kQuotedLineBytesMax = 300;

std::string BootIdOf(uint64_t seed) {
  const uint64_t low = Mix64(seed);
  return absl::StrFormat("%08x-%04x-4%03x-8%03x-%012x", seed >> 32,
                         seed >> 16 & 0xffff, seed & 0xfff, low >> 52,
                         low & 0xffff'ffff'ffff);
}

bool LooksLikeAssertion(absl::string_view line) {
  static const auto& pattern =
      *new RE2(R"re("type"\s*:\s*"(always|sometimes)")re", RE2::Latin1);
  return RE2::PartialMatch({line.data(), line.size()}, pattern);
}

bool HasBrokenAssertion(absl::string_view line) {
  static const auto& always =
      *new RE2(R"re("type"\s*:\s*"always")re", RE2::Latin1);
  static const auto& broken =
      *new RE2(R"re("condition"\s*:\s*false)re", RE2::Latin1);
  return absl::StrContains(line, "always") &&
         RE2::PartialMatch({line.data(), line.size()}, always) &&
         RE2::PartialMatch({line.data(), line.size()}, broken);
}

}  // namespace

SystemNode::SystemNode(NodeNumber number, SystemState& state)
    : number_(number),
      state_(state),
      service_(state.system.services[number - 1]) {
  ProcessWorld& world = state.world;
  SimComputer& computer = world.computer(number);
  const uint64_t seed =
      StreamSeed(world.seed(), Stream::kThreads, number, computer.starts());
  GuestSpec spec = service_.guest;
  spec.boot_id = BootIdOf(seed);
  state.raft.OnStart(number);
  auto guest =
      Guest::Start(spec, {computer, world.ip(), *this, seed,
                          state.system.wall_offset, state.system.strict_names});
  if (guest.ok()) {
    guest_ = *std::move(guest);
  } else {
    OnFailure("cannot_start", std::string(guest.status().message()));
  }
}

void SystemNode::SyncDisk() { guest_->disk().SyncEverything(); }

void SystemNode::AnnounceHealing() {
  const env::Descriptor file = env::OpenRegularAt(
      guest_->sandbox().root(), kHealedFile, O_WRONLY | O_CREAT);
}

void SystemNode::OnCall(const CallRecord& call) {
  Trace& trace = state_.world.trace();
  trace.NoteAs(
      {EventKind::kSyscall, number_, kWorld,
       static_cast<uint32_t>(call.number)},
      {reinterpret_cast<const char*>(&call.digest), sizeof(call.digest)},
      trace.watched() ? DescribeCall(call) : "");
  if (state_.calls == nullptr) return;
  if (auto difference = state_.calls->Add(number_, call)) {
    OnFailure("nondeterministic", *std::move(difference));
  }
}

void SystemNode::OnOutput(int stream, absl::string_view bytes) {
  std::string& partial = partial_lines_[stream == STDOUT_FILENO ? 0 : 1];
  invoked_in_this_write_.clear();
  for (size_t end = 0; (end = bytes.find('\n')) != bytes.npos;
       bytes.remove_prefix(end + 1)) {
    partial.append(bytes.data(), end);
    OnLine(stream, absl::StripSuffix(std::exchange(partial, ""), "\r"));
  }
  partial.append(bytes.data(), bytes.size());
  // A server might never end the line of a false assertion.
  const bool has_failed = absl::EndsWith(bytes, "}") &&
                          HasBrokenAssertion(partial) &&
                          ParseClientLine(partial).ok();
  if (has_failed || partial.size() > kOutputLineBytesMax)
    OnLine(stream, std::exchange(partial, ""));
}

void SystemNode::OnLine(int stream, absl::string_view line) {
  const absl::string_view json = absl::StripLeadingAsciiWhitespace(
      absl::StripPrefix(line, "\xef\xbb\xbf"));
  if (stream == STDOUT_FILENO && absl::StartsWith(json, "{")) {
    const absl::Status taken = OnReport(json);
    if (taken.ok()) return;
    if (service_.is_client || LooksLikeAssertion(json)) {
      return OnFailure(
          "client_protocol",
          absl::StrCat("printed an invalid line: ", taken.message(), ": ",
                       hcl::Escaped(line, kQuotedLineBytesMax)));
    }
  }
  if (HasBrokenAssertion(line)) {
    return OnFailure("client_protocol",
                     absl::StrCat("printed a false assertion, but not as a "
                                  "line of its own on stdout: ",
                                  hcl::Escaped(line, kQuotedLineBytesMax)));
  }
  if (recent_output_.size() > 2 * kRecentOutputBytes) {
    recent_output_.erase(0, kRecentOutputBytes);
  }
  absl::StrAppend(&recent_output_, line.substr(0, kShownLineBytesMax), "\n");
  Trace& trace = state_.world.trace();
  if (trace.watched()) {
    trace.Show({EventKind::kLog, number_},
               hcl::Escaped(line, kShownLineBytesMax));
  }
  if (!service_.is_client) MatchRoles(line);
}

absl::Status SystemNode::OnReport(absl::string_view line) {
  auto report = ParseClientLine(line);
  if (!report.ok()) return report.status();
  // A server's other lines are its log.
  if (!service_.is_client && !report->IsAssertion())
    return absl::CancelledError();
  if (report->type == ClientLine::Type::kInvoke) {
    invoked_in_this_write_.insert(report->process);
  } else if (report->type == ClientLine::Type::kOk &&
             invoked_in_this_write_.contains(report->process)) {
    return absl::InvalidArgumentError(
        "it was written together with its invocation; flush stdout after each "
        "line");
  }
  // A client may declare its goals before it is ready.
  if (service_.is_client && report->type != ClientLine::Type::kSometimes) {
    state_.ready_clients.insert(number_);
  }
  return state_.history.Add(number_, *std::move(report), state_.world.now());
}

void SystemNode::MatchRoles(absl::string_view line) {
  for (const auto& [role, pattern] : state_.system.roles) {
    re2::StringPiece groups[2];
    if (!pattern->Match({line.data(), line.size()}, 0, line.size(),
                        RE2::UNANCHORED, groups, 2)) {
      continue;
    }
    standing_.role = role;
    uint64_t term = 0;
    if (!absl::SimpleAtoi({groups[1].data(), groups[1].size()}, &term)) return;
    standing_.term = term;
    return state_.raft.Check(number_,
                             {.leader = role == "leader", .term = term},
                             [](uint64_t /*index*/) { return RaftLogEntry(); });
  }
}

void SystemNode::OnExit(const GuestProcess& process, bool is_first,
                        int status) {
  if (!is_first) {
    // The exit code of a child may mean anything.
    const bool has_failed =
        IsProgramError(status, "") ||
        (IsPanic(status, "") && !guest_->disk().has_failed());
    if (WIFSIGNALED(status) && has_failed) {
      ReportExit(service_.is_client ? "client_failed" : "server_failed",
                 process.name, status);
    }
    return;
  }
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) {
    if (!partial_lines_[stream == STDOUT_FILENO ? 0 : 1].empty())
      OnOutput(stream, "\n");
  }
  state_.world.trace().Show({EventKind::kLog, number_},
                            absl::StrCat(process.name, " ", ExitText(status)));
  if (service_.is_client) {
    standing_.role = "finished";
    state_.ready_clients.insert(number_);
    state_.finished_clients.insert(number_);
    if (status != 0) ReportExit("client_failed", process.name, status);
    return;
  }
  const absl::string_view reason = FatalLineOf(recent_output_);
  const bool is_excused = guest_->disk().has_failed() ||
                          (service_.may_exit && !IsPanic(status, reason));
  if (!is_excused || IsProgramError(status, reason)) {
    ReportExit("server_failed", process.name, status);
  }
  if (service_.may_exit) {
    state_.exits[number_] = {
        status == 0,
        absl::StrCat(process.name, " ", ExitText(status), LastWords())};
  }
  RestartLater();
}

// The node cannot be destroyed within its own event.
void SystemNode::RestartLater() {
  ProcessWorld& world = state_.world;
  world.queue().Schedule(
      world.now(), world.computer(number_).hardware().loop.owner(),
      {EventKind::kFailed, kWorld, number_}, [&world, number = number_] {
        world.Crash(number, StopKind::kKill, kServerRestartDelay);
      });
}

void SystemNode::ReportExit(absl::string_view invariant,
                            absl::string_view program, int status) {
  ShowLastLines();
  state_.world.findings().Report(
      invariant,
      absl::StrCat(program, " ", ExitText(status), "; it ran on node ", number_,
                   " (", service_.name, ")", LastWords()));
}

void SystemNode::ShowLastLines() {
  constexpr size_t kLinesMax = 20;
  if (!state_.last_lines.empty()) return;
  const std::vector<absl::string_view> lines =
      absl::StrSplit(recent_output_, '\n', absl::SkipWhitespace());
  if (lines.empty()) return;
  state_.last_lines = absl::StrCat("The last output of ", service_.name, ":\n");
  for (size_t i = lines.size() - std::min(lines.size(), kLinesMax);
       i < lines.size(); ++i) {
    absl::StrAppend(&state_.last_lines, "  ",
                    hcl::Escaped(lines[i], kQuotedLineBytesMax), "\n");
  }
}

std::string SystemNode::LastWords() const {
  const absl::string_view line = FatalLineOf(recent_output_);
  if (line.empty()) return "";
  return absl::StrCat(", which printed: ",
                      hcl::Escaped(line, kQuotedLineBytesMax));
}

void SystemNode::OnFailure(absl::string_view invariant, std::string detail) {
  state_.world.findings().Report(
      invariant,
      absl::StrCat("node ", number_, " (", service_.name, "): ", detail));
}

void SystemNode::OnExiting(const GuestThread& thread, bool is_first,
                           int status) {
  const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  const bool crashes =
      signal != 0 && (IsProgramError(status, "") || IsPanic(status, ""));
  if (thread.process.vdso != 0 && (crashes || (is_first && status != 0))) {
    WriteCoreFile(thread, signal);
  }
}

void SystemNode::WriteCoreFiles() {
  if (guest_ == nullptr) return;
  for (const auto& [id, process] : guest_->processes()) {
    if (process->vdso != 0) WriteCoreFile(*process->threads.front(), 0);
  }
}

void SystemNode::WriteCoreFile(const GuestThread& first, int signal) {
  if (state_.core_directory.empty()) return;
  std::vector<CoreThread> threads = {{&first.tracee, first.id}};
  for (const GuestThread* thread : first.process.threads) {
    if (thread != &first) threads.push_back({&thread->tracee, thread->id});
  }
  const std::string path =
      absl::StrCat(state_.core_directory, "/", service_.name, "-",
                   first.process.id, ".core");
  const absl::Status written = sim::WriteCoreFile(path, threads, signal);
  // The program's path on the host, for gdb.
  std::string program = ReadProcLink(first.tracee.tid(), "exe");
  for (const GuestMount& mount : service_.guest.mounts) {
    if (absl::StartsWith(program + "/", mount.target + "/")) {
      program = mount.source + program.substr(mount.target.size());
      break;
    }
  }
  state_.notes.push_back(
      written.ok()
          ? absl::StrCat("gdb ", ShellWord(program), " ", ShellWord(path))
          : absl::StrCat("Error: ", written.message()));
}

}  // namespace jaco::sim
