#include "jaco/sim/cluster/lifecycle/drill_idle.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/auth/token/token_json.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/drill_operator.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {
namespace {

constexpr int kIdleLeaps = 12;
constexpr Duration kIdleDay = Seconds(86'400);
// Covers the differences between clocks and the duration of the checks.
constexpr Duration kIdleSlack = Seconds(600);

class IdlePeriod {
 public:
  IdlePeriod(DrillContext& drill, DrillCluster& cluster, int days)
      : drill_(drill),
        site_(drill.site),
        cluster_(cluster),
        length_(kIdleDay * days),
        retention_(drill.prng.Chance(2, 3) ? length_ / 3 : Duration()) {}

  void Run() {
    Prepare();
    Usage early;
    for (int leap = 1; leap <= kIdleLeaps && site_.ok(); ++leap) {
      site_.Narrate(absl::StrCat(
          "idle until hour ",
          (length_ / kIdleLeaps * leap).milliseconds() / 3'600'000));
      site_.Leap(length_ / kIdleLeaps);
      site_.Sleep(Milliseconds(1100));
      if (!AwaitQuiet(drill_, cluster_)) return;
      if (leap == 3) early = Measure();
      if (leap == kIdleLeaps) CheckGrowth(early, Measure());
      site_.Repeat("certificates are renewed",
                   [this] { return HasFreshCertificates(drill_, cluster_); });
      CheckDeadlines();
    }
    if (length_ > kIdleDay) ExpectJoinRefused(drill_, cluster_, join_token_);
  }

 private:
  struct Usage {
    uint64_t timers = 0;
    uint64_t files = 0;
    uint64_t entries = 0;  // Apart from the first one of each term.
  };

  const raft::Raft& AnyRaft() {
    return *site_.at(cluster_.servers[0]).server().raft();
  }

  void Prepare() {
    site_.Narrate("prepare for idle time");
    for (const NodeNumber number : cluster_.servers)
      site_.at(number).setup().retention.time = retention_;
    // This also gives an existing lease its full TTL.
    RestartCluster(drill_, cluster_);
    AwaitQuiet(drill_, cluster_);
    start_ = site_.now();
    GrantLease(drill_, cluster_, kDrillShortLease);
    PutKeys(drill_, cluster_);
    old_revision_ = cluster_.data.store.revision() - 1;
    SiteClient& client = drill_.client;
    client.HttpUntilDone(cluster_.servers, {"PUT", "/v1/job/stopped",
                                            DrillJobJson("stopped", "\"\"")});
    client.HttpUntilDone(cluster_.servers, {"DELETE", "/v1/job/stopped"});
    join_token_ = IssueDrillJoinToken(drill_, cluster_, "");
    token_life_ = drill_.prng.Between(kIdleSlack, length_ * 3 / 2);
    const absl::Time end =
        site_.WallNow() + absl::Milliseconds(token_life_.milliseconds());
    site_.Repeat("a token is issued", [&] {
      const auto issued = net::DecodeIssueTokenResponse(
          client
              .Http(cluster_.servers[0],
                    {"POST", "/v1/token",
                     net::EncodeIssueTokenRequest(
                         {.identity = absl::StrCat("t", drill_.NextNumber()),
                          .expires_at = end})})
              .body);
      if (issued.ok()) token_ = issued->token;
      return issued.ok();
    });
    if (AwaitQuiet(drill_, cluster_)) first_term_ = AnyRaft().term();
  }

  // Checks something that expires after `life`. It is overdue after `grace`
  // more, if that is set.
  void CheckDeadline(absl::string_view what, bool is_gone, Duration life,
                     std::optional<Duration> grace) {
    const Duration age = site_.now() - start_;
    drill_.Expect(is_gone
                      ? age > life - kIdleSlack
                      : !grace.has_value() || age < life + *grace + kIdleSlack,
                  "timely_expiry", what, " must expire after ",
                  life.milliseconds() / 1000, " s, but ",
                  is_gone ? "is gone" : "still exists", " after ",
                  age.milliseconds() / 1000, " s");
  }

  // A new leader restarts leases and periodic work, and a leap usually deposes
  // a leader that has other voters. Periodic work runs once per leap.
  void CheckDeadlines() {
    const bool has_same_leader = AnyRaft().term() == first_term_;
    const auto leaps = [&](int count) {
      return has_same_leader ? std::optional(length_ / kIdleLeaps * count)
                             : std::nullopt;
    };
    SiteClient& client = drill_.client;
    const ServerList& servers = cluster_.servers;
    CheckDeadline(
        "a token",
        client.HttpUntilDone(
                  servers,
                  {.target = "/v1/version", .local = false, .token = token_},
                  401)
                .status == 401,
        token_life_, Duration());
    CheckDeadline("a lease", ObserveExpiry(drill_, cluster_),
                  Seconds(kDrillShortTtl), leaps(0));
    CheckDeadline(
        "a stopped job",
        client.HttpUntilDone(servers, {.target = "/v1/job/stopped"}, 404)
                .status == 404,
        Seconds(14'400), leaps(3));
    if (retention_ == Duration()) return;
    KeyModel& store = cluster_.data.store;
    kv::ImportStatus status;
    ParseResponseJson(
        client.HttpUntilDone(servers, {"POST", "/v1/etcd/kv/import/status"})
            .body,
        &status);
    if (status.compact_revision() > store.oldest())
      store.Compact(status.compact_revision());
    CheckDeadline("an old revision", store.oldest() > old_revision_, retention_,
                  leaps(3));
  }

  Usage Measure() {
    Usage usage{.timers = site_.queue().pending(),
                .entries = AnyRaft().last().index.value() -
                           (AnyRaft().term().value() - first_term_.value())};
    for (const NodeNumber number : cluster_.servers)
      usage.files += site_.at(number).computer().files().CountFiles();
    return usage;
  }

  void CheckGrowth(const Usage& early, const Usage& late) {
    const uint64_t allowance = 8 * cluster_.servers.size();
    drill_.Expect(
        late.timers <= early.timers + allowance &&
            late.files <= early.files + allowance &&
            static_cast<int64_t>(late.entries - early.entries) <=
                static_cast<int64_t>(allowance + 8 + drill_.records.size()),
        "idle_growth", "the idle cluster went from ", early.timers, " to ",
        late.timers, " pending events, from ", early.files, " to ", late.files,
        " files, and from ", early.entries, " to ", late.entries, " commands");
  }

  DrillContext& drill_;
  DrillSite& site_;
  DrillCluster& cluster_;
  const Duration length_;
  const Duration retention_;  // 0 keeps all history.
  Instant start_;
  raft::Term first_term_;
  int64_t old_revision_ = 0;  // It was overwritten at the start.
  std::string join_token_;
  std::string token_;
  Duration token_life_;
};

}  // namespace

void LeaveIdle(DrillContext& drill, DrillCluster& cluster, int days) {
  IdlePeriod(drill, cluster, days).Run();
}

}  // namespace jaco::sim
