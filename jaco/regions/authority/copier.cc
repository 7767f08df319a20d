#include "jaco/regions/authority/copier.h"

#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/raft/raft.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/copy_plan.h"
#include "jaco/regions/authority/sync_status.h"

namespace jaco::regions {
namespace {

// A response needs one round for revocations, one for rows and one to check.
constexpr int kReconcileRoundsMax = 6;
constexpr size_t kReportedErrorBytesMax = 1'024;

}  // namespace

const Following& Copier::following() const {
  return node_->state().Get<AuthorityState>().following();
}

bool Copier::HasWork() const {
  const raft::Raft* const raft = node_->raft();
  return raft != nullptr && raft->role() == raft::Role::kLeader &&
         node_->lifecycle() == server::Lifecycle::kMember &&
         node_->state().Has(fsm::Feature::kRegions) &&
         (!following().authority().empty() ||
          (!node_->options().region.authority.empty() &&
           !WantedAuthority(*node_).empty()));
}

void Copier::OnStateMoved() {
  if (running_ || !HasWork()) return;
  running_ = true;
  Arm(Duration());
}

void Copier::OnRows(absl::Span<const fsm::RowChange> changes) {
  if (!running_) return;
  for (const fsm::RowChange& change : changes) {
    // A local token matters only if it keeps a global one from being copied.
    if (!IsSharedChange(change) && !mirror_.rows.contains(change.key()))
      continue;
    open_.insert(change.key());
    Interrupt();
  }
}

void Copier::Interrupt() {
  is_settled_ = false;
  if (!std::exchange(poll_waits_, false)) return;
  ++poll_;
  Arm(Duration());
}

void Copier::Arm(Duration delay) {
  env::EventLoop& loop = *node_->env().loop;
  loop.Cancel(timer_);
  timer_ = loop.After(delay, [this] { Begin(); });
}

void Copier::Begin() {
  if (!HasWork()) {
    running_ = is_settled_ = false;
    failing_since_.reset();
    write_error_.clear();
    mirror_ = {};
    open_.clear();
    offer_.Clear();
    return;
  }
  if (following().version() != version_) {
    version_ = following().version();
    all_open_ = true;
    is_settled_ = false;
  }
  const std::string wanted(WantedAuthority(*node_));
  if (wanted != following().authority()) {
    AuthorityChange change;
    change.set_version(version_);
    change.set_follow(wanted);
    failing_since_.reset();
    return ProposeAll({change},
                      [this](bool ok) { Arm(ok ? Duration() : kRetryPause); });
  }
  const auto authority = calls_.state().MemberNamed(wanted);
  authority.ok() ? Poll(**authority) : Fail(authority.status());
}

void Copier::Poll(const Region& authority) {
  if (mirror_.source.key() != authority.key() || own_key_ != calls_.own_key()) {
    own_key_ = calls_.own_key();
    mirror_ = {};
    mirror_.source.set_key(authority.key());
    offer_.Clear();
    is_settled_ = false;
  }
  CopyRequest request = mirror_.NextRequest(following());
  *request.mutable_offer() = offer_;
  poll_waits_ = is_settled_ && offer_.revocations().empty();
  if (poll_waits_)
    request.set_wait_ms(static_cast<uint32_t>(kPollWait.milliseconds()));
  calls_.Call(
      AddressOf(authority), kPollCall, request.SerializeAsString(),
      kPollWait + RegionCalls::kTimeout,
      [this, poll = ++poll_](const absl::StatusOr<std::string>& payload) {
        if (poll == poll_) OnResponse(payload);
      });
}

void Copier::OnResponse(const absl::StatusOr<std::string>& payload) {
  poll_waits_ = is_settled_ = false;
  CopyResponse response;
  absl::Status status =
      payload.ok() ? ParsePayload(*payload, &response) : payload.status();
  // An offer counts as delivered even if the authority's table was too full.
  for (const Revocation& row : offer_.revocations()) {
    const Revocation* const own =
        node_->state().Get<AuthorityState>().revocations().Find(row.hash());
    if (status.ok() && (own == nullptr || !AddsTo(*own, &row)))
      open_.erase(fsm::RowKey(row));
  }
  if (status.ok()) status = mirror_.Take(response, open_, all_open_);
  if (!status.ok()) return Fail(status);
  offer_.Clear();
  failing_since_.reset();
  Reconcile(kReconcileRoundsMax);
}

void Copier::Reconcile(int rounds) {
  if (!HasWork() || following().version() != version_ ||
      own_key_ != calls_.own_key() ||
      calls_.state().MemberWithKey(mirror_.source.key()) == nullptr)
    return Arm(Duration());
  if (rounds == 0) return Arm(kRetryPause);
  if (std::exchange(all_open_, false))
    open_ = AllKeysOf(node_->state(), mirror_);
  CopyPlan plan = PlanCopy(node_->state(), mirror_, open_,
                           absl::ToUnixMillis(node_->env().clock->WallNow()));
  open_ = std::move(plan.open);
  if (plan.commands.empty()) {
    offer_ = std::move(plan.offer);
    write_error_.clear();
    is_settled_ = true;
    return Arm(Duration());
  }
  ProposeAll({std::make_move_iterator(plan.commands.begin()),
              std::make_move_iterator(plan.commands.end())},
             [this, rounds](bool ok) {
               ok ? Reconcile(rounds - 1) : Arm(kRetryPause);
             });
}

void Copier::ProposeAll(std::deque<AuthorityChange> commands,
                        absl::AnyInvocable<void(bool ok)> done) {
  if (commands.empty()) return done(true);
  const bool raises_version = !commands.front().has_merge();
  fsm::Command command = AuthorityState::CommandOf(commands.front());
  commands.pop_front();
  node_->Propose(
      {.identity = "system"}, std::move(command),
      [this, raises_version, rest = std::move(commands),
       done = std::move(done)](const absl::StatusOr<std::string>& result,
                               raft::LogIndex) mutable {
        // A conflict only means that the plan must be made again.
        write_error_.clear();
        if (!result.ok() && CodeOf(result.status()) != ErrorCode::kConflict)
          write_error_ = std::string(result.status().message());
        if (!result.ok()) return done(false);
        if (raises_version) ++version_;
        ProposeAll(std::move(rest), std::move(done));
      });
}

void Copier::Fail(const absl::Status& status) {
  is_settled_ = false;
  const Instant now = node_->env().clock->Now();
  const Instant since = failing_since_.value_or(now);
  failing_since_ = since;
  CopyReport report = following().report();
  const std::string code(ErrorCodeName(CodeOf(status)));
  if (!HasWork() || following().version() != version_ ||
      now - since < kReportAfter || report.error_code() == code)
    return Arm(kRetryPause);
  // An error that keeps changing is reported at most this often.
  failing_since_ = now;
  report.set_error_code(code);
  report.set_error(
      status.message().empty()
          ? code
          : std::string(status.message().substr(0, kReportedErrorBytesMax)));
  node_->env().logger->Write(
      LogLevel::kWarning, "regions",
      absl::StrCat("cannot copy from region ", following().authority(), ": ",
                   report.error()));
  AuthorityChange change;
  change.set_version(version_);
  *change.mutable_copy()->mutable_report() = std::move(report);
  ProposeAll({change}, [this](bool) { Arm(kRetryPause); });
}

}  // namespace jaco::regions
