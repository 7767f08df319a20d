// All allocations of one host, beside what the servers know of them.

#ifndef JACO_AGENT_ROSTER_H_
#define JACO_AGENT_ROSTER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/agent/runner.h"

namespace jaco::agent {

// Loop thread.
class Roster {
 public:
  // The workshop outlives it. `has_news` runs when there is something to
  // report, and does not call back.
  Roster(const Workshop& workshop, absl::AnyInvocable<void()> has_news)
      : workshop_(workshop), has_news_(std::move(has_news)) {}

  void Restore(std::vector<AllocationRecord> records);

  // Fills in the marks, and whether the host is empty. Turns the drivers of the
  // poll's facts off while the disk refuses a record.
  void Describe(jobs::Poll* poll) const;
  // `work` answers the last poll that was described, which was sent at `asked`.
  void Take(jobs::Work& work, Instant asked);
  void AbandonAll();

  // Gives as many as one call may hold; none when the servers know all.
  jobs::Reports NextReports() const;
  void OnReported(const jobs::Reports& reports);

  // The inputs that any allocation wants, and the news that some have changed.
  jobs::InputNames WantedInputs() const;
  void OnInputs(const jobs::InputNames& changed);

  // The result is null for an allocation that is not here.
  Runner* Find(const std::string& id);
  bool IsEmpty() const;
  // Whether tasks run that the last answer did not list, as after a restore. No
  // new allocation begins until an answer comes after their end.
  bool HasStrays() const;
  // The shortest stop_on_client_after of those that are not over.
  std::optional<Duration> ShortestLease() const;

 private:
  struct Entry {
    std::unique_ptr<Runner> runner;
    uint64_t revision = 0;
    bool listed = false;  // by the last answer
    bool unreported = false;
  };

  Entry& Add(const std::string& id);
  uint64_t NextRevision();
  void TakeList(jobs::Work& work);
  void ForgetOldest();

  const Workshop& workshop_;
  absl::AnyInvocable<void()> has_news_;
  std::map<std::string, Entry> entries_;  // by id
  uint32_t revisions_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ROSTER_H_
