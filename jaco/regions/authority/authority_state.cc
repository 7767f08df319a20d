#include "jaco/regions/authority/authority_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/validate.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/job_state.h"

namespace jaco::regions {
namespace {

// Returns the table of another resource, which has the class `Table`.
template <typename Row, typename Table = fsm::Table<Row>>
Table& ForeignTable(fsm::Tables* tables) {
  fsm::AnyTable* const table = tables->TableOf(fsm::RowTraits<Row>::kPrefix);
  JACO_CHECK(table != nullptr);
  return static_cast<Table&>(*table);
}

template <typename Row>
std::optional<CopiedRow> CopyOfRow(const Row* row, Row* (CopiedRow::*field)()) {
  if (row == nullptr) return std::nullopt;
  CopiedRow copy;
  *(copy.*field)() = *row;
  return copy;
}

template <typename Row>
void AddKeysOf(const fsm::Table<Row>& table, std::set<std::string>& keys) {
  for (const auto& [name, row] : table.rows()) keys.insert(KeyNamed<Row>(name));
}

void AuditCopy(const fsm::CommandContext& context, absl::string_view key,
               absl::string_view value) {
  context.Audit(fsm::AUDIT_TYPE_REGION_CHANGE, key, value);
}

}  // namespace

AuthorityState::AuthorityState(fsm::Tables* tables, const fsm::StateLimits&)
    : following_(tables, fsm::OnRestore::kStays),
      marks_(tables, fsm::OnRestore::kReplaced),
      revocations_(tables),
      tokens_(ForeignTable<fsm::Token, fsm::TokenTable>(tables)),
      policies_(ForeignTable<fsm::Policy>(tables)),
      roles_(ForeignTable<fsm::AclRole>(tables)),
      namespaces_(ForeignTable<jobs::Namespace>(tables)),
      pools_(ForeignTable<jobs::NodePool>(tables)),
      regions_(ForeignTable<Region>(tables)),
      identity_(ForeignTable<RegionIdentity, fsm::SingleRow<RegionIdentity>>(
          tables)) {
  tokens_.set_rules(this);
}

fsm::Command AuthorityState::CommandOf(const AuthorityChange& change) {
  fsm::Command command;
  command.set_needs_level(static_cast<uint32_t>(fsm::Feature::kRegions));
  return fsm::CommandWith(std::move(command), kCommand, change);
}

// ---- Queries.

const Following& AuthorityState::following() const {
  const std::optional<Following>& row = following_.row();
  return row ? *row : Following::default_instance();
}

std::optional<CopiedRow> AuthorityState::FindRow(const std::string& key) const {
  const CopiedKind* const kind = KindOfKey(key);
  if (kind == nullptr) return std::nullopt;
  const std::string name = key.substr(kind->prefix.size());
  if (kind->kind == CopiedRow::kToken)
    return CopyOfRow(tokens_.Find(name), &CopiedRow::mutable_token);
  if (kind->kind == CopiedRow::kPolicy)
    return CopyOfRow(policies_.Find(name), &CopiedRow::mutable_policy);
  if (kind->kind == CopiedRow::kRole)
    return CopyOfRow(roles_.Find(name), &CopiedRow::mutable_role);
  if (kind->kind == CopiedRow::kNameSpace)
    return CopyOfRow(namespaces_.Find(name), &CopiedRow::mutable_name_space);
  return CopyOfRow(pools_.Find(name), &CopiedRow::mutable_pool);
}

std::set<std::string> AuthorityState::AllKeys() const {
  std::set<std::string> keys;
  for (const auto& [identity, token] : tokens_.rows()) {
    if (token.label().global()) keys.insert(fsm::RowKey(token));
  }
  AddKeysOf(policies_, keys);
  AddKeysOf(roles_, keys);
  AddKeysOf(namespaces_, keys);
  AddKeysOf(pools_, keys);
  AddKeysOf(revocations_, keys);
  for (const auto& [key, mark] : marks_.rows()) keys.insert(key);
  return keys;
}

// A token's modify index also rises when a revocation restricts it. Nothing
// else can change a copied token here.
const CopyMark* AuthorityState::MarkOfToken(const fsm::Token& token) const {
  if (!token.label().global()) return nullptr;
  const CopyMark* const mark = marks_.Find(fsm::RowKey(token));
  const bool holds = mark != nullptr &&
                     mark->index() > following().adopted_index() &&
                     mark->create_index() == token.create_index();
  return holds ? mark : nullptr;
}

const CopyMark* AuthorityState::MarkOf(const std::string& key,
                                       const CopiedRow& row) const {
  if (row.has_token()) return MarkOfToken(row.token());
  const CopyMark* const mark = marks_.Find(key);
  const bool holds = mark != nullptr &&
                     mark->index() > following().adopted_index() &&
                     mark->index() >= IndexesOf(row).modify;
  return holds ? mark : nullptr;
}

std::string AuthorityState::RivalOf(const fsm::Token& token) const {
  for (const std::string& hash : {token.hash(), token.former_hash()}) {
    const fsm::Token* const other = tokens_.FindByHash(hash);
    if (other != nullptr && other->identity() != token.identity())
      return other->identity();
  }
  return "";
}

size_t AuthorityState::CountSuspended() const {
  if (marks_.rows().empty()) return 0;
  size_t count = 0;
  for (const auto& [identity, token] : tokens_.rows())
    count += token.revoked_at_unix_ms() == 0 && IsSuspended(token) ? 1 : 0;
  return count;
}

const std::string& AuthorityState::own_key() const {
  const std::optional<RegionIdentity>& identity = identity_.row();
  return identity ? identity->key() : RegionIdentity::default_instance().key();
}

bool AuthorityState::IsCurrent(const CopyMark& mark) const {
  return mark.own_key() == own_key() && IsMember(mark.source());
}

bool AuthorityState::IsMember(const std::string& key) const {
  const std::optional<RegionIdentity>& identity = identity_.row();
  if (!identity || identity->detached() || identity->key() == key) return false;
  const Region* const own = regions_.Find(identity->key());
  const Region* const other = regions_.Find(key);
  return own != nullptr && !own->removed() && other != nullptr &&
         !other->removed();
}

// ---- Tokens.

bool AuthorityState::WasWithdrawn(absl::string_view hash) const {
  return revocations_.Find(std::string(hash)) != nullptr;
}

bool AuthorityState::IsCopy(const fsm::Token& token) const {
  return MarkOfToken(token) != nullptr;
}

bool AuthorityState::IsSuspended(const fsm::Token& token) const {
  const CopyMark* const mark = MarkOfToken(token);
  return mark != nullptr && !IsCurrent(*mark);
}

// A cluster without a key has never been federated, and must not get new rows.
void AuthorityState::OnRevoked(const Context& context,
                               const fsm::Token& token) {
  if (!identity_.row() || !token.label().global()) return;
  for (Revocation& row : RevocationsOf(token))
    Withdraw(context, std::move(row));
}

void AuthorityState::OnRotated(const Context& context, const fsm::Token& before,
                               const std::string& new_hash) {
  if (!identity_.row() || !before.label().global()) return;
  const int64_t until = tokens_.Find(before.identity())->former_until_unix_ms();
  Revocation row;
  row.set_time_unix_ms(context.time_unix_ms);
  row.set_hash(before.hash());
  row.set_successor(new_hash);
  row.set_valid_until_unix_ms(std::max<int64_t>(until, 1));
  Withdraw(context, row);
  // The rotation also ends the grace period of the previous one.
  row.set_hash(before.former_hash());
  row.set_successor(before.hash());
  row.set_valid_until_unix_ms(1);
  Withdraw(context, std::move(row));
}

void AuthorityState::Withdraw(const Context& context, Revocation row) {
  for (const std::string& hash : revocations_.Merge(std::move(row))) {
    const fsm::Token* const token = tokens_.FindByHash(hash);
    if (token != nullptr && Restrict(*token, context.index)) {
      context.Audit(fsm::AUDIT_TYPE_TOKEN_REVOKE, "identity",
                    token->identity());
    }
  }
}

bool AuthorityState::Restrict(const fsm::Token& token, raft::LogIndex index) {
  fsm::Token restricted = token;
  if (!revocations_.Restrict(restricted)) return false;
  restricted.set_modify_index(index.value());
  tokens_.Replace(token, std::move(restricted));
  return token.revoked_at_unix_ms() != 0;
}

// The backup lacks the later revocations. The tokens become copies from the
// cluster that was backed up, whose key is no longer trusted.
void AuthorityState::SuspendIfDetached(raft::LogIndex index) {
  const auto is_member = [](const auto& row) { return !row.second.removed(); };
  const Region* const own = regions_.Find(own_key());
  if (own == nullptr || own->removed() || !identity_.row()->detached() ||
      std::ranges::count_if(regions_.rows(), is_member) < 2)
    return;
  for (const auto& [identity, token] : tokens_.rows()) {
    if (token.label().global() && !IsCopy(token))
      PutMark(fsm::RowKey(token), own_key(), index, token.create_index());
  }
}

void AuthorityState::OnRestored(raft::LogIndex index, RestoredFrom /*from*/) {
  SuspendIfDetached(index);
  if (!revocations_.rows().empty()) {
    for (const auto& [identity, token] : tokens_.rows()) Restrict(token, index);
  }
  if (!following_.row()) return;
  Following row = following();
  row.set_version(row.version() + 1);
  row.clear_accepted_plan();
  row.clear_report();
  following_.Put(std::move(row));
}

// ---- Commands.

void AuthorityState::AddCommands(fsm::Commands* commands) {
  commands_ = commands;
  commands->Handle<AuthorityChange>(
      kCommand,
      [this](const Context& context,
             const AuthorityChange& change) -> absl::StatusOr<std::string> {
        const absl::Status status = Apply(context, change);
        if (!status.ok()) return status;
        return "";
      });
}

absl::Status AuthorityState::Apply(const Context& context,
                                   const AuthorityChange& change) {
  if (!context.has_cluster) {
    return MakeError(ErrorCode::kClusterUninitialized,
                     "cannot follow a region: the cluster is not initialized");
  }
  if (change.has_accept()) return Accept(context, change.accept());
  if (change.has_merge() || change.has_keep_tokens()) {
    change.has_merge() ? Merge(context, change.merge()) : KeepTokens(context);
    return absl::OkStatus();
  }
  if (change.version() != following().version()) {
    return MakeError(ErrorCode::kConflict,
                     "the copy of the authoritative region changed meanwhile");
  }
  if (change.has_copy()) return Copy(context, change.copy());
  return Follow(context, change.follow());
}

// The source stays, so that a later authority is compared with it.
absl::Status AuthorityState::Follow(const Context& context,
                                    const std::string& authority) {
  if (!authority.empty()) {
    absl::Status status = fsm::ValidateName("region name", authority);
    if (!status.ok()) return status;
  }
  Following row = following();
  // The operator has made this region authoritative, and still trusts the
  // former one.
  if (authority.empty() && IsMember(row.source().key()) &&
      CountSuspended() == 0)
    row.set_adopted_index(context.index.value());
  authority.empty() ? AuditCopy(context, "stopped_following", row.authority())
                    : AuditCopy(context, "follows", authority);
  row.set_authority(authority);
  row.set_version(row.version() + 1);
  row.clear_accepted_plan();
  row.clear_report();
  following_.Put(std::move(row));
  return absl::OkStatus();
}

absl::Status AuthorityState::Accept(const Context& context,
                                    const std::string& plan) {
  const CopyReport& report = following().report();
  if (plan.empty() || plan != report.plan() || !report.error().empty()) {
    return MakeError(ErrorCode::kConflict,
                     "the changes that wait are no longer these; run `jaco "
                     "region sync` to see them");
  }
  Following row = following();
  row.set_accepted_plan(plan);
  following_.Put(std::move(row));
  AuditCopy(context, "accepted", plan);
  return absl::OkStatus();
}

void AuthorityState::KeepTokens(const Context& context) {
  const size_t count = CountSuspended();
  if (count == 0) return;
  Following row = following();
  row.set_adopted_index(context.index.value());
  row.set_version(row.version() + 1);
  following_.Put(std::move(row));
  AuditCopy(context, "kept_tokens", absl::StrCat(count));
}

void AuthorityState::Merge(const Context& context,
                           const AuthorityChange::Merge& merge) {
  for (const Revocation& row : merge.revocations()) Withdraw(context, row);
  for (const std::string& name : merge.pools()) {
    if (pools_.Find(name) != nullptr) continue;
    jobs::Command command;
    command.mutable_pool_put()->set_name(name);
    RunJobCommand(context, command);
  }
}

absl::Status AuthorityState::Copy(const Context& context,
                                  const AuthorityChange::Copy& copy) {
  const bool needs_source =
      copy.has_source() || copy.binds() || copy.steps_size() > 0;
  if (following().authority().empty() ||
      (needs_source &&
       (!IsMember(copy.source().key()) || copy.own_key() != own_key()))) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     "the authoritative region is no longer trusted");
  }
  Following row = following();
  row.set_version(row.version() + 1);
  if (copy.rolled_back()) row.set_rolled_back(true);
  if (copy.binds()) {
    AuditCopy(context, "copies_from", row.authority());
    *row.mutable_source() = copy.source();
    row.clear_source_index();
    row.clear_source_digest();
    row.clear_rolled_back();
  }
  if (copy.source_index() != 0) {
    row.set_source_index(copy.source_index());
    row.set_source_digest(copy.source_digest());
  }
  if (copy.has_report()) {
    const CopyReport& report = copy.report();
    if (!report.plan().empty() && row.report().plan().empty())
      AuditCopy(context, "held", report.reason());
    if (report.plan() != row.accepted_plan() || !report.error().empty())
      row.clear_accepted_plan();
    *row.mutable_report() = report;
    row.set_reported_at_unix_ms(context.time_unix_ms);
  }
  following_.Put(std::move(row));
  for (const AuthorityChange::Step& step : copy.steps())
    TakeStep(context, copy.source().key(), step);
  return absl::OkStatus();
}

