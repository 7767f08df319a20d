#ifndef JACO_JOBS_SERVICE_COPIES_VOLUME_ORDERS_H_
#define JACO_JOBS_SERVICE_COPIES_VOLUME_ORDERS_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/service/copies/polled_labels.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

// Fails if a team's nodes would learn the passphrase of another repository.
// The secrets of `repository` must not be encrypted yet.
absl::Status CheckOwnPassphrase(server::NodeHandle* node,
                                const BackupRepository& repository);
// Encrypts the secrets of a repository for the log.
absl::Status SealSecrets(server::NodeHandle* node,
                         BackupRepository& repository);

// Gives agents their VolumeOrders, on the leader. Must be used on the event
// loop thread.
class VolumeOrderSource {
 public:
  // `node` must outlive this object.
  explicit VolumeOrderSource(server::NodeHandle* node) : node_(node) {}

  // Returns true if the labels have changed, which may change any move's
  // orders.
  bool OnPoll(const std::string& host_id, const Poll& poll);
  void OnLeadershipLost() { labels_.clear(); }
  // Returns the nodes that are in an operation, or were at the last call.
  std::set<std::string> TakeBusyHosts();

  bool HasUpdates(const Host& host, const Poll& poll) const;
  void Fill(const Host& host, const Poll& poll, Work* work);

 private:
  uint64_t MarkOf(const Host& host, const Poll& poll) const;
  void AddStep(const VolumeOperation& operation, VolumeOrders& orders) const;

  server::NodeHandle* const node_;
  // The `labels` of each node's last poll, and those that it was told to write
  // since. After a restore, they reveal data that the state does not have yet.
  PolledLabels labels_;
  std::set<std::string> busy_hosts_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_COPIES_VOLUME_ORDERS_H_
