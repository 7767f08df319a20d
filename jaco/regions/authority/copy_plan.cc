#include "jaco/regions/authority/copy_plan.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/server/crypto/sha256.h"
#include "jaco/variables/variable_state.h"

namespace jaco::regions {
namespace {

// How the mirror relates to what the region has copied before.
enum class History { kFirst, kSame, kRestored, kRolledBack, kReplaced };

History HistoryOf(const Following& following, const Mirror& mirror) {
  if (!following.has_source()) return History::kFirst;
  if (following.source().key() != mirror.source.key())
    return History::kReplaced;
  if (following.rolled_back() ||
      mirror.source.restore_index() < following.source().restore_index() ||
      mirror.ContinuityOf(following) == CopyResponse::CONTINUITY_BROKEN)
    return History::kRolledBack;
  return following.source().restore_index() == mirror.source.restore_index()
             ? History::kSame
             : History::kRestored;
}

std::string ReasonToHold(History history, const std::string& authority) {
  const char* reason = " would delete or overwrite what this region has";
  if (history == History::kRestored) reason = " was restored from a snapshot";
  if (history == History::kRolledBack) reason = " may have lost recent changes";
  if (history == History::kReplaced)
    reason = " is not the cluster from which this region has copied before";
  const bool is_own = history == History::kFirst || history == History::kSame;
  return absl::StrCat(is_own ? "following region " : "region ", authority,
                      reason);
}

// Returns true for a pool as a node creates it, which has nothing to lose.
bool IsBarePool(const CopiedRow& row) {
  return row.has_pool() && row.pool().description().empty() &&
         row.pool().meta().empty();
}

// Returns true if `keys` has a policy or role that `row` gets permissions from,
// or a policy of such a role.
bool DependsOnAny(const CopiedRow& row, const std::set<std::string>& keys,
                  const Mirror& mirror) {
  if (keys.empty()) return false;
  const fsm::TokenScope& scope = row.token().scope();
  for (const std::string& name :
       row.has_role() ? row.role().policies() : scope.policies()) {
    if (keys.contains(KeyNamed<fsm::Policy>(name))) return true;
  }
  return std::ranges::any_of(scope.role_ids(), [&](const std::string& id) {
    const std::string key = KeyNamed<fsm::AclRole>(id);
    const auto role = mirror.rows.find(key);
    return keys.contains(key) || (role != mirror.rows.end() &&
                                  DependsOnAny(role->second, keys, mirror));
  });
}

// One row of the two regions.
struct RowPair {
  std::string key;
  std::optional<CopiedRow> local;
  std::optional<CopiedRow> wanted;
  bool adds = false;  // `local` is absent, or a token that is no longer valid
  bool held = false;

  Difference Describe(absl::string_view note) const {
    const CopiedKind& kind = *KindOfKey(key);
    Difference difference;
    difference.set_kind(std::string(kind.name));
    difference.set_name(key.substr(kind.prefix.size()));
    if (local && local->has_role()) difference.set_name(local->role().name());
    if (wanted && wanted->has_role())
      difference.set_name(wanted->role().name());
    difference.set_action(adds ? "add" : wanted ? "change" : "delete");
    difference.set_note(std::string(note));
    return difference;
  }
};

class CopyPlanner {
 public:
  CopyPlanner(const fsm::ClusterState& state, const Mirror& mirror,
              History history, int64_t now_unix_ms)
      : state_(state),
        mirror_(mirror),
        history_(history),
        now_unix_ms_(now_unix_ms) {}

  CopyPlan Run(const std::set<std::string>& keys) && {
    for (const std::string& key : keys) CompareRevocations(key);
    // Revocations come first and alone: they are never held, and they change
    // which tokens differ.
    if (!plan_.commands.empty()) {
      plan_.open = keys;
      return std::move(plan_);
    }
    for (const CopiedKind& kind : kCopiedKinds) {
      for (auto key = keys.lower_bound(std::string(kind.prefix));
           key != keys.end() && absl::StartsWith(*key, kind.prefix); ++key)
        Compare(*key);
    }
    if (MayUndoLostWrites()) {
      return CopyPlanner(state_, mirror_, History::kRolledBack, now_unix_ms_)
          .Run(keys);
    }
    const bool holds = DecideToHold();
    for (const RowPair& pair : differing_)
      holds&& pair.held ? Hold(pair) : Carry(pair);
    if (!holds || history_ != History::kFirst) {
      for (const RowPair& pair : unmarked_) AddStep(pair).set_mark(true);
    }
    MakeCommands(holds);
    return std::move(plan_);
  }

