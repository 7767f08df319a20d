// Keeps the volumes of one node.

#ifndef JACO_AGENT_COPIES_VOLUME_KEEPER_H_
#define JACO_AGENT_COPIES_VOLUME_KEEPER_H_

#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "jaco/agent/alloc_table.h"
#include "jaco/agent/copies/step_runner.h"
#include "jaco/agent/server_selector.h"

namespace jaco::agent {

// Compares the node's directories with the servers' orders. A directory is
// used, filled, relabelled or erased only if its label fits its row. Any other
// is reported and left alone. Must be used on the event loop thread.
class VolumeKeeper {
 public:
  // The arguments must outlive this object.
  VolumeKeeper(const RunnerContext& context, AllocTable& allocations,
               ServerSelector& servers);
  ~VolumeKeeper();

  VolumeKeeper(const VolumeKeeper&) = delete;
  VolumeKeeper& operator=(const VolumeKeeper&) = delete;

  void Describe(jobs::Poll* poll) const;
  // Returns true if the next poll should be short.
  bool IsImpatient() const { return !has_scanned_ || AwaitsPermission(); }
  // Applies the response to a poll, before the allocations do.
  void Take(jobs::Work& work);
  // Forgets the orders, because the servers no longer know this node.
  void Abandon();
  // Notes that an allocation has changed. Calls nothing before it returns.
  void OnAllocationChanged();

  // Returns OK if a task may use the volume. kUnavailable means that the caller
  // must wait, and its message is empty or ends a sentence about the volume.
  absl::Status CheckUsable(const std::string& directory) const;
  // Returns true if the directory exists and its label fits its row.
  bool IsReadable(const std::string& directory) const;
  // Returns true if the directory is ready to receive an import.
  bool IsImporting(const std::string& directory) const;

 private:
  const jobs::Volume* FindLabel(const std::string& directory) const;
  bool AwaitsPermission() const;
  bool IsReadyFor(const jobs::VolumeStep& step) const;

  void StepSoon();
  void Step();
  void Scan();
  // Begins to change the directory or its label, if the row asks for that.
  void Reconcile(const jobs::VolumeOrders::Copy& copy);
  void Label(const jobs::Volume& row);
  void Erase(const std::string& directory);
  bool IsHalfErased(const jobs::Volume& row) const;
  void OnChanged(const std::string& directory, const absl::Status& status);
  void StartWork();
  jobs::VolumeReport Differences() const;
  void Report();

  const AgentDeps& outside_;
  AllocTable& allocations_;
  ServerSelector& servers_;
  StepRunner steps_;

  jobs::VolumeOrders orders_;
  // The next three are keyed by directory.
  std::map<std::string, const jobs::VolumeOrders::Copy*> copies_;
  std::map<std::string, jobs::Volume> labels_;
  std::map<std::string, std::string> errors_;  // Since the last scan.
  std::set<std::string> half_erased_;
  bool has_scanned_ = false;
  bool is_busy_ = false;  // True while the disk is read or changed.
  // The directory that is being labelled or erased. Restored servers may order
  // its use before its label shows the change.
  std::string changing_;
  bool awaits_tasks_ = false;
  bool is_reporting_ = false;
  Instant next_scan_;
  // An unchanged report, and progress, are not sent before `next_report_`.
  std::string last_report_;
  Instant next_report_;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_COPIES_VOLUME_KEEPER_H_
