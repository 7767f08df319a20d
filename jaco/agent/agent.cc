#include "jaco/agent/agent.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/errands.h"
#include "jaco/agent/input_fetcher.h"
#include "jaco/agent/roster.h"
#include "jaco/agent/uplink.h"
#include "jaco/base/error.h"
#include "jaco/env/draw_seed.h"
#include "jaco/jobs/facts.h"

namespace jaco::agent {
namespace {

// Changes that come within this time share a report.
constexpr Duration kReportPause = Milliseconds(20);
// A long list costs the leader, so its agent lets changes gather.
constexpr Duration kPauseByAllocation = Milliseconds(2);
// An answer may take so much longer than it was asked to.
constexpr Duration kPatienceMin = Milliseconds(500);
constexpr Duration kPatienceMax = Seconds(3);
constexpr Duration kRetryPauseMax = Seconds(2);
// Every so many polls ask for the whole list, which shows reports that the
// servers have lost by a restore.
constexpr uint64_t kPollsPerList = 12;
constexpr int kLookupsPerPoll = 5;

void MakeNewHost(env::Entropy& entropy, Identity& identity) {
  const uint64_t high = env::DrawSeed(entropy);
  identity.set_host_id(jobs::UuidOf(high, env::DrawSeed(entropy)));
  identity.clear_secret();
  for (int i = 0; i < 4; ++i) {
    absl::StrAppend(identity.mutable_secret(),
                    absl::Hex(env::DrawSeed(entropy), absl::kZeroPad16));
  }
}

}  // namespace

// One poll is under way at a time, and its answer has all that was committed
// before it was sent. So no answer is older than the one before, whichever
// servers give them.
class Agent::Impl {
 public:
  Impl(AgentOptions options, const AgentOutside& outside)
      : options_(std::move(options)),
        outside_(outside),
        files_(outside.disk, options_.directory),
        prng_(env::DrawSeed(*outside.entropy)),
        nonce_(env::DrawSeed(*outside.entropy)),
        started_at_(outside.clock->Now()),
        roster_(workshop_, [this] { ReportSoon(kReportPause); }) {}
  ~Impl() {
    outside_.loop->Cancel(poll_timer_);
    outside_.loop->Cancel(report_timer_);
  }

  void Start(absl::AnyInvocable<void(absl::Status)> started) {
    files_.Load([this, started = std::move(started)](
                    absl::StatusOr<AgentFiles::Content> content) mutable {
      if (!content.ok()) return started(content.status());
      identity_ = std::move(content->identity);
      for (const std::string& id : content->damaged) GiveUp(id);
      if (identity_.host_id().empty()) {
        MakeNewHost(*outside_.entropy, identity_);
      }
      identity_.set_start_count(identity_.start_count() + 1);
      files_.Save(identity_, [this, records = std::move(content->records),
                              started = std::move(started)](
                                 const absl::Status& saved) mutable {
        if (saved.ok()) Begin(std::move(records));
        started(saved);
      });
    });
  }

  const std::string& host_id() const { return identity_.host_id(); }
  bool IsIdle() const { return roster_.IsEmpty(); }
  Instant last_answer() const {
    return uplink_.has_value() ? uplink_->last_answer() : started_at_;
  }

 private:
  void Begin(std::vector<AllocationRecord> records) {
    uplink_.emplace(workshop_);
    errands_.emplace(workshop_, &roster_, &*uplink_);
    fetcher_.emplace(workshop_, &inputs_, &roster_, &*uplink_);
    roster_.Restore(std::move(records));
    Poll();
  }

  // Tasks end with their files, and the servers then hear that they are lost.
  void GiveUp(const std::string& id) {
    Log(LogLevel::kError, absl::StrCat("the record of allocation ", id,
                                       " is damaged; its tasks and files go"));
    outside_.processes->Remove(id, [this, id] {
      if (roster_.Find(id) == nullptr) files_.Remove(id);
    });
  }

  void Log(LogLevel level, absl::string_view message) {
    outside_.logger->Write(level, "agent", message);
  }

  // ---- Polls.

  // Leases are renewed by answers, so these have to come often enough.
  Duration Wait() const {
    const std::optional<Duration> lease = roster_.ShortestLease();
    return lease.has_value() ? std::min(wait_, *lease / 5) : wait_;
  }
  Duration Patience() const {
    return std::clamp(Wait(), kPatienceMin, kPatienceMax);
  }
  Duration PauseAfter(int failures) {
    return uplink_->PauseAfter(failures, std::min(kRetryPauseMax, Wait() / 2));
  }

  // After a failure the first thing is to find a server that answers.
  void Poll() {
    jobs::AgentCall call;
    jobs::Poll& poll = *call.mutable_poll();
    *poll.mutable_facts() = options_.facts;
    poll.set_start_count(identity_.start_count());
    poll.set_start_nonce(nonce_);
    poll.set_of_server(options_.of_server);
    poll.set_down_index(down_index_);
    roster_.Describe(&poll);
    // No assignment has this mark, so the list never seems to be known.
    if (++polls_ % kPollsPerList == 0 && !poll.marks().empty()) {
      poll.add_marks(0);
    }
    Duration wait = in_touch_ ? Wait() : Duration();
    if (roster_.HasStrays()) wait = wait / 8;
    poll.set_wait_ns(wait.nanoseconds());
    uplink_->Call(
        std::move(call), wait + Patience(),
        [this, asked = outside_.clock->Now()](absl::StatusOr<jobs::Work> work) {
          work.ok() ? OnWork(*work, asked) : OnNoWork(work.status());
        });
  }

