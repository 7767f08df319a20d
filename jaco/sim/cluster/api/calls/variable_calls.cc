#include "jaco/sim/cluster/api/calls/variable_calls.h"

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/list_query.h"
#include "jaco/sim/cluster/api/change_ledger.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {
namespace {

constexpr Duration kDefaultLockTime = Seconds(15);

// Only for whole seconds below a minute, and for whole milliseconds below 1 s.
std::string LockTimeText(Duration time) {
  const int64_t ms = time.milliseconds();
  return ms < 1000 ? absl::StrCat(ms, "ms") : absl::StrCat(ms / 1000, "s");
}

json::value SpellLockTime(Duration time, Prng& prng) {
  if (time == kDefaultLockTime) return nullptr;
  return prng.Chance(1, 2) ? json::value(time.nanoseconds())
                           : json::value(LockTimeText(time));
}

std::string DrawVariablePath(Prng& prng) {
  if (prng.Chance(1, 30)) return kOwnVariablePrefix + std::string(124, '~');
  if (prng.Chance(1, 12))
    return kOwnVariablePrefix + OneOf(prng, {"A", "a-_0"});
  return kOwnVariablePrefix + OneOf(prng, {"a", "a", "a/b", "ab", "b"});
}

// Returns the index of the write that stored the items of `variable`.
uint64_t IndexOfItems(const fsm::Variable& variable,
                      const StateHistory& history) {
  for (uint64_t index = variable.modify_index();;) {
    const auto* const after =
        StateAt(history, index).Find<fsm::Variable>(variable.path());
    const auto* const before =
        StateAt(history, index - 1).Find<fsm::Variable>(variable.path());
    if (before == nullptr || after == nullptr ||
        before->modify_index() >= index ||
        before->sealed_items() != after->sealed_items()) {
      return index;
    }
    index = before->modify_index();
  }
}

json::value LockPattern(const fsm::VariableLock* lock) {
  if (lock == nullptr) return nullptr;
  json::object pattern{{"ID", lock->id()}};
  if (lock->path().starts_with(kOwnVariablePrefix)) {
    pattern["TTL"] = LockTimeText(Nanoseconds(lock->ttl_ns()));
    pattern["LockDelay"] = LockTimeText(Nanoseconds(lock->delay_ns()));
  }
  return pattern;
}

// A lock's ID is enough to act as its holder, so only operators may read it.
json::object ListedVariable(const fsm::Variable& variable, const View& view) {
  json::object pattern = VariablePattern(variable);
  if (view.caller.is_operator && !view.caller.read_only) {
    pattern["Lock"] =
        LockPattern(view.state.Find<fsm::VariableLock>(variable.path()));
  }
  return pattern;
}

Expected KeyList(const View& view) {
  const auto keys = view.state.All<fsm::VariableKey>();
  json::array list;
  for (const fsm::VariableKey* key : keys) {
    list.push_back(
        json::object{{"KeyID", key->id()},
                     {"CreateIndex", key->create_index()},
                     {"CreateTime", Nanos(key->create_unix_ms())},
                     {"State", key == keys.back() ? "active" : "rekeying"}});
  }
  return {200, std::move(list)};
}

}  // namespace

struct VariableCalls::Write {
  enum Verb { kPut, kDelete, kAcquire, kRenew, kRelease };

  // Returns the HTTP status for these rows, each of which may be null.
  int StatusFor(const fsm::Variable* old, const fsm::VariableLock* lock) const {
    if (old == nullptr && verb == kDelete) return 204;
    if (old == nullptr && (verb == kRenew || verb == kRelease)) return 404;
    if (!PassesLock(lock)) return 409;
    if (cas && *cas != (old == nullptr ? 0 : old->modify_index())) return 409;
    return verb == kDelete ? 204 : 200;
  }

  bool PassesLock(const fsm::VariableLock* lock) const {
    return lock != nullptr ? lock->id() == lock_id
                           : lock_id.empty() || verb == kAcquire;
  }

