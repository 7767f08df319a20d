// What IntegrityMonitor reports to `jaco doctor` and in metrics.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/base/error.h"
#include "jaco/base/metrics.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/ops/integrity/integrity_monitor.h"

namespace jaco::server {

std::vector<std::string> IntegrityMonitor::Findings() const {
  std::vector<std::string> findings;
  findings.reserve(scrubs_.size());
  for (const CheckState& state : scrubs_) findings.push_back(state.finding);
  findings.push_back(keys_digest_.finding);
  findings.push_back(state_digest_.finding);
  std::erase(findings, "");
  return findings;
}

uint64_t IntegrityMonitor::Repaired() const {
  uint64_t findings = keys_digest_.findings + state_digest_.findings;
  for (const CheckState& state : scrubs_) findings += state.findings;
  return findings - Findings().size();
}

// The alarm alone proves nothing, because `jaco kv freeze` raises it too.
absl::Status IntegrityMonitor::CheckFitForBackup() const {
  if (node_->raft() == nullptr || options_.digest_interval == Duration()) {
    return absl::OkStatus();
  }
  const bool has_alarm =
      node_->state().Get<fsm::AlarmState>().IsRaised(etcdserverpb::CORRUPT);
  if (!keys_digest_.finding.empty() || !state_digest_.finding.empty() ||
      (has_alarm && !has_other_keys_.empty())) {
    return MakeError(ErrorCode::kConflict,
                     "the members have different data, and this server's may "
                     "be wrong; run `jaco doctor`. `jaco operator snapshot "
                     "save --stale` saves it anyway");
  }
  if (has_alarm && keys_digest_.passes == 0 &&
      node_->state().keys_since().value() != 0) {
    return MakeError(ErrorCode::kConflict,
                     "the CORRUPT alarm is raised, and this server has not "
                     "compared its keys with the others since its start; start "
                     "any member that is down, and retry in a minute. `jaco "
                     "operator snapshot save --stale` saves it anyway");
  }
  return absl::OkStatus();
}

void IntegrityMonitor::Collect(Metrics* metrics) {
  if (node_->raft() == nullptr) return;
  // Calls `add` with the labels and the state of every check.
  const auto for_each_check = [this](const auto& add) {
    for (const DataStore store : kDataStores) {
      add({{"check", "scrub"}, {"store", std::string(DirectoryOf(store))}},
          scrub(store));
    }
    add({{"check", "digest"}, {"store", "keys"}}, keys_digest_);
    add({{"check", "digest"}, {"store", "state"}}, state_digest_);
  };
  for_each_check([&](Metric::Labels labels, const CheckState& check) {
    AddGauge("jaco_integrity_failing",
             "1 while the check has found corruption that is not repaired yet.",
             !check.finding.empty(), metrics, std::move(labels));
  });
  for_each_check([&](Metric::Labels labels, const CheckState& check) {
    AddCounter("jaco_integrity_findings_total",
               "Number of times that the check has found corruption.",
               check.findings, metrics, std::move(labels));
  });
  for_each_check([&](Metric::Labels labels, const CheckState& check) {
    AddCounter("jaco_integrity_passes_total",
               "Number of times that the check has passed.", check.passes,
               metrics, std::move(labels));
  });
}

}  // namespace jaco::server