void AuthorityState::TakeStep(const Context& context, const std::string& source,
                              const AuthorityChange::Step& step) {
  const std::string& key = step.key();
  const std::optional<CopiedRow> known = FindRow(key);
  if (step.expected() != (known ? IndexesOf(*known).modify : 0)) return;
  if (step.has_remove()) {
    if (known && !RemoveRow(context, *known)) return;
    if (known) AuditCopy(context, "deleted", key);
    if (HasMark(key)) marks_.Remove(key);
    return;
  }
  if (step.has_put()) {
    if (!IsValidCopy(key, step.put()) || !PutRow(context, step.put(), known))
      return;
    AuditCopy(context, "copied", key);
  }
  const std::optional<CopiedRow> row = FindRow(key);
  if (row) PutMark(key, source, context.index, IndexesOf(*row).create);
}

void AuthorityState::PutMark(const std::string& key, const std::string& source,
                             raft::LogIndex index, uint64_t create_index) {
  CopyMark mark;
  mark.set_key(key);
  mark.set_source(source);
  mark.set_own_key(own_key());
  mark.set_index(index.value());
  mark.set_create_index(create_index);
  marks_.Put(std::move(mark));
}

bool AuthorityState::PutRow(const Context& context, CopiedRow row,
                            const std::optional<CopiedRow>& known) {
  const uint64_t index = context.index.value();
  const uint64_t created = known ? IndexesOf(*known).create : index;
  SetIndexes({row.has_token() ? row.token().create_index() : created, index},
             row);
  if (row.has_token()) {
    if (!RivalOf(row.token()).empty()) return false;
    revocations_.Restrict(*row.mutable_token());
    tokens_.Put(row.token());
  }
  if (row.has_policy()) policies_.Put(row.policy());
  if (row.has_role()) roles_.Put(row.role());
  if (row.has_name_space()) namespaces_.Put(row.name_space());
  if (row.has_pool()) pools_.Put(row.pool());
  return true;
}

bool AuthorityState::RemoveRow(const Context& context, const CopiedRow& row) {
  if (row.has_token()) tokens_.Remove(row.token().identity());
  if (row.has_policy()) policies_.Remove(row.policy().name());
  if (row.has_role()) roles_.Remove(row.role().id());
  if (!row.has_name_space() && !row.has_pool()) return true;
  // The default namespace exists without a row, so its jobs do not need one.
  if (row.name_space().name() == jobs::kDefaultNamespace) {
    namespaces_.Remove(row.name_space().name());
    return true;
  }
  // The job state refuses these commands if something has begun to use the row.
  jobs::Command command;
  row.has_pool() ? command.set_pool_delete(row.pool().name())
                 : command.set_namespace_delete(row.name_space().name());
  return RunJobCommand(context, command);
}

bool AuthorityState::RunJobCommand(const Context& context,
                                   const google::protobuf::Message& command) {
  const fsm::Command outer =
      fsm::CommandWith({}, jobs::JobState::kCommand, command);
  return commands_->Run(context, outer, &command).ok();
}

}  // namespace jaco::regions
