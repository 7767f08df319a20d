#include "jaco/sim/cluster/kv/model/watch_checker.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/history/key_text.h"
#include "jaco/sim/cluster/kv/model/access_rules.h"
#include "jaco/sim/cluster/kv/model/error_table.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {
namespace {

constexpr int64_t kNoWatch = -1;
constexpr size_t kFragmentBytes = size_t{2} << 20;

bool Wants(const WatchChecker::Watch& watch, const mvccpb::Event& event) {
  const int filter = event.type() == mvccpb::Event::PUT
                         ? pb::WatchCreateRequest::NOPUT
                         : pb::WatchCreateRequest::NODELETE;
  return watch.span.Contains(event.kv().key()) &&
         std::count(watch.request.filters().begin(),
                    watch.request.filters().end(), filter) == 0;
}

std::string DenialReason(Error error) {
  const char* const code =
      error == Error::kPermissionDenied   ? "PermissionDenied"
      : error == Error::kInvalidAuthToken ? "Unauthenticated"
                                          : "InvalidArgument";
  return absl::StrCat("rpc error: code = ", code,
                      " desc = ", ExpectedText(error));
}

bool SameRow(const mvccpb::KeyValue& a, const mvccpb::KeyValue& b) {
  return a.key() == b.key() && a.value() == b.value() &&
         a.lease() == b.lease() && a.version() == b.version() &&
         a.create_revision() == b.create_revision() &&
         a.mod_revision() == b.mod_revision();
}

void Remember(const MessagePtr& message, Instant now,
              WatchChecker::Watch& watch) {
  constexpr size_t kDeliveriesKept = 3;
  if (watch.deliveries.size() == kDeliveriesKept) {
    watch.deliveries.erase(watch.deliveries.begin());
  }
  watch.deliveries.emplace_back(now, message);
}

}  // namespace

bool IsDenial(const pb::WatchResponse& response) {
  return absl::StartsWith(response.cancel_reason(), "rpc error: ");
}

void WatchChecker::OnRequest(const CallPtr& call) {
  if (!Is<pb::WatchProgressRequest>(*call->request)) {
    return requests_.push_back(call);
  }
  progress_floors_.push_back(call->server.revision);
  progress_request_ = call;
}

CallPtr WatchChecker::NextCreation() const {
  for (const CallPtr& call : requests_) {
    if (Is<pb::WatchCreateRequest>(*call->request)) return call;
  }
  return nullptr;
}

void WatchChecker::OnResponse(const MessagePtr& message, Instant now) {
  const auto& response = static_cast<const pb::WatchResponse&>(*message);
  const auto report = [&](absl::string_view problem) {
    Report(absl::StrCat(problem, ": ", DeliveryText(response)),
           {{track_, now, now, DeliveryText(response)}});
  };
  if (!IsDenial(response)) {
    const int64_t revision = response.header().revision();
    if (revision < revision_ || revision > model_.latest().revision) {
      return report(absl::StrCat("the header has revision ", revision,
                                 ", which is not between ", revision_, " and ",
                                 model_.latest().revision));
    }
    revision_ = revision;
  }
  // A client joins fragments without looking at their IDs.
  for (const auto& [id, watch] : watches_) {
    if (!watch.fragments.empty() &&
        (id != response.watch_id() || response.events().empty())) {
      return report("another response comes between two fragments");
    }
  }
  if (response.created()) {
    if (NextCreation() == nullptr) return report("no watch was requested");
    return OnCreated(message, now);
  }
  if (response.watch_id() == kNoWatch) {
    if (progress_floors_.empty()) return report("no progress was requested");
    if (revision_ < progress_floors_.front()) {
      return report("the member had shown a later revision before the request");
    }
    progress_floors_.pop_front();
    progress_request_ = nullptr;
    progress_rounds_ = 0;
    for (auto& [id, watch] : watches_) {
      Remember(message, now, watch);
      OnProgress(revision_, watch);
    }
    return;
  }
  const auto found = watches_.find(response.watch_id());
  if (found == watches_.end()) return report("the watch does not exist");
  Watch& watch = found->second;
  Remember(message, now, watch);
  watch.silent_rounds = 0;
  if (const ServerView& server = watch.creation->server;
      server.member != 0 && (response.header().member_id() != server.member ||
                             response.header().raft_term() < server.term)) {
    Report(watch, 0, "the header does not describe the member");
  }
  if (response.canceled()) {
    OnCanceled(response, watch);
    watches_.erase(found);
  } else if (!response.events().empty()) {
    OnEvents(response, watch);
  } else if (watch.request.progress_notify()) {
    OnNotification(now, watch);
  } else {
    Report(watch, 0, "the watch did not ask for progress notifications");
  }
}

absl::string_view WatchChecker::RefusalOf(
    const pb::WatchCreateRequest& request) const {
  if (request.start_revision() < 0) return ExpectedText(Error::kCompacted);
  if (SpanOf(request).empty()) return "mvcc: watcher range is empty";
  if (request.watch_id() != 0 && watches_.contains(request.watch_id())) {
    return "mvcc: duplicate watch ID provided on the WatchStream";
  }
  return "";
}

