// The contents of all simulated volumes, and the rules about them. README.md
// states the rules and their exceptions.

#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_LEDGER_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_LEDGER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/volumes/node_contact.h"

namespace jaco::sim {

struct VolumeData {
  std::vector<uint32_t> writes;  // In ascending order.
  bool is_whole = true;  // False unless the data is that of one instant.
};

struct VolumeDirectory {
  std::string id;
  NodeContact* node = nullptr;
  VolumeData data;
  jobs::Volume label;
  std::string name;  // Empty until a task has used the directory.
  int writers = 0;

  // Data that existed when this directory was created as an empty volume.
  std::string hidden_data;
  bool is_deleted = false;
  Instant deleted_at;
  Instant erasable_at = Instant::Never();  // Includes the skipped time.
  // When another copy took over, although the node could not be told.
  Instant displaced_at;
  bool has_stale_label = false;  // True until the label says so.
};

// Reports volume_write, volume_empty, volume_partial, volume_twice and
// volume_erased. A name identifies one volume, which has one writer.
class VolumeLedger {
 public:
  // Both arguments must outlive this object.
  VolumeLedger(const jobs::JobTables& tables, Findings& findings)
      : tables_(tables), findings_(findings) {}

  // `skipped` is how far the calendar is ahead of `now`.
  void SetTime(Instant now, Duration skipped = {}) {
    now_ = now;
    calendar_ = now + skipped;
  }

  // Called around each entry that may change the tables.
  void BeforeEntry(const jobs::Command& command);
  void AfterEntry(const jobs::Command& command, uint64_t index);
  void AfterRollback();

  // Called for what agents do. `node` must outlive this object.
  void Create(const std::string& id, NodeContact& node);
  void Label(const jobs::Volume& label);
  void Fill(const std::string& id, VolumeData data);
  void Erase(const std::string& id);

  // Called for what tasks do. Open and Close also write.
  void Open(const std::string& id, const std::string& name);
  void Write(const std::string& id);
  void Close(const std::string& id);

  const VolumeDirectory& At(const std::string& id) const {
    return directories_.at(id);
  }
  // Returns how many acknowledged writes to a volume the data lacks.
  size_t Lacks(const VolumeData& data, const std::string& name);
  uint32_t last_write() const { return last_write_; }

 private:
  struct Account {
    std::vector<uint32_t> required;  // The writes that tasks must find.
    // The last times at which the servers could know of no data, and at which
    // they had forgotten a copy with all required writes.
    Instant unknown_at;
    Instant forgotten_at;
  };

  bool IsOnReadyNode(const VolumeDirectory& directory) const;
  bool HasLiveRow(const VolumeDirectory& directory) const;
  bool IsForgotten(const VolumeDirectory& directory) const;
  // Returns a directory whose data the servers can know of, or null.
  const VolumeDirectory* KnownData(const std::string& name) const;
  // Returns true if a copy with all required writes meets `condition`.
  template <typename Condition>
  bool AnyHolder(const std::string& name, Condition condition);
  void NoteKnowledge(const std::string& name);
  VolumeDirectory* FindByRow(const std::string& row_id);

  void OnDeletion(const jobs::VolumeDelete& request, uint64_t index);
  void OnSwitch(const jobs::VolumeOperation& operation,
                const jobs::VolumeOperation::Item& item);
  // Gives up the writes that `successor` lacks.
  void AcceptLoss(const std::string& name, VolumeDirectory& successor);
  bool IsDisplaced(const VolumeDirectory& directory) const;
  // Lets a served copy take over again if neither its label nor the restored
  // servers know that it was replaced.
  void NoteRevival(VolumeDirectory& directory);
  void CheckServed(VolumeDirectory& directory);
  void Fail(absl::string_view invariant, const VolumeDirectory& directory,
            absl::string_view what);

  const jobs::JobTables& tables_;
  Findings& findings_;
  Instant now_;
  Instant calendar_;
  Instant rolled_back_at_;
  bool may_forget_ = false;  // True after a rollback or the purge of a node.
  uint32_t last_write_ = 0;
  // Includes the directories that have been erased or destroyed.
  std::map<std::string, VolumeDirectory> directories_;
  std::map<std::string, Account> accounts_;         // Keyed by name.
  std::map<std::string, std::string> new_volumes_;  // Names by directory.
  std::set<std::string> consents_;       // Operations with --accept-loss.
  std::vector<jobs::Volume> deletable_;  // By the present entry.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_LEDGER_H_