 private:
  void CompareRevocations(const std::string& key) {
    constexpr absl::string_view kPrefix = fsm::RowTraits<Revocation>::kPrefix;
    if (!absl::StartsWith(key, kPrefix)) {
      // Tokens that were revoked before their region had joined have no rows.
      if (const auto row = mirror_.rows.find(key); row != mirror_.rows.end())
        LearnIfRevoked(row->second);
      if (const auto row = own_.FindRow(key)) LearnIfRevoked(*row);
      return;
    }
    const auto found = mirror_.revocations.find(key);
    const Revocation* const remote =
        found == mirror_.revocations.end() ? nullptr : &found->second;
    if (remote != nullptr) Learn(*remote);
    const Revocation* const local =
        own_.revocations().Find(key.substr(kPrefix.size()));
    if (local == nullptr || !AddsTo(*local, remote)) return;
    plan_.open.insert(key);
    if (plan_.offer.revocations_size() < kMergeRowsMax)
      *plan_.offer.add_revocations() = *local;
  }

  void LearnIfRevoked(const CopiedRow& row) {
    const fsm::Token& token = row.token();
    if (token.revoked_at_unix_ms() == 0 || !token.label().global()) return;
    for (const Revocation& revocation : RevocationsOf(token)) Learn(revocation);
  }

  void Learn(const Revocation& row) {
    if (!own_.revocations().IsNews(row)) return;
    std::vector<AuthorityChange>& commands = plan_.commands;
    if (commands.empty() ||
        commands.back().merge().revocations_size() == kMergeRowsMax)
      commands.emplace_back();
    *commands.back().mutable_merge()->add_revocations() = row;
  }

  bool IsOver(const std::optional<CopiedRow>& row) const {
    if (!row) return true;
    const fsm::Token& token = row->token();
    return token.revoked_at_unix_ms() != 0 ||
           (token.expires_at_unix_ms() != 0 &&
            token.expires_at_unix_ms() <= now_unix_ms_);
  }

  void Compare(const std::string& key) {
    RowPair pair = {key, own_.FindRow(key), std::nullopt};
    if (const auto row = mirror_.rows.find(key); row != mirror_.rows.end())
      pair.wanted = row->second;
    pair.adds = IsOver(pair.local);
    const CopiedRow::KindCase kind = KindOfKey(key)->kind;
    if (mirror_.unsupported.contains(key)) {
      Skip(pair, "it needs a newer version of jaco in this region");
      if (kind == CopiedRow::kNameSpace || kind == CopiedRow::kPool) return;
    }
    if (kind == CopiedRow::kToken && !PrepareToken(pair)) return;
    if (pair.local && pair.wanted &&
        HaveSameContent(*pair.local, *pair.wanted)) {
      if (IsMarkedBySource(pair)) return;
      plan_.open.insert(key);
      unmarked_.push_back(std::move(pair));
    } else if (pair.wanted || !pair.adds) {
      Classify(std::move(pair));
    } else if (!mirror_.rows.contains(key) &&
               (pair.local || own_.HasMark(key))) {
      // The authority has purged a token that is over, or only a mark is left.
      plan_.open.insert(key);
      if (history_ == History::kSame) AddStep(pair).set_remove(true);
    }
  }

  // Returns false if the local row must be left alone.
  bool PrepareToken(RowPair& pair) {
    if (pair.wanted) {
      fsm::Token& token = *pair.wanted->mutable_token();
      own_.revocations().Restrict(token);
      const bool was_revoked = pair.local &&
                               pair.local->token().revoked_at_unix_ms() != 0 &&
                               pair.local->token().hash() == token.hash();
      if (was_revoked || token.revoked_at_unix_ms() != 0 ||
          (pair.adds && IsOver(pair.wanted)))
        pair.wanted.reset();
    }
    if (pair.wanted &&
        DependsOnAny(*pair.wanted, mirror_.unsupported, mirror_)) {
      Skip(pair, "a policy or role of it needs a newer version of jaco here");
      pair.wanted.reset();
    }
    const bool is_local = pair.local && !pair.local->token().label().global();
    if (!pair.wanted) return !is_local;
    const std::string rival = own_.RivalOf(pair.wanted->token());
    if (is_local && !pair.adds) {
      Skip(pair, "a local token has this name; revoke one of the two");
      return false;
    }
    if (!rival.empty())
      Skip(pair, absl::StrCat("the token ", rival, " has the same secret"));
    return rival.empty();
  }

  bool IsMarkedBySource(const RowPair& pair) const {
    const CopyMark* const mark =
        pair.local ? own_.MarkOf(pair.key, *pair.local) : nullptr;
    return mark != nullptr && mark->source() == mirror_.source.key() &&
           own_.IsCurrent(*mark);
  }