void WatchChecker::OnCreated(const MessagePtr& message, Instant now) {
  const auto& response = static_cast<const pb::WatchResponse&>(*message);
  const CallPtr call = NextCreation();
  call->returned = now;
  call->outcome.response = message;
  // A denial does not wait for earlier cancel requests.
  if (!IsDenial(response)) SkipCancels(std::nullopt);
  std::erase(requests_, call);
  const AccessRules::Verdict verdict = calls_.access().Authorize(*call);
  if (IsDenial(response)) {
    const bool is_right =
        response.canceled() && response.watch_id() == kNoWatch &&
        std::ranges::any_of(verdict.errors, [&](Error error) {
          return response.cancel_reason() == DenialReason(error);
        });
    if (!is_right)
      calls_.ReportAccess(*call, absl::StrCat("the watch must not get ",
                                              response.cancel_reason()));
    return;
  }
  if (!verdict.may_pass) calls_.ReportAccess(*call, "the watch must be denied");

  Watch watch;
  watch.creation = call;
  watch.request.CopyFrom(*call->request);
  watch.span = SpanOf(watch.request);
  const absl::string_view refusal = RefusalOf(watch.request);
  int64_t id = refusal.empty() ? watch.request.watch_id() : kNoWatch;
  if (id == 0) {
    while (watches_.contains(next_id_)) ++next_id_;
    id = next_id_++;
  }
  if (response.watch_id() != id || response.cancel_reason() != refusal ||
      response.canceled() == refusal.empty() || !response.events().empty()) {
    return Report(watch, 0,
                  absl::StrCat("expected the ID ", id, " and the reason \"",
                               refusal, "\""));
  }
  if (!refusal.empty()) return;
  const int64_t start = watch.request.start_revision();
  if (start == 0 && revision_ < calls_.OldestRevision(call->server)) {
    Report(watch, revision_ + 1,
           "the watch starts before a revision that the member already had");
  }
  watch.next = start == 0 ? revision_ + 1 : start;
  watch.starts_compacted =
      watch.next < model_.FromRevision(revision_).front().compacted;
  watches_.insert_or_assign(id, std::move(watch));
}

bool WatchChecker::SkipCancels(std::optional<int64_t> id) {
  while (!requests_.empty()) {
    const auto* cancel =
        As<pb::WatchCancelRequest>(*requests_.front()->request);
    if (cancel == nullptr) break;
    const int64_t canceled = cancel->watch_id();
    requests_.pop_front();
    if (canceled == id) return true;
    if (watches_.contains(canceled)) {
      Report(watches_.at(canceled), 0, "a cancel request was ignored");
    }
  }
  return false;
}

void WatchChecker::OnCanceled(const pb::WatchResponse& response,
                              const Watch& watch) {
  const int64_t compacted = response.compact_revision();
  if (compacted == 0) {
    if (SkipCancels(response.watch_id())) return;
    return Report(watch, 0, "the watch was canceled without a reason");
  }
  if (compacted <= watch.next) {
    return Report(watch, watch.next,
                  absl::StrCat("the watch was canceled although it needs "
                               "nothing before the compacted revision ",
                               compacted));
  }
  if (std::ranges::count(model_.FromRevision(revision_), compacted,
                         &State::compacted) == 0) {
    Report(watch, 0, absl::StrCat("the compacted revision is not ", compacted));
  }
}

void WatchChecker::OnEvents(const pb::WatchResponse& response, Watch& watch) {
  if (watch.request.fragment() ? response.events_size() > 1 &&
                                     response.ByteSizeLong() > kFragmentBytes
                               : response.fragment()) {
    return Report(watch, 0, "the response ignores the fragment option");
  }
  if (watch.starts_compacted) {
    return Report(watch, 0, "the watch starts at a compacted revision");
  }
  if (!response.fragment() && watch.fragments.empty()) {
    return CheckEvents(response.events(), watch);
  }
  watch.fragments.MergeFrom(response.events());
  if (!response.fragment()) {
    CheckEvents(std::exchange(watch.fragments, Events()), watch);
  }
}

void WatchChecker::CheckEvents(const Events& events, Watch& watch) {
  for (auto event = events.begin(); event != events.end();) {
    const int64_t revision = FirstOwed(watch, revision_);
    if (revision == 0 || event->kv().mod_revision() < revision) {
      return Report(
          watch, event->kv().mod_revision(),
          absl::StrCat("repeated or unwanted event ", EventText(*event)));
    }
    for (const mvccpb::Event& write : model_.keys().EventsOf(revision)) {
      if (!Wants(watch, write)) continue;
      if (event == events.end() || event->kv().mod_revision() != revision) {
        return Report(watch, revision,
                      absl::StrCat("never received ", EventText(write)));
      }
      // Compaction may remove the previous value of the compacted revision.
      const bool has_previous =
          watch.request.prev_kv() && write.has_prev_kv() &&
          (event->has_prev_kv() || revision > model_.latest().compacted);
      if (event->type() != write.type() || !SameRow(event->kv(), write.kv()) ||
          event->has_prev_kv() != has_previous ||
          (has_previous && !SameRow(event->prev_kv(), write.prev_kv()))) {
        return Report(watch, revision,
                      absl::StrCat("got the event ", MessageText(*event),
                                   " for the write ", MessageText(write)));
      }
      ++event;
    }
    watch.next = revision + 1;
  }
}

