#include "jaco/sim/cluster/kv/model/call_checker.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/history/key_text.h"
#include "jaco/sim/cluster/kv/model/access_rules.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/error_table.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/reads.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"
#include "jaco/sim/cluster/kv/model/write_ledger.h"

namespace jaco::sim::key_api {
namespace {

// Converts the outcome of a log entry to that of the call which proposed it.
Outcome AsSeenBy(const Message& request, const Outcome& outcome) {
  if (!outcome.ok() || !Is<v3lockpb::UnlockRequest, v3electionpb::ResignRequest,
                           v3electionpb::ProclaimRequest>(request)) {
    return outcome;
  }
  if (Is<v3electionpb::ProclaimRequest>(request) &&
      !outcome.Get<pb::TxnResponse>().succeeded()) {
    return Failure(Error::kElectionNotLeader);
  }
  // The three responses have the same encoding.
  return Success(v3lockpb::UnlockResponse(),
                 HeaderOf(*outcome.response).revision());
}

bool IsKeyOrLeaseWrite(const Message& request) {
  return Is<pb::PutRequest, pb::DeleteRangeRequest, pb::TxnRequest,
            pb::CompactionRequest, pb::LeaseGrantRequest,
            pb::LeaseRevokeRequest>(request);
}

}  // namespace

CallChecker::CallChecker(const Options& options, Findings& findings)
    : options_(options),
      findings_(findings),
      ledger_(findings),
      promises_(options.drift_ppm, findings),
      access_(model_, options.token_ttl) {}

void CallChecker::OnInvoke(const CallPtr& call) {
  const Message& request = *call->request;
  call->committed = committed_;
  call->leases_acknowledged = leases_acknowledged_;
  if (call->token != nullptr || Is<pb::LeaseTimeToLiveRequest>(request)) {
    const Needs needs = NeedsOf(request);
    for (const auto& [id, lease] : *model_.latest().leases) {
      if (!needs.all_leases && !needs.leases.contains(id)) continue;
      call->leases_last_until[id] = promises_.Until(lease);
    }
  }
  call->signature = SignatureOf(request);
  if (!call->signature.empty()) ledger_.OnCall(call);
  access_.OnInvoke(call);
  if (const auto* lock = As<v3lockpb::LockRequest>(request)) {
    ++withdrawals_[ContenderKey(lock->name(), lock->lease())];
  } else if (const auto* campaign =
                 As<v3electionpb::CampaignRequest>(request)) {
    ++withdrawals_[ContenderKey(campaign->name(), campaign->lease())];
  } else if (const auto* resign = As<v3electionpb::ResignRequest>(request)) {
    ++withdrawals_[resign->leader().key()];
  } else if (const auto* alarm = As<pb::AlarmRequest>(request)) {
    if (alarm->action() == pb::AlarmRequest::ACTIVATE &&
        alarm->alarm() != pb::NONE) {
      ExpectAlarm(alarm->alarm());
    }
  }
}

void CallChecker::CheckError(const CallRecord& call) {
  // The promise is 5 s on the server's clock, which may be fast.
  constexpr Duration kShortestWait = Seconds(3);
  const Outcome& outcome = call.outcome;
  if (const std::string problem = ErrorProblem(call.method, outcome.status);
      !problem.empty()) {
    Report("key_error", call, problem);
  } else if (call.waits_for_leader &&
             *call.returned - call.invoked < kShortestWait &&
             (outcome.FailedWith(Error::kNoLeader) ||
              outcome.FailedWith(Error::kLeaderChanged))) {
    Report("key_error", call, "the call must wait for the next leader");
  }
}

void CallChecker::OnReturn(const CallPtr& call) {
  if (!call->outcome.ok()) CheckError(*call);
  if (!call->signature.empty() && RulesOutEffect(call->outcome)) {
    ledger_.OnRefused(*call);
  }
  if (IsTransient(call->outcome)) return;
  const AccessRules::Verdict verdict = access_.Authorize(*call);
  if (!CheckAdmission(*call, verdict)) return;
  if (call->outcome.ok()) CheckHeader(*call);

  const Message& request = *call->request;
  if (!call->signature.empty()) {
    const auto change = AccountChangeOf(request);
    change.has_value() ? CheckAccountChange(call, *change) : CheckWrite(call);
  } else if (absl::EndsWith(call->method, "/RangeStream")) {
    CheckRangeStream(*call, static_cast<const pb::RangeRequest&>(request));
  } else if (absl::EndsWith(call->method, "/Observe")) {
    CheckObservation(
        *call, static_cast<const v3electionpb::LeaderRequest&>(request).name());
  } else if (const auto* renewal = As<pb::LeaseKeepAliveRequest>(request)) {
    CheckKeepAlive(call, renewal->id());
  } else if (const auto* ttl = As<pb::LeaseTimeToLiveRequest>(request)) {
    CheckTimeToLive(call, *ttl);
  } else if (const auto* lock = As<v3lockpb::LockRequest>(request)) {
    CheckContender(*call, lock->name(), lock->lease(), "");
  } else if (const auto* campaign =
                 As<v3electionpb::CampaignRequest>(request)) {
    CheckContender(*call, campaign->name(), campaign->lease(),
                   campaign->value());
  } else if (const auto* alarm = As<pb::AlarmRequest>(request)) {
    CheckAlarm(*call, *alarm);
  } else if (const auto* hash = As<pb::HashKVRequest>(request)) {
    CheckHash(call, hash->revision());
  } else if (Is<pb::HashRequest>(request)) {
    CheckHash(call, 0);
  } else if (Is<pb::StatusRequest>(request)) {
    CheckStatus(*call);
  } else if (!Is<pb::AuthenticateRequest>(request)) {
    CheckRead(*call);
  } else if (!access_.IsLoginCorrect(*call)) {
    ReportAccess(*call, "the result does not match the user's password");
  }
}

bool CallChecker::CheckAdmission(const CallRecord& call,
                                 const AccessRules::Verdict& verdict) {
  const Message& request = *call.request;
  const Outcome& outcome = call.outcome;
  const auto failed_with = [&](Error error) {
    return outcome.FailedWith(error);
  };
  if (std::ranges::any_of(verdict.errors, failed_with)) return false;
  // RangeStream rejects some options before it authorizes the request.
  if (absl::IsUnimplemented(outcome.status)) return true;

  for (const pb::AlarmType alarm : expected_alarms_) {
    const Needs needs = NeedsOf(request);
    const bool is_space = alarm == pb::NOSPACE;
    const bool is_blocked =
        is_space ? needs.space
                 : IsKeyOrLeaseWrite(request) || !needs.writes.empty();
    if (!is_blocked) continue;
    if (failed_with(is_space ? Error::kNoSpace : Error::kCorrupt)) return false;
    if (outcome.ok() && IsKeyOrLeaseWrite(request) && !call.signature.empty() &&
        std::ranges::all_of(
            model_.Since(call.LocalIndex()),
            [&](const State& state) { return state.HasAlarm(alarm); })) {
      Report("key_alarm", call,
             absl::StrCat("the alarm ", pb::AlarmType_Name(alarm),
                          " forbids this write"));
    }
  }
  if (const auto error = Validate(request)) {
    if (!failed_with(*error)) {
      Report("key_history", call,
             absl::StrCat("expected ", Failure(*error).Text()));
    }
    return false;
  }
  if (!verdict.may_pass) {
    ReportAccess(call, "the request must be denied");
  } else if (failed_with(Error::kPermissionDenied) ||
             failed_with(Error::kInvalidAuthToken)) {
    ReportAccess(call, "the request must be allowed");
  }
  return verdict.may_pass;
}

void CallChecker::CheckHeader(const CallRecord& call) {
  const pb::ResponseHeader& header = call.header;
  if (header.revision() > model_.latest().revision) {
    return Report(
        "key_history", call,
        absl::StrCat("the latest revision is ", model_.latest().revision));
  }
  if (call.server.member == 0 ||
      Is<pb::AlarmRequest, pb::DefragmentRequest>(*call.request)) {
    return;
  }
  if (cluster_id_ == 0) cluster_id_ = header.cluster_id();
  // A server knows the cluster's ID by the time that it has applied a write.
  const bool may_lack_id = header.revision() <= 1 ||
                           model_.Since(call.server.applied).front().index == 0;
  if (header.member_id() != call.server.member ||
      header.raft_term() < call.server.term ||
      (header.cluster_id() == 0 ? !may_lack_id
                                : header.cluster_id() != cluster_id_)) {
    Report("key_status", call,
           absl::StrCat("member ", call.server.member, " of cluster ",
                        cluster_id_, " in term ", call.server.term,
                        " sent the header ", MessageText(header)));
  }
}

void CallChecker::CheckWrite(const CallPtr& call) {
  const Message& request = *call->request;
  std::string with_id;
  if (const auto* grant = As<pb::LeaseGrantRequest>(request);
      grant != nullptr && grant->id() == 0 && call->outcome.ok()) {
    pb::LeaseGrantRequest completed = *grant;
    completed.set_id(call->outcome.Get<pb::LeaseGrantResponse>().id());
    with_id = SignatureOf(completed);
  }
  const std::string& signature = with_id.empty() ? call->signature : with_id;
  const auto entries = ledger_.Unclaimed(signature, call->committed);
  if (entries.empty()) {
    return Report("key_write", *call,
                  "no such write was committed during the call");
  }
  const auto match = std::ranges::find_if(entries, [&](const auto* entry) {
    return AsSeenBy(request, entry->outcome) == call->outcome;
  });
  if (match == entries.end()) {
    return Report(
        "key_history", *call,
        absl::StrCat("expected ",
                     AsSeenBy(request, entries.back()->outcome).Text()),
        WritesBefore(*call, entries.back()->revision_before));
  }
  (*match)->call = call;
  if (Is<pb::LeaseGrantRequest, pb::LeaseRevokeRequest>(request)) {
    leases_acknowledged_ = std::max(leases_acknowledged_, (*match)->index);
  }
  // Another client may have claimed this call's entry if their results are
  // equal, which is impossible for a write that creates a revision.
  // Unlock and Resign do not tell whether they have created one.
  if (IsKeyOrLeaseWrite(request) &&
      call->header.revision() > (*match)->revision_before &&
      !access_.Authorize(*call, (*match)->index).may_pass) {
    ReportAccess(*call, "the request must be denied");
  }
}

void CallChecker::CheckAccountChange(const CallPtr& call,
                                     const fsm::KeyAccessChange& change) {
  const Window window = model_.Since(call->committed);
  const Outcome& outcome = call->outcome;
  const bool is_possible = std::ranges::any_of(window, [&](const State& state) {
    const auto error = state.accounts->Refusal(change);
    return error.has_value() ? outcome.FailedWith(*error) : outcome.ok();
  });
  if (!is_possible) {
    return ReportAccess(*call, "the result does not match the users and roles");
  }
  if (!outcome.ok()) return;
  auto entries = ledger_.Unclaimed(call->signature, call->committed);
  std::erase_if(entries,
                [](const auto* entry) { return !entry->outcome.ok(); });
  if (entries.empty()) {
    return ReportAccess(*call, "no such change was committed during the call");
  }
  if (entries.size() > 1) return;
  entries.front()->call = call;
  access_.OnApplied(*call->request, entries.front()->index);
}

int64_t CallChecker::OldestRevision(const ServerView& server) const {
  return std::max(server.revision,
                  model_.Since(server.replayed).front().revision);
}

void CallChecker::CheckRead(const CallRecord& call) {
  const Message& request = *call.request;
  const int64_t revision = call.header.revision();
  const Window window =
      Is<pb::AlarmRequest>(request) ? model_.Since(call.LocalIndex())
      : MayBeStale(request) ? model_.FromRevision(OldestRevision(call.server))
                            : model_.Since(call.committed);
  const bool has_revision =
      call.outcome.ok() &&
      Is<pb::RangeRequest, pb::TxnRequest, v3electionpb::LeaderRequest>(
          request);
  if (const int64_t oldest = window.front().revision;
      has_revision && revision < oldest) {
    return Report(
        "key_history", call,
        absl::StrCat("the read is stale: it must see revision ", oldest),
        WriteOf(revision + 1));
  }
  std::optional<Outcome> expected;
  for (auto state = window.end(); state != window.begin();) {
    --state;
    if (has_revision && state->revision != revision) continue;
    expected = PredictRead(request, *state, model_.keys(), revision);
    JACO_CHECK_MSG(expected.has_value(), call.method);
    if (*expected == call.outcome) return;
  }
  if (!expected.has_value()) return;  // CheckHeader has reported the revision.
  const std::string problem = absl::StrCat("expected ", expected->Text());
  if (absl::StrContains(call.method, ".Auth/")) {
    return ReportAccess(call, problem);
  }
  const auto* range = As<pb::RangeRequest>(request);
  const int64_t read_at = range != nullptr && range->revision() > 0
                              ? range->revision()
                          : has_revision ? revision
                                         : window.front().revision;
  Report("key_history", call, problem, WritesBefore(call, read_at));
}

// ---- Evidence.

std::vector<Evidence> CallChecker::WriteOf(int64_t revision) const {
  if (revision < 2 || revision > model_.latest().revision) return {};
  Evidence write =
      ledger_.EvidenceOf(model_.FromRevision(revision).front().index, revision);
  // The effect is much shorter than a transaction and its response.
  constexpr size_t kTextBytesMax = 150;
  write.text =
      absl::StrCat(write.text.substr(0, write.text.find_first_of(" {")),
                   " -> revision ", revision, ":");
  for (const mvccpb::Event& event : model_.keys().EventsOf(revision)) {
    if (write.text.size() > kTextBytesMax) break;
    absl::StrAppend(&write.text, " ", EventText(event));
  }
  return {write};
}

std::vector<Evidence> CallChecker::WritesBefore(const CallRecord& call,
                                                int64_t revision) const {
  constexpr size_t kWritesMax = 3;
  Needs needs = NeedsOf(*call.request);
  needs.reads.insert(needs.reads.end(), needs.writes.begin(),
                     needs.writes.end());
  std::vector<Evidence> evidence;
  std::set<std::string> explained;
  for (int64_t at = std::min(revision, model_.latest().revision);
       at > 1 && evidence.size() < kWritesMax; --at) {
    const size_t before = explained.size();
    for (const mvccpb::Event& event : model_.keys().EventsOf(at)) {
      for (const Span& span : needs.reads) {
        if (span.Contains(event.kv().key())) explained.insert(event.kv().key());
      }
    }
    if (explained.size() > before) {
      evidence.insert(evidence.begin(), WriteOf(at).front());
    }
  }
  return evidence;
}

void CallChecker::ReportAccess(const CallRecord& call,
                               absl::string_view problem) const {
  constexpr size_t kChangesMax = 3;
  std::vector<Evidence> evidence;
  const Window all = model_.Since(0);
  for (size_t i = all.size() - 1; i > 0 && evidence.size() < kChangesMax; --i) {
    if (all[i].accounts == all[i - 1].accounts) continue;
    evidence.insert(evidence.begin(), ledger_.EvidenceOf(all[i].index));
  }
  Report("key_access", call, problem, std::move(evidence));
}

void CallChecker::Report(absl::string_view invariant, const CallRecord& call,
                         absl::string_view problem,
                         std::vector<Evidence> evidence) const {
  evidence.push_back(call.AsEvidence());
  absl::StrAppend(&evidence.back().text, "; ", problem);
  std::string detail = absl::StrCat(call.track, ": ", evidence.back().text);
  findings_.Report(invariant, std::move(detail), std::move(evidence));
}

}  // namespace jaco::sim::key_api
