// The operator of a world with volumes.

#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_OPERATOR_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_OPERATOR_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/sim/cluster/jobs/volumes/volume_node.h"

namespace jaco::sim {

// A job with one replica.
struct VolumeService {
  jobs::Job job;
  std::vector<std::string> volumes;
  bool pins_image = false;
};

// Sends each request to the leader once. Many are refused.
class VolumeOperator {
 public:
  // `site` must outlive this object.
  VolumeOperator(VolumeSite& site, Prng prng);

  // Carries out an operation whose name begins with "volume-".
  void Do(absl::string_view what, Prng prng);
  // Submits the jobs that are missing or stopped, or whose image is lost.
  void StartServices();
  void AddRepository();
  void EndDrains();
  // Takes one step towards a usable copy of each volume, as an operator does
  // after losing a disk or the servers' state.
  void Repair();
  // Moves the volumes of a service to one node, if requests have parted them.
  void ReuniteVolumes();

  const std::vector<VolumeService>& services() const { return services_; }

 private:
  using Rows = std::vector<const jobs::Volume*>;

  void Submit(const jobs::Command& command);
  void Submit(jobs::VolumeStart start, jobs::CopyKind kind);
  // Returns the copies with one of the names, by default those not in use.
  Rows CopiesOf(const std::vector<std::string>& names,
                std::optional<jobs::VolumeState> state = {}) const;
  // Prefers a node that works, and that does not have the first of `avoided`.
  std::string DrawNode(const Rows& avoided = {});
  bool IsUsable(const jobs::Volume& row) const;

  void Apply(const VolumeService& service);
  // Returns true if a node or the registry has the image of the job.
  bool HasImage(const jobs::Job& job) const;
  bool RunsVersionWithoutImage(const jobs::JobVersion& current) const;
  void Stop(const VolumeService& service);
  void Move(const Rows& rows, const std::string& host_id);
  void Restore(const std::vector<std::string>& names, bool accepts_loss);
  void Adopt(const Rows& rows, bool accepts_loss);
  void SetStandby(const Rows& rows);
  void Delete(const jobs::Volume& row, bool force);
  void ChangeCluster(absl::string_view what);
  void Repair(const VolumeService& service, const std::string& name);

  VolumeSite& site_;
  const jobs::JobTables& tables_;
  Prng prng_;
  std::vector<VolumeService> services_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_OPERATOR_H_