void WatchChecker::OnNotification(Instant now, Watch& watch) {
  OnProgress(revision_, watch);
  const Duration gap = now - std::exchange(watch.notified, now);
  if (++watch.notifications > 1 && gap < kProgressInterval * 3 / 2) {
    has_kept_pace_ = true;
  }
  // A notification may already be due when the watch is created.
  if (kProgressInterval * (watch.notifications - 2) * 2 / 3 >
      now - watch.creation->invoked) {
    Report(watch, 0, "progress notifications come too often");
  }
}

// A client resumes a watch after the revision of its last progress response.
void WatchChecker::OnProgress(int64_t revision, Watch& watch) {
  if (const int64_t owed = FirstOwed(watch, revision); owed != 0) {
    Report(watch, owed,
           absl::StrCat("progress to revision ", revision,
                        " is ahead of the events of revision ", owed));
  } else if (watch.next > revision + 1 || watch.starts_compacted) {
    Report(watch, 0,
           absl::StrCat("progress to revision ", revision,
                        " for a watch that waits for revision ", watch.next));
  }
  watch.next = revision + 1;
}

// ---- Liveness.

int64_t WatchChecker::FirstOwed(const Watch& watch, int64_t last) const {
  for (int64_t revision = watch.next; revision <= last; ++revision) {
    for (const mvccpb::Event& event : model_.keys().EventsOf(revision)) {
      if (Wants(watch, event)) return revision;
    }
  }
  return 0;
}

// A watch from a future revision holds back the response.
bool WatchChecker::OwesProgress(int64_t revision) const {
  return progress_request_ != nullptr &&
         std::ranges::all_of(watches_, [&](const auto& watch) {
           return watch.second.next <= revision + 1;
         });
}

void WatchChecker::OnRoundTrip() {
  for (auto& [id, watch] : watches_) {
    const int64_t owed = FirstOwed(watch, revision_);
    const bool is_due =
        owed != 0 || watch.starts_compacted ||
        (watch.request.progress_notify() && watch.next <= revision_ + 1);
    if (is_due && ++watch.silent_rounds > kRoundsMax) {
      Report(watch, owed,
             absl::StrCat("the member is at revision ", revision_,
                          " and responds, but the watch gets nothing"));
    }
  }
  progress_rounds_ = OwesProgress(revision_) ? progress_rounds_ + 1 : 0;
  if (progress_rounds_ > kRoundsMax) {
    Report("a progress request gets no response",
           {progress_request_->AsEvidence()});
  }
}

void WatchChecker::OnBackpressure() {
  progress_rounds_ = 0;
  for (auto& [id, watch] : watches_) watch.silent_rounds = 0;
}

CallPtr WatchChecker::FirstUnanswered() const {
  for (const CallPtr& call : requests_) {
    const auto* cancel = As<pb::WatchCancelRequest>(*call->request);
    if (cancel == nullptr || watches_.contains(cancel->watch_id())) return call;
  }
  return nullptr;
}

bool WatchChecker::IsUpToDate() const {
  const int64_t latest = model_.latest().revision;
  return FirstUnanswered() == nullptr && !OwesProgress(latest) &&
         std::ranges::none_of(watches_, [&](const auto& watch) {
           return watch.second.starts_compacted ||
                  FirstOwed(watch.second, latest) != 0;
         });
}

void WatchChecker::ReportMissing() const {
  for (const auto& [id, watch] : watches_) {
    const int64_t owed = FirstOwed(watch, model_.latest().revision);
    if (owed != 0 || watch.starts_compacted) {
      return Report(
          watch, owed,
          absl::StrCat("the watch is stuck at revision ", watch.next));
    }
  }
  const CallPtr call =
      FirstUnanswered() != nullptr ? FirstUnanswered() : progress_request_;
  JACO_CHECK(call != nullptr);
  Report(absl::StrCat("no response to ", call->AsEvidence().text),
         {call->AsEvidence()});
}

void WatchChecker::Report(const Watch& watch, int64_t revision,
                          absl::string_view problem) const {
  std::vector<Evidence> evidence = calls_.WriteOf(revision);
  evidence.push_back(watch.creation->AsEvidence());
  const std::string detail = absl::StrCat(evidence.back().text, "; ", problem);
  for (const auto& [at, message] : watch.deliveries) {
    evidence.push_back(
        {track_, at, at,
         DeliveryText(static_cast<const pb::WatchResponse&>(*message))});
  }
  absl::StrAppend(&evidence.back().text, "; ", problem);
  Report(detail, std::move(evidence));
}

void WatchChecker::Report(absl::string_view problem,
                          std::vector<Evidence> evidence) const {
  findings_.Report("watch", absl::StrCat(track_, ": ", problem),
                   std::move(evidence));
}

}  // namespace jaco::sim::key_api
