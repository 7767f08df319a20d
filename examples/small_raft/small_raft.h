// A small Raft written directly from the paper. It implements election,
// replication and commitment for a fixed set of servers. It keeps its whole log
// in memory and on disk, and has no snapshots.

#ifndef EXAMPLES_SMALL_RAFT_SMALL_RAFT_H_
#define EXAMPLES_SMALL_RAFT_SMALL_RAFT_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/base/prng.h"
#include "jaco/env/environment.h"
#include "jaco/sim/process/process.h"

namespace small_raft {

// Bugs that real Raft implementations have had. With all of them false, the
// implementation is correct.
struct Mistakes {
  // Sends a vote before it is on disk.
  bool votes_too_early = false;
  // Truncates the log after the entries of every append request, even a delayed
  // request whose entries the log already has.
  bool cuts_too_much = false;
  // Commits an entry of an earlier term as soon as a majority has it (section
  // 5.4.2, figure 8).
  bool counts_old_entries = false;
  // After a failed sync, restarts with the same file and assumes that its
  // contents are durable.
  bool trusts_old_file = false;
};

struct Entry {
  uint64_t term = 0;
  uint64_t value = 0;  // 0 is the no-op entry of a new leader.

  friend bool operator==(const Entry&, const Entry&) = default;
};

class SmallRaft final : public jaco::sim::Process,
                        private jaco::env::FrameReceiver {
 public:
  enum class Role { kFollower, kCandidate, kLeader };
  using Done = absl::AnyInvocable<void(bool committed)>;

  SmallRaft(const jaco::sim::ProcessContext& context, const Mistakes& mistakes);
  ~SmallRaft() override;

  // Appends `value` to the log. Calls `done(true)` once the value is committed.
  // Calls `done(false)` if this server is not the leader or loses leadership;
  // the value may or may not be committed then.
  void Propose(uint64_t value, Done done);

  uint64_t id() const { return context_.self; }
  Role role() const { return role_; }
  uint64_t term() const { return term_; }
  uint64_t commit() const { return commit_; }
  // Returns the log, indexed by log index. Element 0 is a placeholder.
  const std::vector<Entry>& log() const { return log_; }
  jaco::sim::Standing standing() const override;

 private:
  using Message = std::vector<uint64_t>;
  // A journal record. It holds either an entry with its index, which truncates
  // any later entries, or index 0 with the current term and vote.
  using Record = std::array<uint64_t, 3>;
  struct Journal;

  // Persistence.
  void Recover();
  void OnRecovered(const Journal& journal);
  void Write(std::vector<Record> records, std::function<void()> then);

  // Elections.
  void WaitForLeader();
  void BecomeCandidate();
  void BecomeLeader();
  void SetTerm(uint64_t term);
  void OnVoteRequest(uint64_t from, const Message& request);
  void OnVote(uint64_t from, const Message& vote);

  // Replication.
  void Heartbeat();
  void Append(const std::vector<Entry>& entries);
  void SendEntries(uint64_t to);
  void OnEntries(uint64_t from, const Message& request);
  void OnAppended(uint64_t from, const Message& response);
  void AdvanceCommit();
  void SetCommit(uint64_t commit);

  void Send(uint64_t to, const Message& message) const;
  void SendToAll(const Message& message);
  void OnFrame(uint64_t from, absl::string_view frame) override;
  void OnPeerDown(uint64_t /*peer*/) override {}
  uint64_t last() const { return log_.size() - 1; }
  bool IsMajority(size_t count) const { return 2 * count > context_.servers; }

  const jaco::sim::ProcessContext& context_;
  const Mistakes mistakes_;
  jaco::Prng prng_{0};
  std::shared_ptr<Journal> journal_;

  uint64_t term_ = 0;
  uint64_t vote_ = 0;    // Vote in this term, or 0.
  Record promise_ = {};  // The last term and vote written.
  std::vector<Entry> log_ = {Entry()};
  uint64_t commit_ = 0;
  uint64_t durable_ = 0;  // The leader's log is on disk up to this index.

  Role role_ = Role::kFollower;
  std::set<uint64_t> votes_;
  std::map<uint64_t, uint64_t> next_;   // Next index to send to each server.
  std::map<uint64_t, uint64_t> match_;  // Last index that each server has.
  // The callbacks of pending proposals, by log index.
  std::map<uint64_t, Done> waiting_;
  jaco::env::TimerId timer_ = 0;
};

}  // namespace small_raft

#endif  // EXAMPLES_SMALL_RAFT_SMALL_RAFT_H_
