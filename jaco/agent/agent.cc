#include "jaco/agent/agent.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/agent_request_runner.h"
#include "jaco/agent/alloc_table.h"
#include "jaco/agent/copies/volume_keeper.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/exec_requests.h"
#include "jaco/agent/image_keeper.h"
#include "jaco/agent/input_fetcher.h"
#include "jaco/agent/mesh/view_tracker.h"
#include "jaco/agent/server_selector.h"
#include "jaco/agent/service_source.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/env/draw_seed.h"
#include "jaco/jobs/inspect/inspector.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::agent {
namespace {

// Changes within this interval are batched into one report.
constexpr Duration kReportPause = Milliseconds(20);
// The delay before the next poll is this much for each allocation that the
// servers listed. Long lists are costly for the leader, so agents with many
// allocations let changes accumulate.
constexpr Duration kPauseByAllocation = Milliseconds(2);
// Bounds on how much longer than the requested wait a poll may take before it
// times out.
constexpr Duration kPollGraceMin = Milliseconds(500);
constexpr Duration kPollGraceMax = Seconds(3);
constexpr Duration kRetryPauseMax = Seconds(2);
// One poll in this many requests the full allocation list. The list reveals
// reports that the servers lost by restoring a backup.
constexpr uint64_t kPollsPerList = 12;
constexpr int kLookupsPerPoll = 5;
constexpr Duration kTransferTimeout = Seconds(10);

void MakeNewHost(env::Entropy& entropy, Identity& identity) {
  const uint64_t high = env::DrawSeed(entropy);
  identity.set_host_id(UuidOf(high, env::DrawSeed(entropy)));
  identity.clear_secret();
  for (int i = 0; i < 4; ++i) {
    absl::StrAppend(identity.mutable_secret(),
                    absl::Hex(env::DrawSeed(entropy), absl::kZeroPad16));
  }
}

}  // namespace

// Only one poll is in flight at a time, and its response reflects everything
// committed before the poll was sent. Responses therefore never go back in
// time, even if they come from different servers.
class Agent::Impl final : AgentServices {
 public:
  Impl(AgentOptions options, const AgentDeps& outside)
      : options_(std::move(options)),
        outside_(outside),
        files_(outside.disk, options_.directory),
        prng_(env::DrawSeed(*outside.entropy)),
        nonce_(env::DrawSeed(*outside.entropy)),
        started_at_(outside.clock->Now()),
        alloc_table_(context_, [this] {
          ReportSoon(kReportPause);
          if (volumes_.has_value()) volumes_->OnAllocationChanged();
        }) {}
  ~Impl() override {
    outside_.networks->SetServiceSource(nullptr);
    outside_.loop->Cancel(poll_timer_);
    outside_.loop->Cancel(report_timer_);
  }

  void Start(absl::AnyInvocable<void(absl::Status)> started) {
    files_.Load([this, started = std::move(started)](
                    absl::StatusOr<AgentFiles::Content> content) mutable {
      if (!content.ok()) return started(content.status());
      identity_ = std::move(content->identity);
      for (const std::string& id : content->damaged) GiveUp(id);
      for (const std::string& id : content->discarded) DeleteFilesOf(id);
      if (identity_.host_id().empty()) {
        MakeNewHost(*outside_.entropy, identity_);
      }
      identity_.set_start_count(identity_.start_count() + 1);
      files_.Save(identity_, [this, records = std::move(content->records),
                              view = std::move(content->view),
                              started = std::move(started)](
                                 const absl::Status& saved) mutable {
        if (saved.ok()) Begin(std::move(records), view);
        started(saved);
      });
    });
  }

  void SetFacts(jobs::HostFacts facts) {
    options_.facts = std::move(facts);
    alloc_table_.OnFacts();
  }