  void OnWork(jobs::Work& work, Instant asked) {
    in_touch_ = true;
    poll_failures_ = 0;
    wait_ = std::max(Nanoseconds(work.wait_ns()), kReportPause);
    if (work.down_index() != 0 && down_index_ == 0) {
      Log(LogLevel::kWarning,
          "the servers have given this host up; it takes "
          "new work when its old tasks have ended");
    }
    down_index_ = work.down_index();
    Learn(work);
    roster_.Take(work, asked);
    fetcher_->OnWork(wait_ / kLookupsPerPoll);
    for (jobs::Errand& errand : *work.mutable_errands()) {
      errands_->Add(std::move(errand));
    }
    if (!std::exchange(registered_, true)) ReportSoon(Duration());
    if (work.unchanged()) return Poll();
    poll_timer_ = outside_.loop->After(
        std::min(kPauseByAllocation * work.listed_size(), Wait() / 4),
        [this] { Poll(); });
  }

  void Learn(const jobs::Work& work) {
    if (work.authorities() == identity_.authorities() &&
        std::equal(work.servers().begin(), work.servers().end(),
                   identity_.servers().begin(), identity_.servers().end())) {
      return;
    }
    *identity_.mutable_servers() = work.servers();
    identity_.set_authorities(work.authorities());
    uplink_->OnIdentityChanged();
    files_.Save(identity_, [this](const absl::Status& saved) {
      if (!saved.ok()) Log(LogLevel::kError, saved.message());
    });
  }

  void OnNoWork(const absl::Status& error) {
    in_touch_ = false;
    const bool is_ours = uplink_->IsAboutThisHost(error);
    const bool displaced = is_ours && CodeOf(error) == ErrorCode::kConflict;
    if (displaced || (is_ours && CodeOf(error) == ErrorCode::kNotFound)) {
      registered_ = false;
      roster_.AbandonAll();
    }
    if (displaced && roster_.IsEmpty()) return BecomeAnotherHost();
    PollLater();
  }

  void PollLater() {
    poll_timer_ =
        outside_.loop->After(PauseAfter(poll_failures_++), [this] { Poll(); });
  }

  // A copy of this host's disk has started elsewhere, and has its allocations.
  void BecomeAnotherHost() {
    Log(LogLevel::kWarning,
        "another agent has started with a copy of this "
        "one's files; this one joins as a new host");
    Identity next = identity_;
    MakeNewHost(*outside_.entropy, next);
    files_.Save(next, [this, next](const absl::Status& saved) {
      if (saved.ok()) identity_ = next;
      PollLater();
    });
  }

  // ---- Reports.

  void ReportSoon(Duration pause) {
    if (reporting_) return;
    reporting_ = true;
    report_timer_ = outside_.loop->After(pause, [this] { Report(); });
  }

  // The servers take reports only of the start that they know.
  void Report() {
    jobs::AgentCall call;
    if (registered_) *call.mutable_reports() = roster_.NextReports();
    reporting_ = !call.reports().reports().empty();
    if (!reporting_) return;
    jobs::Reports reports = call.reports();
    uplink_->Call(std::move(call), Patience() * 2,
                  [this, reports = std::move(reports)](
                      const absl::StatusOr<jobs::Work>& answer) {
                    reporting_ = false;
                    if (!answer.ok()) {
                      return ReportSoon(PauseAfter(report_failures_++));
                    }
                    report_failures_ = 0;
                    roster_.OnReported(reports);
                    ReportSoon(kReportPause);
                  });
  }

  const AgentOptions options_;
  const AgentOutside outside_;
  AgentFiles files_;
  Identity identity_;
  Prng prng_;
  const uint64_t nonce_;
  const Instant started_at_;
  jobs::Inputs inputs_;
  const Workshop workshop_{options_,  outside_, files_,
                           identity_, prng_,    inputs_};
  Roster roster_;
  std::optional<Uplink> uplink_;
  std::optional<Errands> errands_;
  std::optional<InputFetcher> fetcher_;

  Duration wait_ = Seconds(5);  // until a server says otherwise
  uint64_t down_index_ = 0;
  uint64_t polls_ = 0;
  bool in_touch_ = false;    // the last poll was answered
  bool registered_ = false;  // as this start
  bool reporting_ = false;   // or about to
  int poll_failures_ = 0;
  int report_failures_ = 0;
  env::TimerId poll_timer_ = 0;
  env::TimerId report_timer_ = 0;
};

Agent::Agent(AgentOptions options, const AgentOutside& outside)
    : impl_(std::make_unique<Impl>(std::move(options), outside)) {}

Agent::~Agent() = default;

void Agent::Start(absl::AnyInvocable<void(absl::Status)> started) {
  impl_->Start(std::move(started));
}

const std::string& Agent::host_id() const { return impl_->host_id(); }

bool Agent::IsIdle() const { return impl_->IsIdle(); }

Instant Agent::last_answer() const { return impl_->last_answer(); }

}  // namespace jaco::agent
