#include "jaco/sim/cluster/kv/history/key_history.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/sim/cluster/kv/history/key_text.h"

namespace jaco::sim {
namespace {

using etcdserverpb::RequestOp;
using etcdserverpb::ResponseOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

constexpr absl::string_view kKeyInvariant = "key_history";

// Returns the revision that the request reads, or 0 if it reads the latest.
int64_t OldRevisionOf(const TxnRequest& request) {
  return request.success_size() == 1
             ? request.success(0).request_range().revision()
             : 0;
}

bool IsSerializable(const TxnRequest& request) {
  return request.success_size() == 1 &&
         request.success(0).request_range().serializable();
}

void ClearHeaders(TxnResponse* response) {
  response->clear_header();
  for (ResponseOp& op : *response->mutable_responses()) {
    if (op.has_response_range()) op.mutable_response_range()->clear_header();
    if (op.has_response_put()) op.mutable_response_put()->clear_header();
    if (op.has_response_delete_range()) {
      op.mutable_response_delete_range()->clear_header();
    }
    if (op.has_response_txn()) ClearHeaders(op.mutable_response_txn());
  }
}

bool Writes(const TxnResponse& response) {
  return std::any_of(
      response.responses().begin(), response.responses().end(),
      [](const ResponseOp& op) {
        return op.has_response_put() ||
               op.response_delete_range().deleted() > 0 ||
               (op.has_response_txn() && Writes(op.response_txn()));
      });
}

template <typename Visit>
void VisitOps(const TxnRequest& request, const Visit& visit) {
  for (const auto* branch : {&request.success(), &request.failure()}) {
    for (const RequestOp& op : *branch) {
      visit(op);
      if (op.has_request_txn()) VisitOps(op.request_txn(), visit);
    }
  }
}

bool Deletes(const TxnRequest& request) {
  bool deletes = false;
  VisitOps(request, [&deletes](const RequestOp& op) {
    deletes |= op.has_request_delete_range();
  });
  return deletes;
}

template <typename Message>
bool SameMessage(const Message& a, const Message& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

}  // namespace

// ---- Recording of client calls.

KeyHistory::CallNumber KeyHistory::OnCall(TxnRequest request, Moment now,
                                          std::string track) {
  const auto number = static_cast<CallNumber>(calls_.size());
  VisitOps(request, [this, number](const RequestOp& op) {
    if (!op.has_request_put()) return;
    const bool is_new =
        writers_.emplace(op.request_put().value(), number).second;
    JACO_CHECK(is_new);
  });
  calls_.push_back({.request = std::move(request),
                    .called = now,
                    .span = {std::move(track), clock_(), std::nullopt, ""}});
  return number;
}

void KeyHistory::OnAnswer(CallNumber number, TxnResponse response, Moment now,
                          Findings& findings) {
  Call& call = calls_[number];
  call.fate = Fate::kAnswered;
  call.span.until = clock_();
  call.revision = response.header().revision();
  ClearHeaders(&response);
  call.writes = Writes(response);
  call.response = std::move(response);
  const int64_t seen = SeenBefore(call.called);
  if (call.revision < seen + (call.writes ? 1 : 0) &&
      !IsSerializable(call.request)) {
    findings.Report(
        kKeyInvariant,
        absl::StrCat("call ", number, " got a response at revision ",
                     call.revision, ", but ", seen,
                     " had been seen before the call: ",
                     call.request.ShortDebugString()),
        Conflict(seen, call));
  }
  OnSeen(call.revision, now, call.span.track);
}

void KeyHistory::OnRefused(CallNumber call) {
  calls_[call].fate = Fate::kRefused;
  calls_[call].span.until = clock_();
}

void KeyHistory::OnChanges(int64_t revision, KeyChanges changes, Moment now,
                           Findings& findings) {
  if (revision != told() + 1) {
    findings.Report(kKeyInvariant,
                    absl::StrCat("revision ", revision, " follows ", told()),
                    WriteOf(told() + 1));
    return;
  }
  changes_.push_back({std::move(changes), now, clock_()});
  OnSeen(revision, now);
}

void KeyHistory::OnSeen(int64_t revision, Moment now,
                        const std::string& track) {
  if (revision > seen()) marks_.push_back({now, revision, clock_(), track});
}

int64_t KeyHistory::SeenBefore(Moment moment) const {
  const auto after = std::lower_bound(
      marks_.begin(), marks_.end(), moment,
      [](const Mark& mark, Moment at) { return mark.at < at; });
  return after == marks_.begin() ? 1 : std::prev(after)->revision;
}

// ---- Evidence.

Evidence KeyHistory::EvidenceOf(const Call& call) const {
  Evidence evidence = call.span;
  const bool is_single =
      call.request.compare().empty() && call.request.success_size() == 1;
  evidence.text = is_single ? MessageText(call.request.success(0))
                            : MessageText(call.request);
  if (call.fate == Fate::kRefused) evidence.text += " -> rejected";
  if (call.fate == Fate::kAnswered) {
    absl::StrAppend(&evidence.text, " -> revision: ", call.revision, " ",
                    is_single && call.response.responses_size() == 1
                        ? MessageText(call.response.responses(0))
                        : MessageText(call.response));
  }
  return evidence;
}

std::vector<Evidence> KeyHistory::WriteOf(int64_t revision) const {
  const auto writer = std::ranges::find_if(calls_, [&](const Call& call) {
    return call.writes && call.revision == revision;
  });
  if (revision < 2 || revision > told()) {
    if (writer == calls_.end()) return {};
    return {EvidenceOf(*writer)};
  }
  const Told& told = changes_[static_cast<size_t>(revision - 2)];
  Evidence write = writer != calls_.end()
                       ? writer->span
                       : Evidence{"auditor", told.time, told.time, ""};
  write.text = absl::StrCat("write -> revision ", revision, ":");
  for (const auto& [key, event] : told.changes) {
    absl::StrAppend(&write.text, " ", EventText(event));
  }
  return {write};
}

std::vector<Evidence> KeyHistory::Conflict(int64_t revision,
                                           const Call& call) const {
  std::vector<Evidence> evidence = WriteOf(revision);
  // Another client may have seen the revision before its writer did.
  const auto mark = std::ranges::find(marks_, revision, &Mark::revision);
  if (mark != marks_.end() && mark->at < call.called &&
      (evidence.empty() || evidence.back().until > call.span.from)) {
    evidence.push_back({mark->track, mark->time, mark->time,
                        absl::StrCat("sees revision ", revision)});
  }
  evidence.push_back(EvidenceOf(call));
  return evidence;
}

// ---- Verification, from the first revision to the last.

class KeyHistory::Sweep {
 public:
  Sweep(const KeyHistory& history, Findings& findings)
      : history_(history), findings_(findings) {}

