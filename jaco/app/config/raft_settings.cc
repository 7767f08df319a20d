#include "jaco/app/config/raft_settings.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"

namespace jaco::cmd {
namespace {

// A heartbeat may get lost, and another be late.
constexpr int64_t kHeartbeatsInTimeout = 3;

}  // namespace

absl::Status CheckRaft(const raft::Options& options) {
  if (options.election_timeout.milliseconds() >=
      kHeartbeatsInTimeout * options.heartbeat_interval.milliseconds()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "election_timeout_ms, ", options.election_timeout.milliseconds(),
      ", must be at least ", kHeartbeatsInTimeout,
      " times heartbeat_interval_ms, ",
      options.heartbeat_interval.milliseconds()));
}

std::string DescribeRaft(const raft::Options& options) {
  std::string text = absl::StrCat(
      "election timeout ", options.election_timeout.milliseconds(),
      " ms, heartbeats every ", options.heartbeat_interval.milliseconds(),
      " ms, priority ", int{options.priority}, ", lease reads ",
      options.lease_reads ? "on" : "off");
  if (options.lease_reads) {
    absl::StrAppend(&text, ", maximum clock drift ",
                    options.clock_drift_ppm_max, " ppm");
  }
  return text;
}

}  // namespace jaco::cmd
