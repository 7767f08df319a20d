// Tracks all allocations on one node and what has been reported about them.

#ifndef JACO_AGENT_ALLOC_TABLE_H_
#define JACO_AGENT_ALLOC_TABLE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/runner/alloc_runner.h"

namespace jaco::agent {

// Must be used on the event loop thread.
class AllocTable {
 public:
  // `context` must outlive this object. `has_updates` is called when there is
  // something to report, and must not call back into this object.
  AllocTable(const RunnerContext& context,
             absl::AnyInvocable<void()> has_updates)
      : context_(context), has_updates_(std::move(has_updates)) {}

  void Restore(std::vector<AllocationRecord> records);

  // Fills in the poll's marks (the fingerprints of the assignments), the
  // finished allocations, and whether the node is empty. While a record cannot
  // be written to disk, also disables the drivers in the poll's facts.
  void Describe(jobs::Poll* poll) const;
  // Applies the response to the poll last passed to `Describe`. `asked` is when
  // that poll was sent.
  void Take(jobs::Work& work, Instant asked);
  void AbandonAll();
  // Notifies the allocations that the node's facts have changed.
  void OnFacts();
  // Notifies the allocations that a new view of the mesh has been applied.
  void OnView();

  // Returns as many pending reports as fit in one call. The result is empty if
  // the servers are up to date.
  jobs::Reports NextReports() const;
  void OnReported(const jobs::Reports& reports);

  // WantedInputs returns the inputs that any allocation needs. OnInputs
  // notifies the allocations that use one of the `changed` inputs.
  jobs::InputNames WantedInputs() const;
  void OnInputs(const jobs::InputNames& changed);

  // Returns the allocation's runner, or null if it is not on this node.
  AllocRunner* Find(const std::string& id);
  // Calls `visit` with the runner of each allocation.
  template <typename Visit>
  void ForEach(Visit visit) const {
    for (const auto& [id, entry] : entries_) visit(*entry.runner);
  }
  bool IsEmpty() const;
  // Returns true if an unfinished allocation uses the volume with this ID.
  bool UsesVolume(const std::string& id) const;
  // See AgentServices.
  std::optional<PreviousWriter> FindPreviousWriter(
      const jobs::Assignment& next) const;
  // Reads from the archive of an allocation's disk, and keeps its files
  // meanwhile. Fails with conflict if the caller should try again later.
  void ExportDisk(const std::string& id, const jobs::DiskRead& read,
                  TaskStorage::Result<DiskChunk> done);
  // Returns true if tasks are running that the last response did not list, for
  // example after the servers restored a backup. No new allocation starts until
  // those tasks have exited and another response has arrived.
  bool HasUnlistedTasks() const;
  // Returns the shortest stop_on_client_after among the unfinished allocations.
  std::optional<Duration> ShortestLease() const;

 private:
  struct Entry {
    std::unique_ptr<AllocRunner> runner;
    uint64_t revision = 0;
    bool listed = false;  // True if the last response listed the allocation.
    bool unreported = false;
    bool exporting = false;
    bool discarding = false;  // True while the record is being emptied.
    // When another node last read the disk, by the wall clock.
    int64_t exported_unix_ms = 0;
  };

  Entry& Add(const std::string& id);
  uint64_t NextRevision();
  void MarkChanged(Entry& entry);
  void TakeList(jobs::Work& work);

  // Defined in alloc_table_disks.cc.
  static bool IsCollectable(const Entry& entry);
  int64_t WallMs() const;
  bool IsAwaited(const std::string& id) const;
  std::set<std::string> KeptReplicas() const;
  void DescribeReplicas(jobs::Poll* poll) const;
  void AddForgottenPredecessors(const std::set<std::string>& kept,
                                jobs::Assignment& assignment) const;
  std::vector<std::string> Garbage() const;
  void CollectGarbage(const jobs::Work& work);
  void RelieveDisk();
  void Remove(const std::string& id);
  void DeleteFiles(const std::string& id);

  const RunnerContext& context_;
  absl::AnyInvocable<void()> has_updates_;
  std::map<std::string, Entry> entries_;  // Keyed by allocation ID.
  uint32_t revisions_ = 0;
  int removals_ = 0;  // The number of allocations being deleted.
  bool measuring_ = false;
  bool is_down_ = false;  // According to the last response.
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ALLOC_TABLE_H_