  bool has_selector() const { return server_selector_.has_value(); }
  ServerSelector& server_selector() { return *server_selector_; }
  const std::string& host_id() const { return identity_.host_id(); }
  const AllocRunner* FindRunner(const std::string& id) override {
    return alloc_table_.Find(id);
  }
  bool IsIdle() const {
    return alloc_table_.IsEmpty() && (!views_.has_value() || views_->IsEmpty());
  }
  Instant last_answer() const {
    return server_selector_.has_value() ? server_selector_->last_answer()
                                        : started_at_;
  }

 private:
  void Begin(std::vector<AllocationRecord> records,
             const std::optional<jobs::MeshView>& view) {
    server_selector_.emplace(context_);
    agent_requests_.emplace(context_, &alloc_table_, &*server_selector_);
    exec_.emplace(context_, &alloc_table_, &*server_selector_);
    fetcher_.emplace(context_, &inputs_, &alloc_table_, &*server_selector_);
    outside_.networks->SetServiceSource(ServiceSourceOf(*server_selector_));
    views_.emplace(context_, *server_selector_,
                   [this] { alloc_table_.OnView(); });
    if (outside_.labels != nullptr && outside_.copier != nullptr)
      volumes_.emplace(context_, alloc_table_, *server_selector_);
    if (outside_.images != nullptr) images_.emplace(context_);
    alloc_table_.Restore(std::move(records));
    views_->Restore(view);
    if (outside_.inspector != nullptr)
      outside_.inspector->Start([this] { return UsageTargets(); });
    Poll();
  }

  inspect::Targets UsageTargets() const {
    const jobs::HostFacts& facts = options_.facts;
    inspect::Targets targets;
    targets.core_mhz = facts.capacity().cpu_mhz() / std::max(facts.cores(), 1U);
    for (const jobs::StaticVolume& volume : facts.volumes())
      targets.static_volumes[volume.name()] = volume.path();
    alloc_table_.ForEach([&targets](const AllocRunner& runner) {
      auto& allocation = targets.allocations[runner.assignment().id()];
      allocation.finished = runner.IsOver();
      if (allocation.finished) return;
      for (const auto& task : runner.assignment().job().groups(0).tasks()) {
        const jobs::TaskState* state = runner.FindTask(task.name());
        if (state != nullptr && state->phase() == jobs::TASK_PHASE_RUNNING)
          allocation.running[task.name()] = state->start_unix_ms();
      }
    });
    return targets;
  }

  // Removes an allocation whose record is corrupt. Removing its files stops its
  // tasks, and the allocation is later reported as lost.
  void GiveUp(const std::string& id) {
    Log(LogLevel::kError,
        absl::StrCat("the record of allocation ", id,
                     " is corrupt; stopping its tasks and deleting its files"));
    DeleteFilesOf(id);
  }

  void DeleteFilesOf(const std::string& id) {
    outside_.processes->Remove(id, [this, id] {
      if (alloc_table_.Find(id) == nullptr) files_.Remove(id);
    });
  }

  void Log(LogLevel level, absl::string_view message) const {
    outside_.logger->Write(level, "agent", message);
  }

  // ---- Services for the allocations.

  void OnInputsWanted() override { fetcher_->OnWanted(); }

  std::set<std::string>& BlobDownloads() override { return blob_downloads_; }

  ImageKeeper* Images() override { return images_ ? &*images_ : nullptr; }

  bool IsInMesh(const std::string& id) const override {
    return views_->Contains(id);
  }

  absl::Status CheckVolume(const std::string& directory) const override {
    return volumes_.has_value() ? volumes_->CheckUsable(directory)
                                : absl::OkStatus();
  }

  std::optional<PreviousWriter> FindPreviousWriter(
      const jobs::Assignment& next) override {
    return alloc_table_.FindPreviousWriter(next);
  }

  void Transfer(jobs::AgentCall call, Servers::Done done) override {
    transfers_.emplace_back(std::move(call), std::move(done));
    if (transfers_.size() == 1) SendTransfer();
  }