  void Run();

 private:
  void Sort();
  void CheckRead(CallNumber number);
  void CheckWrite(CallNumber number, int64_t revision, const Told& told);
  void Explain(int64_t revision, const Told& told);
  void ExplainPut(CallNumber number, int64_t revision, const Told& told);
  void CheckByItself(int64_t revision, const Told& told);
  bool MayBeDeletion(const Told& told) const;
  void Report(int64_t revision, const std::string& what) {
    findings_.Report(kKeyInvariant,
                     absl::StrCat("revision ", revision, ": ", what),
                     history_.WriteOf(revision));
  }
  // Reports that `call` does not fit the write of `other`.
  void Report(int64_t revision, const std::string& what, const Call& call,
              int64_t other) {
    findings_.Report(kKeyInvariant,
                     absl::StrCat("revision ", revision, ": ", what),
                     history_.Conflict(other, call));
  }

  const KeyHistory& history_;
  Findings& findings_;
  KeyState state_;
  std::map<int64_t, CallNumber> writes_;
  // Maps a revision to the calls that read it.
  std::multimap<int64_t, CallNumber> reads_;
  std::vector<CallNumber> deleters_;  // Deleting calls with no response.
  std::set<CallNumber> explained_;
};

void KeyHistory::Sweep::Sort() {
  for (CallNumber i = 0; i < history_.calls_.size(); ++i) {
    const Call& call = history_.calls_[i];
    if (call.fate == Fate::kUnknown && Deletes(call.request)) {
      deleters_.push_back(i);
    }
    if (call.fate != Fate::kAnswered) continue;
    const int64_t old = OldRevisionOf(call.request);
    if (!call.writes) {
      reads_.emplace(old == 0 ? call.revision : old, i);
    } else if (const auto [other, is_new] = writes_.emplace(call.revision, i);
               !is_new) {
      Report(
          call.revision,
          absl::StrCat("was written by both calls ", other->second, " and ", i),
          call, call.revision);
    }
  }
}

void KeyHistory::Sweep::Run() {
  Sort();
  for (int64_t revision = 1; revision <= history_.told(); ++revision) {
    if (revision > 1) {
      const Told& told = history_.changes_[static_cast<size_t>(revision - 2)];
      const auto write = writes_.find(revision);
      if (write == writes_.end()) {
        Explain(revision, told);
      } else {
        CheckWrite(write->second, revision, told);
      }
    }
    const auto [begin, end] = reads_.equal_range(revision);
    for (auto read = begin; read != end; ++read) CheckRead(read->second);
    if (findings_.first().has_value()) return;
  }
}

void KeyHistory::Sweep::CheckRead(CallNumber number) {
  const Call& call = history_.calls_[number];
  KeyChanges made;
  const TxnResponse expected = state_.Run(call.request, 0, &made);
  if (made.empty() && SameMessage(expected, call.response)) return;
  Report(call.revision,
         absl::StrCat("call ", number, " {", call.request.ShortDebugString(),
                      "} returned {", call.response.ShortDebugString(),
                      "}, not {", expected.ShortDebugString(), "}"),
         call, call.revision);
}

void KeyHistory::Sweep::CheckWrite(CallNumber number, int64_t revision,
                                   const Told& told) {
  const Call& call = history_.calls_[number];
  KeyChanges made;
  const TxnResponse expected = state_.Run(call.request, revision, &made);
  if (!SameMessage(expected, call.response)) {
    Report(revision,
           absl::StrCat("call ", number, " {", call.request.ShortDebugString(),
                        "} returned {", call.response.ShortDebugString(),
                        "}, not {", expected.ShortDebugString(), "}"),
           call, revision - 1);
  }
  if (!SameChanges(made, told.changes)) {
    Report(revision, absl::StrCat("call ", number, " makes", TextOf(made),
                                  ", but watches saw", TextOf(told.changes)));
  }
}

// Finds the call that caused a revision's changes, using the value of a put.
void KeyHistory::Sweep::Explain(int64_t revision, const Told& told) {
  for (const auto& [key, event] : told.changes) {
    if (event.type() == mvccpb::Event::DELETE) continue;
    if (absl::StartsWith(key, kLocks)) continue;
    const auto writer = history_.writers_.find(event.kv().value());
    if (writer == history_.writers_.end()) {
      return Report(revision,
                    absl::StrCat("no client put", TextOf(told.changes)));
    }
    return ExplainPut(writer->second, revision, told);
  }
  CheckByItself(revision, told);
}

void KeyHistory::Sweep::ExplainPut(CallNumber number, int64_t revision,
                                   const Told& told) {
  const Call& call = history_.calls_[number];
  if (call.fate != Fate::kUnknown || call.called > told.at ||
      !explained_.insert(number).second) {
    return Report(
        revision,
        absl::StrCat("call ", number, " took effect",
                     call.fate == Fate::kRefused ? " although it was rejected"
                     : call.called > told.at     ? " before it was made"
                                                 : " for the second time",
                     ":", TextOf(told.changes)),
        call, revision);
  }
  KeyChanges made;
  state_.Run(call.request, revision, &made);
  if (SameChanges(made, told.changes)) return;
  Report(revision, absl::StrCat("call ", number, " makes", TextOf(made),
                                ", but watches saw", TextOf(told.changes)));
}

// Checks changes that were not caused by a client's put. These come from
// expired or revoked leases, deletes that got no response, and the Lock
// service.
void KeyHistory::Sweep::CheckByItself(int64_t revision, const Told& told) {
  TxnRequest request;
  for (const auto& [key, event] : told.changes) {
    RequestOp& op = *request.add_success();
    if (event.type() == mvccpb::Event::DELETE) {
      op.mutable_request_delete_range()->set_key(key);
    } else {
      op.mutable_request_put()->set_key(key);
      op.mutable_request_put()->set_value(event.kv().value());
      op.mutable_request_put()->set_lease(event.kv().lease());
    }
  }
  KeyChanges made;
  state_.Run(request, revision, &made);
  if (!SameChanges(made, told.changes)) {
    Report(revision, absl::StrCat("watches saw", TextOf(told.changes),
                                  " instead of", TextOf(made)));
  } else if (!MayBeDeletion(told)) {
    Report(revision, absl::StrCat("no client requested", TextOf(told.changes)));
  }
}

bool KeyHistory::Sweep::MayBeDeletion(const Told& told) const {
  const bool by_itself = std::all_of(
      told.changes.begin(), told.changes.end(), [](const auto& change) {
        return change.second.prev_kv().lease() != 0 ||
               absl::StartsWith(change.first, kLocks);
      });
  return by_itself ||
         std::any_of(deleters_.begin(), deleters_.end(), [&](CallNumber call) {
           return history_.calls_[call].called <= told.at;
         });
}

void KeyHistory::Check(Findings& findings) const {
  if (told() < seen()) {
    findings.Report(
        kKeyInvariant,
        absl::StrCat("revision ", seen(),
                     " was seen, but watches only reached ", told()));
    return;
  }
  Sweep(*this, findings).Run();
}

}  // namespace jaco::sim