  // Describes what is wrong with the rows after a successful write.
  std::string EffectProblem(const View& view) const {
    const auto* const old = view.state.Find<fsm::Variable>(path);
    const auto* const now = view.next.Find<fsm::Variable>(path);
    const auto* const old_lock = view.state.Find<fsm::VariableLock>(path);
    const auto* const lock = view.next.Find<fsm::VariableLock>(path);
    const uint64_t index = view.next.index();
    if (verb == kAcquire || verb == kRenew) {
      if (lock == nullptr || lock->renew_index() != index ||
          (old_lock != nullptr) != (lock->id() == lock_id)) {
        return "the lock was not acquired or renewed";
      }
      if (lock->ttl_ns() !=
              (old_lock == nullptr ? ttl.nanoseconds() : old_lock->ttl_ns()) ||
          lock->delay_ns() != (old_lock == nullptr ? delay.nanoseconds()
                                                   : old_lock->delay_ns()))
        return "the lock has the wrong TTL or delay";
    } else if (lock != (verb == kPut ? old_lock : nullptr)) {
      return "the write left the wrong lock";
    }
    if (verb == kDelete)
      return now == nullptr ? "" : "the variable still exists";
    if (verb == kRenew)
      return now == old ? "" : "a renewal changed the variable";
    if (now == nullptr || now->modify_index() != index ||
        now->create_index() != (old == nullptr ? index : old->create_index()) ||
        now->create_unix_ms() !=
            (old == nullptr ? now->modify_unix_ms() : old->create_unix_ms())) {
      return "the variable has the wrong indexes or times";
    }
    const bool kept =
        now->sealed_items() == (old == nullptr ? "" : old->sealed_items());
    return kept == items.empty() ? "" : "the variable has the wrong items";
  }

  Verb verb = kPut;
  std::string path;
  std::optional<uint64_t> cas;
  std::string lock_id;
  Duration ttl = Seconds(10);  // The shortest that the API allows.
  Duration delay = Milliseconds(200);
  json::object items;
};

json::object VariablePattern(const fsm::Variable& variable) {
  return Closed({{"Namespace", "default"},
                 {"Path", variable.path()},
                 {"CreateIndex", variable.create_index()},
                 {"ModifyIndex", variable.modify_index()},
                 {"CreateTime", Nanos(variable.create_unix_ms())},
                 {"ModifyTime", Nanos(variable.modify_unix_ms())}});
}

CallPlan VariableCalls::DrawWrite(const StateAt& now, bool with_locks,
                                  Prng& prng) {
  constexpr const char* kLockParameters[] = {"lock-acquire", "lock-renew",
                                             "lock-release"};
  Write write;
  write.path = DrawVariablePath(prng);
  write.verb = prng.Chance(1, 4) ? Write::kDelete : Write::kPut;
  if (with_locks && prng.Chance(1, 2)) {
    write.verb = static_cast<Write::Verb>(Write::kAcquire + prng.Below(3));
  }
  CallPlan plan(
      write.verb == Write::kDelete ? "DELETE /v1/var/{}" : "PUT /v1/var/{}",
      write.path);
  // A client's knowledge of the index and the lock may be out of date.
  const StateAt known(now.history(),
                      prng.Chance(2, 3)
                          ? now.index()
                          : prng.Between(now.index() / 2, now.index()));
  if (write.verb >= Write::kAcquire) {
    plan.AddQuery(kLockParameters[write.verb - Write::kAcquire], "");
  } else if (prng.Chance(1, 2)) {
    const auto* const old = known.Find<fsm::Variable>(write.path);
    write.cas = old == nullptr || prng.Chance(1, 5) ? 0 : old->modify_index();
    plan.AddQuery("cas", *write.cas);
  }
  const auto* const lock = known.Find<fsm::VariableLock>(write.path);
  if (lock != nullptr && prng.Chance(2, 3)) {
    write.lock_id = lock->id();
  } else if (write.verb > Write::kAcquire || prng.Chance(1, 12)) {
    write.lock_id = "another";
  }
  const std::pair key(write.path, absl::StrCat(++serial_));
  if (write.verb == Write::kPut ||
      (write.verb == Write::kAcquire && prng.Chance(1, 2))) {
    const std::string name = OneOf(prng, {"a", "b", "\"\\"});
    write.items = {{"serial", key.second},
                   {name, OneOf(prng, {"", "x", "\n\xc3\xa4"})}};
    unacknowledged_[key] = write.items;
  }
  if (prng.Chance(1, 12)) write.ttl = kDefaultLockTime;
  if (prng.Chance(1, 24)) write.delay = kDefaultLockTime;
  const json::value ttl = SpellLockTime(write.ttl, prng);
  const json::value delay = SpellLockTime(write.delay, prng);
  plan.request.body = json::serialize(json::object{
      {"Items", write.items},
      {"Lock",
       json::object{
           {"ID", write.lock_id}, {"TTL", ttl}, {"LockDelay", delay}}}});
  plan.invariant = "api_write";
  plan.object = ChangeLedger::VariableObject(write.path);
  plan.model = [this, write](const View& view) { return Outcome(write, view); };
  plan.then = [this, key](const Exchange& exchange) {
    const auto sent = unacknowledged_.extract(key);
    if (!sent.empty() && exchange.response.status == 200) {
      acknowledged_[exchange.Index()] = sent.mapped();
    }
  };
  return plan;
}

