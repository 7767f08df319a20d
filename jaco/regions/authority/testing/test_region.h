// The state of one region, which copies from another as a Copier does, but
// without servers or a network.

#ifndef JACO_JACO_REGIONS_AUTHORITY_TESTING_TEST_REGION_H_
#define JACO_JACO_REGIONS_AUTHORITY_TESTING_TEST_REGION_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/change_feed.h"
#include "jaco/regions/authority/copy_plan.h"
#include "jaco/regions/authority/mirror.h"

namespace jaco::regions::testing {

// Secrets are numbered; see fsm::testing::Hash.
class TestRegion {
 public:
  // `number` determines the region's key.
  TestRegion(const std::string& name, int number);
  TestRegion(const TestRegion&) = delete;
  TestRegion& operator=(const TestRegion&) = delete;

  const fsm::ClusterState& state() const { return state_; }
  const AuthorityState& own() const { return state_.Get<AuthorityState>(); }
  const CopyReport& report() const { return own().following().report(); }

  absl::Status Apply(fsm::Command command);
  absl::Status Apply(const AuthorityChange& change);
  // These take commands in protobuf text format.
  absl::Status Run(const std::string& command);
  absl::Status RunJobs(const std::string& command);
  absl::Status RunAcl(const std::string& change);

  absl::Status Issue(const std::string& identity, uint64_t secret,
                     const std::string& more = "label { global: true }");
  absl::Status Rotate(const std::string& identity, uint64_t secret,
                      int64_t grace_ms = 0);
  absl::Status Revoke(const std::string& identity);
  absl::Status PutPolicy(const std::string& name, const std::string& source);
  std::string Save() const { return state_.TakeSnapshot()(); }
  void Restore(const std::string& snapshot);
  // Goes on as a new cluster from `snapshot`, as from a backup.
  void RestoreBackup(const std::string& snapshot);
  // Loads the state again, and so forgets its recent changes.
  void Restart();
  void KeepTokens();
  uint64_t applied() const { return state_.applied().value(); }

  // Returns true if a server would accept the secret.
  bool Accepts(uint64_t secret) const;
  bool Has(const std::string& key) const {
    return own().FindRow(key).has_value();
  }

  void Admit(const TestRegion& other);
  // Makes this region trust and follow `authority`, and no other.
  void Follow(const TestRegion& authority);
  void Remove(const TestRegion& other);
  // Leaves the federation, and takes the key that `number` determines.
  void Leave(int number);
  void Accept();

  // Returns the response of `authority` to this region's next poll.
  CopyResponse Poll(TestRegion& authority);
  // Takes `response`, and returns the commands of the first plan.
  std::vector<AuthorityChange> Plan(const CopyResponse& response);
  // Takes `response` and applies plans until there is nothing left to do.
  // Returns the number of commands.
  int Take(const CopyResponse& response);
  // Polls until both regions have what the other offers.
  void Sync(TestRegion& authority);
  // Discards what a leader keeps in memory.
  void ChangeLeader();

  // Returns the report's lists, as in "delete policy dev".
  std::vector<std::string> Held() const;
  std::vector<std::string> Skipped() const;

 private:
  void CreateKey(int number);
  CopyPlan NextPlan();

  fsm::ClusterState state_;
  Region self_;
  ChangeFeed feed_;
  Mirror mirror_;
  std::set<std::string> open_;
  bool all_open_ = true;
  uint64_t version_ = 0;
  AuthorityChange::Merge offer_;
};

}  // namespace jaco::regions::testing

#endif  // JACO_JACO_REGIONS_AUTHORITY_TESTING_TEST_REGION_H_