  void Classify(RowPair pair) {
    plan_.open.insert(pair.key);
    if (pair.local && !pair.adds) {
      const CopyMark* const mark = own_.MarkOf(pair.key, *pair.local);
      const bool is_copy = mark != nullptr;
      const bool is_bare = IsBarePool(*pair.local);
      if (is_bare && !is_copy && !pair.wanted && OfferPool(*pair.local)) return;
      // A row may have come from another cluster that had the authority's name.
      const bool is_current_copy = is_copy && history_ == History::kSame &&
                                   mark->source() == mirror_.source.key();
      const bool is_wanted_bare_pool = is_bare && pair.wanted;
      pair.held = !is_current_copy && !is_wanted_bare_pool;
    } else if (pair.wanted) {
      pair.held = !IsHarmlessAddition(*pair.wanted) ||
                  DependsOnAny(*pair.wanted, held_keys_, mirror_);
    }
    if (pair.held) held_keys_.insert(pair.key);
    differing_.push_back(std::move(pair));
  }

  // A node creates its pool in its own region, which passes the pool on.
  bool OfferPool(const CopiedRow& row) {
    const std::string& name = row.pool().name();
    const auto is_in_pool = [&name](const auto& host) {
      return jobs::PoolOf(host.second.facts()) == name;
    };
    if (std::ranges::none_of(state_.Get<jobs::JobState>().tables().hosts(),
                             is_in_pool))
      return false;
    if (history_ == History::kSame && plan_.offer.pools_size() < kMergeRowsMax)
      plan_.offer.add_pools(name);
    return true;
  }

  // In another history, a row that this region lacks may have been deleted on
  // purpose, unless it was created after the restore.
  bool IsHarmlessAddition(const CopiedRow& row) const {
    if (history_ == History::kFirst || history_ == History::kSame ||
        row.has_pool() ||
        (row.has_name_space() && !row.name_space().has_grants()))
      return true;
    const RowIndexes indexes = IndexesOf(row);
    return history_ == History::kRestored &&
           std::min(indexes.create, indexes.modify) >
               mirror_.source.restore_index();
  }

  // If the authority cannot confirm the last copy, only rows that it has
  // written since are certain to be newer. A missing row may never have existed
  // there.
  bool MayUndoLostWrites() const {
    if (history_ != History::kSame ||
        mirror_.ContinuityOf(following_) == CopyResponse::CONTINUITY_KEPT)
      return false;
    return std::ranges::any_of(differing_, [this](const RowPair& pair) {
      return pair.wanted
                 ? IndexesOf(*pair.wanted).modify <= following_.source_index()
                 : UseOf(pair).empty();
    });
  }

  // Returns true if changes must wait for the operator.
  bool DecideToHold() {
    if (held_keys_.empty()) return false;
    server::Sha256 digest;
    digest.Add(absl::StrCat(mirror_.source.key(), " ",
                            mirror_.source.restore_index()));
    for (RowPair& pair : differing_) {
      pair.held |= history_ == History::kFirst;
      if (!pair.held) continue;
      digest.Add(absl::StrCat(
          " ", pair.key, " ", pair.local ? IndexesOf(*pair.local).modify : 0,
          " ", pair.wanted ? pair.wanted->SerializeAsString() : ""));
    }
    const std::string id = absl::BytesToHexString(digest.Finish().substr(0, 6));
    if (id == following_.accepted_plan()) return false;
    report_.set_plan(id);
    report_.set_reason(ReasonToHold(history_, following_.authority()));
    return true;
  }

  // Returns why a row that the authority lacks must stay, or an empty string.
  std::string UseOf(const RowPair& pair) const {
    if (pair.wanted || !pair.local) return "";
    UsageRequest usage;
    usage.set_name_space(pair.local->name_space().name());
    usage.set_pool(pair.local->pool().name());
    return std::string(CheckNotInUse(state_, usage).message());
  }

  void Hold(const RowPair& pair) {
    report_.set_held_count(report_.held_count() + 1);
    held_.push_back(
        pair.Describe(UseOf(pair).empty() ? "" : "once it is no longer used"));
  }

  void Carry(const RowPair& pair) {
    const std::string use = UseOf(pair);
    if (pair.wanted) {
      *AddStep(pair).mutable_put() = *pair.wanted;
    } else if (use.empty()) {
      AddStep(pair).set_remove(true);
    } else {
      Skip(pair, use);
      if (!IsMarkedBySource(pair)) AddStep(pair).set_mark(true);
    }
  }

  void Skip(const RowPair& pair, absl::string_view why) {
    plan_.open.insert(pair.key);
    report_.set_skipped_count(report_.skipped_count() + 1);
    if (report_.skipped_size() == kListedDifferencesMax) return;
    Difference& difference = *report_.add_skipped() = pair.Describe(why);
    if (!pair.adds && mirror_.unsupported.contains(pair.key))
      difference.set_action("change");
  }

