#include "jaco/regions/authority/testing/test_region.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "google/protobuf/text_format.h"
#include "jaco/base/check.h"
#include "jaco/base/version.h"
#include "jaco/fsm/testing.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/variables/variable_state.h"

namespace jaco::regions::testing {
namespace {

using fsm::testing::Hash;
using fsm::testing::kTimeUnixMs;

template <typename State>
fsm::NamedResource Named() {
  return {State::kName,
          [](fsm::Tables* tables,
             const fsm::StateLimits& limits) -> std::unique_ptr<fsm::Resource> {
            return std::make_unique<State>(tables, limits);
          }};
}

template <typename Message>
Message FromText(const std::string& text) {
  Message message;
  JACO_CHECK_MSG(google::protobuf::TextFormat::ParseFromString(text, &message),
                 text);
  return message;
}

void Must(const absl::Status& status) {
  JACO_CHECK_MSG(status.ok(), status.message());
}

std::vector<std::string> LinesOf(
    const google::protobuf::RepeatedPtrField<Difference>& differences) {
  std::vector<std::string> lines;
  for (const Difference& one : differences)
    lines.push_back(
        absl::StrCat(one.action(), " ", one.kind(), " ", one.name()));
  return lines;
}

}  // namespace

TestRegion::TestRegion(const std::string& name, int number)
    : state_({}, {Named<fsm::TokenState>(), Named<jobs::JobState>(),
                  Named<fsm::AclState>(), Named<fsm::VariableState>(),
                  Named<FederationState>(), Named<AuthorityState>()}) {
  for (const std::string& prefix : WatchedPrefixes()) {
    state_.OnChange(prefix, [this](raft::LogIndex index, auto changes) {
      feed_.OnRows(state_, index.value(), changes);
      for (const fsm::RowChange& change : changes) open_.insert(change.key());
    });
  }
  fsm::Command init = fsm::testing::Init();
  init.mutable_cluster_init()->set_token_hash(Hash(1'000'000 + number));
  init.mutable_cluster_init()->mutable_nodes(0)->set_feature_level(
      kFeatureLevel);
  Must(Apply(init));
  self_.set_name(name);
  self_.set_cluster_id(name);
  CreateKey(number);
}

void TestRegion::CreateKey(int number) {
  self_.set_key(Hash(number));
  FederationChange create;
  *create.mutable_create()->mutable_self() = self_;
  Must(Apply(FederationState::CommandOf(create)));
}

absl::Status TestRegion::Apply(fsm::Command command) {
  command.set_identity("local");
  command.set_time_unix_ms(kTimeUnixMs);
  return fsm::testing::ApplyNext(state_, command).status;
}

absl::Status TestRegion::Apply(const AuthorityChange& change) {
  return Apply(AuthorityState::CommandOf(change));
}

absl::Status TestRegion::Run(const std::string& command) {
  return Apply(FromText<fsm::Command>(command));
}

absl::Status TestRegion::RunJobs(const std::string& command) {
  return Apply(fsm::CommandWith({}, jobs::JobState::kCommand,
                                FromText<jobs::Command>(command)));
}

absl::Status TestRegion::RunAcl(const std::string& change) {
  return Apply(fsm::CommandWith({}, fsm::AclState::kCommand,
                                FromText<fsm::PolicyChange>(change)));
}

absl::Status TestRegion::Issue(const std::string& identity, uint64_t secret,
                               const std::string& more) {
  const auto known = own().FindRow(KeyNamed<fsm::Token>(identity));
  return Run(absl::StrCat(
      "token_issue { identity: '", identity, "' token_hash: '", Hash(secret),
      "' replaces: ", known ? IndexesOf(*known).modify : 0, " ", more, " }"));
}

absl::Status TestRegion::Rotate(const std::string& identity, uint64_t secret,
                                int64_t grace_ms) {
  const auto known = own().FindRow(KeyNamed<fsm::Token>(identity));
  return Run(absl::StrCat(
      "token_rotate { identity: '", identity, "' token_hash: '", Hash(secret),
      "' modify_index: ", known ? IndexesOf(*known).modify : 0,
      " grace_ms: ", grace_ms, " }"));
}

absl::Status TestRegion::Revoke(const std::string& identity) {
  return Apply(fsm::testing::Revoke(identity));
}

absl::Status TestRegion::PutPolicy(const std::string& name,
                                   const std::string& source) {
  return RunAcl(absl::StrCat("put { name: '", name, "' source: '", source,
                             "' rules { granted: 1 } }"));
}

void TestRegion::Restore(const std::string& snapshot) {
  fsm::Command command;
  fsm::RestorePiece& piece = *command.mutable_state_restore()->mutable_piece();
  piece.set_restore_id("r");
  piece.set_total(snapshot.size());
  piece.set_data(snapshot);
  Must(Apply(command));
}

void TestRegion::RestoreBackup(const std::string& snapshot) {
  Must(state_.RestoreSnapshot(snapshot));
  fsm::Node node = state_.nodes().begin()->second;
  node.set_id(node.id() + 1);
  Must(state_.BeginAnew(raft::LogIndex(applied() + 1), node, kTimeUnixMs));
  feed_ = {};
}

void TestRegion::Restart() {
  Must(state_.RestoreSnapshot(Save()));
  feed_ = {};
}

void TestRegion::KeepTokens() {
  AuthorityChange keep;
  keep.set_keep_tokens(true);
  Must(Apply(keep));
}

bool TestRegion::Accepts(uint64_t secret) const {
  const auto& tokens = state_.Get<fsm::TokenState>();
  const fsm::Token* const token = tokens.FindByHash(Hash(secret));
  return token != nullptr && token->revoked_at_unix_ms() == 0 &&
         (token->hash() == Hash(secret) ||
          token->former_until_unix_ms() > kTimeUnixMs) &&
         (token->expires_at_unix_ms() == 0 ||
          token->expires_at_unix_ms() > kTimeUnixMs) &&
         !tokens.IsSuspended(*token);
}

void TestRegion::Admit(const TestRegion& other) {
  FederationChange join;
  join.set_own_key(self_.key());
  join.mutable_merge()->set_joins(true);
  join.mutable_merge()->set_from(other.self_.key());
  *join.mutable_merge()->add_regions() = other.self_;
  Must(Apply(FederationState::CommandOf(join)));
}

void TestRegion::Follow(const TestRegion& authority) {
  Admit(authority);
  AuthorityChange change;
  change.set_version(own().following().version());
  change.set_follow(authority.self_.name());
  Must(Apply(change));
  mirror_ = {};
  mirror_.source.set_key(authority.self_.key());
}

void TestRegion::Remove(const TestRegion& other) {
  FederationChange change;
  change.set_own_key(self_.key());
  change.set_remove(other.self_.key());
  Must(Apply(FederationState::CommandOf(change)));
}

void TestRegion::Leave(int number) {
  Remove(*this);
  CreateKey(number);
}

void TestRegion::Accept() {
  AuthorityChange change;
  change.set_accept(report().plan());
  Must(Apply(change));
}

CopyResponse TestRegion::Poll(TestRegion& authority) {
  AuthorityChange news;
  *news.mutable_merge() = NewsInOffer(authority.state_, offer_);
  if (news.merge().ByteSizeLong() > 0) Must(authority.Apply(news));
  offer_.Clear();
  return authority.feed_.Respond(authority.state_,
                                 mirror_.NextRequest(own().following()));
}

CopyPlan TestRegion::NextPlan() {
  if (version_ != own().following().version()) all_open_ = true;
  version_ = own().following().version();
  if (std::exchange(all_open_, false)) open_ = AllKeysOf(state_, mirror_);
  CopyPlan plan = PlanCopy(state_, mirror_, open_, kTimeUnixMs);
  open_ = plan.open;
  offer_ = plan.offer;
  return plan;
}

std::vector<AuthorityChange> TestRegion::Plan(const CopyResponse& response) {
  if (!mirror_.Take(response, open_, all_open_).ok()) return {};
  return NextPlan().commands;
}

int TestRegion::Take(const CopyResponse& response) {
  int count = 0;
  std::vector<AuthorityChange> commands = Plan(response);
  for (int round = 0; !commands.empty(); ++round) {
    JACO_CHECK_MSG(round < 6, commands[0].DebugString());
    for (const AuthorityChange& command : commands) {
      JACO_CHECK(command.copy().steps_size() <= kCopyStepsMax);
      Must(Apply(command));
      version_ = own().following().version();
      ++count;
    }
    commands = NextPlan().commands;
  }
  return count;
}

void TestRegion::Sync(TestRegion& authority) {
  Take(Poll(authority));
  if (offer_.ByteSizeLong() > 0) Take(Poll(authority));
}

void TestRegion::ChangeLeader() {
  mirror_.index = 0;
  open_.clear();
  offer_.Clear();
}

std::vector<std::string> TestRegion::Held() const {
  return LinesOf(report().held());
}

std::vector<std::string> TestRegion::Skipped() const {
  return LinesOf(report().skipped());
}

}  // namespace jaco::regions::testing
