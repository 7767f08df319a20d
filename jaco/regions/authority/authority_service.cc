#include "jaco/regions/authority/authority_service.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/copy_plan.h"
#include "jaco/regions/authority/sync_status.h"
#include "jaco/regions/propose.h"

namespace jaco::regions {
namespace {

constexpr char kOfferCall[] = "authority.offer";
constexpr char kAwaitCall[] = "authority.await";
constexpr char kUsageCall[] = "authority.usage";

constexpr Duration kUsageTimeout = Seconds(8);

// Collects the results of several calls, and keeps the first error.
struct CallGroup {
  void Finish(const absl::Status& result) {
    status.Update(result);
    if (--pending == 0) done(status);
  }

  AuthorityService::Done done;
  int pending = 1;  // Includes the function that starts the calls.
  absl::Status status = {};
};

// Returns false for this region, and for one that has named another authority.
bool MayHaveAuthority(const RegionView& view, absl::string_view authority) {
  return view.state != RegionView::State::kLocal &&
         (!view.last_contact || view.status.authority() == authority);
}

absl::Status StatusOfUsage(const std::string& region,
                           const absl::StatusOr<std::string>& use) {
  if (use.ok() && !use->empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("in region ", region, ", ", *use));
  }
  // A build without the call follows no region.
  if (use.ok() || CodeOf(use.status()) == ErrorCode::kNotFound)
    return absl::OkStatus();
  return MakeError(
      ErrorCode::kPeerUnreachable,
      absl::StrCat("cannot tell whether region ", region, " uses it (",
                   use.status().message(),
                   "); try again when it is back, or run `jaco region remove ",
                   region, "` if it is gone permanently"));
}

}  // namespace

AuthorityService::AuthorityService(server::NodeHandle* node, RegionCalls* calls,
                                   RegionMonitor* monitor,
                                   server::TokenService* tokens)
    : node_(node),
      calls_(*calls),
      monitor_(*monitor),
      retry_(node),
      waits_(node->env().loop),
      copier_(node, calls),
      unstored_(node, calls, [this] { waits_.Wake(); }) {
  tokens->AlsoRefuse(
      std::bind_front(&UnstoredRevocations::IsWithdrawn, &unstored_));
  monitor->OnContact(
      std::bind_front(&UnstoredRevocations::OnContact, &unstored_));
  monitor->DescribeCopyWith([this] { return DescribeCopy(); });
  calls->Handle(kPollCall, std::bind_front(&AuthorityService::ServeCopy, this));
  calls->Handle(kOfferCall,
                std::bind_front(&AuthorityService::ServeOffer, this));
  calls->Handle(kAwaitCall,
                std::bind_front(&AuthorityService::ServeAwait, this));
  calls->Handle(kUsageCall,
                std::bind_front(&AuthorityService::ServeUsage, this));
  for (std::string& prefix : WatchedPrefixes()) {
    node->WatchRows(std::move(prefix),
                    std::bind_front(&AuthorityService::OnRows, this));
  }
  node->WatchRows("region/", [this](raft::LogIndex, auto) {
    waits_.Wake();
    copier_.Interrupt();
  });
  node->WatchState([this] { copier_.OnStateMoved(); });
}

SyncStatus AuthorityService::Status() const {
  SyncStatus status = SyncStatusOf(*node_, monitor_);
  if (status.state >= SyncState::kHeld && !copier_.write_error().empty()) {
    status.state = SyncState::kFailing;
    status.reason = "it cannot store the changes: " + copier_.write_error();
  }
  return status;
}

RegionStatus::Copy AuthorityService::DescribeCopy() const {
  const SyncStatus status = Status();
  RegionStatus::Copy copy;
  copy.set_authority(status.authority);
  copy.set_state(std::string(SyncStateName(status.state)));
  copy.set_reason(status.reason);
  copy.set_copied_index(following().source_index());
  copy.set_copied_digest(following().source_digest());
  const FeedPosition position = feed_.Position(node_->state());
  copy.set_index(position.index);
  copy.set_digest(position.digest);
  return copy;
}

const Following& AuthorityService::following() const {
  return node_->state().Get<AuthorityState>().following();
}

void AuthorityService::OnRows(raft::LogIndex index,
                              absl::Span<const fsm::RowChange> changes) {
  if (feed_.OnRows(node_->state(), index.value(), changes)) waits_.Wake();
  copier_.OnRows(changes);
}

void AuthorityService::EndWaits() {
  retry_.End();
  waits_.End();
}

void AuthorityService::Propose(const server::Caller& caller,
                               const AuthorityChange& change, Done done) {
  ProposeAndRead(node_, &retry_, caller, AuthorityState::CommandOf(change),
                 std::move(done));
}

// ---- The operator's decisions.