  void SendTransfer() {
    server_selector_->Call(transfers_.front().first, kTransferTimeout,
                           [this](absl::StatusOr<jobs::Work> response) {
                             Servers::Done done =
                                 std::move(transfers_.front().second);
                             transfers_.pop_front();
                             if (!transfers_.empty()) SendTransfer();
                             done(std::move(response));
                           });
  }

  // ---- Polls.

  // Returns how long a poll may wait. Responses renew leases, so the wait must
  // be much shorter than the shortest lease.
  Duration Wait() const {
    const std::optional<Duration> lease = alloc_table_.ShortestLease();
    return lease.has_value() ? std::min(wait_, *lease / 5) : wait_;
  }
  Duration Timeout() const {
    return std::clamp(Wait(), kPollGraceMin, kPollGraceMax);
  }
  Duration PauseAfter(int failures) {
    return server_selector_->PauseAfter(failures,
                                        std::min(kRetryPauseMax, Wait() / 2));
  }

  // Sends the next poll. After a failure, asks the server to respond
  // immediately, in order to find a working server quickly.
  void Poll() {
    jobs::AgentCall call;
    jobs::Poll& poll = *call.mutable_poll();
    *poll.mutable_facts() = options_.facts;
    poll.set_start_count(identity_.start_count());
    poll.set_start_nonce(nonce_);
    poll.set_of_server(options_.of_server);
    poll.set_down_index(down_index_);
    alloc_table_.Describe(&poll);
    views_->Describe(&poll);
    if (volumes_.has_value()) volumes_->Describe(&poll);
    if (outside_.inspector != nullptr)
      poll.set_usage(outside_.inspector->TakeReport());
    // The marks are the fingerprints of the agent's assignments. No assignment
    // has the mark 0, so adding it forces the server to send the full list.
    if (++polls_ % kPollsPerList == 0 && !poll.marks().empty()) {
      poll.add_marks(0);
    }
    Duration wait = in_touch_ ? Wait() : Duration();
    if (alloc_table_.HasUnlistedTasks() ||
        (volumes_.has_value() && volumes_->IsImpatient()))
      wait = wait / 8;
    poll.set_wait_ns(wait.nanoseconds());
    server_selector_->Call(
        std::move(call), wait + Timeout(),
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
          "the servers have marked this node as down; it will accept new "
          "allocations once its old tasks have exited");
    }
    down_index_ = work.down_index();
    Learn(work);
    if (work.has_view()) views_->Take(std::move(*work.mutable_view()));
    if (volumes_.has_value()) volumes_->Take(work);
    alloc_table_.Take(work, asked);
    fetcher_->OnWork(wait_ / kLookupsPerPoll);
    for (jobs::AgentRequest& agent_request : *work.mutable_agent_requests()) {
      agent_request.has_exec()
          ? exec_->Add(agent_request, volumes_ ? &*volumes_ : nullptr)
          : agent_requests_->Add(std::move(agent_request));
    }
    if (!std::exchange(registered_, true)) ReportSoon(Duration());
    // A pause would delay the keystrokes of exec sessions.
    if (work.unchanged() || exec_->has_sessions()) return Poll();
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
    server_selector_->OnIdentityChanged();
    files_.Save(identity_, [this](const absl::Status& saved) {
      if (!saved.ok()) Log(LogLevel::kError, saved.message());
    });
  }

  void OnNoWork(const absl::Status& error) {
    in_touch_ = false;
    const bool is_ours = server_selector_->IsAboutThisHost(error);
    const bool displaced = is_ours && CodeOf(error) == ErrorCode::kConflict;
    if (displaced || (is_ours && CodeOf(error) == ErrorCode::kNotFound)) {
      registered_ = false;
      alloc_table_.AbandonAll();
      if (volumes_.has_value()) volumes_->Abandon();
      views_->Take(jobs::MeshView());
    }
    if (displaced && alloc_table_.IsEmpty()) return BecomeAnotherHost();
    PollLater();
  }

  void PollLater() {
    poll_timer_ =
        outside_.loop->After(PauseAfter(poll_failures_++), [this] { Poll(); });
  }

  // Generates a new node identity. A clone of this node's disk has started
  // elsewhere and taken over its identity and allocations.
  void BecomeAnotherHost() {
    Log(LogLevel::kError,
        "another agent has started with a clone of this agent's directory; "
        "rejoining as a new node");
    if (outside_.displaced) outside_.displaced();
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

  // Sends pending reports. The servers accept reports only after a poll has
  // registered this agent process.
  void Report() {
    jobs::AgentCall call;
    if (registered_) *call.mutable_reports() = alloc_table_.NextReports();
    reporting_ = !call.reports().reports().empty();
    if (!reporting_) return;
    jobs::Reports reports = call.reports();
    server_selector_->Call(
        std::move(call), Timeout() * 2,
        [this, reports = std::move(reports)](
            const absl::StatusOr<jobs::Work>& answer) {
          reporting_ = false;
          if (!answer.ok()) {
            return ReportSoon(PauseAfter(report_failures_++));
          }
          report_failures_ = 0;
          alloc_table_.OnReported(reports);
          ReportSoon(kReportPause);
        });
  }

  AgentOptions options_;
  const AgentDeps outside_;
  AgentFiles files_;
  Identity identity_;
  Prng prng_;
  const uint64_t nonce_;
  const Instant started_at_;
  jobs::Inputs inputs_;
  std::set<std::string> blob_downloads_;
  const RunnerContext context_{options_, outside_, files_, identity_,
                               prng_,    inputs_,  *this};
  AllocTable alloc_table_;
  std::optional<ServerSelector> server_selector_;
  std::optional<AgentRequestRunner> agent_requests_;
  std::optional<ExecRequests> exec_;
  std::optional<InputFetcher> fetcher_;
  std::optional<ViewTracker> views_;
  std::optional<ImageKeeper> images_;
  std::optional<VolumeKeeper> volumes_;
  std::deque<std::pair<jobs::AgentCall, Servers::Done>> transfers_;

  // The longest time that a poll may wait for changes. The initial value is
  // used until a server sends its own.
  Duration wait_ = Seconds(5);
  uint64_t down_index_ = 0;
  uint64_t polls_ = 0;
  bool in_touch_ = false;  // True if the last poll succeeded.
  // True if the servers have registered this agent process.
  bool registered_ = false;
  bool reporting_ = false;  // True if a report is scheduled or in flight.
  int poll_failures_ = 0;
  int report_failures_ = 0;
  env::TimerId poll_timer_ = 0;
  env::TimerId report_timer_ = 0;
};

Agent::Agent(AgentOptions options, const AgentDeps& outside)
    : impl_(std::make_unique<Impl>(std::move(options), outside)) {}

Agent::~Agent() = default;

void Agent::Start(absl::AnyInvocable<void(absl::Status)> started) {
  impl_->Start(std::move(started));
}

void Agent::SetFacts(jobs::HostFacts facts) {
  impl_->SetFacts(std::move(facts));
}

void Agent::LookUp(jobs::Lookup lookup, Duration timeout, Servers::Done done) {
  jobs::AgentCall call;
  *call.mutable_lookup() = std::move(lookup);
  impl_->server_selector().Call(std::move(call), timeout, std::move(done));
}

std::vector<Destination> Agent::ApiServers() const {
  return !impl_->has_selector() ? std::vector<Destination>()
                                : impl_->server_selector().ApiServers();
}

const std::string& Agent::host_id() const { return impl_->host_id(); }

const AllocRunner* Agent::FindRunner(const std::string& id) const {
  return impl_->FindRunner(id);
}

bool Agent::IsIdle() const { return impl_->IsIdle(); }

Instant Agent::last_answer() const { return impl_->last_answer(); }

}  // namespace jaco::agent