  AuthorityChange::Step& AddStep(const RowPair& pair) {
    AuthorityChange::Step& step = steps_.emplace_back();
    step.set_key(pair.key);
    step.set_expected(pair.local ? IndexesOf(*pair.local).modify : 0);
    return step;
  }

  AuthorityChange::Copy& AddCommand() {
    const uint64_t version = following_.version() + plan_.commands.size();
    AuthorityChange& change = plan_.commands.emplace_back();
    change.set_version(version);
    *change.mutable_copy()->mutable_source() = mirror_.source;
    change.mutable_copy()->set_own_key(own_.own_key());
    return *change.mutable_copy();
  }

  void AddStepCommands() {
    // Tokens go before, and come after, the rows that give them permissions.
    std::ranges::stable_sort(steps_, {}, [](const AuthorityChange::Step& step) {
      if (!step.has_remove()) return 1;
      return KindOfKey(step.key())->kind == CopiedRow::kToken ? 0 : 2;
    });
    AuthorityChange::Copy* copy = &AddCommand();
    size_t bytes = 0;
    for (AuthorityChange::Step& step : steps_) {
      if (copy->steps_size() == kCopyStepsMax || bytes >= kCopyBytesMax) {
        copy = &AddCommand();
        bytes = 0;
      }
      bytes += step.ByteSizeLong();
      *copy->add_steps() = std::move(step);
    }
  }

  void MakeCommands(bool holds) {
    // A long list shows what would be lost before what would be added.
    std::ranges::stable_sort(held_, std::greater<>(), &Difference::action);
    held_.resize(std::min<size_t>(held_.size(), kListedDifferencesMax));
    for (Difference& one : held_) *report_.add_held() = std::move(one);
    const bool binds = !holds && history_ != History::kSame;
    const bool is_bound = binds || history_ == History::kSame;
    const bool rolls_back =
        holds && history_ == History::kRolledBack && !following_.rolled_back();
    const bool reports =
        !following_.has_report() ||
        following_.report().SerializeAsString() != report_.SerializeAsString();
    const bool advances =
        is_bound &&
        (following_.source_digest() != mirror_.digest ||
         mirror_.ContinuityOf(following_) != CopyResponse::CONTINUITY_KEPT);
    if (steps_.empty() && !binds && !rolls_back && !reports && !advances)
      return;
    AddStepCommands();
    AuthorityChange::Copy& first = *plan_.commands.front().mutable_copy();
    first.set_binds(binds);
    first.set_rolled_back(rolls_back);
    AuthorityChange::Copy& last = *plan_.commands.back().mutable_copy();
    if (is_bound) {
      last.set_source_index(mirror_.index);
      last.set_source_digest(mirror_.digest);
    }
    if (reports) *last.mutable_report() = report_;
  }

  const fsm::ClusterState& state_;
  const Mirror& mirror_;
  const History history_;
  const int64_t now_unix_ms_;
  const AuthorityState& own_ = state_.Get<AuthorityState>();
  const Following& following_ = own_.following();

  std::vector<RowPair> differing_;
  std::vector<RowPair> unmarked_;  // Equal, but not yet known as copies.
  std::set<std::string> held_keys_;
  std::vector<Difference> held_;
  std::vector<AuthorityChange::Step> steps_;
  CopyReport report_;
  CopyPlan plan_;
};

}  // namespace

CopyPlan PlanCopy(const fsm::ClusterState& state, const Mirror& mirror,
                  const std::set<std::string>& keys, int64_t now_unix_ms) {
  const History history =
      HistoryOf(state.Get<AuthorityState>().following(), mirror);
  return CopyPlanner(state, mirror, history, now_unix_ms).Run(keys);
}

std::set<std::string> AllKeysOf(const fsm::ClusterState& state,
                                const Mirror& mirror) {
  std::set<std::string> keys = state.Get<AuthorityState>().AllKeys();
  for (const auto& [key, row] : mirror.rows) keys.insert(key);
  for (const auto& [key, row] : mirror.revocations) keys.insert(key);
  keys.insert(mirror.unsupported.begin(), mirror.unsupported.end());
  return keys;
}

absl::Status CheckNotInUse(const fsm::ClusterState& state,
                           const UsageRequest& usage) {
  const jobs::JobTables& tables = state.Get<jobs::JobState>().tables();
  if (!usage.pool().empty()) return jobs::CheckPoolUnused(tables, usage.pool());
  const std::string& name = usage.name_space();
  if (name.empty() || name == jobs::kDefaultNamespace) return absl::OkStatus();
  if (!state.Get<fsm::VariableState>().HasNamespace(name))
    return jobs::CheckNamespaceUnused(tables, name);
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("namespace \"", name,
                                "\" has variables; delete them first"));
}

}  // namespace jaco::regions