void AuthorityService::Accept(const server::Caller& caller, std::string plan,
                              Done done) {
  Read([this, caller, plan = std::move(plan),
        done = std::move(done)](const absl::Status& read) mutable {
    if (!read.ok()) return done(read);
    const SyncStatus status = SyncStatusOf(*node_, monitor_);
    if (status.state == SyncState::kFailing ||
        status.state == SyncState::kWaiting) {
      return done(MakeError(
          ErrorCode::kConflict,
          absl::StrCat("there is nothing to accept yet: ", status.reason)));
    }
    if (status.state != SyncState::kHeld) return done(absl::OkStatus());
    AuthorityChange change;
    change.set_accept(plan.empty() ? following().report().plan() : plan);
    Propose(
        caller, change,
        [this, done = std::move(done)](const absl::Status& result) mutable {
          if (!result.ok()) return done(result);
          waits_.Until(
              [this] { return following().accepted_plan().empty(); },
              kAcceptWait,
              [done = std::move(done)]() mutable { done(absl::OkStatus()); });
        });
  });
}

absl::Status AuthorityService::CheckHasAllRevocations() const {
  for (const RegionView& view : monitor_.Views()) {
    if (unstored_.HasAllOf(view)) continue;
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("the revocations that region ", view.region.name(),
                     " knows of are not stored here yet; try again when it "
                     "works, or run `jaco region remove` if it is gone "
                     "permanently"));
  }
  return absl::OkStatus();
}

void AuthorityService::KeepTokens(const server::Caller& caller, Done done) {
  waits_.Until([this] { return CheckHasAllRevocations().ok(); }, kAcceptWait,
               [this, caller, done = std::move(done)]() mutable {
                 const absl::Status status = CheckHasAllRevocations();
                 if (!status.ok()) return done(status);
                 AuthorityChange change;
                 change.set_keep_tokens(true);
                 Propose(caller, change, std::move(done));
               });
}

// ---- Writes.

bool AuthorityService::IsFederated() const {
  return !calls_.state().Members().empty();
}

const fsm::Token* AuthorityService::FindToken(const std::string& name) const {
  const auto& tokens = node_->state().Get<fsm::TokenState>();
  if (const auto row = tokens.tokens().find(name); row != tokens.tokens().end())
    return &row->second;
  const auto row = tokens.by_accessor().find(name);
  return row == tokens.by_accessor().end() ? nullptr : row->second;
}

bool AuthorityService::IsCopy(const fsm::Token& token) const {
  return node_->state().Get<AuthorityState>().IsCopy(token);
}

void AuthorityService::AwaitCopies(std::string revoked_hash,
                                   absl::AnyInvocable<void()> done) {
  node_->ReadSoon([this, hash = std::move(revoked_hash),
                   done = std::move(done)](const absl::Status& read) mutable {
    if (!read.ok()) return done();
    Done finish = [done = std::move(done)](const absl::Status&) mutable {
      done();
    };
    RemoteAuthority(*node_).empty() ? AwaitFollowers(std::move(finish))
                                    : OfferRevocation(hash, std::move(finish));
  });
}

void AuthorityService::CallRegionsOf(absl::string_view authority,
                                     const std::string& name,
                                     const std::string& payload, Done done) {
  const auto group = std::make_shared<CallGroup>(CallGroup{std::move(done)});
  for (const RegionView& view : monitor_.Views()) {
    if (!MayHaveAuthority(view, authority) ||
        view.state == RegionView::State::kUnreachable)
      continue;
    ++group->pending;
    calls_.Call(AddressOf(view.region), name, payload, kAwaitMax,
                [group](const absl::StatusOr<std::string>& result) {
                  group->Finish(result.status());
                });
  }
  group->Finish(absl::OkStatus());
}

void AuthorityService::AwaitFollowers(Done done) {
  AwaitRequest request;
  const FeedPosition position = feed_.Position(node_->state());
  request.set_index(position.index);
  request.set_digest(position.digest);
  CallRegionsOf(calls_.region(), kAwaitCall, request.SerializeAsString(),
                std::move(done));
}

// The other followers are told too, because the authority may be down. If a
// call fails, the revocation travels with the leaders' polls.
void AuthorityService::OfferRevocation(const std::string& hash, Done done) {
  const Revocation* const row =
      node_->state().Get<AuthorityState>().revocations().Find(hash);
  if (row == nullptr) return done(absl::OkStatus());
  AuthorityChange::Merge offer;
  *offer.add_revocations() = *row;
  CallRegionsOf(RemoteAuthority(*node_), kOfferCall, offer.SerializeAsString(),
                std::move(done));
}