Expected VariableCalls::Outcome(const Write& write, const View& view) const {
  if (!view.caller.MayUse(write.verb == Write::kDelete ? "destroy" : "write",
                          write.path)) {
    return Denied(*view.exchange.plan.rule);
  }
  const auto* const old = view.state.Find<fsm::Variable>(write.path);
  const auto* const lock = view.state.Find<fsm::VariableLock>(write.path);
  const auto* shown = view.next.Find<fsm::Variable>(write.path);
  const auto* const next_lock = view.next.Find<fsm::VariableLock>(write.path);
  Expected expected{write.StatusFor(old, lock)};
  const bool done = expected.status < 300;
  if (done) {
    expected.problem = write.EffectProblem(view);
  } else if (shown != old || next_lock != lock) {
    expected.problem = "a conflicting write changed the variable";
  }
  if (expected.status == 204 || (!done && write.verb > Write::kAcquire))
    return expected;
  fsm::Variable blank;
  blank.set_path(write.path);
  if (shown == nullptr || !write.PassesLock(lock)) shown = &blank;
  json::object body = VariablePattern(*shown);
  if (done) body["Lock"] = LockPattern(next_lock);
  if (done && !write.items.empty()) {
    body["Items"] = Closed(write.items);
  } else if (view.caller.MayUse("read", write.path) &&
             !Field(view.exchange.body, "Items").is_null()) {
    // A server that lacks the encryption key omits the items.
    body["Items"] = ItemsOf(*shown, view);
  }
  expected.body = std::move(body);
  return expected;
}

json::value VariableCalls::ItemsOf(const fsm::Variable& variable,
                                   const View& view) const {
  if (variable.sealed_items().empty()) return Closed({});
  const auto known =
      acknowledged_.find(IndexOfItems(variable, view.state.history()));
  if (known != acknowledged_.end()) return Closed(known->second);
  const auto sent = unacknowledged_.find(
      {variable.path(), TextIn(Field(view.exchange.body, "Items"), "serial")});
  if (sent != unacknowledged_.end()) return Closed(sent->second);
  return "the items of a write that got no response";
}

CallPlan VariableCalls::Read(const std::string& path) const {
  CallPlan plan("GET /v1/var/{}", path);
  plan.can_block = true;
  plan.model = [this, path](const View& view) -> Expected {
    const Principal& caller = view.caller;
    if (!caller.MayUse("read", path) ||
        (caller.is_operator && caller.read_only && !caller.privileged))
      return Denied(*view.exchange.plan.rule);
    const auto* const variable = view.state.Find<fsm::Variable>(path);
    if (variable == nullptr) return {404, "variable not found"};
    json::object body = ListedVariable(*variable, view);
    body["Items"] = ItemsOf(*variable, view);
    return {200,
            std::move(body),
            {{"x-nomad-index", absl::StrCat(variable->modify_index())}}};
  };
  return plan;
}

CallPlan VariableCalls::DrawRead(Prng& prng) const {
  const std::string path = DrawVariablePath(prng);
  if (prng.Chance(1, 2)) return Read(path);
  CallPlan plan("GET /v1/vars");
  plan.model = [query = ListQuery::Draw(path, prng, plan)](const View& view) {
    auto rows = view.state.All<fsm::Variable>();
    std::erase_if(rows, [&](const fsm::Variable* row) {
      return !view.caller.MayUse("list", row->path());
    });
    return query.Page(
        rows, &fsm::Variable::path,
        [&](const fsm::Variable& row) { return ListedVariable(row, view); });
  };
  return plan;
}

CallPlan VariableCalls::Rotate() {
  CallPlan plan("PUT /v1/operator/keyring/rotate");
  plan.invariant = "api_write";
  plan.object = "keyring";
  plan.model = [](const View& view) -> Expected {
    const auto all = view.next.All<fsm::VariableKey>();
    if (all.empty()) return {.problem = "there is no encryption key"};
    return {200, json::object{{"Key", json::object{{"KeyID", all.back()->id()},
                                                   {"CreateIndex",
                                                    view.next.index()}}}}};
  };
  return plan;
}

CallPlan VariableCalls::DrawKeyCall(const StateAt& now, Prng& prng) {
  const auto keys = now.All<fsm::VariableKey>();
  if (keys.empty() || prng.Chance(1, 2)) return Rotate();
  if (prng.Chance(2, 3)) {
    CallPlan plan("GET /v1/operator/keyring/keys");
    plan.SetStale(prng.Chance(1, 4), prng);
    plan.model = KeyList;
    return plan;
  }
  const std::string id = Pick(prng, keys)->id();
  CallPlan plan("DELETE /v1/operator/keyring/key/{}", id);
  plan.model = [id](const View& view) -> Expected {
    return {view.state.Where(&fsm::VariableKey::id, id).empty() ? 404 : 400};
  };
  return plan;
}

}  // namespace jaco::sim::api
