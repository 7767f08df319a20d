// The part of CallChecker for responses that one state does not determine,
// because they depend on time, on several steps or on the member.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/history/key_text.h"
#include "jaco/sim/cluster/kv/model/call_checker.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/error_table.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/reads.h"

namespace jaco::sim::key_api {
namespace {

// Returns the leases that had `id` during `window`, by Lease::grant.
std::map<uint64_t, Lease> LeasesIn(Window window, int64_t id) {
  std::map<uint64_t, Lease> leases;
  for (const State& state : window) {
    if (const Lease* lease = state.FindLease(id)) leases[lease->grant] = *lease;
  }
  return leases;
}

bool IsEverMissing(Window window, int64_t lease) {
  return std::ranges::any_of(window, [&](const State& state) {
    return state.FindLease(lease) == nullptr;
  });
}

}  // namespace

// ---- Leases.

std::vector<Evidence> CallChecker::LastChangeOfLease(int64_t id) const {
  const Window all = model_.Since(0);
  for (size_t i = all.size() - 1; i > 0; --i) {
    if (all[i].leases->contains(id) != all[i - 1].leases->contains(id)) {
      return {ledger_.EvidenceOf(all[i].index)};
    }
  }
  return {};
}

// A leader renews leases without waiting for its store, so a renewal must see
// only the grants and revocations that were acknowledged.
void CallChecker::CheckKeepAlive(const CallPtr& call, int64_t id) {
  if (call->outcome.ok() &&
      call->outcome.Get<pb::LeaseKeepAliveResponse>().id() == id) {
    const int64_t ttl = call->outcome.Get<pb::LeaseKeepAliveResponse>().ttl();
    const Window window = model_.Since(call->leases_acknowledged);
    if (ttl == 0 && IsEverMissing(window, id)) return;
    auto leases = LeasesIn(window, id);
    std::erase_if(leases,
                  [&](const auto& lease) { return lease.second.ttl != ttl; });
    if (leases.size() == 1) {
      promises_.Promise(id, leases.begin()->second, call->invoked, ttl, call);
    }
    if (!leases.empty()) return;
  }
  Report("key_lease", *call, "the lease had no such TTL during the call",
         LastChangeOfLease(id));
}

void CallChecker::CheckTimeToLive(const CallPtr& call,
                                  const pb::LeaseTimeToLiveRequest& request) {
  const int64_t id = request.id();
  const auto report = [&](absl::string_view problem) {
    Report("key_lease", *call, problem, LastChangeOfLease(id));
  };
  if (!call->outcome.ok()) return report("expected a response");
  const int64_t ttl = call->outcome.Get<pb::LeaseTimeToLiveResponse>().ttl();
  const Window window = model_.Since(call->committed);
  const bool matches = std::ranges::any_of(window, [&](const State& state) {
    if (state.revision != call->header.revision()) return false;
    pb::LeaseTimeToLiveResponse expected;
    expected.set_id(id);
    expected.set_ttl(-1);
    if (const Lease* lease = state.FindLease(id);
        lease != nullptr && ttl >= 0) {
      expected.set_ttl(ttl);
      expected.set_grantedttl(lease->ttl);
      for (const auto& key : model_.keys().AttachedTo(id, state.revision)) {
        if (request.keys()) expected.add_keys(key);
      }
    }
    return Success(std::move(expected), state.revision) == call->outcome;
  });
  if (!matches) return report("the lease had other keys or another TTL");
  if (IsEverMissing(window, id)) return;

  const Lease& lease = window.front().leases->at(id);
  // A new leader adds an election timeout to every lease.
  if (ttl > lease.ttl + options_.election_timeout.milliseconds() / 1000) {
    return report("the TTL is longer than the granted one");
  }
  const int64_t left_ms =
      (call->leases_last_until.at(id) - *call->returned).milliseconds();
  if ((ttl + 1) * 1000 < left_ms) {
    return report(
        absl::StrCat("the lease was promised for ", left_ms, " ms more"));
  }
  if (ttl > 0) {
    promises_.Promise(id, lease, call->invoked, std::min(ttl, lease.ttl), call);
  }
}

// ---- Locks and elections.

// The winner must have the oldest key, which makes the lock exclusive and fair.
void CallChecker::CheckContender(const CallRecord& call,
                                 const std::string& name, int64_t lease,
                                 const std::string& value) {
  if (!call.outcome.ok()) return CheckFailedContender(call, name, lease);
  --withdrawals_[ContenderKey(name, lease)];
  const int64_t revision = call.header.revision();
  const Window window = model_.Since(call.committed);
  const mvccpb::KeyValue* owner = OwnerOf(name, model_.keys(), revision);
  if (owner == nullptr || revision < window.front().revision) {
    return Report("lock", call, "the client's key does not exist",
                  WritesBefore(call, model_.latest().revision));
  }
  v3lockpb::LockResponse locked;
  locked.set_key(owner->key());
  v3electionpb::CampaignResponse elected;
  elected.mutable_leader()->set_name(name);
  elected.mutable_leader()->set_key(owner->key());
  elected.mutable_leader()->set_rev(owner->create_revision());
  elected.mutable_leader()->set_lease(owner->lease());
  const Outcome expected = Is<v3lockpb::LockRequest>(*call.request)
                               ? Success(locked, revision)
                               : Success(elected, revision);
  const bool has_value = std::ranges::any_of(window, [&](const State& state) {
    const auto* row = model_.keys().Find(owner->key(), state.revision);
    return row != nullptr && row->value() == value;
  });
  if (expected != call.outcome || !has_value ||
      (lease != 0 && owner->lease() != lease) ||
      owner->key() != ContenderKey(name, owner->lease())) {
    Report("lock", call, absl::StrCat("the owner is ", MessageText(*owner)),
           WriteOf(owner->create_revision()));
  } else if (lease == 0 && model_.FromRevision(revision)
                                   .front()
                                   .leases->at(owner->lease())
                                   .ttl != kServerLeaseTtl) {
    Report("lock", call, "the server's lease must last a minute",
           LastChangeOfLease(owner->lease()));
  }
}

void CallChecker::CheckFailedContender(const CallRecord& call,
                                       const std::string& name, int64_t lease) {
  if (lease == 0) return;  // The error does not name the server's lease.
  const Window window = model_.Since(call.committed);
  if (call.outcome.FailedWith(Error::kLeaseNotFound) &&
      IsEverMissing(window, lease)) {
    return;
  }
  if (call.outcome.status.message() == "mutex: session is expired") {
    bool existed = false;
    for (const State& state : window) {
      const bool exists = model_.keys().Find(ContenderKey(name, lease),
                                             state.revision) != nullptr;
      if (existed && !exists) return;
      existed = exists;
    }
  }
  Report("lock", call, "the client has lost neither its lease nor its key",
         LastChangeOfLease(lease));
}

// An observer may miss a leader that is gone by the time the server looks. It
// sees all values of a leader that it follows, unless they are compacted.
void CallChecker::CheckObservation(const CallRecord& call,
                                   const std::string& name) {
  if (!call.outcome.ok()) return Report("lock", call, "expected a leader");
  const auto& seen = call.outcome.Get<v3electionpb::LeaderResponse>().kv();
  const Window window = model_.Since(call.committed);
  const bool has_led =
      std::any_of(window.rbegin(), window.rend(), [&](const State& state) {
        const auto* owner = OwnerOf(name, model_.keys(), state.revision);
        return owner != nullptr &&
               owner->SerializeAsString() == seen.SerializeAsString();
      });
  if (!has_led) {
    return Report("lock", call, "this was not the leader during the call",
                  WritesBefore(call, call.header.revision()));
  }
  if (call.previous == nullptr) return;
  const auto& last =
      static_cast<const v3electionpb::LeaderResponse&>(*call.previous).kv();
  const bool follows =
      seen.create_revision() != last.create_revision()
          ? seen.create_revision() > last.create_revision()
          : seen.version() == last.version() + 1 ||
                (seen.version() >= last.version() &&
                 model_.latest().compacted > last.mod_revision());
  if (!follows) {
    Report("lock", call, absl::StrCat("this cannot follow ", MessageText(last)),
           WritesBefore(call, seen.mod_revision()));
  }
}

// ---- Streams and maintenance.

// The client has merged the chunks into one response.
void CallChecker::CheckRangeStream(const CallRecord& call,
                                   const pb::RangeRequest& request) {
  const bool is_supported =
      request.sort_target() == pb::RangeRequest::KEY &&
      request.sort_order() != pb::RangeRequest::DESCEND &&
      request.min_mod_revision() == 0 && request.max_mod_revision() == 0 &&
      request.min_create_revision() == 0 && request.max_create_revision() == 0;
  if (!is_supported) {
    if (absl::IsUnimplemented(call.outcome.status)) return;
    return Report("key_history", call, "expected the code Unimplemented");
  }
  // A compaction can overtake the stream between two chunks.
  if (call.outcome.FailedWith(Error::kCompacted) &&
      model_.latest().compacted >
          model_.Since(call.committed).front().revision) {
    return;
  }
  CheckRead(call);
}

void CallChecker::CheckAlarm(const CallRecord& call,
                             const pb::AlarmRequest& request) {
  CheckRead(call);
  if (request.action() == pb::AlarmRequest::GET || request.alarm() == pb::NONE)
    return;
  const bool is_done = std::ranges::any_of(
      model_.Since(call.LocalIndex()), [&](const State& state) {
        return state.alarms->contains({request.alarm(), request.memberid()}) ==
               (request.action() == pb::AlarmRequest::ACTIVATE);
      });
  if (!is_done) Report("key_alarm", call, "the alarm has not changed");
}

void CallChecker::CheckStatus(const CallRecord& call) {
  if (!call.outcome.ok()) {
    return Report("key_status", call, "expected a response");
  }
  if (call.server.member == 0) return;
  const auto& status = call.outcome.Get<pb::StatusResponse>();
  const auto has_errors_of = [&](const State& state) {
    std::vector<std::string> errors;
    if (status.leader() == 0)
      errors.emplace_back(ExpectedText(Error::kNoLeader));
    for (const auto& [alarm, automatic] : *state.alarms) {
      errors.push_back(absl::StrCat("memberID:", alarm.second, " alarm:",
                                    pb::AlarmType_Name(alarm.first), " "));
    }
    return std::is_permutation(errors.begin(), errors.end(),
                               status.errors().begin(), status.errors().end());
  };
  if (std::ranges::none_of(model_.Since(call.LocalIndex()), has_errors_of)) {
    Report("key_status", call,
           "the errors do not match the leader and the alarms");
  }
  if (status.raftindex() > committed_ ||
      status.raftappliedindex() > status.raftindex() ||
      status.raftterm() != call.header.raft_term() ||
      status.dbsizeinuse() > status.dbsize()) {
    Report(
        "key_status", call,
        absl::StrCat("the numbers contradict each other or the commit index ",
                     committed_));
  }
}

// Any hash function will do if it depends on the keys, and members with the
// same history agree.
void CallChecker::CheckHash(const CallPtr& call, int64_t asked) {
  const Outcome& outcome = call->outcome;
  const auto* full =
      outcome.ok() ? As<pb::HashKVResponse>(*outcome.response) : nullptr;
  const bool is_possible = std::ranges::any_of(
      model_.FromRevision(call->server.revision), [&](const State& state) {
        if (const auto error = state.CheckReadable(asked)) {
          return outcome.FailedWith(*error);
        }
        return outcome.ok() &&
               (full == nullptr || full->compact_revision() == state.compacted);
      });
  // Hashing many keys takes several steps, during which the latest revision can
  // change and be compacted.
  if (asked <= 0 && outcome.FailedWith(Error::kCompacted)) return;
  if (!is_possible) {
    return Report(
        "key_digest", *call,
        "the result does not match the revisions that the member has");
  }
  if (full == nullptr) return;
  const int64_t hashed = full->hash_revision();
  if (asked > 0 ? hashed != asked
                : hashed < std::max<int64_t>(call->server.revision, 1) ||
                      hashed > model_.latest().revision) {
    return Report("key_digest", *call, "the member hashed another revision");
  }
  if (asked <= 0 && full->header().revision() != hashed) {
    return Report("key_digest", *call,
                  "the header has another revision than the hash");
  }
  if (!call->server.hashes_history.has_value()) return;
  auto& hashes =
      hashes_[*call->server.hashes_history ? full->compact_revision() : -1];
  const auto known = hashes.try_emplace(hashed, full->hash(), call).first;
  if (known->second.first != full->hash()) {
    Report("key_digest", *call, "the same revision had another hash",
           {known->second.second->AsEvidence()});
  }
  if (known == hashes.begin()) return;
  const auto& [revision, earlier] = *std::prev(known);
  const Span all = {"", NoEnd()};
  if (earlier.first == full->hash() &&
      model_.keys().Scan(all, revision) != model_.keys().Scan(all, hashed)) {
    Report("key_digest", *call, "different keys had the same hash",
           {earlier.second->AsEvidence()});
  }
}

}  // namespace jaco::sim::key_api
