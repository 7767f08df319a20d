#include "jaco/kv/etcd/pages.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/kv/etcd/etcd_version.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::server {
namespace {

using etcdserverpb::AlarmType;

bool Excludes(const HealthRequest& query, absl::string_view name) {
  return std::find(query.exclude.begin(), query.exclude.end(), name) !=
         query.exclude.end();
}

// Reads an arbitrary key, which need not exist.
void TryToRead(const EtcdContext& context, bool serializable,
               absl::AnyInvocable<void(absl::Status)> done) {
  const auto once =
      std::make_shared<absl::AnyInvocable<void(absl::Status)>>(std::move(done));
  const auto finish = [once](const absl::Status& status) {
    auto run = std::exchange(*once, nullptr);
    if (run != nullptr) run(status);
  };
  const env::TimerId timer = context.loop->After(kHealthTimeout, [finish] {
    finish(etcd::MakeError(etcd::Error::kTimeout));
  });
  const auto answer = [finish, timer,
                       loop = context.loop](const absl::Status& status) {
    loop->Cancel(timer);
    finish(status);
  };
  // Use `Probe` instead of a read, because a server counts as alive even while
  // it waits for a leader, log entries or a snapshot.
  if (serializable) return context.keys->Probe(answer);
  etcdserverpb::RangeRequest request;
  request.set_key("health");
  context.keys->Range(
      std::move(request),
      [answer](const absl::StatusOr<etcdserverpb::RangeResponse>& read) {
        answer(read.status());
      });
}

EtcdPage Health(absl::string_view reason) {
  return {
      .http_status = reason.empty() ? 200 : 503,
      .body = absl::StrCat(R"({"health":")", reason.empty() ? "true" : "false",
                           R"(","reason":")", reason, "\"}")};
}

// ---- Endpoints that consist of checks.

struct HealthCheck {
  std::string name;
  std::function<void(absl::AnyInvocable<void(absl::Status)>)> run;
};

struct Checks {
  std::vector<HealthCheck> checks;
  bool verbose = false;
  PageDone done;
  std::string lines;
  bool failed = false;
};

// Runs the checks in order. A failed check does not stop the others.
void RunChecks(const std::shared_ptr<Checks>& checks, size_t next) {
  if (next < checks->checks.size()) {
    const HealthCheck& check = checks->checks[next];
    return check.run([checks, next](const absl::Status& status) {
      const std::string& name = checks->checks[next].name;
      checks->failed = checks->failed || !status.ok();
      absl::StrAppend(&checks->lines, status.ok() ? "[+]" : "[-]", name,
                      status.ok() ? " ok" : " failed: ", status.message(),
                      "\n");
      RunChecks(checks, next + 1);
    });
  }
  const bool shows_lines = checks->verbose || checks->failed;
  checks->done({.http_status = checks->failed ? 503 : 200,
                .content_type = "text/plain; charset=utf-8",
                .body = absl::StrCat(shows_lines ? checks->lines : "",
                                     checks->failed ? "" : "ok")});
}

void RunChecks(std::vector<HealthCheck> all, const HealthRequest& query,
               PageDone done) {
  std::erase_if(all, [&](const HealthCheck& check) {
    return Excludes(query, check.name);
  });
  const auto checks = std::make_shared<Checks>();
  checks->checks = std::move(all);
  checks->verbose = query.verbose;
  checks->done = std::move(done);
  RunChecks(checks, 0);
}

HealthCheck ReadCheck(const EtcdContext& context, bool serializable) {
  return {.name = serializable ? "serializable_read" : "linearizable_read",
          .run = [context,
                  serializable](absl::AnyInvocable<void(absl::Status)> done) {
            TryToRead(context, serializable, std::move(done));
          }};
}

HealthCheck CorruptionCheck(const EtcdContext& context) {
  return {.name = "data_corruption",
          .run = [context](absl::AnyInvocable<void(absl::Status)> done) {
            const EtcdCluster::Alarms alarms = context.cluster->alarms();
            const bool is_corrupt = std::any_of(
                alarms.begin(), alarms.end(), [](const auto& alarm) {
                  return alarm.alarm() == AlarmType::CORRUPT;
                });
            done(is_corrupt ? etcd::MakeError(etcd::Error::kCorrupt)
                            : absl::OkStatus());
          }};
}

// Fails for a learner until it is promoted.
HealthCheck LearnerCheck(const EtcdContext& context) {
  return {.name = "non_learner",
          .run = [cluster = context.cluster](
                     absl::AnyInvocable<void(absl::Status)> done) {
            const bool is_learner = std::ranges::any_of(
                cluster->members(), [cluster](const auto& member) {
                  return member.id() == cluster->self() && member.islearner();
                });
            done(is_learner
                     ? absl::UnavailableError("not supported for learner")
                     : absl::OkStatus());
          }};
}

std::vector<HealthCheck> LiveChecks(const EtcdContext& context) {
  return {ReadCheck(context, true)};
}

std::vector<HealthCheck> ReadyChecks(const EtcdContext& context) {
  return {CorruptionCheck(context), ReadCheck(context, true),
          ReadCheck(context, false), LearnerCheck(context)};
}

}  // namespace

EtcdPage VersionPage(const EtcdCluster& cluster) {
  const absl::string_view decided =
      cluster.raft().commit_index == 0 ? "not_decided" : kEtcdClusterVersion;
  return {.body = absl::StrCat(R"({"etcdserver":")", kEtcdVersion,
                               R"(","etcdcluster":")", decided,
                               R"(","storage":")", kEtcdClusterVersion, "\"}")};
}

void HealthPage(const EtcdContext& context, const HealthRequest& query,
                PageDone done) {
  for (const auto& alarm : context.cluster->alarms()) {
    const std::string& name = etcdserverpb::AlarmType_Name(alarm.alarm());
    if (!Excludes(query, name)) {
      return done(Health(absl::StrCat("ALARM ", name)));
    }
  }
  if (!query.serializable && context.cluster->leader() == 0) {
    return done(Health("RAFT NO LEADER"));
  }
  TryToRead(
      context, query.serializable,
      [done = std::move(done)](const absl::Status& read) mutable {
        done(Health(read.ok() ? ""
                              : absl::StrCat("RANGE ERROR:", read.message())));
      });
}

void LivePage(const EtcdContext& context, const HealthRequest& query,
              PageDone done) {
  RunChecks(LiveChecks(context), query, std::move(done));
}

void ReadyPage(const EtcdContext& context, const HealthRequest& query,
               PageDone done) {
  RunChecks(ReadyChecks(context), query, std::move(done));
}

void AskHealth(const EtcdContext& context, absl::string_view path,
               const HealthRequest& query, PageDone done) {
  if (path == "/health") return HealthPage(context, query, std::move(done));
  if (path == "/livez") return LivePage(context, query, std::move(done));
  if (path == "/readyz") return ReadyPage(context, query, std::move(done));
  std::vector<HealthCheck> checks;
  if (absl::ConsumePrefix(&path, "/livez/")) {
    checks = LiveChecks(context);
  } else if (absl::ConsumePrefix(&path, "/readyz/")) {
    checks = ReadyChecks(context);
  }
  std::erase_if(
      checks, [path](const HealthCheck& check) { return check.name != path; });
  if (checks.empty()) {
    return done({.http_status = 404,
                 .content_type = "text/plain; charset=utf-8",
                 .body = "404 page not found\n"});
  }
  RunChecks(std::move(checks), {.verbose = query.verbose}, std::move(done));
}

}  // namespace jaco::server