void AuthorityService::CheckUnused(std::string name_space, std::string pool,
                                   Done done) {
  UsageRequest usage;
  usage.set_name_space(std::move(name_space));
  usage.set_pool(std::move(pool));
  Read([this, usage, done = std::move(done)](const absl::Status& read) mutable {
    const jobs::JobTables& tables =
        node_->state().Get<jobs::JobState>().tables();
    // The deletion itself reports that there is nothing to delete.
    if (!read.ok() || (tables.FindNamespace(usage.name_space()) == nullptr &&
                       tables.FindPool(usage.pool()) == nullptr))
      return done(read);
    const auto group = std::make_shared<CallGroup>(CallGroup{std::move(done)});
    for (const RegionView& view : monitor_.Views()) {
      if (view.state == RegionView::State::kLocal) continue;
      ++group->pending;
      calls_.Call(AddressOf(view.region), kUsageCall, usage.SerializeAsString(),
                  kUsageTimeout,
                  [group, name = view.region.name(),
                   needed = MayHaveAuthority(view, calls_.region())](
                      const absl::StatusOr<std::string>& use) {
                    group->Finish(use.ok() || needed ? StatusOfUsage(name, use)
                                                     : absl::OkStatus());
                  });
    }
    group->Finish(absl::OkStatus());
  });
}

// ---- Calls from the regions that follow this one.

absl::Status AuthorityService::CheckMayServe(const std::string& key) const {
  if (calls_.state().MemberWithKey(key) == nullptr) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     absl::StrCat("region ", calls_.region(),
                                  " no longer trusts the caller"));
  }
  const absl::string_view other = RemoteAuthority(*node_);
  if (other.empty()) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConfigMismatch,
      absl::StrCat("region ", calls_.region(), " itself follows ", other,
                   "; give all regions the same authoritative_region"));
}

void AuthorityService::TakeOffer(const AuthorityChange::Merge& offer,
                                 Done done) {
  AuthorityChange change;
  *change.mutable_merge() = NewsInOffer(node_->state(), offer);
  if (change.merge().ByteSizeLong() == 0) return done(absl::OkStatus());
  Propose({.identity = "system"}, change, std::move(done));
}

void AuthorityService::ServeCopy(const Region& from, absl::string_view payload,
                                 Reply reply) {
  CopyRequest request;
  absl::Status status = ParsePayload(payload, &request);
  if (status.ok() && request.only_revocations())
    return reply(feed_.Respond(node_->state(), request).SerializeAsString());
  status.Update(CheckMayServe(from.key()));
  if (!status.ok()) return reply(status);
  const AuthorityChange::Merge offer = request.offer();
  request.clear_offer();
  TakeOffer(offer, [this, key = from.key(), request, reply = std::move(reply)](
                       const absl::Status& taken) mutable {
    if (!taken.ok()) {
      return reply(MakeError(CodeOf(taken),
                             absl::StrCat("region ", calls_.region(),
                                          " cannot write: ", taken.message())));
    }
    waits_.Until(
        [this, request] { return feed_.HasNewsFor(node_->state(), request); },
        std::min(Milliseconds(request.wait_ms()), Copier::kPollWait),
        [this, key, request, reply = std::move(reply)]() mutable {
          RespondToCopy(key, request, std::move(reply));
        });
  });
}

void AuthorityService::RespondToCopy(const std::string& key,
                                     const CopyRequest& request, Reply reply) {
  node_->Read([this, key, request,
               reply = std::move(reply)](absl::Status status) mutable {
    status.Update(CheckMayServe(key));
    if (!status.ok()) return reply(status);
    reply(feed_.Respond(node_->state(), request).SerializeAsString());
  });
}

void AuthorityService::ServeOffer(const Region& /*from*/,
                                  absl::string_view payload, Reply reply) {
  AuthorityChange::Merge offer;
  if (absl::Status status = ParsePayload(payload, &offer); !status.ok())
    return reply(status);
  offer.clear_pools();
  TakeOffer(offer, [this, reply = std::move(reply)](
                       const absl::Status& taken) mutable {
    if (!taken.ok()) return reply(taken);
    AwaitFollowers([reply = std::move(reply)](const absl::Status&) mutable {
      reply(std::string());
    });
  });
}

// ---- Calls from the region that this one follows.

void AuthorityService::ServeAwait(const Region& from, absl::string_view payload,
                                  Reply reply) {
  AwaitRequest request;
  if (absl::Status status = ParsePayload(payload, &request); !status.ok())
    return reply(status);
  waits_.Until(
      [this, name = from.name(),
       wanted = FeedPosition{request.index(), request.digest()}] {
        const Following& row = following();
        return row.authority() != name || !row.report().plan().empty() ||
               !StoredPosition(row).IsBehind(wanted);
      },
      kAwaitMax,
      [reply = std::move(reply)]() mutable { reply(std::string()); });
}

void AuthorityService::ServeUsage(const Region& from, absl::string_view payload,
                                  Reply reply) {
  UsageRequest usage;
  if (absl::Status status = ParsePayload(payload, &usage); !status.ok())
    return reply(status);
  Read([this, name = from.name(), usage,
        reply = std::move(reply)](const absl::Status& read) mutable {
    if (!read.ok()) return reply(read);
    if (RemoteAuthority(*node_) != name) return reply(std::string());
    reply(std::string(CheckNotInUse(node_->state(), usage).message()));
  });
}

}  // namespace jaco::regions
