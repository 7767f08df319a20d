// The asking side of BootstrapService: Paxos's proposer, and the joiner.

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/formation/admission.h"
#include "jaco/cluster/formation/bootstrap_peer.h"
#include "jaco/cluster/formation/bootstrap_record.h"
#include "jaco/cluster/formation/bootstrap_service.h"
#include "jaco/cluster/formation/initial_data.h"
#include "jaco/cluster/membership/etcd_urls.h"
#include "jaco/cluster/membership/join_api.h"

namespace jaco::server {

struct BootstrapService::Poll {
  size_t waiting;
  Answers answers;
  absl::AnyInvocable<void(const Answers&)> then;
};

// To found a cluster.
struct BootstrapService::Attempt {
  Ballot ballot;
  std::vector<std::string> voters;  // besides this server
  size_t needed;                    // this server included
};

void BootstrapService::BeginRound() {
  timer_ = 0;
  if (node_->lifecycle() == Lifecycle::kMember) return Forget();
  if (node_->lifecycle() == Lifecycle::kFailed) return;
  if (!Active()) return Rest();
  busy_ = true;
  // This host may have another address by now.
  contacts_.SetSelf(Ourselves(record_.server_id()));
  LookUpNames([this] {
    Remember([this] {
      AskAll(contacts_.Due(node_->env().clock->Now()),
             Request(HelloRequest::NOTHING),
             [this](const Answers&) { Remember([this] { Decide(); }); });
    });
  });
}

// Each time anew: one name may stand for all servers, and for others later.
void BootstrapService::LookUpNames(absl::AnyInvocable<void()> then) {
  const std::vector<std::string> names =
      contacts_.NamesDue(node_->env().clock->Now());
  if (options().peer == nullptr || names.empty()) return then();
  struct Names {
    size_t waiting;
    absl::AnyInvocable<void()> then;
  };
  auto poll = std::make_shared<Names>(Names{names.size(), std::move(then)});
  for (const std::string& name : names) {
    options().peer->LookUp(
        name, [this, name,
               poll](const absl::StatusOr<std::vector<std::string>>& found) {
          const Instant now = node_->env().clock->Now();
          if (found.ok()) {
            contacts_.Resolve(name, *found, now);
          } else {
            contacts_.Missed(name, found.status(), now);
          }
          if (--poll->waiting == 0) poll->then();
        });
  }
}

// Who is asked or counted is so after a crash, too. Else this server could be
// forgotten: others that know it need not look for it any more by then. And a
// few of many could think that they are all.
void BootstrapService::Remember(absl::AnyInvocable<void()> then) {
  if (!Active() || (contacts_.All() == durable_ &&
                    contacts_.KnownByAddress() == remembered_)) {
    return then();
  }
  Store([this, then = std::move(then)](const absl::Status& stored) mutable {
    if (stored.ok()) return then();
    Report(stored.message(), LogLevel::kError);
    Rest();
  });
}

// Servers that do the same at the same time come apart by chance.
void BootstrapService::Rest() {
  busy_ = false;
  Duration pause = options().retry;
  pause = prng_.Between(pause / 2, pause * 3 / 2);
  if (std::exchange(again_, false)) pause = kSoon;
  node_->env().loop->Cancel(timer_);
  timer_ = node_->env().loop->After(pause, [this] { BeginRound(); });
}

void BootstrapService::Wake() {
  again_ = true;
  if (!busy_) Rest();
}

HelloRequest BootstrapService::Request(HelloRequest::Ask ask) const {
  HelloRequest request;
  const HelloResponse described = Describe();
  request.set_server_id(described.server_id());
  request.set_node_name(described.node_name());
  request.set_expect(described.expect());
  *request.mutable_addresses() = described.addresses();
  request.set_address(described.address());
  request.set_member(described.member());
  request.set_region(described.region());
  request.set_ask(ask);
  // As in etcd, a server that has data or only joins ignores its token.
  if (expect() > 0 && !described.member() &&
      described.restored_from().empty()) {
    request.set_initial_cluster_token(options().initial_cluster_token);
  }
  const EtcdUrls urls = EtcdUrlsOf(*node_);
  request.mutable_peer_urls()->Assign(urls.peers.begin(), urls.peers.end());
  for (const std::string& url : options().listed_as) request.add_peer_urls(url);
  return request;
}

void BootstrapService::AskAll(const std::vector<std::string>& addresses,
                              const HelloRequest& request,
                              absl::AnyInvocable<void(const Answers&)> then) {
  if (options().peer == nullptr || addresses.empty()) return then({});
  auto poll =
      std::make_shared<Poll>(Poll{addresses.size(), {}, std::move(then)});
  for (const std::string& address : addresses) {
    options().peer->Hello(
        address, request,
        [this, address, poll](absl::StatusOr<HelloResponse> answer) {
          answer = IfInRegion(std::move(answer));
          if (answer.ok()) {
            const absl::Status same =
                CheckSameInitialData(cluster_->RestoredFrom(),
                                     answer->restored_from(), answer->member());
            if (!same.ok() && Active()) {
              node_->env().logger->Write(
                  LogLevel::kError, "bootstrap",
                  absl::StrCat(address, ": ", same.message()));
              answer = same;
            }
          } else if (Active() &&
                     CodeOf(answer.status()) == ErrorCode::kConfigMismatch &&
                     (!options().initial_cluster_token.empty() ||
                      absl::EndsWith(answer.status().message(),
                                     kFederationAdvice))) {
            // The progress message shows only one server's failure.
            Report(absl::StrCat(address, ": ", answer.status().message()),
                   LogLevel::kError);
          }
          Hear(address, answer);
          if (answer.ok()) poll->answers.push_back(*std::move(answer));
          if (--poll->waiting == 0) poll->then(poll->answers);
        });
  }
}

void BootstrapService::Hear(const std::string& address,
                            const absl::StatusOr<HelloResponse>& answer) {
  const Instant now = node_->env().clock->Now();
  if (!answer.ok()) return contacts_.Missed(address, answer.status(), now);
  contacts_.Heard(address, *answer, now);
  if (options().listed_only) return;
  // Also under the name that its certificate is for.
  again_ |= contacts_.Learn(answer->address(), now);
  for (const std::string& learned : answer->addresses()) {
    again_ |= contacts_.Learn(learned, now);
  }
}

void BootstrapService::Decide() {
  const auto complete_since = std::exchange(complete_since_, std::nullopt);
  if (!Active()) return Rest();
  const std::vector<std::string> members = contacts_.Members();
  if (!members.empty()) return JoinCluster(members);
  if (!record_.join_token().empty()) {
    JACO_RARE("bootstrap: a server with a token reaches no member");
    Report(absl::StrCat("waiting for a member of cluster ",
                        record_.cluster_id(), ", which this server joins; ",
                        contacts_.LastFailure()));
    return Rest();
  }
  if (contacts_.KnowsAMember()) {
    Report(absl::StrCat("waiting for a member of the existing cluster; ",
                        contacts_.LastFailure()));
    return Rest();
  }
  if (const absl::Status problem = contacts_.Problem(); !problem.ok()) {
    Report(absl::StrCat(ErrorCodeName(CodeOf(problem)), ": ", problem.message(),
                        "; no cluster will be bootstrapped"),
           LogLevel::kError);
    return Rest();
  }
  DecideWhoFounds(complete_since);
}

// Any two majorities of one fixed list intersect, which is all that Paxos
// needs.
size_t BootstrapService::needed() const {
  const bool has_waited =
      majority_since_.has_value() &&
      node_->env().clock->Now() - *majority_since_ >= kWaitForAll;
  const size_t expected = expect();
  return std::max(has_waited ? expected / 2 + 1 : expected,
                  contacts_.known() / 2 + 1);
}

std::string BootstrapService::Waiting(size_t here) const {
  const std::string failure = contacts_.LastFailure();
  std::string what = expect() == 0
                         ? "waiting for a cluster to join"
                         : absl::StrCat("waiting for servers, ", here, " of ",
                                        needed(), " are here");
  if (here >= expect() && expect() > 0) {
    absl::StrAppend(&what, ": ", contacts_.known(),
                    " are known, and a majority of them must agree");
  }
  return failure.empty() ? what : absl::StrCat(what, "; ", failure);
}

// Who has the lowest id may answer and yet be unable to act: its disk hangs, or
// it sees other servers than we do. So those behind it have their turn, too,
// each somewhat later. Paxos does not mind who proposes, or how many do.
bool BootstrapService::IsOurTurn(
    const std::map<uint64_t, std::string>& fresh) const {
  const auto before =
      std::distance(fresh.begin(), fresh.lower_bound(record_.server_id()));
  const Duration turn = options().retry * kTurnRounds;
  return node_->env().clock->Now() - *complete_since_ >= turn * before;
}

void BootstrapService::DecideWhoFounds(std::optional<Instant> complete_since) {
  const std::map<uint64_t, std::string> fresh = contacts_.Fresh();
  const uint64_t self = record_.server_id();
  const Founder founder = contacts_.Accepted(record_.vote());
  const uint64_t id = founder.server_id();
  if (id != 0 && id != self && !fresh.contains(id)) {
    JACO_RARE("bootstrap: the chosen server is unreachable");
    Report(
        absl::StrCat(
            "waiting for ", founder.node_name(),
            ", which was chosen to bootstrap the cluster but is unreachable"),
        LogLevel::kWarning);
    return Rest();
  }
  if (options().listed_only && !contacts_.HasRefusal() &&
      (fresh.size() + 1) * 2 > expect()) {
    majority_since_ = majority_since_.value_or(node_->env().clock->Now());
  } else {
    majority_since_.reset();
  }
  if (expect() == 0 || fresh.size() + 1 < needed()) {
    Report(Waiting(fresh.size() + 1));
    return Rest();
  }
  if (id == 0) {
    complete_since_ = complete_since.value_or(node_->env().clock->Now());
  }
  if (id != 0 ? id == self : IsOurTurn(fresh)) return Propose();
  Report(id != 0 ? absl::StrCat("agreed that ", founder.node_name(),
                                " bootstraps the cluster")
                 : absl::StrCat("the server at ", fresh.begin()->second,
                                " is about to bootstrap the cluster"));
  Rest();
}

// Paxos, first half. Any two sets of servers that are large enough have one in
// common as long as there are less than twice as many as are expected, or the
// proposers know all of them.
void BootstrapService::Propose() {
  Report("asking the other servers to let this server bootstrap the cluster");
  auto attempt = std::make_shared<Attempt>();
  attempt->needed = needed();
  for (const auto& [id, address] : contacts_.Fresh()) {
    attempt->voters.push_back(address);
  }
  const uint64_t promised = record_.vote().promised().round();
  attempt->ballot.set_round(std::max(promised, contacts_.highest_round()) + 1);
  attempt->ballot.set_server(record_.server_id());
  if (!Promise(attempt->ballot, record_.mutable_vote())) return Rest();
  Store([this, attempt](const absl::Status& stored) {
    if (!stored.ok()) {
      Report(stored.message(), LogLevel::kError);
      return Rest();
    }
    HelloRequest request = Request(HelloRequest::PROMISE);
    *request.mutable_ballot() = attempt->ballot;
    AskAll(attempt->voters, request, [this, attempt](const Answers& answers) {
      OnPromises(attempt, answers);
    });
  });
}

// Servers count, not addresses: two of these may lead to one server by now.
bool BootstrapService::MayGoOn(const Attempt& attempt,
                               const Answers& answers) const {
  std::set<uint64_t> granted = {record_.server_id()};
  for (const HelloResponse& answer : answers) {
    if (answer.granted()) granted.insert(answer.server_id());
  }
  return Active() && !contacts_.KnowsAMember() &&
         granted.size() >= attempt.needed;
}

void BootstrapService::OnPromises(std::shared_ptr<Attempt> attempt,
                                  const Answers& answers) {
  const FounderVote* highest = &record_.vote();
  for (const HelloResponse& answer : answers) {
    if (answer.granted() && highest->accepted() < answer.vote().accepted()) {
      highest = &answer.vote();
    }
  }
  const uint64_t founder = highest->founder().server_id();
  if (!MayGoOn(*attempt, answers)) return Rest();
  // It may have been chosen: it finds that out by itself.
  if (founder != 0 && founder != record_.server_id()) return Rest();
  AskToAccept(std::move(attempt));
}

void BootstrapService::AskToAccept(std::shared_ptr<Attempt> attempt) {
  Founder self;
  self.set_server_id(record_.server_id());
  self.set_node_name(node_->options().node_name);
  if (!Accept(attempt->ballot, self, record_.mutable_vote())) return Rest();
  Store([this, attempt, self](const absl::Status& stored) {
    if (!stored.ok()) {
      Report(stored.message(), LogLevel::kError);
      return Rest();
    }
    HelloRequest request = Request(HelloRequest::ACCEPT);
    *request.mutable_ballot() = attempt->ballot;
    *request.mutable_founder() = self;
    AskAll(attempt->voters, request, [this, attempt](const Answers& answers) {
      OnAccepted(*attempt, answers);
    });
  });
}

void BootstrapService::OnAccepted(const Attempt& attempt,
                                  const Answers& answers) {
  if (!MayGoOn(attempt, answers)) return Rest();
  Found(answers);
}

// Only what takes effect counts: a founding that is cut off is repeated, by the
// same server, because it is the one that was chosen. Those who have accepted
// it vote from the beginning, so that its death does not end the cluster.
void BootstrapService::Found(const Answers& accepted) {
  Report("bootstrapping the cluster");
  if (HasOlderBuild(accepted)) {
    node_->WaitForOlderServers();
    return FoundAlone();
  }
  const raft::NodeId self(record_.server_id());
  auto others = ChooseInitialMembers(cluster_->Ourselves(self), accepted);
  if (others.empty()) return FoundAlone();
  cluster_->Found({}, {}, self, std::move(others),
                  [this](const absl::StatusOr<InitResponse>& founded) {
                    OnFounded(founded.status());
                  });
}

// Where there are too few, or older builds among them: these can only join.
void BootstrapService::FoundAlone() {
  cluster_->Init({}, {}, [this](const absl::StatusOr<InitResponse>& founded) {
    OnFounded(founded.status());
  });
}

void BootstrapService::OnFounded(const absl::Status& status) {
  if (!status.ok()) {
    JACO_RARE("bootstrap: the chosen server fails to create the cluster");
    Report(absl::StrCat("cannot bootstrap the cluster: ", status.message()),
           LogLevel::kError);
    return Rest();
  }
  Forget();
  AskAll(contacts_.Askable(), Request(HelloRequest::NOTHING),
         [](const Answers&) {});
}

// The token is kept before it is used: whoever comes again with the same one is
// the same node.
void BootstrapService::JoinCluster(const std::vector<std::string>& members) {
  // Later the reason of the last failure is to be seen while it is tried again.
  if (joins_tried_ == 0) Report("asking a member to let this server join");
  const std::string member = members[joins_tried_++ % members.size()];
  joining_ = true;
  if (record_.cluster_id() == contacts_.ClusterOf(member)) {
    JACO_RARE("bootstrap: a join is repeated with a stored token");
    return JoinThrough(member);
  }
  HelloRequest request = Request(HelloRequest::JOIN_TOKEN);
  std::string key;
  const absl::Status prepared = parts_.Prepare(&request, &key);
  if (!prepared.ok()) return OnNotJoined(prepared);
  AskAll({member}, request,
         [this, member, key = std::move(key)](const Answers& answers) {
           OnJoinToken(member, key, answers);
         });
}

void BootstrapService::OnJoinToken(const std::string& member,
                                   const std::string& key,
                                   const Answers& answers) {
  if (!Active() || answers.empty() || !answers[0].granted()) {
    return OnNotJoined(
        MakeError(ErrorCode::kPeerUnreachable,
                  absl::StrCat("no join token: ", contacts_.LastFailure())));
  }
  if (answers[0].has_part()) {
    Report("taking part in bootstrapping the cluster");
    return parts_.Take(raft::NodeId(record_.server_id()), key, answers[0],
                       [this](const absl::Status& taken) {
                         taken.ok() ? Forget() : OnNotJoined(taken);
                       });
  }
  record_.set_join_token(answers[0].join_token());
  record_.set_cluster_id(answers[0].cluster_id());
  Store([this, member](const absl::Status& stored) {
    if (stored.ok()) return JoinThrough(member);
    ForgetToken();
    OnNotJoined(stored);
  });
}

void BootstrapService::JoinThrough(const std::string& member) {
  Report("joining a cluster");
  joins_->Join({}, {.peer = member, .join_token = record_.join_token()},
               [this](absl::StatusOr<JoinResponse> joined) {
                 if (joined.ok()) return Forget();
                 OnNotJoined(joined.status());
               });
}

void BootstrapService::ForgetToken() {
  record_.clear_join_token();
  record_.clear_cluster_id();
}

void BootstrapService::OnNotJoined(const absl::Status& why) {
  joining_ = false;
  Report(absl::StrCat("cannot join yet: ", ErrorCodeName(CodeOf(why)), ": ",
                      why.message()),
         LogLevel::kWarning);
  // The member that was asked has just shown the key: it gives another one.
  if (JoinToken::IsOutdated(why)) ForgetToken();
  Rest();
}

}  // namespace jaco::server
