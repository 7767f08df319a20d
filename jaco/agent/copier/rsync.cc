#include "jaco/agent/copier/rsync.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/agent/copier/confined_tool.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/disk_space.h"
#include "jaco/agent/copier/peer_calls.h"
#include "jaco/agent/copier/worker.h"

namespace jaco::agent::copier {
namespace {

constexpr int kRsyncSocketError = 10;
constexpr int kRsyncStreamError = 12;
constexpr int kRsyncPartial = 23;
constexpr int kRsyncVanished = 24;
constexpr char kRsyncTimeout[] = "--timeout=600";
// Each direction has a process, so that neither can block the other. The shell
// must exit when the peer closes the connection.
constexpr char kRsyncShell[] =
    "--rsh=sh -c 'exec 2>/dev/null 4<&0; cat <&4 >&3 & exec cat <&3'";

// Returns true if stopping the tasks would not make these errors go away.
bool HasLastingError(absl::string_view errors) {
  constexpr const char* kCauses[] = {
      "Permission denied",     "not permitted", "not supported",
      "Input/output error",    "No space left", "quota exceeded",
      "Read-only file system", "too long"};
  return absl::c_any_of(kCauses, [&](const char* cause) {
    return absl::StrContains(errors, cause);
  });
}

// Returns the option that says how a pass treats the files that the copy has.
std::string UpdateOption(const Worker& worker, const RsyncPass& pass) {
  if (pass.links) return "--link-dest=" + pass.path + "/old";
  // A worker process serves one step.
  static const bool kInPlace = [&] {
    bool is_fixed = false;
    RunConfined(worker, {.arguments = {"rsync", "--version"},
                         .on_line =
                             [&](absl::string_view line) {
                               is_fixed |= CanUpdateInPlace(line);
                             }})
        .IgnoreError();
    return is_fixed;
  }();
  return kInPlace ? "--inplace" : "--no-inplace";
}

}  // namespace

bool CanUpdateInPlace(absl::string_view version_line) {
  if (!absl::ConsumePrefix(&version_line, "rsync  version ")) return false;
  const std::vector<absl::string_view> parts =
      absl::StrSplit(absl::StripPrefix(version_line, "v"), '.');
  std::pair<int, int> version;
  return parts.size() > 2 && absl::SimpleAtoi(parts[0], &version.first) &&
         absl::SimpleAtoi(parts[1], &version.second) &&
         version >= std::pair(3, 3);
}

// These are the options that the client below would pass to a remote shell.
absl::Status SendWithRsync(const Worker& worker, int connection,
                           const std::string& path) {
  const Tool tool = {
      .arguments = {"rsync", "--server", "--sender", "-lHogDtpAXrSe.LsfxCIvu",
                    "--numeric-ids", kRsyncTimeout, "--inplace", ".", "./"},
      .readable = {path},
      .directory = path,
      .connection = connection,
      .is_server = true,
      .has_own_pids = true};
  return StatusOfExit("rsync", RunConfined(worker, tool));
}

absl::StatusOr<bool> ReceiveWithRsync(Worker& worker, const RsyncPass& pass) {
  const std::string update = UpdateOption(worker, pass);
  auto tunnel =
      CallPeer(worker, PeerRequest::KIND_RSYNC, {pass.peer_directory});
  if (!tunnel.ok()) return tunnel.status();
  const auto exit = RunConfined(
      worker,
      {.arguments = {"rsync", "-aHAXS", "--numeric-ids", "--modify-window=-1",
                     "--delete-before", "--no-inc-recursive",
                     "--info=progress2", "--no-human-readable", kRsyncTimeout,
                     "--blocking-io", kRsyncShell, update, "peer:./",
                     pass.links ? "new/" : "./"},
       .writable = {pass.path},
       .directory = pass.path,
       .connection = tunnel->fd(),
       .has_own_pids = true,
       .on_line =
           [&](absl::string_view line) {
             line = absl::StripAsciiWhitespace(line);
             uint64_t bytes = 0;
             if (absl::SimpleAtoi(line.substr(0, line.find(' ')), &bytes))
               worker.SetProgress(pass.bytes_done + bytes);
           },
       .watch =
           [&] { return CheckSpace(worker, worker.order().volume_dir()); }});
  const absl::Status status = StatusOfExit("rsync", exit);
  if (status.ok()) {
    tunnel->Close();
    return true;
  }
  if (!exit.ok() || HasLastingError(exit->errors)) return status;
  if (exit->code == kRsyncStreamError || exit->code == kRsyncSocketError ||
      absl::StrContains(exit->errors, "connection unexpectedly closed")) {
    return absl::UnavailableError(absl::StrCat("lost the connection to node ",
                                               worker.step().peer().name(),
                                               ": ", status.message()));
  }
  if (exit->code != kRsyncPartial && exit->code != kRsyncVanished)
    return status;
  if (pass.is_live) return false;
  return absl::AbortedError(status.message());
}

}  // namespace jaco::agent::copier
